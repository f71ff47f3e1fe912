package core_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/operator"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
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

// undelete calls operator.Undelete in a step of its own.
func (s *site) undelete(system string, id crdt.RecordID) (result effect.CommandResult) {
	s.w.t.Helper()
	var effects []effect.Effect
	s.w.must(s.store.Update(func(tx store.Tx) (err error) {
		rows := table.BufferOf(tx)
		t := txn.New(rows, s.cfg, s.clock())
		if _, err := t.LoadIdentity(); err != nil {
			return err
		}
		if result, err = operator.Undelete(t, t.PactOf(system), id); err != nil {
			return err
		}
		if err := feed.SignOps(t); err != nil {
			return err
		}
		if effects, err = t.Finish(); err != nil {
			return err
		}
		return rows.Flush()
	}))
	for _, e := range effects {
		s.execute(e)
	}
	s.step(event.Woken{NowMillis: s.clock()})
	return result
}

// idOf returns the shared record of a local key.
func (s *site) idOf(system string, key connectors.Key) (id crdt.RecordID) {
	s.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, system, key); return err })
	return id
}

// Either side may undelete, however far the other side has got with the delete.
func TestUndeleteBringsBackARowAndItsParent(t *testing.T) {
	t.Parallel()
	rows := []string{"order id=1 name=tea", "line id=1 name=cup order=1", "order id=2 name=kept"}
	for seed := range uint64(60) {
		w, acme, globex := newDatabases(t, seed, "order line")
		acme.put(rows...)
		w.settle()
		line := acme.idOf("line", "1/1")
		acme.remove("line", "1/1")
		acme.remove("order", "1")
		for acme.list(); acme.work() || acme.publish(); {
		}
		by := acme
		if w.shuffle(int(seed)); seed%4 == 0 {
			w.settle()
			by = globex
		}
		if r := by.undelete("line", line); r.Op.IsZero() || r.AlreadyDone {
			t.Fatalf("seed %d: the result is %+v", seed, r)
		}
		w.settle()
		wantSynced(acme, globex, rows...)
		// Only a delete that is still under way can make a write arrive out of order, and be repeated.
		if r := by.undelete("line", line); !r.AlreadyDone || by == globex && acme.refused+globex.refused > 0 {
			t.Fatalf("seed %d: the second result is %+v; refused writes: %d and %d", seed, r, acme.refused, globex.refused)
		}
		globex.put("order id=1 name=coffee")
		acme.remove("line", "1/1")
		w.settle()
		wantSynced(acme, globex, "order id=1 name=coffee", rows[2])
	}
}

func TestUndeleteLeavesANewRowWithTheKeyAlone(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "order")
	acme.put("order id=1 name=old")
	w.settle()
	old := acme.idOf("order", "1")
	acme.remove("order", "1")
	w.settle()
	globex.put("order id=1 name=new")
	w.settle()
	for id, want := range map[crdt.RecordID]string{old: effect.RefusedKeyTaken, {1}: effect.RefusedNoRecord} {
		if r := acme.undelete("order", id); r.Refusal.Code != want {
			t.Errorf("the result is %+v, want the refusal %s", r, want)
		}
	}
	w.settle()
	wantSynced(acme, globex, "order id=1 name=new")
}

// Such a record is a contact, a product or an event. It gets a new local key in each system.
func TestUndeleteCreatesARecordWithANaturalKeyAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a := newDeleteSyncWorld(t)
	id := acme.recordOf(a)
	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	globex.wantTitles()
	acme.undelete("desk", id)
	w.runUntilIdle()
	for _, s := range w.sites {
		s.wantTitles("one")
		s.wantHoldCodes()
	}
	globex.edit(globex.sys.Keys()[0], "title", "two")
	w.runUntilIdle()
	acme.wantTitles("two")
}

func TestUndeleteRestoresAReference(t *testing.T) {
	t.Parallel()
	w, acme, globex, parent, _ := newRefWorld(t)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	child := acme.sys.Create("jane", textFields("title", "toner", "parent", string(parent)), time.Time{})
	w.runUntilIdle()
	id := acme.recordOf(child)
	w.must(acme.sys.Delete(child))
	w.must(acme.sys.Delete(parent))
	w.runUntilIdle()
	globex.wantTitles()
	acme.undelete("desk", id)
	w.runUntilIdle()
	for _, s := range w.sites {
		s.wantTitles("printer", "toner")
		keys := s.sys.Keys()
		s.wantField(keys[1], "parent", string(keys[0]))
	}
}

