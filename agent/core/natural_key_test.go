package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// newKeyedWorld returns an empty world whose pact has the natural key "sku". Both systems store it
// in the field "assignee".
func newKeyedWorld(t *testing.T, seed uint64, change func(*connectors.Capabilities), faults ...memory.Fault) (w *world, acme, globex *site) {
	t.Helper()
	caps := memory.All()
	if change != nil {
		change(&caps)
	}
	w = newWorld(t, seed, caps, faults...)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"] = keyedTickets()
		s.setBinding(keyedBinding{})
		s.restart()
	}
	return w, w.sites[0], w.sites[1]
}

func keyedTickets() *pact.Pact {
	p := tickets()
	p.Fields = slices.Insert(p.Fields, 3, pact.Field{Name: "sku", Type: pact.TypeText, Required: true})
	p.Key = []crdt.Field{"sku"}
	return p
}

func (s *site) setBinding(b model.Binding) {
	sys := s.cfg.Systems["desk"]
	sys.Binding = b
	s.cfg.Systems["desk"] = sys
}

type keyedBinding struct{ testBinding }

func (keyedBinding) Fields() []crdt.Field {
	return []crdt.Field{"description", "sku", "status", "title"}
}

func (keyedBinding) Locals(f crdt.Field) []string {
	if f == "sku" {
		return []string{"assignee"}
	}
	return []string{string(f)}
}

func (b keyedBinding) Get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	if f == "sku" {
		return local.Get("assignee"), nil
	}
	return b.testBinding.Get(f, local)
}

func (b keyedBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if f == "sku" {
		return model.Tuple{{Name: "assignee", Value: v}}, nil
	}
	return b.testBinding.Put(f, v, local)
}

// loseStoreAndKey restarts the agent with an empty store and without its recovery key.
func (s *site) loseStoreAndKey() {
	s.store, s.tasks, s.results = store.NewMemory(), nil, nil
	s.step(event.Opened{NowMillis: s.clock(), Entropy: [32]byte{99}})
	s.handshake()
}

// createRecord creates a local record with the given natural key.
func (s *site) createRecord(sku, title string) connectors.Key {
	s.w.now += 1000
	return s.sys.Create("jane", textFields("assignee", sku, "title", title, "description", "d", "status", "new"), time.Time{})
}

func (s *site) recordOf(key connectors.Key) (id crdt.RecordID) {
	s.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, "desk", key); return err })
	return id
}

// holdOn returns the code of the hold of a local record.
func (s *site) holdOn(key connectors.Key) (code string) {
	s.view(func(tx store.Tx) error {
		all, err := waits.ListHolds(tx, "desk")
		for _, h := range all {
			if h.Key == key && h.Field == "" {
				code = h.Code
			}
		}
		return err
	})
	return code
}

func (w *world) wantAgentCreates(t *testing.T, want int) {
	t.Helper()
	n := 0
	for _, s := range w.sites {
		n += s.sys.Counts().Kinds[connectors.WriteCreate]
	}
	if n != want {
		w.fatalf("%d records were created by agents, want %d", n, want)
	}
}

// At initial sync, records with the same key are linked by the policy and without a conflict. Only
// the missing records are created.
func TestInitialSyncLinksByNaturalKey(t *testing.T) {
	t.Parallel()
	for _, sequential := range []bool{true, false} {
		w, acme, globex := newKeyedWorld(t, 1, nil)
		for i := range 5 {
			acme.createRecord(fmt.Sprint("k", i), "same")
			globex.createRecord(fmt.Sprint("k", i+2), "same")
		}
		older, newer := acme.createRecord("k9", "old name"), globex.createRecord(" k9", "new name")
		if sequential {
			for range 5 {
				acme.list()
				for acme.feed() || acme.work() || acme.publish() {
				}
			}
		}
		w.runUntilIdle()
		if a, b := len(acme.sys.Keys()), len(globex.sys.Keys()); a != 8 || b != 8 {
			t.Fatalf("%d and %d records", a, b)
		}
		w.wantAgentCreates(t, 4)
		if acme.recordOf(older) != globex.recordOf(newer) {
			t.Error("records with the same key have different IDs")
		}
		acme.wantField(older, "title", "new name")
		if sequential && len(w.hub.lostValues) > 0 {
			t.Errorf("conflicts %v", w.hub.lostValues)
		}
	}
}

