package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// DiscardSkippedEdits copies skipped local edits into the shadow, so that they are not emitted and
// incoming writes resume. It follows [Capture], so an edit that has become valid is still sent.
func DiscardSkippedEdits(p *FieldPlanner, open *Intent) {
	p = newPass(p)
	for _, d := range p.Record(p.Shadow.ID).Holds.Decisions {
		f := d.Field
		h, _ := fieldHold(p, f)
		observed, complete := p.Observed(f)
		// An open write is confirmed first.
		if f == "" || isWriting(open, f) || !h.Outgoing || !isFieldSkipped(p, f) || !complete || emitSkippedUnsubscribe(p, f, observed) {
			continue
		}
		if h.Code == model.BrakeChangeOut.Code() || h.Code == model.CodeUnrecognized {
			revertToPactValue(p, f, observed)
		} else {
			setShadow(p, f, shadow.Field{Observed: shadow.ValuesOf(observed), Version: p.Shadow.Field(f).Version, Unshared: shadow.UnsharedDiscarded})
		}
		closeFieldHold(p, f)
	}
}

// DiscardLocal gives up the local values of a record, so that the pact's are written over them.
func DiscardLocal(p *FieldPlanner) {
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		if observed, complete := p.Observed(f); complete {
			KindOf(p.Pact, f).discardLocal(p, f, observed)
		}
	}
}

// discardLocal keeps a value that the pact never had: there is nothing to write back, so Capture emits it as an edit.
func (scalar) discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	if !desiredRegister(p, f).IsZero() {
		revertToPactValue(p, f, observed)
	}
}

// discardLocal removes an element that the pact never had, because it may be the system's spelling
// of one that was removed.
func (element) discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	want := desiredRegister(p, f)
	if want.IsZero() {
		if val, problem := p.Sys.Binding.Get(f, observed); problem != nil || val.IsNull() || !sendsField(p, f) {
			return
		}
		emitFieldOp(p, f, crdt.Absent(), editBase{}, EditTime{Class: crdt.EvidencePoll})
	}
	revertToPactValue(p, f, observed)
}

// revertToPactValue clears the version in a field's shadow and exempts the pact's version from the
// brake, so that it overwrites the discarded local value.
func revertToPactValue(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	next := shadow.Field{Observed: shadow.ValuesOf(observed), Unshared: shadow.UnsharedDiscarded}
	if old := p.Shadow.Fields.Get(f); old.Observed == next.Observed {
		next.Unshared = old.Unshared
	}
	setShadow(p, f, next)
	want := desiredRegister(p, f)
	if want.IsZero() {
		return
	}
	p.Decide(p.Shadow.ID, model.Decision{Field: f, Kind: model.Approved, Code: model.BrakeChangeIn.Code(), Version: want.Op.ID()})
}

// restoresAtOnce reports whether a local edit of f is undone as soon as it is read.
func restoresAtOnce(p *FieldPlanner, f crdt.Field) bool {
	return p.Sys.RestoresEdits && p.Sys.Binding.Receives(f) && !p.Sys.Binding.Sends(f)
}

// awaitsClearing reports whether the value of a field that only receives was discarded, and its original never had one.
func awaitsClearing(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow.Field(f).Unshared == shadow.UnsharedDiscarded && (isOneWayCopy(p, f) || restoresAtOnce(p, f)) && sourceRegister(p, f).IsZero()
}

// planClearing returns the write that empties f. A write that the system has refused waits for the retry of its hold.
func planClearing(p *FieldPlanner, f crdt.Field) (w FieldWrite, ok bool) {
	observed, complete := p.Observed(f)
	h, held := fieldHold(p, f)
	if !complete || p.pass.fromShadow || held && blocksVersion(p, &h, crdt.OpID{}) {
		return w, false
	}
	writes := clearingWrites(p, f, observed)
	if len(writes) == 0 {
		setFirstValue(p, f, observed, shadow.UnsharedOneWay) // a later edit stays
		return w, false
	}
	keepUnshared(p, f, observed, writes)
	return FieldWrite{Before: observed, Writes: writes}, true
}

// clearingWrites returns the local values that empty f, or none if it is empty or the binding cannot empty it.
func clearingWrites(p *FieldPlanner, f crdt.Field, observed model.Tuple) model.Tuple {
	writes, problem := put(p, f, value.Null(), p.Rec.Fields)
	if problem != nil || isEmpty(observed) {
		return nil
	}
	return model.ChangedValues(writes, p.Rec.Fields)
}
