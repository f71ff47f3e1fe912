package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// keyed is a world whose records have a natural key, sku, which its systems keep in
// the field "assignee". Nobody has seen the other yet.
func keyed(t *testing.T, seed uint64, change func(*connectors.Capabilities), faults ...memory.Fault) (w *world, acme, globex *site) {
	t.Helper()
	caps := memory.All()
	if change != nil {
		change(&caps)
	}
	w = newWorld(t, seed, caps, faults...)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"] = keyedTickets()
		s.bound(keyedBinding{})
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

func (s *site) bound(b core.Binding) {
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

func (b keyedBinding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *core.Problem) {
	if f == "sku" {
		return local["assignee"], nil
	}
	return b.testBinding.Get(f, local)
}

func (b keyedBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *core.Problem) {
	if f == "sku" {
		return map[string]value.Value{"assignee": v}, nil
	}
	return b.testBinding.Put(f, v, local)
}

// forget starts an agent whose store is lost, and the key to its links with it.
func (s *site) forget() {
	s.store, s.tasks, s.results = store.NewMemory(), nil, nil
	s.step(core.Opened{NowMillis: s.clock(), Entropy: [32]byte{99}})
	s.handshake()
}

// thing makes a local record by its natural key.
func (s *site) thing(sku, title string) connectors.Key {
	s.w.now += 1000
	return s.sys.Create("jane", fields("assignee", sku, "title", title, "description", "d", "status", "new"), time.Time{})
}

func (s *site) recordOf(key connectors.Key) (id crdt.RecordID) {
	s.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, "desk", key); return err })
	return id
}

// holdOn returns the code of the hold of a local record.
func (s *site) holdOn(key connectors.Key) (code string) {
	s.view(func(tx store.Tx) error {
		all, err := core.Holds(tx, "desk")
		for _, h := range all {
			if h.Key == key && h.Field == "" {
				code = h.Code
			}
		}
		return err
	})
	return code
}

func (w *world) made(t *testing.T, want int) {
	t.Helper()
	n := 0
	for _, s := range w.sites {
		n += s.sys.Counts().Kinds[connectors.WriteCreate]
	}
	if n != want {
		w.fatalf("%d records were created by agents, want %d", n, want)
	}
}