// A record keeps its ID when its key changes, and is found by its current key. The old key can be
// used for another record.
func TestRecordKeepsIDWhenKeyChanges(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	a := acme.createRecord("old", "one")
	w.runUntilIdle()
	id := acme.recordOf(a)
	acme.edit(a, "assignee", "new")
	w.runUntilIdle()
	b := globex.sys.Keys()[0]
	globex.wantField(b, "assignee", "new")
	if acme.recordOf(a) != id || globex.recordOf(b) != id {
		t.Error("the record has another id")
	}
	other := acme.createRecord("old", "two")
	w.runUntilIdle()
	if acme.recordOf(other) == id || len(globex.sys.Keys()) != 2 {
		t.Error("reusing the old key did not create a new record")
	}
	// A site that loses its store finds both records by their current keys.
	globex.loseStoreAndKey()
	w.runUntilIdle()
	if len(globex.sys.Keys()) != 2 || len(acme.sys.Keys()) != 2 || globex.recordOf(b) != id {
		t.Errorf("%d and %d records", len(acme.sys.Keys()), len(globex.sys.Keys()))
	}
	// Users created these records, so they have no correlation key.
	acme.loseStoreAndKey()
	w.runUntilIdle()
	if len(globex.sys.Keys()) != 2 || acme.recordOf(a) != id {
		t.Errorf("%d records, %s is %s", len(globex.sys.Keys()), a, acme.recordOf(a))
	}
}

// Records that were shared before the pact got a natural key are found by that key.
func TestPactGetsANaturalKey(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	for _, s := range w.sites {
		p := keyedTickets()
		p.Key = nil
		s.cfg.Pacts["ops"] = p
		s.restart()
	}
	a := acme.createRecord("k1", "one")
	w.runUntilIdle()
	for _, s := range w.sites {
		s.cfg.Pacts["ops"] = keyedTickets()
	}
	acme.restart()
	globex.loseStoreAndKey()
	w.runUntilIdle()
	if b := globex.sys.Keys(); len(b) != 1 || len(acme.sys.Keys()) != 1 || globex.recordOf(b[0]) != acme.recordOf(a) {
		t.Errorf("%d and %d records", len(acme.sys.Keys()), len(b))
	}
}

// If an out-of-scope record has the key of an incoming one, it is neither duplicated nor shared. An
// operator decides.
func TestNaturalKeyOfOutOfScopeRecordIsHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	acme.setBinding(keyedBinding{testBinding{inScope: func(local map[string]value.Value) bool { return local["status"].AsText() != "new" }}})
	a := acme.createRecord("k1", "private")
	b := globex.createRecord("k1", "theirs")
	w.runUntilIdle()
	acme.wantField(a, "title", "private")
	globex.wantField(b, "title", "theirs")
	if h := acme.holds()[wholeRecord]; h.Code != "key.out_of_scope" || len(acme.sys.Keys()) != 1 {
		t.Fatalf("%d records, holds %+v", len(acme.sys.Keys()), acme.holds())
	}
	acme.edit(a, "status", "open") // now in scope, so it is linked
	w.runUntilIdle()
	if acme.recordOf(a) != globex.recordOf(b) || len(acme.holds()) > 0 || len(acme.sys.Keys()) != 1 {
		t.Errorf("%d records, holds %+v", len(acme.sys.Keys()), acme.holds())
	}
	acme.wantField(a, "title", "theirs")
}

// A receive-only system links its existing records by natural key.
func TestReceiverAdoptsByNaturalKey(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	globex.setBinding(keyedBinding{testBinding{receiveOnly: []crdt.Field{"description", "sku", "status", "title"}}})
	b := globex.createRecord("k1", "theirs")
	w.runUntilIdle()
	a := acme.createRecord("k1", "master")
	w.runUntilIdle()
	globex.wantField(b, "title", "master")
	if len(globex.sys.Keys()) != 1 || acme.recordOf(a) != globex.recordOf(b) {
		t.Errorf("%d records", len(globex.sys.Keys()))
	}
}

