package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// The hub records a conflict for each edit of a deleted record, so the undelete must reach it first.
// A row that is inserted again with its old primary key also counts as restored.
func TestUndeletePrecedesEditsOfRestoredRecord(t *testing.T) {
	t.Parallel()
	worlds := map[string]func(*testing.T) (*world, *site, *site, connectors.Key){
		"natural key": newDeleteSyncWorld,
		"no natural key": func(t *testing.T) (*world, *site, *site, connectors.Key) {
			w, acme, globex, a, _ := newSharedTicket(t, nil)
			allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
			return w, acme, globex, a
		},
	}
	for name, build := range worlds {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a := build(t)
			w.must(acme.sys.Delete(a))
			w.runUntilIdle()
			w.must(acme.sys.Undelete(a))
			acme.edit(a, "title", "back again")
			w.runUntilIdle()
			life, title := acme.register(a, crdt.FieldLifecycle), acme.register(a, "title")
			if title.Origin.Offset < life.Origin.Offset {
				t.Errorf("the edit has offset %d, before the undelete at %d", title.Origin.Offset, life.Origin.Offset)
			}
			globex.wantTitles("back again")
			acme.wantHoldCodes()
			globex.wantHoldCodes()
		})
	}
}

// An edit that lost to a delete stays the current version. Once the record is restored, the other site
// shows that edit, so the open conflict does not hold its next delete.
func TestDeleteThatSawLosingEditIsApplied(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	w.must(acme.sys.Delete(a))
	acme.readAndPublish(a)
	globex.edit(b, "title", "still burning")
	w.runUntilIdle()
	w.hub.recordConflict(globex.register(b, "title"), globex.register(b, crdt.FieldLifecycle)) // the model hub lacks this rule
	w.must(acme.sys.Undelete(a))
	w.runUntilIdle()
	acme.wantField(a, "title", "still burning")
	if n := len(globex.openConflicts()); n != 1 {
		t.Fatalf("globex has %d open conflicts, want 1", n)
	}

	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	globex.wantHoldCodes()
	globex.wantTitles()
}