// Two filled systems meet: what both hold becomes one record, by on_meet and
// without a conflict, and only what one lacks is made there.
func TestNaturalKeysMeet(t *testing.T) {
	for _, first := range []bool{true, false} { // one after the other, and both at once
		w, acme, globex := keyed(t, 1, nil)
		for i := range 5 {
			acme.thing(fmt.Sprint("k", i), "same")
			globex.thing(fmt.Sprint("k", i+2), "same")
		}
		older, newer := acme.thing("k9", "old name"), globex.thing(" k9", "new name")
		if first {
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
		w.made(t, 4)
		if acme.recordOf(older) != globex.recordOf(newer) {
			t.Error("one thing is two records")
		}
		acme.wantField(older, "title", "new name")
		if first && len(w.hub.lost) > 0 {
			t.Errorf("conflicts %v", w.hub.lost)
		}
	}
}

// A record keeps its id when its key changes, and is found by the key it has now;
// the old key is free for another thing.
func TestRecordWhoseKeyChanges(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	a := acme.thing("old", "one")
	w.runUntilIdle()
	id := acme.recordOf(a)
	acme.edit(a, "assignee", "new")
	w.runUntilIdle()
	b := globex.sys.Keys()[0]
	globex.wantField(b, "assignee", "new")
	if acme.recordOf(a) != id || globex.recordOf(b) != id {
		t.Error("the record has another id")
	}
	other := acme.thing("old", "two")
	w.runUntilIdle()
	if acme.recordOf(other) == id || len(globex.sys.Keys()) != 2 {
		t.Error("the old key does not name another thing")
	}
	// A site that loses its memory finds both by what they are called now.
	globex.forget()
	w.runUntilIdle()
	if len(globex.sys.Keys()) != 2 || len(acme.sys.Keys()) != 2 || globex.recordOf(b) != id {
		t.Errorf("%d and %d records", len(acme.sys.Keys()), len(globex.sys.Keys()))
	}
	// Its people made these: no correlation key tells what they are.
	acme.forget()
	w.runUntilIdle()
	if len(globex.sys.Keys()) != 2 || acme.recordOf(a) != id {
		t.Errorf("%d records, %s is %s", len(globex.sys.Keys()), a, acme.recordOf(a))
	}
}

// The pact gets a key when records are shared already: they are found by it.
func TestPactGetsANaturalKey(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	for _, s := range w.sites {
		p := keyedTickets()
		p.Key = nil
		s.cfg.Pacts["ops"] = p
		s.restart()
	}
	a := acme.thing("k1", "one")
	w.runUntilIdle()
	for _, s := range w.sites {
		s.cfg.Pacts["ops"] = keyedTickets()
	}
	acme.restart()
	globex.forget()
	w.runUntilIdle()
	if b := globex.sys.Keys(); len(b) != 1 || len(acme.sys.Keys()) != 1 || globex.recordOf(b[0]) != acme.recordOf(a) {
		t.Errorf("%d and %d records", len(acme.sys.Keys()), len(b))
	}
}

// What a binding keeps out is not doubled by the same thing from elsewhere, and does
// not leave either: a person decides.
func TestNaturalKeyOfAnOutsider(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	acme.bound(keyedBinding{testBinding{enters: func(local map[string]value.Value) bool { return local["status"].AsText() != "new" }}})
	a := acme.thing("k1", "private")
	b := globex.thing("k1", "theirs")
	w.runUntilIdle()
	acme.wantField(a, "title", "private")
	globex.wantField(b, "title", "theirs")
	if h := acme.holds()[""]; h.Code != "key.outside" || len(acme.sys.Keys()) != 1 {
		t.Fatalf("%d records, holds %+v", len(acme.sys.Keys()), acme.holds())
	}
	acme.edit(a, "status", "open") // it is let in, and meets
	w.runUntilIdle()
	if acme.recordOf(a) != globex.recordOf(b) || len(acme.holds()) > 0 || len(acme.sys.Keys()) != 1 {
		t.Errorf("%d records, holds %+v", len(acme.sys.Keys()), acme.holds())
	}
	acme.wantField(a, "title", "theirs")
}

// A system that only receives adopts what it has.
func TestReceiverAdoptsByNaturalKey(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	globex.bound(keyedBinding{testBinding{receiveOnly: []crdt.Field{"description", "sku", "status", "title"}}})
	b := globex.thing("k1", "theirs")
	w.runUntilIdle()
	a := acme.thing("k1", "master")
	w.runUntilIdle()
	globex.wantField(b, "title", "master")
	if len(globex.sys.Keys()) != 1 || acme.recordOf(a) != globex.recordOf(b) {
		t.Errorf("%d records", len(globex.sys.Keys()))
	}
}

// Of two local records with one key one is shared; when it goes, the other takes
// its place. Nothing is deleted or made elsewhere.
func TestTwoLocalRecordsWithOneKey(t *testing.T) {
	for _, evidence := range []bool{true, false} {
		w, acme, globex := keyed(t, 1, func(c *connectors.Capabilities) { c.DeleteEvidence = evidence })
		for _, s := range w.sites {
			s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		}
		one := acme.thing("k1", "one")
		w.runUntilIdle()
		two := acme.thing("k1", "two")
		w.runUntilIdle()
		if code := acme.holdOn(two); code != "key.twice" || len(globex.sys.Keys()) != 1 {
			t.Fatalf("hold %q, globex shows %d", code, len(globex.sys.Keys()))
		}
		id := acme.recordOf(one)
		w.must(acme.sys.Delete(one))
		acme.observe(one)
		w.runUntilIdle()
		if acme.recordOf(two) != id || acme.recordOf(one) == id || len(acme.holds()) > 0 {
			t.Errorf("evidence %v: holds %+v", evidence, acme.holds())
		}
		globex.wantField(globex.sys.Keys()[0], "title", "two")
		w.made(t, 1)
	}
}

// Rule 10: what is made again under the key of a deleted record is that record. It
// says every field, empty ones too, so that nothing of before shines through.
func TestRule10ReCreationOverADeletedRecord(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	one := acme.thing("k1", "one")
	w.runUntilIdle()
	id, b := acme.recordOf(one), globex.sys.Keys()[0]
	w.must(acme.sys.Delete(one))
	w.runUntilIdle()
	if globex.holds()[""].Code != "record.deleted_elsewhere" {
		t.Fatalf("holds %+v", globex.holds())
	}
	w.now += 5000
	two := acme.sys.Create("jane", fields("assignee", "k1", "title", "two", "status", "new"), time.Time{})
	w.runUntilIdle()
	if acme.recordOf(two) != id || len(globex.sys.Keys()) != 1 || len(globex.holds())+len(acme.holds()) > 0 {
		t.Errorf("globex shows %d, holds %+v %+v", len(globex.sys.Keys()), globex.holds(), acme.holds())
	}
	globex.wantField(b, "title", "two")
	globex.wantField(b, "description", "")
	if len(w.hub.lost) > 0 {
		t.Errorf("conflicts %v", w.hub.lost)
	}
}

// Empty is stated also where the deleted one was empty here, and the pact has a value since.
func TestRule10AnEmptyFieldCoversWhatWasBuried(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	one := acme.sys.Create("jane", fields("assignee", "k1", "title", "one", "status", "new"), time.Time{})
	w.runUntilIdle()
	b := globex.sys.Keys()[0]
	globex.edit(b, "description", "of the old one")
	w.must(acme.sys.Delete(one))
	w.runUntilIdle()
	w.now += 5000
	two := acme.sys.Create("jane", fields("assignee", "k1", "title", "two", "status", "new"), time.Time{})
	w.runUntilIdle()
	acme.wantField(two, "description", "")
	globex.wantField(b, "description", "")
}

// What is made again has the labels that it has now, and no others.
func TestRevivedRecordStatesItsLabels(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		s.bound(labelledBinding{})
	}
	one := acme.thing("k1", "one")
	acme.tag(one, "red", "wide")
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
	acme.tagged(two, "blue", "wide")
	globex.tagged(globex.counterpart(acme, two), "blue", "wide")
}

