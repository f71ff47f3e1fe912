package core_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	storeRules   = "price: price, sale_price: sale_price, sale_starts: sale_starts, sale_ends: sale_ends"
	onePriceRule = "price: {field: price, in_force: true}"
)

func dollars(n int) value.Value {
	v, _ := connectors.Money(strconv.Itoa(n), "USD")
	return v
}

// newSaleWorld returns two stores and a payment system, which sell the record ann for 100 dollars.
func newSaleWorld(t *testing.T, seed uint64, caps connectors.Capabilities) (w *world, store, payments *site) {
	t.Helper()
	w = newContactWorld(t, seed, caps, storeRules, storeRules, onePriceRule)
	w.sites[0].createAnn("price", dollars(100))
	w.runUntilIdle()
	return w, w.sites[0], w.sites[2]
}

// priceToPay returns what a buyer pays in the site's system now.
func (s *site) priceToPay() int {
	rec, _ := s.sys.Get(ann)
	amount := func(field string) int {
		text, _, _ := connectors.SplitMoney(rec.Fields[field])
		n, _ := strconv.Atoi(text) // 0 for null
		return n
	}
	starts, ends := rec.Fields["sale_starts"], rec.Fields["sale_ends"]
	isDue := (starts.IsNull() || starts.AsTime().UnixMilli() <= s.w.now) && (ends.IsNull() || s.w.now < ends.AsTime().UnixMilli())
	if sale := amount("sale_price"); isDue && sale > 0 {
		return min(sale, amount("price"))
	}
	return amount("price")
}

func (w *world) wantPriceToPay(want int) {
	w.t.Helper()
	w.runUntilIdle()
	for _, s := range w.sites {
		if got := s.priceToPay(); got != want {
			w.fatalf("%s charges %d, want %d", s.name, got, want)
		}
	}
}

// timeIn returns the time that is d from now, in whole seconds.
func (w *world) timeIn(d time.Duration) value.Value {
	return value.Time(time.UnixMilli(w.now).Add(d).Truncate(time.Second))
}

func TestOnePriceFollowsTheStartAndTheEndOfASale(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, store, payments := newSaleWorld(t, 1, caps)
		store.setAnn("sale_starts", w.timeIn(5*time.Minute))
		store.setAnn("sale_ends", w.timeIn(10*time.Minute))
		store.setAnn("sale_price", dollars(80))
		w.wantPriceToPay(100)
		payments.restart()
		w.skip(5 * time.Minute)
		w.wantPriceToPay(80)
		w.skip(5 * time.Minute)
		w.wantPriceToPay(100)
		store.wantAnn("price", dollars(100))
	})
}

func TestPriceThatIsEnteredDuringASaleIsChargedEverywhere(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		for entered, regular := range map[int]int{70: 100, 90: 100, 100: 100, 120: 120} {
			w, store, payments := newSaleWorld(t, 1, caps)
			store.setAnn("sale_price", dollars(80))
			w.wantPriceToPay(80)
			payments.setAnn("price", dollars(entered))
			w.wantPriceToPay(entered)
			store.wantAnn("price", dollars(regular))
		}
	})
}

func TestAllSystemsEndWithTheSamePriceToPay(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		for seed := range seeds(t) {
			w, store, payments := newSaleWorld(t, seed, caps)
			for range 12 {
				s, amount := w.sites[w.rng.IntN(3)], dollars(50+10*w.rng.IntN(10))
				switch roll := w.rng.IntN(6); {
				case s == payments || roll == 0:
					s.setAnn("price", amount)
				case roll < 3:
					s.setAnn("sale_price", amount)
				case roll == 3:
					s.setAnn("sale_price", value.Null())
				default:
					s.setAnn([]string{"sale_starts", "sale_ends"}[roll-4], w.timeIn(time.Duration(w.rng.IntN(60)-10)*time.Second))
				}
				w.shuffle(w.rng.IntN(60))
			}
			w.skip(time.Minute)
			w.runUntilIdle()
			w.wantPriceToPay(store.priceToPay())
		}
	})
}

// Both systems have the product already, and charge the same for it.
func TestFirstSyncKeepsTheRegularPrice(t *testing.T) {
	t.Parallel()
	for first := range 2 {
		w := newContactWorld(t, 1, memory.All(), storeRules, onePriceRule)
		store, payments := w.sites[0], w.sites[1]
		store.createAnn("price", dollars(100))
		store.setAnn("sale_price", dollars(80))
		payments.createAnn("price", dollars(80))
		w.without(w.sites[1-first], w.runUntilIdle)
		w.wantPriceToPay(80)
		store.wantAnn("price", dollars(100))
		payments.wantWrites(connectors.WriteUpdate, 0)
	}
}

// newOffSaleWorld returns two stores that sell the record ann. Its title stands for the status of a product.
func newOffSaleWorld(t *testing.T, caps connectors.Capabilities) (w *world, store, other *site) {
	t.Helper()
	w = newContactWorld(t, 1, caps, storeRules, storeRules)
	store, other = w.sites[0], w.sites[1]
	sys := store.cfg.Systems["desk"]
	sys.OffSale = &model.OffSale{Field: "title", Value: value.Text("archived")}
	store.cfg.Systems["desk"] = sys
	store.createAnn("title", value.Text("active"))
	w.runUntilIdle()
	w.now += 1000
	return w, store, other
}

// awaitListing lets the wait of a deleted record pass, and lists the system once more.
func (w *world) awaitListing() {
	for range 2 {
		w.runUntilIdle()
		w.skip(5 * time.Minute)
	}
	w.runUntilIdle()
}

func TestDeletedProductIsOffSaleUntilItIsRestored(t *testing.T) {
	t.Parallel()
	w, store, other := newOffSaleWorld(t, memory.All())
	w.must(store.sys.Delete(ann))
	w.awaitListing()
	other.wantAnn("title", value.Text("archived"))
	if h := store.holds()[""]; h.Code != model.CodeDeletedHere || !h.Quiet {
		t.Errorf("got the hold %v", h)
	}

	w.now += 1000
	w.must(store.sys.Undelete(ann))
	w.awaitListing()
	store.wantAnn("title", value.Text("active"))
	other.wantAnn("title", value.Text("active"))
	store.wantHolds()
}

func TestProductThatIsEnteredAgainStaysOnSale(t *testing.T) {
	t.Parallel()
	w, store, other := newOffSaleWorld(t, memory.All())
	w.must(store.sys.Delete(ann))
	w.runUntilIdle()
	store.createAnn("title", value.Text("active"))
	w.awaitListing()
	other.wantAnn("title", value.Text("active"))
}

func TestProductThatVanishesIsOffSaleUntilItIsBack(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.DeleteEvidence = false
	w, store, other := newOffSaleWorld(t, caps)
	before := store.sys.Snapshot()
	w.must(store.sys.Delete(ann))
	store.observe(ann)
	for range 20 {
		w.skip(10 * time.Second)
		w.shuffle(50)
	}
	other.wantAnn("title", value.Text("archived"))

	store.sys.Restore(before)
	w.awaitListing()
	other.wantAnn("title", value.Text("active"))
	store.wantHolds()
}
