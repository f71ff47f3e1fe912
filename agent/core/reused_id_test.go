package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// The lines notice the failover, and are read, before the orders.
func TestRowWaitsWithTheReusedIDThatItRefersTo(t *testing.T) {
	t.Parallel()
	w, acme, globex := newRestorableDatabases(t, "order id=1 name=first")
	r := connectors.Rollback{Kept: acme.clock(), Failover: true}
	w.now += 10_000
	acme.put("order id=2 name=ann")
	w.settle()
	r.Lost = acme.clock()

	w.now += 1000
	acme.put("order id=2 name=bob", "line id=1 name=bob order=2", "line id=1 name=first order=1")
	for _, system := range []string{"line", "order"} {
		acme.step(event.Restored{NowMillis: acme.clock(), System: system, Rollback: r})
		for acme.listIn(system); acme.work(); {
		}
	}
	w.settle()
	acme.endComparison()
	globex.wantRows("order id=1 name=first", "order id=2 name=ann", "line id=1 name=first order=1")
	if !slices.ContainsFunc(acme.allHolds(), func(h model.Hold) bool { return h.Code == model.CodeKeyCollision && h.Reused }) {
		w.fatalf("holds %+v", acme.allHolds())
	}
}