type labelledBinding struct{ keyedBinding }

func (labelledBinding) Fields() []crdt.Field {
	return []crdt.Field{"description", "labels", "sku", "status", "title"}
}

// A record that is older than the delete of its key is no re-creation: it does not
// bring back what was deleted.
func TestNoResurrectionByNaturalKey(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
	}
	globex.sys.SetFaults(memory.Fault{Kind: memory.Hidden})
	b := globex.thing("k1", "theirs") // seen late
	one := acme.thing("k1", "one")
	w.now += 1000
	acme.list()
	for acme.feed() || acme.work() || acme.publish() {
	}
	w.must(acme.sys.Delete(one))
	for range 3 {
		w.now += 10_000 // until it is no move
		acme.list()
		for acme.feed() || acme.work() || acme.publish() {
		}
	}
	globex.sys.SetFaults()
	w.runUntilIdle()
	life, err := crdt.DecodeLifecycle(w.hub.regs[crdt.Key{Pact: "ops", Type: "ticket", Record: globex.recordOf(b), Field: crdt.FieldLifecycle}].Op.Value)
	if err != nil || !life.Deleted || len(acme.sys.Keys()) != 0 || globex.holdOn(b) != "record.deleted_elsewhere" {
		t.Errorf("life %+v %v, acme shows %d, hold %q", life, err, len(acme.sys.Keys()), globex.holdOn(b))
	}
}

// TestRandomThings lets people at two sites make, edit, delete and make again the
// same few things, under crashes and lost answers. At rest a thing is one record
// everywhere, whoever made it and how often.
func TestRandomThings(t *testing.T) {
	for seed := uint64(1); seed <= seeds(t); seed++ {
		w, acme, globex := keyed(t, seed, nil, flakyFaults[:3]...)
		for _, s := range w.sites {
			s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		}
		for i := range 600 {
			s := w.sites[w.rng.IntN(2)]
			switch k := w.rng.IntN(100); {
			case k < 4:
				s.someThing(i)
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
				s.step(core.Woken{NowMillis: s.clock()})
			}
		}
		w.clearFaults()
		w.runUntilIdle()
		records := map[crdt.RecordID]bool{}
		for key := range w.hub.regs {
			if key.Field == crdt.FieldLifecycle && key.Type == "ticket" {
				records[key.Record] = true
			}
		}
		if len(records) > things {
			w.fatalf("SEED=%d: %d things are %d records", seed, things, len(records))
		}
		ids := map[string]crdt.RecordID{}
		for _, s := range []*site{acme, globex} {
			here := map[string]int{}
			for _, key := range s.sys.Keys() {
				rec, _ := s.sys.Get(key)
				sku, id := rec.Fields["assignee"].AsText(), s.recordOf(key)
				if id.IsZero() {
					if code := s.holdOn(key); code != "key.twice" {
						w.fatalf("SEED=%d: %s %s of %s is tied to nothing, hold %q", seed, s.name, key, sku, code)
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

// things is how many things there are in a world of TestRandomThings.
const things = 4

// someThing lets somebody make a thing that his system does not show, or else edit or
// delete it.
func (s *site) someThing(i int) {
	sku := fmt.Sprint("k", s.w.rng.IntN(things))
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
	s.w.logf("%s user makes %s", s.name, sku)
	s.thing(sku, fmt.Sprint("t", i))
}

func newStore() store.Store { return store.NewMemory() }
