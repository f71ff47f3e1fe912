package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const dayMillis = int64(24 * time.Hour / time.Millisecond)

// runWithoutPolling runs an agent for d, in steps of a second, without polling for changes.
func (s *site) runWithoutPolling(d time.Duration) {
	for range d / time.Second {
		s.w.now += 1000
		s.step(event.Woken{NowMillis: s.clock()})
		for s.work() {
		}
	}
}

func TestSweepFindsUnlistedEdits(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, _ := newThreeRecords(t)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1, Key: keys[0]}) // must not stall the sweep
	for day, title := range []string{"monday", "tuesday"} {
		acme.edit(keys[2], "title", title)
		acme.runWithoutPolling(10 * time.Second)
		before := len(acme.pending())
		w.now += dayMillis
		acme.runWithoutPolling(10 * time.Second)
		if after := len(acme.pending()); before != 3*day || after != day+3 { // two ops report the hidden record as missing and unshared
			t.Errorf("%s: %d ops before the sweep, %d after it", title, before, after)
		}
	}
}

func TestSweepWaitsForASystemThatIsDown(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, _ := newThreeRecords(t)
	for _, key := range keys {
		acme.edit(key, "title", "not listed")
	}
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallRead}})
	w.now += dayMillis
	acme.runWithoutPolling(10 * time.Second)
	acme.view(func(tx store.Tx) error {
		st, err := core.StatusOf(tx, "desk")
		if st.Reads != 1 {
			t.Errorf("%d queued reads, want 1", st.Reads)
		}
		return err
	})
}

func TestSweepSkipsARecordThatAlwaysFails(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, _ := newThreeRecords(t)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Key: keys[0]})
	acme.edit(keys[0], "title", "never read")
	acme.edit(keys[2], "title", "behind it")
	for range 3 {
		w.now += dayMillis
		acme.runWithoutPolling(10 * time.Second)
	}
	if n := len(acme.pending()); n != 1 {
		t.Errorf("%d ops after three days", n)
	}
}

// A sweep finds the records that the change stream skipped, despite an outage and a crash. It
// shares each once, and none that is out of scope.
func TestSweepFindsARecordThatWasNeverListed(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	acme.setScope(func(local map[string]value.Value) bool { return local["title"].AsText() != "private" })
	acme.configure(func(sys *model.System) { sys.SweepInterval = time.Hour })
	for _, title := range []string{"private", "a", "b", "c", "d", "e"} {
		acme.sys.Create("jane", textFields("title", title, "status", "new"), time.Time{})
	}
	acme.runWithoutPolling(time.Second)
	w.now += time.Hour.Milliseconds()
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallList}})
	acme.runWithoutPolling(10 * time.Second)
	if st := acme.status(); st.Linked != 1 || acme.listedPages != 1 {
		t.Fatalf("%+v after %d pages that failed", st, acme.listedPages)
	}
	acme.sys.SetFaults()
	acme.restart()
	acme.runWithoutPolling(330 * time.Second)
	lists := acme.listedPages
	acme.runWithoutPolling(330 * time.Second)
	if st := acme.status(); st.Linked != 6 || acme.listedPages != lists {
		t.Errorf("%+v, %d pages listed between sweeps", st, acme.listedPages-lists)
	}
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 6 {
		t.Errorf("globex has %d records, want 6", n)
	}
}

func TestSweepReadsOnlyRecordsThatTheScanDoesNotConfirm(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, _ := newThreeRecords(t)
	acme.edit(keys[1], "title", "not listed")
	acme.sys.SetFaults(memory.Fault{Kind: memory.ListSkip, Share: 1, Key: keys[2]})
	acme.sys.ResetCounts()
	w.now += dayMillis
	acme.runWithoutPolling(20 * time.Second)
	if reads, ops := acme.sys.Counts().Calls[memory.CallRead], len(acme.pending()); reads != 2 || ops != 1 {
		t.Errorf("%d reads and %d ops; want reads of the changed and the missing record, and 1 op", reads, ops)
	}
}

// A table that is truncated while a sweep runs loses rows that the sweep has passed already.
func TestCursorThatExpiresDuringASweepStartsAnother(t *testing.T) {
	t.Parallel()
	for seconds := range 6 {
		w, acme, _, keys, _ := newThreeRecords(t)
		acme.step(event.Listed{NowMillis: w.now, System: "desk", Rescan: true})
		acme.runWithoutPolling(time.Duration(seconds) * time.Second)
		for _, key := range keys {
			acme.edit(key, "title", "not listed")
		}
		acme.step(event.Listed{NowMillis: w.now, System: "desk", Rescan: true})
		acme.runWithoutPolling(40 * time.Second)
		if n := len(acme.pending()); n != len(keys) {
			t.Errorf("%d s into the sweep: %d of %d changes were found", seconds, n, len(keys))
		}
	}
}

func TestSweepFollowsAClockThatWasSetBack(t *testing.T) {
	t.Parallel()
	_, acme, _, keys, _ := newThreeRecords(t)
	listed := func(ahead time.Duration) {
		acme.step(event.Listed{NowMillis: acme.clock(), System: "desk", Next: connectors.Cursor("1"), ClockAhead: ahead})
	}
	listed(time.Minute)
	acme.edit(keys[2], "title", "skipped by the polls")
	listed(0)
	acme.runWithoutPolling(70 * time.Second)
	if len(acme.pending()) == 0 {
		t.Error("the edit was not found when the clock had passed the cursor again")
	}
}
