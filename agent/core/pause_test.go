package core_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// untilResumed is the end time of a pause that does not expire.
const untilResumed = 0

func (s *site) pause(untilMillis int64) effect.CommandResult {
	return s.runCommand(event.PauseCommand{NowMillis: s.clock(), System: "desk", UntilMillis: untilMillis, By: "ana", Reason: "migration"})
}

func (s *site) resume() effect.CommandResult {
	return s.runCommand(event.ResumeCommand{NowMillis: s.clock(), System: "desk"})
}

func (s *site) paused() (p *scan.Pause, ok bool) {
	s.view(func(tx store.Tx) (err error) { p, ok, err = scan.GetPause(tx, "desk"); return err })
	return p, ok
}

// pauseAtRandom pauses or resumes a random site's system, or does nothing.
func (w *world) pauseAtRandom() {
	s := w.sites[w.rng.IntN(len(w.sites))]
	switch w.rng.IntN(4) {
	case 0:
		s.pause(untilResumed)
	case 1:
		s.pause(s.clock() + int64(w.rng.IntN(3000)))
	case 2:
		s.resume()
	}
}

func (w *world) resumeAll() {
	for _, s := range w.sites {
		if _, paused := s.paused(); paused {
			s.resume()
		}
	}
}

// opsAtHub returns the current ops of a site at the hub, except links and leases.
func (w *world) opsAtHub(name crdt.Site) map[crdt.OpID]bool {
	out := map[crdt.OpID]bool{}
	for key, r := range w.hub.registers {
		if id := r.Op.ID(); id.Author.Site == name && !strings.HasPrefix(string(key.Field), "~link/") {
			out[id] = true
		}
	}
	return out
}

// A paused system is neither read nor written, even across restarts. The other site continues, and
// all changes sync after the pause.
func TestPauseStopsAndLosesNothing(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.MaxStaleness = 4 * time.Second
	for seed := range uint64(10) {
		w := newWorld(t, seed, caps)
		acme, globex := w.sites[0], w.sites[1]
		w.runRandomSteps(150, withoutCrashes)
		w.runUntilIdle()
		if a := acme.pause(untilResumed); a.AlreadyDone {
			t.Fatal("first pause reports AlreadyDone")
		}
		since := w.now
		writes, reads, opsBefore := acme.writes, acme.sys.Counts().Calls[memory.CallRead], w.opsAtHub("acme")
		w.runRandomSteps(300, withCrashes)
		acme.restart()
		w.runRandomSteps(100, withCrashes)
		if acme.writes != writes || acme.sys.Counts().Calls[memory.CallRead] != reads {
			t.Errorf("seed %d: the paused system was read, or written %d times", seed, acme.writes-writes)
		}
		for id := range w.opsAtHub("acme") {
			if !opsBefore[id] {
				t.Errorf("seed %d: %s was emitted during the pause", seed, id)
			}
		}
		if globex.writes == 0 || len(w.opsAtHub("globex")) == 0 {
			t.Errorf("seed %d: the other site stopped syncing", seed)
		}
		if a := acme.pause(untilResumed); !a.AlreadyDone {
			t.Error("second pause does not report AlreadyDone")
		}
		want := &scan.Pause{SinceMillis: since, By: "ana", Reason: "migration"}
		if p, ok := acme.paused(); !ok || !proto.Equal(p, want) {
			t.Errorf("paused %v %+v, want %+v", ok, p, want)
		}
		if a := acme.resume(); a.AlreadyDone {
			t.Error("first resume reports AlreadyDone")
		}
		w.runUntilIdle()
		w.checkInvariants(worldConfig{})
		if a := acme.resume(); !a.AlreadyDone {
			t.Error("second resume does not report AlreadyDone")
		}
	}
}

// A pause with an end time expires with exactly one notice.
func TestPauseEndsAtItsTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme := w.sites[0]
	acme.pause(acme.clock() + 60_000)
	w.now += 59_999
	acme.step(event.Woken{NowMillis: acme.clock()})
	if _, ok := acme.paused(); !ok {
		t.Fatal("the pause ended early")
	}
	before := len(acme.notices)
	w.now++
	acme.step(event.Woken{NowMillis: acme.clock()})
	acme.step(event.Woken{NowMillis: acme.clock()})
	if _, ok := acme.paused(); ok || len(acme.notices) != before+1 || acme.notices[before].Kind != effect.NoticeResumed {
		t.Errorf("paused %v, notices %v", ok, acme.notices[before:])
	}
}

func TestPauseIsAnnouncedOnlyWithANotice(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	wantAnnounced := func(atMillis int64, want string) {
		t.Helper()
		w.runUntilIdle()
		got := ""
		globex.view(func(tx store.Tx) error {
			all, err := feed.AnnouncedPauses(tx, globex.cfg.Keyring, globex.cfg.Pacts["ops"], atMillis)
			for _, a := range all {
				got += a.By + a.Reason + a.Notice
			}
			return err
		})
		if got != want {
			t.Errorf("announcements at globex = %q, want %q", got, want)
		}
	}
	acme.pause(untilResumed)
	wantAnnounced(0, "")
	acme.runCommand(event.PauseCommand{NowMillis: acme.clock(), System: "desk", By: "ana", Reason: "ours", Notice: "soon"})
	wantAnnounced(0, "soon")
	acme.restart()
	wantAnnounced(0, "soon")
	acme.resume()
	wantAnnounced(0, "")
	until := acme.clock() + 1000
	acme.runCommand(event.PauseCommand{NowMillis: acme.clock(), System: "desk", UntilMillis: until, Notice: "a second"})
	wantAnnounced(until-1, "a second")
	wantAnnounced(until, "")
}