func TestUndeleteOfARowThatBothSitesHaveDeleted(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "order")
		acme.put("order id=1 name=tea")
		w.settle()
		id := acme.idOf("order", "1")
		for _, db := range []*database{acme, globex} {
			db.remove("order", "1")
			for db.list(); db.work(); {
			}
		}
		w.settle()
		by := []*database{acme, globex}[seed%2]
		if r := by.undelete("order", id); r.Refusal.Code != "" || r.AlreadyDone {
			t.Fatalf("the result is %+v", r)
		}
		w.settle()
		wantSynced(acme, globex, "order id=1 name=tea")
	})
}

func TestUndoOfADeleteThatWasNotSent(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	a := acme.createRecord("k1", "one")
	w.runUntilIdle()
	id := acme.recordOf(a)
	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	acme.wantHoldCodes(model.CodeDeletedHere)
	undo := event.UndoCommand{NowMillis: acme.clock(), Pact: "ops", Record: id, Field: crdt.AbsenceField("acme", "desk")}
	undo.Op = acme.currentOp(a, undo.Field)
	// The world's pact has comments, so its records count as tickets.
	if r := acme.runCommand(undo); r.Refusal.Code != effect.RefusedNotRecreated {
		t.Fatalf("the result for a ticket is %+v", r)
	}
	p := *acme.cfg.Pacts["ops"]
	p.Fields = slices.DeleteFunc(slices.Clone(p.Fields), func(f pact.Field) bool { return f.Type.IsCollection() })
	acme.cfg.Pacts["ops"] = &p
	for _, want := range []string{"", effect.RefusedFieldChanged} {
		if r := acme.runCommand(undo); r.Refusal.Code != want {
			t.Fatalf("the result is %+v, want the code %q", r, want)
		}
	}
	w.runUntilIdle()
	for _, s := range []*site{acme, globex} {
		s.wantTitles("one")
		s.wantHoldCodes()
	}
}

// sendOnly is a binding that does not receive one field.
type sendOnly struct {
	model.Binding
	field crdt.Field
}

func (b sendOnly) Receives(f crdt.Field) bool { return f != b.field && b.Binding.Receives(f) }

func TestUndeleteBringsBackAColumnThatIsOnlySent(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "order")
	sys := acme.cfg.Systems["order"]
	sys.Binding, sys.Capabilities.Table = sendOnly{sys.Binding, "name"}, true
	acme.cfg.Systems["order"] = sys
	acme.put("order id=1 name=tea")
	w.settle()
	id := acme.idOf("order", "1")
	acme.remove("order", "1")
	w.settle()
	globex.wantRows()
	acme.undelete("order", id)
	w.settle()
	wantSynced(acme, globex, "order id=1 name=tea")
}

func TestUndeleteSubscribesNeitherAContactNorItsTarget(t *testing.T) {
	t.Parallel()
	w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
	acme, globex := w.sites[0], w.sites[1]
	for _, s := range w.sites {
		p := s.cfg.Pacts["ops"]
		if _, ok := p.Field("parent"); !ok {
			p.Fields = append(p.Fields, pact.Field{Name: "parent", Type: pact.TypeRef})
			slices.SortFunc(p.Fields, func(a, b pact.Field) int { return cmp.Compare(a.Name, b.Name) })
		}
		s.loadBinding("email: email, parent: parent, " + consentRule)
	}
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	acme.createAnn("consent", subscribed)
	bob := acme.sys.Create("jane", textFields("email", "bob@example.com", "parent", string(ann), "consent", pact.Subscribed), time.Time{})
	w.runUntilIdle()
	id := acme.recordOf(bob)
	w.must(acme.sys.Delete(bob))
	w.must(acme.sys.Delete(ann))
	w.runUntilIdle()
	if keys := globex.sys.Keys(); len(keys) > 0 {
		t.Fatalf("globex still has %q", keys)
	}
	acme.undelete("desk", id)
	w.runUntilIdle()
	for _, s := range w.sites {
		if s.wantHoldCodes(); len(s.sys.Keys()) != 2 {
			t.Errorf("%s has the contacts %q, want two", s.name, s.sys.Keys())
		}
		for _, key := range s.sys.Keys() {
			if contact, _ := s.sys.Get(key); !contact.Fields["consent"].IsNull() {
				t.Errorf("%s has %v", s.name, contact.Fields)
			}
		}
	}
}
