package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// changeStockAtRandom changes the stock of a linked record by a random delta, as a user would.
func (w *world) changeStockAtRandom(s *site, key connectors.Key, current value.Value) {
	id := s.recordOf(key)
	if id.IsZero() || current.IsNull() {
		return
	}
	delta := int64(w.rng.IntN(9) - 4)
	w.stockDeltas[id] += delta
	if w.stockEditors[id] == nil {
		w.stockEditors[id] = map[crdt.Site]bool{}
	}
	w.stockEditors[id][s.name] = true
	w.logf("%s user changes the stock of %s by %d from %s", s.name, key, delta, current)
	w.must(s.sys.Edit("jane", key, map[string]value.Value{"effort": value.Int(current.AsInt() + delta)}, time.Time{}))
}

// checkStock compares every stock that is not held with the sum of the users' deltas. It skips two
// known limitations. A stale store may create a record twice, with the stock of that moment. After
// a lost store, an unpublished delta and an unwritten one of the same size cancel out.
func (w *world) checkStock(k worldConfig) {
	held := map[crdt.RecordID]bool{}
	for _, s := range w.sites {
		s.view(func(tx store.Tx) error {
			holds, err := waits.ListHolds(tx, "")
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
				w.fatalf("%s has stock %s in %s, want %d", s.name, got, key, w.stockDeltas[id])
			}
		}
	}
}

func (s *site) setStock(key connectors.Key, n int64) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"effort": value.Int(n)}, time.Time{}))
}

func (s *site) wantStock(key connectors.Key, want int64) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	if got := rec.Fields["effort"]; !got.Equal(value.Int(want)) {
		s.w.fatalf("%s has stock %s, want %d", s.name, got, want)
	}
}

// counterCapabilities are the kinds of systems in which a counter can be written without losing a
// user's concurrent change. The tests' counter is the pact field "stock", which maps to the local
// field "effort".
var counterCapabilities = map[string]func(*connectors.Capabilities){
	"history":         func(c *connectors.Capabilities) { c.Conditional, c.WriteRevision = false, false },
	"compare-and-set": func(c *connectors.Capabilities) { c.History = false },
	"deltas": func(c *connectors.Capabilities) {
		c.History, c.Conditional, c.WriteRevision, c.Deltas = false, false, false, []string{"effort"}
	},
	"idempotent deltas": withIdempotentDeltas,
}

func withIdempotentDeltas(c *connectors.Capabilities) {
	c.History, c.Deltas, c.IdempotentDeltas = false, []string{"effort"}, true
}

func TestCounterDeltasOfTwoSitesAddUp(t *testing.T) {
	t.Parallel()
	for name, caps := range counterCapabilities {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.setStock(a, 10)
			w.runUntilIdle()
			globex.wantStock(b, 10)
			acme.setStock(a, 7)
			globex.setStock(b, 15)
			w.runUntilIdle()
			acme.wantStock(a, 12)
			globex.wantStock(b, 12)
			if len(w.hub.lostValues) > 0 {
				t.Errorf("conflicts %v", w.hub.lostValues)
			}
			// A user changes the stock between the agent's read and its write.
			acme.setStock(a, 20)
			acme.observe(a)
			for acme.publish() {
			}
			globex.runUntilWrite(b)
			globex.setStock(b, 11)
			w.runUntilIdle()
			acme.wantStock(a, 19)
			globex.wantStock(b, 19)
		})
	}
}

// An ambiguous write is decided by the history or by an unchanged revision. Otherwise the field is
// held. No delta is applied twice.
func TestAmbiguousCounterWriteIsProvenOrHeld(t *testing.T) {
	t.Parallel()
	for name, caps := range counterCapabilities {
		for _, happened := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, caps)
				acme.setStock(a, 10)
				w.runUntilIdle()
				acme.setStock(a, 13)
				acme.observe(a)
				for acme.publish() {
				}
				globex.runUntilWrite(b)
				if happened {
					globex.runCallDroppingResult()
				}
				w.now += 1000
				globex.restart()
				w.runUntilIdle()
				h, held := globex.holds()["stock"]
				if want := happened && name != "history" && name != "idempotent deltas"; held != want || want && h.Code != "counter.ambiguous" {
					t.Fatalf("happened %v, holds %+v", happened, globex.holds())
				}
				if held {
					globex.wantStock(b, 13)
					globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: "stock"})
					w.runUntilIdle()
				}
				acme.wantStock(a, 13)
				globex.wantStock(b, 13)
				globex.setStock(b, 12)
				w.runUntilIdle()
				acme.wantStock(a, 12)
				if len(globex.holds()) > 0 {
					t.Errorf("holds %+v", globex.holds())
				}
			})
		}
	}
}

