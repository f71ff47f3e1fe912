package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// createAndPublish creates a record and publishes it to the hub.
func (s *site) createAndPublish(title string) {
	s.observe(s.createRecord("", title))
	for s.work() || s.publish() {
		continue
	}
}

// applyFeedOnly applies the feed without polling the system or publishing.
func (s *site) applyFeedOnly() {
	for s.feed() || s.work() {
		continue
	}
}

// A store that was restored from a backup is not detected as stale if the agent published nothing
// after that backup.
func TestUndetectedStaleStoreCreatesNoDuplicate(t *testing.T) {
	t.Parallel()
	for name, lag := range map[string]time.Duration{"found at once": 0, "found late": 15 * time.Second} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.MaxStaleness = lag })
			if lag > 0 {
				acme.sys.SetFaults(memory.Fault{Kind: memory.Lag, Duration: lag})
			}
			backup := acme.store.(*store.Memory).Clone()
			globex.createAndPublish("second")
			acme.applyFeedOnly()
			acme.wantWrites(connectors.WriteCreate, 1)
			acme.store = backup
			acme.restart()
			acme.applyFeedOnly()
			globex.edit("2", "title", "linked")
			w.runUntilIdle()
			acme.wantWrites(connectors.WriteCreate, 1)
			globex.wantWrites(connectors.WriteCreate, 0)
			acme.wantField("2", "title", "linked")
		})
	}
}

// If one agent syncs two of its own systems, a stale store has lost both that a record was shared
// and that its copy was created. For a record from before the start, the agent therefore looks for
// a copy before it creates one.
func TestUndetectedStaleStoreLooksUpOwnRecords(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newSharedTicket(t, nil)
	before := acme.createRecord("", "before the start")
	w.now += 1000
	acme.cfg.Systems["other"] = acme.cfg.Systems["desk"]
	acme.restart()
	for _, key := range []connectors.Key{before, acme.createRecord("", "after it")} {
		acme.step(event.Hinted{NowMillis: w.now, System: "desk", Keys: []connectors.Key{key}})
		_, read := acme.read(key)()
		var finds, writes bool
		for _, e := range acme.stepEffects(acme.withCurrentTime(read)) {
			switch e.(type) {
			case effect.Find:
				finds = true
			case effect.Write:
				writes = true
			}
		}
		if finds != (key == before) || writes == finds {
			t.Errorf("record %s: looked up %v, created %v", key, finds, writes)
		}
	}
}

func TestUndetectedStaleStoreAddsNoDuplicateComment(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	backup := acme.store.(*store.Memory).Clone()
	_, err := globex.sys.AddComment("jane", b, "once", false, time.Time{})
	w.must(err)
	globex.readAndPublish(b)
	acme.applyFeedOnly()
	acme.wantWrites(connectors.WriteAddEntry, 1)
	acme.store = backup
	acme.restart()
	acme.applyFeedOnly()
	w.runUntilIdle()
	acme.wantEntries(a, comments, "once")
	globex.wantEntries(b, comments, "once")
}

// After a restart the store may be stale, so the agent looks for an existing copy before it creates
// a record that was shared earlier. That lookup causes no delay, no second count for the brake, and
// no notice.
func TestRestartCostsOneLookUpForEachRecordThatWaited(t *testing.T) {
	t.Parallel()
	for correlation, want := range map[bool]int{true: 1, false: 0} {
		_, acme, globex, _, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.Correlation = correlation })
		acme.setBrakeLimit(model.BrakeCreateIn, 2)
		globex.createAndPublish("before the start")
		acme.restart()
		acme.applyFeedOnly()
		acme.wantWrites(connectors.WriteCreate, 1)
		globex.createAndPublish("after it")
		acme.handshake()
		acme.applyFeedOnly()
		acme.wantWrites(connectors.WriteCreate, 2)
		if got := acme.sys.Counts().Calls[memory.CallFind]; got != want {
			t.Errorf("correlation %v: %d lookups, want %d", correlation, got, want)
		}
		for _, n := range acme.notices {
			if n.Kind == effect.NoticeInDoubt {
				t.Errorf("correlation %v: %+v", correlation, n)
			}
		}
	}
}

func TestLookUpAfterARestartFailsAsItsCreateWould(t *testing.T) {
	t.Parallel()
	for class, want := range map[connectors.Class]struct{ creates, holds int }{
		connectors.ClassUnavailable: {1, 0}, connectors.ClassDenied: {0, 1}, connectors.ClassInvalid: {0, 1},
	} {
		w, acme, globex, _, _ := newSharedTicket(t, nil)
		acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Calls: []memory.Call{memory.CallFind}, Class: class, Times: 1})
		globex.createAndPublish("second")
		acme.restart()
		acme.applyFeedOnly()
		acme.wantWrites(connectors.WriteCreate, 0)
		w.runFor(4 * time.Second)
		acme.wantWrites(connectors.WriteCreate, want.creates)
		if len(acme.holds()) != want.holds {
			t.Errorf("%s: holds %v", class, acme.holds())
		}
		w.runFor(40 * time.Second)
		acme.wantWrites(connectors.WriteCreate, 1)
		acme.wantHoldCodes()
	}
}

func TestRecordSharedAfterARestartIsCreatedAtOnce(t *testing.T) {
	t.Parallel()
	_, acme, globex, _, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.MaxStaleness = 5 * time.Minute })
	globex.createAndPublish("before the start")
	acme.restart()
	globex.createAndPublish("after it")
	acme.handshake()
	acme.applyFeedOnly()
	acme.wantWrites(connectors.WriteCreate, 1)
}

func TestReloadDoesNotDelayCreates(t *testing.T) {
	t.Parallel()
	_, acme, globex, _, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.MaxStaleness = 5 * time.Minute })
	globex.createAndPublish("before the reload")
	acme.step(event.Opened{NowMillis: acme.clock(), Reload: true})
	acme.handshake()
	acme.applyFeedOnly()
	acme.wantWrites(connectors.WriteCreate, 1)
}
