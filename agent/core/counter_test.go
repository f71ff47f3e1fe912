package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// move lets somebody change a number that is shown, once the record is linked.
func (w *world) move(s *site, key connectors.Key, shown value.Value) {
	id := s.recordOf(key)
	if id.IsZero() || shown.IsNull() {
		return
	}
	by := int64(w.rng.IntN(9) - 4)
	w.stockDeltas[id] += by
	if w.stockEditors[id] == nil {
		w.stockEditors[id] = map[crdt.Site]bool{}
	}
	w.stockEditors[id][s.name] = true
	w.logf("%s user moves %s by %d from %s", s.name, key, by, shown)
	w.must(s.sys.Edit("jane", key, map[string]value.Value{"effort": value.Int(shown.AsInt() + by)}, time.Time{}))
}

// checkStock compares every number with the sum of what people moved, where nobody
// is asked. An older copy of a store may have created a record twice, with the number
// of that moment. Where a store was lost, two movements of one size hide each other, one
// that nobody said and one that did not arrive.
func (w *world) checkStock(k worldConfig) {
	held := map[crdt.RecordID]bool{}
	for _, s := range w.sites {
		s.view(func(tx store.Tx) error {
			holds, err := core.Holds(tx, "")
			for _, h := range holds {
				held[h.Record] = held[h.Record] || h.Field == "stock"
			}
			return err
		})
	}
	for _, s := range w.sites {
		for _, key := range s.sys.Keys() {
			id := s.recordOf(key)
			rec, _ := s.sys.Get(key)
			if _, known := w.stockDeltas[id]; k.staleStore && !known || k.lostStore && len(w.stockEditors[id]) > 1 {
				continue
			}
			if got := rec.Fields["effort"]; !held[id] && got.AsInt() != w.stockDeltas[id] {
				w.fatalf("%s shows %s on %s, people moved %d", s.name, got, key, w.stockDeltas[id])
			}
		}
	}
}

func (s *site) stock(key connectors.Key, n int64) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"effort": value.Int(n)}, time.Time{}))
}

func (s *site) stocks(key connectors.Key, want int64) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	if got := rec.Fields["effort"]; !got.Equal(value.Int(want)) {
		s.w.fatalf("%s has %s on stock, want %d", s.name, got, want)
	}
}

// counters are the systems that can be written without losing a movement.
var counters = map[string]func(*connectors.Capabilities){
	"journal":         func(c *connectors.Capabilities) { c.Conditional, c.WriteRevision = false, false },
	"compare-and-set": func(c *connectors.Capabilities) { c.History = false },
	"deltas": func(c *connectors.Capabilities) {
		c.History, c.Conditional, c.WriteRevision, c.Deltas = false, false, false, []string{"effort"}
	},
}

func TestRule12MovementsOfTwoSitesAddUp(t *testing.T) {
	for name, caps := range counters {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.stock(a, 10)
			w.runUntilIdle()
			globex.stocks(b, 10)
			acme.stock(a, 7)
			globex.stock(b, 15)
			w.runUntilIdle()
			acme.stocks(a, 12)
			globex.stocks(b, 12)
			if len(w.hub.lost) > 0 {
				t.Errorf("conflicts %v", w.hub.lost)
			}
			// Somebody takes one between our read and our write.
			acme.stock(a, 20)
			acme.observe(a)
			for acme.publish() {
			}
			globex.runUntilWrite(b)
			globex.stock(b, 11)
			w.runUntilIdle()
			acme.stocks(a, 19)
			globex.stocks(b, 19)
		})
	}
}

// A write that may have happened is settled by the journal, or by a revision that
// stayed; else a person is asked, and nothing is moved twice.
func TestRule12DoubtfulWriteIsNeverGuessed(t *testing.T) {
	for name, caps := range counters {
		for _, happened := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, caps)
				acme.stock(a, 10)
				w.runUntilIdle()
				acme.stock(a, 13)
				acme.observe(a)
				for acme.publish() {
				}
				globex.runUntilWrite(b)
				if happened {
					globex.doTask()
				}
				w.now += 1000
				globex.restart()
				w.runUntilIdle()
				h, held := globex.holds()["stock"]
				if want := happened && name != "journal"; held != want || want && h.Code != "counter.doubt" {
					t.Fatalf("happened %v, holds %+v", happened, globex.holds())
				}
				if held {
					globex.stocks(b, 13)
					globex.step(core.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: "stock"})
					w.runUntilIdle()
				}
				acme.stocks(a, 13)
				globex.stocks(b, 13)
				globex.stock(b, 12)
				w.runUntilIdle()
				acme.stocks(a, 12)
				if len(globex.holds()) > 0 {
					t.Errorf("holds %+v", globex.holds())
				}
			})
		}
	}
}

// The store is lost. A number that is the sum is right, any other one a person's to
// tell.
func TestRule12LostStoreCountsAgain(t *testing.T) {
	for _, n := range []int64{10, 8} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		globex.stock(b, 10)
		w.runUntilIdle()
		acme.store = store.NewMemory()
		acme.stock(a, n)
		acme.restart()
		w.runUntilIdle()
		h, held := acme.holds()["stock"]
		if held != (n != 10) || held && h.Code != "counter.doubt" {
			t.Fatalf("holds %+v", acme.holds())
		}
		globex.stocks(b, 10)
		acme.step(core.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: "stock"})
		w.runUntilIdle()
		globex.stocks(b, n)
		acme.stocks(a, n)
	}
}

type countedBinding struct{ keyedBinding }

func (countedBinding) Fields() []crdt.Field {
	return []crdt.Field{"description", "sku", "status", "stock", "title"}
}

func (countedBinding) Locals(f crdt.Field) []string {
	if f == "stock" {
		return []string{"effort"}
	}
	return keyedBinding{}.Locals(f)
}

// Two filled systems have numbers of their own: on_meet says which is right, or a
// person does.
func TestCountersMeet(t *testing.T) {
	for policy, want := range map[core.InitialSyncPolicy]int64{core.InitialSyncLocal: 8, core.InitialSyncPact: 10, "": 0} {
		w, acme, globex := keyed(t, 1, nil)
		other := map[core.InitialSyncPolicy]core.InitialSyncPolicy{core.InitialSyncLocal: core.InitialSyncPact, core.InitialSyncPact: core.InitialSyncLocal}[policy]
		for s, p := range map[*site]core.InitialSyncPolicy{acme: policy, globex: other} {
			sys := s.cfg.Systems["desk"]
			sys.Binding, sys.OnInitialSync = countedBinding{}, p
			s.cfg.Systems["desk"] = sys
		}
		keys := map[*site]connectors.Key{}
		for s, n := range map[*site]int64{acme: 8, globex: 10} {
			f := fields("title", "bolt", "assignee", "b-1", "status", "new")
			f["effort"] = value.Int(n)
			keys[s] = s.sys.Create("jane", f, time.Time{})
		}
		w.runUntilIdle()
		if policy == "" {
			if len(acme.holds())+len(globex.holds()) != 1 {
				t.Errorf("holds %+v and %+v", acme.holds(), globex.holds())
			}
			continue
		}
		acme.stocks(keys[acme], want)
		globex.stocks(keys[globex], want)
	}
}

// A system that only replaces numbers, and tells nothing, is not written.
func TestCountersAreNeverWrittenBlindly(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History, c.Conditional, c.WriteRevision = false, false, false })
	acme.stock(a, 5)
	w.runUntilIdle()
	if rec, _ := globex.sys.Get(b); !rec.Fields["effort"].IsNull() {
		t.Errorf("globex has %s", rec.Fields["effort"])
	}
}
