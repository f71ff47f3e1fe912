package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// newDeleteSyncWorld is newKeyedWorld with one shared record. globex applies acme's deletes.
func newDeleteSyncWorld(t *testing.T) (w *world, acme, globex *site, a connectors.Key) {
	t.Helper()
	w, acme, globex = newKeyedWorld(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	sys := globex.cfg.Systems["desk"]
	sys.OnDelete = model.DeletePolicy{Delete: true}
	globex.cfg.Systems["desk"] = sys
	a = acme.createRecord("k1", "one")
	w.runUntilIdle()
	return w, acme, globex, a
}

// failReads makes every read of a record fail.
func (s *site) failReads(key connectors.Key) {
	s.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallRead}, Key: key})
}

// A move looks like a delete and a new record with the same natural key. The delete is therefore
// sent only after the agent has listed and read the new records.
func TestMoveIsNotADelete(t *testing.T) {
	t.Parallel()
	w, acme, globex, old := newDeleteSyncWorld(t)
	b := globex.sys.Keys()[0]
	w.must(acme.sys.Delete(old))
	moved := acme.createRecord("k1", "moved")
	acme.observe(old)
	w.now += 60_000 // waiting alone does not rule out a move
	acme.restart()
	acme.observe(old)
	acme.failReads(moved) // nor does a listing with unread records
	w.runSeconds(30)
	acme.sys.SetFaults()
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDelete, 0)
	globex.wantField(b, "title", "moved")

	w.must(acme.sys.Delete(moved))
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDelete, 1)
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

func TestUnreadableRecordDelaysDeleteAtMostAnHour(t *testing.T) {
	t.Parallel()
	w, acme, globex, a := newDeleteSyncWorld(t)
	acme.failReads(acme.createRecord("k2", "broken"))
	w.must(acme.sys.Delete(a))
	w.runSeconds(30)
	globex.wantWrites(connectors.WriteDelete, 0)
	w.now += time.Hour.Milliseconds()
	w.runSeconds(2)
	globex.wantWrites(connectors.WriteDelete, 1)
}

func TestDeferredDeleteIsBraked(t *testing.T) {
	t.Parallel()
	w, acme, globex, a := newDeleteSyncWorld(t)
	other := acme.createRecord("k2", "two")
	w.runUntilIdle()
	acme.setBrakeLimit(model.BrakeDeleteOut, 1)
	w.must(acme.sys.Delete(a))
	w.must(acme.sys.Delete(other))
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDelete, 1)
	acme.releaseBrake(model.BrakeDeleteOut)
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDelete, 2)
}

func TestMovedRecordCountsOnce(t *testing.T) {
	t.Parallel()
	w, acme, _, a := newDeleteSyncWorld(t)
	_, err := acme.sys.Move(a)
	w.must(err)
	w.runUntilIdle()
	acme.view(func(tx store.Tx) error {
		linked, detached, err := shadow.Count(tx, "desk")
		if linked != 1 || detached != 0 {
			t.Errorf("%d linked, %d detached", linked, detached)
		}
		return err
	})
}
