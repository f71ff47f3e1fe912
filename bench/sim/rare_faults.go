package sim

import (
	"context"
	"maps"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// massDeleteLimit is the limit of the delete brake in runs with a mass delete.
const massDeleteLimit = 2

// injectRareFaults injects the rare faults that are due at action i. Each is due after a fixed
// number of eighths of the run.
func (w *world) injectRareFaults(i int) {
	rare, afterEighths := w.plan.Rare, func(n int) bool { return i == n*w.plan.Actions/8 }
	first := w.agents[0]
	switch {
	case rare.OneWayCut && afterEighths(2):
		a := oneOf(w, w.agents)
		a.inboundCut = w.rng.IntN(2) == 0
		a.outboundCut = !a.inboundCut
		w.tracef("%s is cut off in one direction (inbound: %v, outbound: %v)", a.site(), a.inboundCut, a.outboundCut)
	case rare.OneWayCut && afterEighths(4):
		w.healOneWayCuts()
	case rare.StaleStore && afterEighths(3):
		w.catchUp() // writes in progress in the copy would be ambiguous; runStoreRecovery covers that case
		first.backup = first.store.(*store.Memory).Clone()
	case rare.StaleStore && afterEighths(5) && first.backup != nil:
		first.restoreStore(first.backup)
	case rare.LostStore && afterEighths(5):
		first.loseStore()
	case rare.MassDelete && afterEighths(6):
		w.massDelete(first.systems[0])
	}
	w.deliverWebhook()
	if w.secondPact != nil && i%16 == 0 {
		w.secondPact.write()
	}
}

// healOneWayCuts closes connections that are cut in one direction, dropping their messages.
func (w *world) healOneWayCuts() {
	for _, a := range w.agents {
		if a.inboundCut || a.outboundCut {
			a.inboundCut, a.outboundCut = false, false
			a.disconnect()
		}
	}
}

// rereadRenamedFields makes agents reread all records of systems that had a renamed field, as a
// resync does. A listing does not report that the field is back.
func (w *world) rereadRenamedFields() {
	for _, sys := range w.systems {
		if sys.plan.RenamedField != "" {
			sys.hint(sys.mem.Keys()...)
		}
	}
}

// massDelete deletes all records of a system but one.
func (w *world) massDelete(sys *system) {
	for _, key := range sys.editableKeys()[min(1, len(sys.editableKeys())):] {
		rec, _ := sys.mem.Get(key)
		w.remove(place{sys, key}, &rec)
	}
}

// brakes returns the brake limits of every system.
func (w *world) brakes() map[model.BrakeKind]int {
	if !w.plan.Rare.MassDelete {
		return nil
	}
	return map[model.BrakeKind]int{model.BrakeDeleteOut: massDeleteLimit}
}

// client returns the system's connector. While faults are active, a renamed field can be neither
// read nor written.
func (sys *system) client() memory.Client {
	if sys.plan.RenamedField == "" || !sys.w.faultsActive {
		return sys.conn
	}
	return renamedFieldClient{sys.conn, sys.plan.RenamedField}
}

type renamedFieldClient struct {
	*memory.Connector
	field string
}

func (c renamedFieldClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := c.Connector.ReadOne(ctx, key)
	delete(rec.Fields, c.field)
	return rec, err
}

func (c renamedFieldClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if _, present := w.Fields[c.field]; !present {
		return c.Connector.WriteOne(ctx, w)
	}
	if w.Kind != connectors.WriteCreate {
		return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: c.field}
	}
	w.Fields = maps.Clone(w.Fields)
	delete(w.Fields, c.field) // a create ignores unknown fields
	return c.Connector.WriteOne(ctx, w)
}

// sendWebhook queues zero, one or two webhooks for a change by a user or an agent.
func (w *world) sendWebhook(p place) {
	if !w.plan.Rare.Webhooks || !w.faultsActive || p.key == "" {
		return
	}
	for range w.rng.IntN(3) {
		w.webhooks = append(w.webhooks, p)
	}
}

// deliverWebhook occasionally delivers a random queued webhook.
func (w *world) deliverWebhook() {
	if !w.faultOccurs(len(w.webhooks) > 0, 8) {
		return
	}
	p := removeAt(&w.webhooks, w.rng.IntN(len(w.webhooks)))
	p.system.hint(p.key)
}
