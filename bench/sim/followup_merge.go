package sim

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// mergeState describes a merge that is in effect. It is zero if there is none.
type mergeState struct {
	mergeAgent               *agent
	mergeTarget, mergeSource crdt.RecordID
	sourceKeys               map[*system]connectors.Key // local records of the merge source, which do not sync
}

// isMergeCopy reports whether the merging agent emitted op to copy a value from the merge source to
// the target.
func (w *world) isMergeCopy(op *crdt.Op) bool {
	return op.Key.Record == w.mergeTarget && op.Author.Site == w.mergeAgent.site() && slices.ContainsFunc(w.hub.applied, func(was crdt.Op) bool {
		return was.Key.Record == w.mergeSource && was.Key.Field == op.Key.Field && w.haveEqualValues(&was, op)
	})
}

// runMerge merges two records while users edit both, and then unmerges them. Afterwards all edits
// made to the source in the meantime must have synced.
func (f *followUp) runMerge(sys *system, target, source crdt.RecordID) {
	if bytes.Compare(target[:], source[:]) > 0 {
		target, source = source, target
	}
	f.mergeState = mergeState{sys.agent, target, source, map[*system]connectors.Key{}}
	for _, at := range f.systems {
		f.sourceKeys[at] = f.links[at][source]
	}
	f.runFaults(nil)
	f.setMerged(true)
	f.runFaultsAndDrain(nil)
	f.checkInvariants().checkMerged()
	f.runFaults(nil)
	f.setMerged(false)
	f.runFaultsAndDrain(nil)
	f.mergeState = mergeState{}
	f.checkInvariants()
}

// setMerged merges or unmerges the records as an operator. If a write in progress blocks the
// command, it drains and retries. A text of the target that the source's newer text replaces counts
// as seen by the operator.
func (f *followUp) setMerged(merged bool) {
	a := f.mergeAgent
	for range 2 {
		was := a.desired(f.mergeSource, crdt.FieldMergedInto)
		saw := []crdt.Register{a.desired(f.mergeTarget, "title"), a.desired(f.mergeTarget, "description")}
		a.step(event.MergeCommand{NowMillis: a.clock(), Pact: scenario.PactName, First: f.mergeTarget, Second: f.mergeSource, Unmerge: !merged})
		for i := range saw {
			op := &saw[i].Op
			if v, err := f.open(*op); err == nil && a.desired(f.mergeSource, op.Key.Field).Op.Stamp > op.Stamp {
				f.truth.seen[marker(v)] = true
			}
		}
		if a.desired(f.mergeSource, crdt.FieldMergedInto).Op.Stamp != was.Op.Stamp {
			return
		}
		f.heal()
		f.drain()
	}
	f.fail("progress", f.traceFilter(f.mergeSource), "the merge command is rejected even after a drain")
}

// checkMerged checks that every system holds the merge source, and that the source has no scalar
// value newer than the target's.
func (f *finalState) checkMerged() {
	for _, sys := range f.systems {
		if !sys.hasHold(f.mergeSource, "record.merged") {
			f.fail("no change dropped", f.traceFilter(f.mergeSource), "the merge source %s has no record.merged hold",
				sys.recordName(f.sourceKeys[sys]))
		}
	}
	for _, field := range f.systems[0].binding.Fields() {
		target, source := f.mergeAgent.desired(f.mergeTarget, field).Op, f.mergeAgent.desired(f.mergeSource, field).Op
		if source.Stamp > target.Stamp && !bytes.Equal(source.Value, target.Value) {
			f.fail("no lost update", f.traceFilter(f.mergeSource, shortID(f.mergeTarget)), "%s of %s was not copied to the merge target",
				field, shortID(f.mergeSource))
		}
	}
}
