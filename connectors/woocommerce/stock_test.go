package woocommerce

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/crdt/value"
)

// add sends a delta. Each amount has its own correlation key, so the same amount is a repetition.
func (s *store) add(o *object, key connectors.Key, by int64) error {
	return connectors.WriteOne(s.Context(), o, connectors.Write{
		Kind: connectors.WriteUpdate, Key: key, Correlation: fmt.Sprintf("%032x", uint64(by)),
		Deltas: map[string]connectors.Delta{fieldAvailable: {By: by}},
	}).Err
}

func (s *store) mustAdd(o *object, key connectors.Key, by int64) {
	s.Helper()
	if err := s.add(o, key, by); err != nil {
		s.Fatal(err)
	}
}

// TestMovementDuringDelta lets an order move stock before each request of a delta in turn. In the
// runs with a crash, all later requests fail and a new connection repeats the delta.
func TestMovementDuringDelta(t *testing.T) {
	for _, tc := range []struct {
		name   string
		age    time.Duration // of an earlier order for 4 of 100 units
		move   func(s *store, variant, earlier connectors.Key)
		change int64
	}{
		{"sale", time.Hour, func(s *store, v, _ connectors.Key) { s.sell(v, 3) }, -3},
		{"sale after a recent one", 0, func(s *store, v, _ connectors.Key) { s.sell(v, 4) }, -4},
		{"cancellation of a recent order", 0, func(s *store, _, o connectors.Key) { s.cancel(o) }, 4},
		{"cancellation of an old order", 30 * 24 * time.Hour, func(s *store, _, o connectors.Key) { s.cancel(o) }, 4},
		{"sale and cancellation", time.Hour, func(s *store, v, o connectors.Key) { s.sell(v, 3); s.cancel(o) }, 1},
		{"refund", time.Hour, func(s *store, _, o connectors.Key) {
			s.use(func(e *woocommercesim.Store) error { return e.Refund(o, 1) })
		}, 1},
		{"fulfillment", time.Hour, func(s *store, _, o connectors.Key) {
			s.edit("order", "order", o, values{"fulfillment": value.Text("fulfilled")})
		}, 0},
	} {
		for _, crash := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, crash %t", tc.name, crash), func(t *testing.T) {
				s := newStore(t)
				for at, reached := 1, true; reached; at++ {
					variant, o := s.stocked(100), s.open(typeStock)
					earlier := s.sell(variant, 4)
					s.advance(tc.age)
					requests := 0
					s.intercept(func(*http.Request) bool {
						if requests++; requests == at {
							tc.move(s, variant, earlier)
						}
						return !crash || requests <= at
					})
					err := s.add(o, variant, 10)
					s.intercept(nil)
					if reached = requests >= at; !reached {
						tc.move(s, variant, earlier)
					}
					if err != nil && !crash {
						t.Fatal(err)
					}
					s.mustAdd(s.open(typeStock), variant, 10)
					if s.wantStock(variant, 106+tc.change); t.Failed() {
						t.Fatalf("the movement preceded request %d", at)
					}
				}
			})
		}
	}
}

func TestSaleDuringEachCorrection(t *testing.T) {
	s := newStore(t)
	variant, o, sold := s.stocked(100), s.open(typeStock), int64(0)
	s.intercept(func(r *http.Request) bool {
		if r.Method == http.MethodPut {
			sold++
			s.sell(variant, 1)
		}
		return true
	})
	if err := s.add(o, variant, 10); connectors.ClassOf(err) != connectors.ClassAmbiguous {
		t.Fatalf("got %v, want an ambiguous outcome", err)
	}
	s.intercept(nil)
	s.wantFields(o, variant, values{fieldAvailable: value.Int(110 - sold)})
	s.mustAdd(o, variant, 10)
	s.wantStock(variant, 110-sold)
}

// loseDelta adds 10 with a write that overwrites a sale of 3, and whose response is lost.
func (s *store) loseDelta(variant connectors.Key) {
	s.intercept(func(r *http.Request) bool {
		if r.Method == http.MethodPut {
			s.sell(variant, 3)
		}
		return true
	})
	s.sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1})
	if err := s.add(s.open(typeStock), variant, 10); connectors.ClassOf(err) != connectors.ClassAmbiguous {
		s.Fatalf("got %v, want an ambiguous outcome", err)
	}
	s.intercept(nil)
}