// A sale that follows an ambiguous write makes the number inconclusive, so only a repetition can
// settle the write. A repetition that fails does not settle it.
func TestAmbiguousDeltaIsRepeated(t *testing.T) {
	t.Parallel()
	for _, happened := range []bool{false, true} {
		for _, class := range []connectors.Class{"", connectors.ClassThrottled, connectors.ClassInvalid} {
			w, acme, globex, a, b := newSharedTicket(t, withIdempotentDeltas)
			acme.setStock(a, 10)
			w.runUntilIdle()
			acme.setStock(a, 13)
			acme.observe(a)
			for acme.publish() {
			}
			globex.runUntilWrite(b)
			if happened {
				globex.runCallDroppingResult()
			}
			rec, _ := globex.sys.Get(b)
			globex.setStock(b, rec.Fields["effort"].AsInt()-1)
			if class != "" {
				globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: class, Calls: []memory.Call{memory.CallUpdate}, Times: 1})
			}
			globex.restart()
			w.runUntilIdle()
			if class == connectors.ClassInvalid {
				if h := globex.holds()["stock"]; h.Code != model.CodeCounterAmbiguous {
					t.Errorf("happened %v: holds %+v", happened, globex.holds())
				}
				continue
			}
			acme.wantStock(a, 12)
			globex.wantStock(b, 12)
			if len(globex.holds()) > 0 {
				t.Errorf("happened %v, %q: holds %+v", happened, class, globex.holds())
			}
		}
	}
}

// The read that starts a repetition does not capture the counter, but passes its history entries. A user's
// delta among them counts even if it equals or cancels the agent's.
func TestDeltaDuringRepetitionIsKept(t *testing.T) {
	t.Parallel()
	for _, happened := range []bool{false, true} {
		for _, delta := range []int64{-3, -1, 3} {
			t.Run(fmt.Sprint("happened ", happened, ", delta ", delta), func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) {
					withIdempotentDeltas(c)
					c.History = true
				})
				acme.setStock(a, 10)
				w.runUntilIdle()
				acme.setStock(a, 13)
				acme.sendChanges()
				globex.runUntilWrite(b)
				if happened {
					globex.runCallDroppingResult()
				}
				rec, _ := globex.sys.Get(b)
				globex.setStock(b, rec.Fields["effort"].AsInt()+delta)
				globex.restart()
				w.runUntilIdle()
				acme.wantStock(a, 13+delta)
				globex.wantStock(b, 13+delta)
				if len(globex.holds()) > 0 {
					t.Errorf("holds %+v", globex.holds())
				}
			})
		}
	}
}

// A delta that cancels the agent's write leaves the number as the shadow has it. Only the history shows it,
// and the read that the brake stops passes that entry.
func TestBrakeKeepsDeltaThatCancelsWrite(t *testing.T) {
	t.Parallel()
	for _, discard := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, counterCapabilities["history"])
		acme.setStock(a, 9)
		w.runUntilIdle()
		globex.setBrakeLimit(model.BrakeChangeOut, 1)
		globex.setStock(b, 10)
		w.runUntilIdle()
		acme.setStock(a, 13)
		acme.sendChanges()
		globex.runUntilWrite(b)
		globex.runCallDroppingResult()
		globex.setStock(b, 10)
		globex.restart()
		w.runUntilIdle()
		globex.observe(b)
		if n := globex.resolveBrake(model.BrakeChangeOut, discard); n != 1 {
			t.Fatalf("the brake held %d changes, want 1", n)
		}
		w.runUntilIdle()
		want := map[bool]int64{false: 10, true: 13}[discard]
		acme.wantStock(a, want)
		globex.wantStock(b, want)
	}
}

// The history of a write to an emptied counter starts at 0, and not at the number in the shadow.
func TestWriteToEmptiedCounterIsNoDelta(t *testing.T) {
	t.Parallel()
	for name, caps := range counterCapabilities {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.setStock(a, 10)
			w.runUntilIdle()
			acme.setStock(a, 13)
			acme.sendChanges()
			w.must(globex.sys.Edit("jane", b, map[string]value.Value{"effort": value.Null()}, time.Time{}))
			w.runUntilIdle()
			acme.wantStock(a, 13)
			globex.wantStock(b, 13)
		})
	}
}

func TestNegativeCounterAlertsAndKeepsSyncing(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, withIdempotentDeltas)
	for _, s := range w.sites {
		for _, p := range s.cfg.Pacts {
			f, _ := p.Field("stock")
			f.NonNegative = true
		}
	}
	acme.setStock(a, 1)
	w.runUntilIdle()
	acme.setStock(a, 0)
	globex.setStock(b, 0)
	w.runUntilIdle()
	for s, key := range map[*site]connectors.Key{acme: a, globex: b} {
		s.wantStock(key, -1)
		if h := s.holds()["stock/negative"]; h.Code != model.CodeCounterNegative || h.Quiet {
			t.Errorf("%s has holds %+v", s.name, s.holds())
		}
	}
	globex.setStock(b, 4)
	w.runUntilIdle()
	acme.wantStock(a, 4)
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v and %+v", acme.holds(), globex.holds())
	}
}

