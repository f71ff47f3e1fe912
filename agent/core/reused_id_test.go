package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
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

func TestReferencesWaitWhileTheirTableIsCompared(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.Table, caps.History, caps.Archives = true, false, false
	w, shops := newShopWorld(t, 1, caps, shopBindings, shopBindings)
	acme, globex := shops[0], shops[1]
	ann, bob := acme.addCustomer("ann"), acme.addCustomer("bob")
	first := acme.addOrder("first", ann)
	w.runUntilIdle()
	globex.want("order", "first ann")
	acme.addOrder("second", ann)
	w.runUntilIdle()
	keyOf := func(table, name string) connectors.Key {
		all := globex.records(table)
		return all[slices.IndexFunc(all, func(r connectors.Record) bool { return r.Fields["name"].AsText() == name })].Key
	}

	acme.step(event.Restored{NowMillis: acme.clock(), System: "customer", Rollback: connectors.Rollback{Replaced: true}})
	acme.set("order", first, "customer", string(bob))
	acme.addOrder("local", bob)
	globex.set("order", keyOf("order", "second"), "customer", string(keyOf("customer", "bob")))
	globex.addOrder("remote", keyOf("customer", "bob"))
	w.runUntilIdle()
	acme.want("order", "first bob", "local bob", "second ann")
	globex.want("order", "first ann", "remote bob", "second bob")

	acme.step(event.RestoreChecked{NowMillis: acme.clock(), System: "customer", BeganMillis: acme.clock()})
	w.settle()
	for _, s := range shops {
		s.want("order", "first bob", "local bob", "remote bob", "second bob")
		s.wantNoHolds()
	}
}