func TestReadCountsOverwrittenSale(t *testing.T) {
	s := newStore(t)
	variant := s.stocked(100)
	s.loseDelta(variant)
	s.advance(time.Hour)
	s.sell(variant, 5)
	if got := s.row("catalog", "stock", variant)["available"].AsInt(); got != 105 {
		t.Fatalf("the store shows %d, want 105, which lacks the overwritten sale", got)
	}
	o := s.open(typeStock)
	s.wantFields(o, variant, values{fieldAvailable: value.Int(102)})
	s.mustAdd(o, variant, 10)
	s.wantStock(variant, 102)
}

func TestManualEdit(t *testing.T) {
	s := newStore(t)
	o := s.open(typeStock)
	count := func(variant connectors.Key, n int64) {
		s.edit("catalog", "stock", variant, values{"available": value.Int(n)})
	}

	// After a verified write, even an edit that undoes a sale counts.
	variant := s.stocked(100)
	s.mustAdd(o, variant, 10)
	s.sell(variant, 3)
	count(variant, 110)
	s.wantStock(variant, 110)
	s.mustAdd(o, variant, -1)
	s.wantStock(variant, 109)

	// Before that, an edit replaces the overwritten sale, unless it equals a sale near the write.
	variant = s.stocked(100)
	s.loseDelta(variant)
	s.advance(time.Hour)
	s.sell(variant, 5)
	count(variant, 110)
	s.mustAdd(o, variant, 10)
	s.wantStock(variant, 110)
}

func TestSaleInProgressDelaysDelta(t *testing.T) {
	s := newStore(t)
	// The order is paid but has not recorded its units, as in the moment between those two steps.
	variant := s.create("catalog", "variant", values{"sku": value.Text("MUG")})
	s.sell(variant, 3)
	s.create("catalog", "stock", values{"variant": ref(variant), "available": value.Int(97)})
	o := s.open(typeStock)
	if err := s.add(o, variant, 10); connectors.ClassOf(err) != connectors.ClassUnavailable {
		t.Fatalf("got %v, want a write that is retried later", err)
	}
	s.wantStock(variant, 97)
	s.advance(time.Minute)
	s.mustAdd(o, variant, 10)
	s.wantStock(variant, 107)
}

func TestCreateStock(t *testing.T) {
	s := newStore(t)
	o, variant := s.open(typeStock), s.mustWrite(s.open(typeVariant), "", values{"sku": value.Text("MUG")})
	if _, err := connectors.ReadOne(t.Context(), o, variant, connectors.Selection{}); connectors.ClassOf(err) != connectors.ClassNotFound {
		t.Errorf("reading the stock of a new variant: got %v, want none", err)
	}
	fields := values{"variant": ref(variant), "sku": value.Text("MUG"), "location": value.Text("Berlin"), fieldAvailable: value.Int(7)}
	if err := s.write(o, "", fields).Err; err == nil || !strings.Contains(err.Error(), "invalid (field location)") {
		t.Errorf("got %v, want a rejected location", err)
	}
	fields["location"] = value.Text("default")
	s.mustWrite(o, "", fields)
	s.sell(variant, 2)
	if err := s.write(o, "", fields).Err; connectors.ClassOf(err) != connectors.ClassInvalid {
		t.Errorf("a second create returned %v, want a rejection", err)
	}
	s.wantStock(variant, 5)
}

// TestRandomInterleaving mixes deltas with sales, cancellations, failed requests and restarts.
func TestRandomInterleaving(t *testing.T) {
	s, random := newStore(t), rand.New(rand.NewPCG(1, 1))
	variant, o, want := s.stocked(1000), s.open(typeStock), int64(1000)
	var orders []connectors.Key
	units := map[connectors.Key]int64{}
	disturb := func(*http.Request) bool {
		switch n := random.IntN(20); {
		case n < 4:
			order := s.sell(variant, int64(n+1))
			orders, units[order], want = append(orders, order), int64(n+1), want-int64(n+1)
		case n < 6 && len(orders) > 0:
			order := orders[random.IntN(len(orders))]
			s.cancel(order)
			want, units[order] = want+units[order], 0
		case n < 9:
			s.advance(time.Second)
		}
		return random.IntN(15) > 0
	}
	for by := int64(1); by <= 8 && !t.Failed(); by++ {
		s.intercept(disturb)
		for attempt := 0; s.add(o, variant, by) != nil; attempt++ {
			if o = s.open(typeStock); attempt > 1000 {
				t.Fatal("the delta never succeeds")
			}
		}
		s.intercept(nil)
		want += by
		s.wantStock(variant, want)
	}
}
