package sim

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// runSystemRestore restores a system from a backup, which its listings do not report. Users in
// other systems keep working, and its own users resume after a sweep. An operator then discards or
// releases the changes that the brake holds.
func (f *followUp) runSystemRestore(sys *system) {
	backup := sys.mem.Snapshot()
	f.runFaultsAndDrain(nil)
	before, truth, shared := sys.records(), f.truth.snapshot(), f.readFinalState()
	f.tracef("%s is restored from a backup", sys)
	sys.mem.Restore(backup)
	for i, now := range sys.records() {
		p := place{sys, now.Key}
		f.truth.stockDeltas[p] += now.Fields[sys.profile.Stock].AsInt() - before[i].Fields[sys.profile.Stock].AsInt()
		f.truth.unboundValues[p] = now.Fields[sys.profile.Unbound].AsText()
	}
	// A Touch fault, which updates a record without changing its fields, would look like a user's
	// edit of the restored state. That is a known limitation.
	sys.plan.Faults = slices.DeleteFunc(sys.plan.Faults, func(m memory.Fault) bool { return m.Kind == memory.Touch })
	f.runNextDay(sys)
	f.runFaultsAndDrain(nil)
	discard := f.rng.IntN(2) == 0
	f.tracef("operator resolves the restore brake of %s (discard: %v)", sys, discard)
	for i, now := range sys.records() {
		p := place{sys, now.Key}
		held := sys.hasHold(f.ids[p], model.BrakeRestored.Code())
		if held {
			f.expectRestoredFields(p, &before[i], &now, truth, discard)
		}
		shared.expectRestoredComments(p, &now, truth, held, discard)
	}
	sys.agent.step(event.ResolveBrakeCommand{NowMillis: sys.agent.clock(), System: sys.name, Kind: model.BrakeRestored, Discard: discard})
	f.runFaultsAndDrain(sys)
	f.runFaultsAndDrain(nil)
	f.runNextDay(sys) // listings skip changes whose sequence number was used before the restore
	f.checkInvariants()
}

// expectRestoredFields updates the ground truth for the operator's decision on a restored record. A
// discard drops all local changes since the restore. A release turns the difference between was and
// now into an edit.
func (f *finalState) expectRestoredFields(p place, was, now *connectors.Record, before *groundTruth, discard bool) {
	t := f.truth
	discarded := was
	if discard {
		discarded, t.stockDeltas[p] = now, before.stockDeltas[p]
	}
	for _, name := range p.system.textFields() {
		if marker(was.Fields[name]) != marker(now.Fields[name]) {
			t.seen[marker(discarded.Fields[name])] = true
			t.reemitted[emission{p.system.agent, marker(now.Fields[name])}] = !discard
		}
	}
	for i, label := range t.labels {
		had, has := label.in(p.system, was), label.in(p.system, now)
		switch {
		case had == has:
		case discard && had:
			label.removedAt = append(slices.DeleteFunc(label.removedAt, func(at place) bool { return at == p }), before.labels[i].removedAt...)
		case had, discard:
			label.removedAt = append(label.removedAt, p)
		case len(label.removedAt) > 0:
			label.removedAt, t.reemitted[emission{p.system.agent, label.marker}] = nil, true
		}
	}
}

// expectRestoredComments is like expectRestoredFields for comments, with f the state before the
// restore. Comments that the system lost return after either decision.
func (f *finalState) expectRestoredComments(p place, now *connectors.Record, before *groundTruth, held, discard bool) {
	for i, old := range before.comments {
		c := f.truth.comments[i]
		if c.place != p {
			continue
		}
		child, published := f.publishedComment(c)
		switch c.wantAtOrigin = c.markersIn(now); {
		case c.wantAtOrigin == "" && !held:
			c.wantElsewhere = ""
		case c.wantAtOrigin == "":
			c.wantAtOrigin, c.wantElsewhere = old.wantElsewhere, old.wantElsewhere
		case marker(value.Text(c.wantAtOrigin)) == "": // a secret instead of a marker, so the comment is internal
			c.wantElsewhere = ""
		case held && discard && !child.IsZero():
			c.wantElsewhere = published
		default:
			c.wantElsewhere = c.wantAtOrigin
		}
	}
}
