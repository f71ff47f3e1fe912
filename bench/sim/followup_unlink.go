package sim

import (
	"bytes"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// unlinkState describes an operator's unlink. It is zero if there is none.
type unlinkState struct {
	unlinkedPlace place // set while the record is unlinked
	unlinkedID    crdt.RecordID
	mismatchPlace place // set if it was linked again with on_initial_sync: hold
}

// runUnlink unlinks a record in one system while remote changes are in flight, and links it again
// after users have edited both sides.
func (f *followUp) runUnlink(sys *system, id crdt.RecordID) {
	if f.plan.DamagesStore() {
		sys = f.systems[0]
	}
	p := place{sys, f.links[sys][id]}
	f.focus = f.focus[:1]
	damageStore := f.prepareStoreFault(sys.agent)
	f.runFaults(sys)
	ambiguous := f.setLink(p, id, true)
	f.unlinkedPlace, f.unlinkedID = p, id
	before, edits := f.truth.clone(), len(f.truth.edits)
	f.runFaultsAndDrain(nil)
	damaged := damageStore()
	f.runFaultsAndDrain(nil)
	if ambiguous { // it was unknown which local deltas had reached the pact
		before.stockDeltas[p] = f.truth.stockDeltas[p] + f.readFinalState().stock(id) - f.expectedStock(id)
	}
	at := f.checkWhileUnlinked(before, f.truth.edits[edits:])
	damageStore = f.prepareStoreFault(sys.agent)
	if damaged { // and the record has not been read since
		f.markKeysLost(p)
	}
	f.relink(at, before)
	f.runFaultsAndDrain(nil)
	damageStore()
	f.runFaultsAndDrain(nil)
	f.checkInvariants()
}

// prepareStoreFault returns a function to call after a drain. In plans that damage a store, that
// function usually deletes the agent's store or reverts it to its present state, and reports
// whether it did.
func (f *followUp) prepareStoreFault(a *agent) func() bool {
	switch {
	case !f.plan.DamagesStore() || f.rng.IntN(3) == 0:
		return func() bool { return false }
	case f.plan.Rare.LostStore:
		return func() bool { a.loseStore(); return true }
	}
	copied := a.store.(*store.Memory).Clone()
	return func() bool { a.restoreStore(copied); return true }
}

// setLink links or unlinks a record as an operator. If a write in progress blocks the command, it
// drains and retries. The result reports whether the record had an ambiguous counter before the
// command.
func (f *followUp) setLink(p place, id crdt.RecordID, unlink bool) (ambiguous bool) {
	sys := p.system
	for range 2 {
		ambiguous = sys.hasHold(id, "counter.ambiguous")
		sys.agent.step(event.LinkCommand{NowMillis: sys.agent.clock(), System: sys.name, Record: id, Key: p.key, Unlink: unlink})
		linked := false
		sys.agent.view(func(tx store.Tx) (err error) { _, linked, err = shadow.ByKey(tx, sys.name, p.key); return err })
		if linked != unlink {
			f.logf(p, "operator changes the link to %s (unlink: %v)", shortID(id), unlink)
			return ambiguous
		}
		f.heal()
		f.drain()
	}
	f.fail("progress", f.traceFilter(id), "the link command is rejected even after a drain")
	return false
}

// checkWhileUnlinked checks the invariants, expecting that no change in the unlinked record was
// shared. before is the ground truth at the unlink, and edits are the edits since then.
func (f *followUp) checkWhileUnlinked(before *groundTruth, edits []edit) *finalState {
	p, full := f.unlinkedPlace, f.truth
	for _, e := range edits {
		if e.place == p && slices.ContainsFunc(f.hub.applied, func(op crdt.Op) bool { return bytes.Contains(op.Value, []byte(e.id)) }) {
			f.fail("privacy", f.traceFilter(f.unlinkedID, e.id), "edit %s of %s was emitted while the record was unlinked",
				e.id, p.system.recordName(p.key))
		}
	}
	t := *full
	t.stockDeltas, t.labels, t.comments = maps.Clone(full.stockDeltas), nil, nil
	t.stockDeltas[p] = before.stockDeltas[p]
	for i, g := range full.labels {
		shared := *g
		switch {
		case i >= len(before.labels) && g.place == p:
			shared.removedAt = []place{p} // expected nowhere else
		case i >= len(before.labels) || !slices.Contains(before.labels[i].removedAt, p):
			shared.removedAt = slices.DeleteFunc(slices.Clone(g.removedAt), func(at place) bool { return at == p })
		}
		t.labels = append(t.labels, &shared)
	}
	for i, c := range full.comments {
		shared := *c
		if c.place == p {
			if shared.wantElsewhere, shared.maybeLost = "", false; i < len(before.comments) {
				shared.wantElsewhere, shared.maybeLost = before.comments[i].wantElsewhere, before.comments[i].maybeLost
			}
		}
		t.comments = append(t.comments, &shared)
	}
	f.truth = &t
	defer func() { f.truth = full }()
	return f.checkInvariants()
}

// relink links the record again and runs its initial sync under faults, with no user activity. at
// is the current state, and before is the ground truth at the unlink.
func (f *followUp) relink(at *finalState, before *groundTruth) {
	p, id, sys := f.unlinkedPlace, f.unlinkedID, f.unlinkedPlace.system
	cfg := sys.agent.cfg.Systems[sys.name]
	cfg.OnInitialSync = []model.InitialSyncPolicy{model.InitialSyncNewest, model.InitialSyncLocal, model.InitialSyncPact, model.InitialSyncHold}[f.rng.IntN(4)]
	sys.agent.cfg.Systems[sys.name] = cfg
	f.logf(p, "will be linked with on_initial_sync: %s", cfg.OnInitialSync)
	rec, _ := sys.mem.Get(p.key)
	if f.unlinkState = (unlinkState{}); cfg.OnInitialSync == model.InitialSyncHold {
		f.mismatchPlace = p
	}
	at.expectInitialSyncStock(p, rec.Fields[sys.profile.Stock], before.stockDeltas[p], cfg.OnInitialSync)
	at.expectInitialSyncLabels(p, &rec, cfg.OnInitialSync)
	for _, name := range sys.textFields() {
		f.truth.reemitted[emission{sys.agent, marker(rec.Fields[name])}] = cfg.OnInitialSync != model.InitialSyncPact
	}
	f.setLink(p, id, false)
	focus := f.focus
	f.focus = nil
	f.runFaultsAndDrain(nil)
	f.focus = focus
	at.checkInitialSyncTexts(f.readFinalState(), p, &rec, cfg.OnInitialSync)
}

// checkInitialSyncTexts checks that the initial sync of rec with the state f chose the texts that
// the policy requires. The other texts count as seen by the operator.
func (f *finalState) checkInitialSyncTexts(now *finalState, p place, rec *connectors.Record, policy model.InitialSyncPolicy) {
	id := f.ids[p]
	for _, field := range []crdt.Field{"title", "description"} {
		local := rec.Fields[p.system.binding.Locals(field)[0]]
		ours, theirs, got := marker(local), marker(f.value(id, field)), marker(now.value(id, field))
		want := theirs
		switch {
		case local.IsNull():
		case policy == model.InitialSyncLocal, theirs == "" && policy == model.InitialSyncHold, got == ours && (policy == model.InitialSyncNewest || theirs == ""):
			want = ours
		case policy == model.InitialSyncHold:
			ours = "" // held, or equal
		}
		if got != want {
			f.fail("no lost update", f.traceFilter(id), "initial sync of %s: local %q, pact %q, policy %s, but the result is %q",
				field, ours, theirs, policy, got)
		}
		for _, m := range []string{ours, theirs} {
			f.truth.seen[m] = f.truth.seen[m] || m != got
		}
	}
}

// expectInitialSyncStock updates the ground truth for the stock deltas at p, of which the amount
// shared has reached the pact. If the policy opens a hold, all deltas still count.
func (f *finalState) expectInitialSyncStock(p place, observed value.Value, shared int64, policy model.InitialSyncPolicy) {
	moved := f.truth.stockDeltas
	more := observed.AsInt() - (f.expectedStock(f.ids[p]) - moved[p] + shared)
	switch {
	case more == 0 || observed.IsNull() || policy == model.InitialSyncPact:
		moved[p] = shared
	case policy == model.InitialSyncLocal: // the local value becomes the total
		moved[p] = shared + more
	}
}

// expectInitialSyncLabels updates the ground truth for the labels in which rec and the state f
// differ.
func (f *finalState) expectInitialSyncLabels(p place, rec *connectors.Record, policy model.InitialSyncPolicy) {
	id, sys := f.ids[p], p.system
	labels := slices.DeleteFunc(slices.Clone(f.truth.labels), func(t *label) bool { return f.ids[t.place] != id })
	both := rec.Fields[sys.profile.Labels].Len() > 0 && slices.ContainsFunc(labels, func(t *label) bool { return f.hasLabel(id, t) })
	for _, t := range labels {
		here, there := t.in(sys, rec), f.hasLabel(id, t)
		stays := len(t.removedAt) == 0 // the union, without labels that a user removed
		switch {
		case here == there:
			continue
		case both && policy == model.InitialSyncLocal:
			stays = here
		case both && policy == model.InitialSyncHold:
			stays, t.raced = there, true // held until one of the sets is empty
		case policy == model.InitialSyncPact && (both || there), there && !sys.hasHistory(sys.profile.Labels):
			stays = there
		}
		if t.removedAt, f.truth.reemitted[emission{sys.agent, t.id}] = nil, here; !stays {
			t.removedAt = []place{p}
		}
	}
}

// isLabelMismatchHeld reports whether the initial sync opened a hold for the label.
func (f *finalState) isLabelMismatchHeld(id crdt.RecordID, t *label) bool {
	return slices.ContainsFunc([]string{"", " ", "Label ", "label "}, func(before string) bool {
		return f.holds[f.mismatchPlace.system][sharedField{id, crdt.ElementField(scenario.PactName, "labels", before+t.id)}].Code == "initial_sync.mismatch"
	})
}

// value returns the value of a register, or null if it was never written.
func (f *finalState) value(id crdt.RecordID, field crdt.Field) (v value.Value) {
	if r := f.registers[crdt.Key{Pact: scenario.PactName, Type: f.config.Pact.Record, Record: id, Field: field}]; r != nil {
		v, _ = crdt.OpenPlain(r.Op.Value) // checkScalars reports undecodable values
	}
	return v
}

// stock returns the total of a record's counter in the pact.
func (f *finalState) stock(id crdt.RecordID) int64 {
	c := crdt.Counter{Shares: map[crdt.Author]int64{}}
	c.Baseline, _ = crdt.DecodeBaseline(f.value(id, crdt.BaselineField("stock"))) // zero if there is no baseline
	for key := range f.registers {
		if _, whose, share := key.Field.ShareOf(); share && key.Record == id {
			c.Shares[whose] = f.value(id, key.Field).AsInt()
		}
	}
	total, _ := c.Total() // deltas are too small to overflow
	return total
}

// expectedStock returns the initial stock of a record plus all deltas by users.
func (f *finalState) expectedStock(id crdt.RecordID) int64 {
	sum := int64(initialStock)
	for _, sys := range f.systems {
		sum += f.truth.stockDeltas[place{sys, f.links[sys][id]}]
	}
	return sum
}
