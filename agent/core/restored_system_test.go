package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// Comments that a restore lost were not deleted by a user, and a new comment may reuse the key of
// one.
func TestRestoredSystemGetsItsCommentsBack(t *testing.T) {
	t.Parallel()
	for _, discard := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		backup := acme.sys.Snapshot()
		lost := acme.comment(a, "mine")
		globex.comment(b, "theirs")
		acme.sys.Restore(backup)
		acme.observe(a)
		if again := acme.comment(a, "since"); again != lost {
			t.Fatalf("key %s, want %s again", again, lost)
		}
		acme.resolveBrake(model.BrakeRestored, discard)
		w.runUntilIdle()
		acme.wantEntries(a, comments, "since", "mine", "theirs")
		globex.wantEntries(b, comments, "mine", "theirs", "since")
	}
}

func TestReleasedRestoredValueIsSentEvenIfAgentWroteIt(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.edit(b, "title", "old")
	w.runUntilIdle()
	backup := acme.sys.Snapshot()
	globex.edit(b, "title", "new")
	w.runUntilIdle()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.releaseBrake(model.BrakeRestored)
	w.runUntilIdle()
	globex.wantField(b, "title", "old")
}

func TestDiscardedRestoredCommentIsNotSent(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	entry := acme.comment(a, "too much said")
	backup := acme.sys.Snapshot()
	acme.editEntry(a, comments, connectors.EntryInput{Key: entry, Body: "enough"})
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.discardBrake(model.BrakeRestored)
	w.runUntilIdle()
	globex.wantEntries(b, comments, "enough")
}

// A label that the pact never had may be the system's spelling of one that was removed.
func TestDiscardRemovesLabelsThatPactLacks(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil, memory.Fault{Kind: memory.Normalize, Field: "labels", Form: memory.FormLower})
	globex.sys.SetFaults()
	globex.setLabels(b, "Urgent")
	w.runUntilIdle()
	backup := acme.sys.Snapshot()
	globex.setLabels(b)
	w.runUntilIdle()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.discardBrake(model.BrakeRestored)
	w.runUntilIdle()
	acme.wantLabels(a)
	globex.wantLabels(b)
}