// Of two local records with the same key, one is shared. When that is deleted, the other replaces
// it. Nothing is deleted or created elsewhere.
func TestTwoLocalRecordsWithOneKey(t *testing.T) {
	t.Parallel()
	for _, evidence := range []bool{true, false} {
		w, acme, globex := newKeyedWorld(t, 1, func(c *connectors.Capabilities) { c.DeleteEvidence = evidence })
		for _, s := range w.sites {
			s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		}
		one := acme.createRecord("k1", "one")
		w.runUntilIdle()
		two := acme.createRecord("k1", "two")
		w.runUntilIdle()
		if code := acme.holdOn(two); code != "key.duplicate" || len(globex.sys.Keys()) != 1 {
			t.Fatalf("hold %q, globex has %d records", code, len(globex.sys.Keys()))
		}
		id := acme.recordOf(one)
		w.must(acme.sys.Delete(one))
		acme.observe(one)
		w.runUntilIdle()
		if acme.recordOf(two) != id || acme.recordOf(one) == id || len(acme.holds()) > 0 {
			t.Errorf("evidence %v: holds %+v", evidence, acme.holds())
		}
		globex.wantField(globex.sys.Keys()[0], "title", "two")
		w.wantAgentCreates(t, 1)
	}
}

// A record that is created with the key of a deleted one revives it. It emits every field,
// including empty ones, so that no old value remains.
func TestRecreatedRecordRevivesDeletedOne(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	one := acme.createRecord("k1", "one")
	w.runUntilIdle()
	id, b := acme.recordOf(one), globex.sys.Keys()[0]
	w.must(acme.sys.Delete(one))
	w.runUntilIdle()
	if globex.holds()[wholeRecord].Code != "record.deleted_elsewhere" {
		t.Fatalf("holds %+v", globex.holds())
	}
	w.now += 5000
	two := acme.sys.Create("jane", textFields("assignee", "k1", "title", "two", "status", "new"), time.Time{})
	w.runUntilIdle()
	if acme.recordOf(two) != id || len(globex.sys.Keys()) != 1 || len(globex.holds())+len(acme.holds()) > 0 {
		t.Errorf("globex has %d records, holds %+v %+v", len(globex.sys.Keys()), globex.holds(), acme.holds())
	}
	globex.wantField(b, "title", "two")
	globex.wantField(b, "description", "")
	if len(w.hub.lostValues) > 0 {
		t.Errorf("conflicts %v", w.hub.lostValues)
	}
}

// An empty field is emitted even if it was empty in the deleted record too, and the pact has had a
// value since.
func TestRecreatedRecordClearsUnseenValue(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	one := acme.sys.Create("jane", textFields("assignee", "k1", "title", "one", "status", "new"), time.Time{})
	w.runUntilIdle()
	b := globex.sys.Keys()[0]
	globex.edit(b, "description", "of the old one")
	w.must(acme.sys.Delete(one))
	w.runUntilIdle()
	w.now += 5000
	two := acme.sys.Create("jane", textFields("assignee", "k1", "title", "two", "status", "new"), time.Time{})
	w.runUntilIdle()
	acme.wantField(two, "description", "")
	globex.wantField(b, "description", "")
}

// A recreated record has only its current labels.
func TestRecreatedRecordReplacesLabels(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		s.setBinding(labeledBinding{})
	}
	one := acme.createRecord("k1", "one")
	acme.setLabels(one, "red", "wide")
	w.runUntilIdle()
	w.must(acme.sys.Delete(one))
	w.runUntilIdle()
	w.now += 5000
	two := acme.sys.Create("jane", map[string]value.Value{
		"assignee": value.Text("k1"), "title": value.Text("two"), "labels": listOf("blue", "wide"),
	}, time.Time{})
	w.runUntilIdle()
	if len(globex.holds())+len(acme.holds()) > 0 {
		t.Errorf("holds %+v %+v", globex.holds(), acme.holds())
	}
	acme.wantLabels(two, "blue", "wide")
	globex.wantLabels(globex.counterpart(acme, two), "blue", "wide")
}

type labeledBinding struct{ keyedBinding }

func (labeledBinding) Fields() []crdt.Field {
	return []crdt.Field{"description", "labels", "sku", "status", "title"}
}

// A record that is older than the delete of its key is not a recreation, and does not revive the
// deleted record.
func TestNoResurrectionByNaturalKey(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	globex.sys.SetFaults(memory.Fault{Kind: memory.Hidden})
	b := globex.createRecord("k1", "theirs") // discovered late
	one := acme.createRecord("k1", "one")
	w.now += 1000
	acme.list()
	for acme.feed() || acme.work() || acme.publish() {
	}
	w.must(acme.sys.Delete(one))
	for range 3 {
		w.now += 10_000 // until a move is ruled out
		acme.list()
		for acme.feed() || acme.work() || acme.publish() {
		}
	}
	globex.sys.SetFaults()
	w.runUntilIdle()
	life, err := crdt.DecodeLifecycle(w.hub.registers[crdt.Key{Pact: "ops", Type: "ticket", Record: globex.recordOf(b), Field: crdt.FieldLifecycle}].Op.Value)
	if err != nil || !life.Deleted || len(acme.sys.Keys()) != 0 || globex.holdOn(b) != "record.deleted_elsewhere" {
		t.Errorf("lifecycle %+v %v, acme has %d records, hold %q", life, err, len(acme.sys.Keys()), globex.holdOn(b))
	}
}

