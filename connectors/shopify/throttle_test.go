package shopify_test

import (
	"errors"
	"strconv"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestCostLimit(t *testing.T) {
	s := newStore(t, simkit.Config{Quota: 36}) // a point in ten seconds, so that no call waits
	s.env.Auth = shopifysim.Definition().UserAuth
	for range 20 {
		s.sell("MUG", 1)
	}
	orders := s.open("order")
	exhaust := func(p connectors.Priority) (*connectors.Error, connectors.Quota) {
		t.Helper()
		for range 100 {
			s.sim.ResetCounts()
			_, err := orders.Scan(connectors.WithPriority(t.Context(), p), connectors.Query{})
			if e, ok := errors.AsType[*connectors.Error](err); ok {
				if e.Class != connectors.ClassThrottled || len(s.sim.Counts().ByKind) > 0 {
					t.Fatalf("got %v after the calls %v, want throttled without a call", err, s.sim.Counts().ByKind)
				}
				quota, _ := orders.conn.(connectors.QuotaReporter).Quota()
				return e, quota
			}
		}
		t.Fatal("the calls were not throttled")
		return nil, connectors.Quota{}
	}
	_, afterSweep := exhaust(connectors.PrioritySweep)
	e, afterLive := exhaust(connectors.PriorityLive)
	if afterSweep.Remaining < afterSweep.Limit*2/5 || afterLive.Remaining >= afterSweep.Limit*2/5 {
		t.Errorf("a sweep left %+v, and live calls left %+v; only they may use the last two fifths", afterSweep, afterLive)
	}

	// Another process learns of the limit only from the error.
	_, err := s.open("order").Scan(t.Context(), connectors.Query{})
	wantError(t, err, connectors.ClassThrottled, "")

	s.advance(e.RetryAfter)
	_, err = orders.Scan(t.Context(), connectors.Query{})
	must(t, err)
}

// A full batch must stay below the cost limit of one query.
func TestFullBatch(t *testing.T) {
	s := unlimited(t)
	for _, typ := range shopify.Spec().Objects {
		o := s.open(typ)
		keys := make([]connectors.Key, o.Capabilities().ReadBatch)
		for i := range keys {
			if keys[i] = connectors.Key(strconv.Itoa(i + 1)); typ == "inventory" {
				keys[i] += "@1"
			}
		}
		wantError(t, o.Read(t.Context(), keys, connectors.Selection{})[0].Err, connectors.ClassNotFound, "")
	}
}
