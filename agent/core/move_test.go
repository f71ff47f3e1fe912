package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
)

// deleting is a keyed world with one thing, in which globex deletes what acme deletes.
func deleting(t *testing.T) (w *world, acme, globex *site, a connectors.Key) {
	t.Helper()
	w, acme, globex = keyed(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	sys := globex.cfg.Systems["desk"]
	sys.OnDelete = core.DeletePolicy{Delete: true}
	globex.cfg.Systems["desk"] = sys
	a = acme.thing("k1", "one")
	w.runUntilIdle()
	return w, acme, globex, a
}

// unreadable makes every read of a record fail.
func (s *site) unreadable(key connectors.Key) {
	s.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallRead}, Key: key})
}

func TestMoveIsNoDelete(t *testing.T) {
	w, acme, globex, old := deleting(t)
	b := globex.sys.Keys()[0]
	w.must(acme.sys.Delete(old))
	moved := acme.thing("k1", "moved")
	acme.observe(old)
	w.now += 60_000 // time alone proves nothing
	acme.restart()
	acme.observe(old)
	acme.unreadable(moved) // nor does a listing that was not worked off
	w.pass(30)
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

func TestUnreadableRecordKeepsNoDeleteForEver(t *testing.T) {
	w, acme, globex, a := deleting(t)
	acme.unreadable(acme.thing("k2", "broken"))
	w.must(acme.sys.Delete(a))
	w.pass(30)
	globex.wantWrites(connectors.WriteDelete, 0)
	w.now += time.Hour.Milliseconds()
	w.pass(2)
	globex.wantWrites(connectors.WriteDelete, 1)
}

func TestDeleteThatWaitedMeetsTheBrake(t *testing.T) {
	w, acme, globex, a := deleting(t)
	other := acme.thing("k2", "two")
	w.runUntilIdle()
	acme.limit(core.BrakeDeleteOut, 1)
	w.must(acme.sys.Delete(a))
	w.must(acme.sys.Delete(other))
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDelete, 1)
	acme.told(core.BrakeDeleteOut, false)
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDelete, 2)
}

func TestMovedRecordCountsOnce(t *testing.T) {
	w, acme, _, a := deleting(t)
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