// safetyBinding shows 5 less than the total.
type safetyBinding struct{ model.Binding }

func (b safetyBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if f == "stock" {
		v = value.Int(v.AsInt() - 5)
	}
	return b.Binding.Put(f, v, local)
}

func TestSafetyStock(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, withIdempotentDeltas)
	sys := acme.cfg.Systems["desk"]
	sys.Binding = safetyBinding{sys.Binding}
	acme.cfg.Systems["desk"] = sys
	acme.setStock(a, 20)
	w.runUntilIdle()
	acme.wantStock(a, 15)
	globex.wantStock(b, 20)
	acme.setStock(a, 13)
	w.runUntilIdle()
	globex.wantStock(b, 18)
	acme.store = store.NewMemory()
	acme.restart()
	w.runUntilIdle()
	acme.wantStock(a, 13)
	globex.wantStock(b, 18)
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// After a lost store, a local number that equals the pact's total is accepted, and any other number
// is held.
func TestLostStoreHoldsCounterThatDiffers(t *testing.T) {
	t.Parallel()
	for _, n := range []int64{10, 8} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		globex.setStock(b, 10)
		w.runUntilIdle()
		acme.store = store.NewMemory()
		acme.setStock(a, n)
		acme.restart()
		w.runUntilIdle()
		h, held := acme.holds()["stock"]
		if held != (n != 10) || held && h.Code != "counter.ambiguous" {
			t.Fatalf("holds %+v", acme.holds())
		}
		globex.wantStock(b, 10)
		acme.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: "stock"})
		w.runUntilIdle()
		globex.wantStock(b, n)
		acme.wantStock(a, n)
	}
}

// While the store is lost, each site sells one. The local number then equals the pact's total, which lacks one sale.
func TestLostStoreHoldsCounterThatEqualsByChance(t *testing.T) {
	t.Parallel()
	for name, caps := range counterCapabilities {
		for _, soldHere := range []bool{false, true} {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.setStock(a, 10)
			w.runUntilIdle()
			globex.setStock(b, 9)
			if soldHere {
				globex.observe(b)
				for globex.publish() {
				}
				acme.setStock(a, 9)
			} else {
				w.runUntilIdle()
			}
			acme.store = store.NewMemory()
			acme.restart()
			w.runUntilIdle()
			if h, held := acme.holds()["stock"]; held != soldHere || held && h.Code != "counter.ambiguous" {
				t.Errorf("%s, sold here %v: holds %+v", name, soldHere, acme.holds())
			}
		}
	}
}

type counterBinding struct{ keyedBinding }

func (counterBinding) Fields() []crdt.Field {
	return []crdt.Field{"description", "sku", "status", "stock", "title"}
}

func (counterBinding) Locals(f crdt.Field) []string {
	if f == "stock" {
		return []string{"effort"}
	}
	return keyedBinding{}.Locals(f)
}

// If both systems have a number at initial sync, the policy decides. Without a policy the field is
// held.
func TestCounterInitialSync(t *testing.T) {
	t.Parallel()
	for policy, want := range map[model.InitialSyncPolicy]int64{model.InitialSyncLocal: 8, model.InitialSyncPact: 10, "": 0} {
		w, acme, globex := newKeyedWorld(t, 1, nil)
		other := map[model.InitialSyncPolicy]model.InitialSyncPolicy{model.InitialSyncLocal: model.InitialSyncPact, model.InitialSyncPact: model.InitialSyncLocal}[policy]
		for s, p := range map[*site]model.InitialSyncPolicy{acme: policy, globex: other} {
			sys := s.cfg.Systems["desk"]
			sys.Binding, sys.OnInitialSync = counterBinding{}, p
			s.cfg.Systems["desk"] = sys
		}
		keys := map[*site]connectors.Key{}
		for s, n := range map[*site]int64{acme: 8, globex: 10} {
			f := textFields("title", "bolt", "assignee", "b-1", "status", "new")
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
		acme.wantStock(keys[acme], want)
		globex.wantStock(keys[globex], want)
	}
}

// A site's delete has seen the current baseline, although the site itself sent an earlier one.
func TestDeleteAfterBaselineWasReplacedIsNotHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, counterCapabilities["deltas"])
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme", "globex")
	acme.setStock(a, 8)
	acme.observe(a)
	globex.setStock(b, 10)
	globex.observe(b)
	w.runUntilIdle()
	acme.wantStock(a, 10)

	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	globex.wantHoldCodes()
	if keys := globex.sys.Keys(); len(keys) > 0 {
		t.Errorf("globex still has %v", keys)
	}
}