// TestRandomNaturalKeys lets users at two sites create, edit, delete and recreate records with a
// few keys, with crashes and lost responses. In the end each key is one record at all sites.
func TestRandomNaturalKeys(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed <= seeds(t); seed++ {
		w, acme, globex := newKeyedWorld(t, seed, nil, flakyFaults[:3]...)
		for _, s := range w.sites {
			s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		}
		for i := range 600 {
			s := w.sites[w.rng.IntN(2)]
			switch k := w.rng.IntN(100); {
			case k < 4:
				s.changeRandomKey(i)
			case k < 14:
				s.list()
			case k < 54:
				s.work()
			case k < 68:
				s.publish()
			case k < 84:
				s.feed()
			case k < 85:
				s.restart()
			default:
				w.now += int64(w.rng.IntN(1500))
				s.step(event.Woken{NowMillis: s.clock()})
			}
		}
		w.clearFaults()
		w.runUntilIdle()
		records := map[crdt.RecordID]bool{}
		for key := range w.hub.registers {
			if key.Field == crdt.FieldLifecycle && key.Type == "ticket" {
				records[key.Record] = true
			}
		}
		if len(records) > randomKeys {
			w.fatalf("SEED=%d: %d keys have %d records", seed, randomKeys, len(records))
		}
		ids := map[string]crdt.RecordID{}
		for _, s := range []*site{acme, globex} {
			here := map[string]int{}
			for _, key := range s.sys.Keys() {
				rec, _ := s.sys.Get(key)
				sku, id := rec.Fields["assignee"].AsText(), s.recordOf(key)
				if id.IsZero() {
					if code := s.holdOn(key); code != "key.duplicate" {
						w.fatalf("SEED=%d: %s %s of %s is not linked, hold %q", seed, s.name, key, sku, code)
					}
					continue
				}
				here[sku]++
				if before, ok := ids[sku]; here[sku] > 1 || ok && before != id {
					w.fatalf("SEED=%d: %s is two records at %s", seed, sku, s.name)
				}
				ids[sku] = id
			}
		}
	}
}

// randomKeys is the number of distinct keys in TestRandomNaturalKeys.
const randomKeys = 4

// changeRandomKey creates a record for a random key, or edits or deletes it if it exists.
func (s *site) changeRandomKey(i int) {
	sku := fmt.Sprint("k", s.w.rng.IntN(randomKeys))
	for _, key := range s.sys.Keys() {
		if rec, _ := s.sys.Get(key); rec.Fields["assignee"].AsText() != sku {
			continue
		}
		if s.w.rng.IntN(3) == 0 {
			s.w.logf("%s user deletes %s (%s)", s.name, key, sku)
			s.w.must(s.sys.Delete(key))
		} else {
			s.edit(key, "title", fmt.Sprint("t", i))
		}
		return
	}
	s.w.logf("%s user creates %s", s.name, sku)
	s.createRecord(sku, fmt.Sprint("t", i))
}

func newStore() store.Store { return store.NewMemory() }

// An operator lets the second of two local records with one key sync instead of the first.
func TestDuplicateReplacesItsRival(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	one := acme.createRecord("k1", "one")
	w.runUntilIdle()
	two := acme.createRecord("k1", "two")
	w.runUntilIdle()
	if h := acme.holds()[wholeRecord]; h.Key != two || h.Rival != one {
		t.Fatalf("hold = %+v", h)
	}
	id := acme.recordOf(one)
	for _, command := range []func() effect.CommandResult{
		func() effect.CommandResult { return acme.unlink(id, one) },
		func() effect.CommandResult { return acme.link(id, two) },
	} {
		if result := command(); result.Refusal.Code != "" {
			t.Fatal(result)
		}
		w.runUntilIdle()
	}
	if acme.recordOf(two) != id || len(acme.holds()) > 0 || len(acme.sys.Keys()) != 2 || len(globex.sys.Keys()) != 1 {
		t.Errorf("holds %+v; the systems have %v and %v", acme.holds(), acme.sys.Keys(), globex.sys.Keys())
	}
}
