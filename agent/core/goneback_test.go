package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
)

// Nobody took back the comments that a restore lost, and a new one may get the key of one.
func TestRestoredSystemGetsItsCommentsBack(t *testing.T) {
	for _, discard := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		backup := acme.sys.Snapshot()
		lost := acme.comment(a, "mine", false)
		globex.comment(b, "theirs", false)
		acme.sys.Restore(backup)
		acme.observe(a)
		if again := acme.comment(a, "since", false); again != lost {
			t.Fatalf("key %s, want %s again", again, lost)
		}
		acme.told(core.BrakeRestored, discard)
		w.runUntilIdle()
		acme.says(a, comments, "since", "mine", "theirs")
		globex.says(b, comments, "mine", "theirs", "since")
	}
}

func TestReleasedValueTravelsThoughWeWroteIt(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.edit(b, "title", "old")
	w.runUntilIdle()
	backup := acme.sys.Snapshot()
	globex.edit(b, "title", "new")
	w.runUntilIdle()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.told(core.BrakeRestored, false)
	w.runUntilIdle()
	globex.wantField(b, "title", "old")
}

func TestDiscardedCommentDoesNotTravel(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	entry := acme.comment(a, "too much said", false)
	backup := acme.sys.Snapshot()
	acme.amend(a, comments, connectors.EntryInput{Key: entry, Body: "enough"})
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.told(core.BrakeRestored, true)
	w.runUntilIdle()
	globex.says(b, comments, "enough")
}

// A label that the pact never had may be the system's spelling of one that was taken off.
func TestDiscardTakesOffWhatThePactLacks(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil, memory.Fault{Kind: memory.Normalise, Field: "labels", Form: memory.FormFold})
	globex.sys.SetFaults()
	globex.tag(b, "Urgent")
	w.runUntilIdle()
	backup := acme.sys.Snapshot()
	globex.tag(b)
	w.runUntilIdle()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.told(core.BrakeRestored, true)
	w.runUntilIdle()
	acme.tagged(a)
	globex.tagged(b)
}
