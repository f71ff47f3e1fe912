package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file gives up local values in favor of the pact's values. That happens when an operator skips a held edit, when a system
// was restored from a backup, and when a user has edited a field that is only meant to show the pact's value.

// DiscardSkippedEdits handles the held edits that an operator has skipped. It copies them into the shadow, so that they are not
// emitted and incoming writes resume. It runs after [Capture], so an edit that has become valid is still sent. open is the
// record's open write, or nil.
func DiscardSkippedEdits(p *FieldPlanner, open *Intent) {
	p = newPass(p)
	for _, d := range p.Record(p.Shadow.ID).Holds.Decisions {
		f := d.Field
		h, _ := fieldHold(p, f)
		observed, complete := p.Observed(f)
		// A field of the open write waits until that write is confirmed.
		isSkippedEdit := f != "" && !isWriting(open, f) && h.Outgoing && isFieldSkipped(p, f)
		if !isSkippedEdit || !complete || emitSkippedUnsubscribe(p, f, observed) {
			continue
		}
		// An edit that the brake has stopped, or a value of unknown source, is overwritten with the pact's value. Any other
		// skipped edit stays in the system until the pact has a newer version.
		switch {
		case h.Code == model.BrakeChangeOut.Code() && revertUnversioned(p, f, observed):
			p.Requeue() // Capture continues the revert
		case h.Code == model.BrakeChangeOut.Code(), h.Code == model.CodeUnrecognized:
			revertToPactValue(p, f, observed)
		default:
			setShadow(p, f, shadow.Field{Observed: shadow.ValuesOf(observed), Version: p.Shadow.Field(f).Version, Unshared: shadow.UnsharedDiscarded})
		}
		closeFieldHold(p, f)
	}
}

// DiscardLocal gives up the local values of a record, so that the pact's values are written over them.
func DiscardLocal(p *FieldPlanner) {
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		if observed, complete := p.Observed(f); complete {
			KindOf(p.Pact, f).discardLocal(p, f, observed)
		}
	}
}

// discardLocal keeps the local value if the pact never had a value for f, except in a table. There is nothing to write back, so
// Capture emits the local value as an edit.
func (scalar) discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	if !desiredRegister(p, f).IsZero() {
		revertToPactValue(p, f, observed)
		return
	}
	revertUnversioned(p, f, observed)
}

// revertUnversioned starts to write the shadow's value back to a column that has no version in the pact, as when it has always been
// NULL. It keeps the local value for a restore, and reports whether f is such a column.
func revertUnversioned(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	old, life := p.Shadow.Field(f).Observed, p.Life(p.Shadow.ID)
	isColumn := p.Sys.Capabilities.Table && p.Sys.Binding.Receives(f) && !f.IsPart() && KindOf(p.Pact, f).Versioned()
	if !isColumn || !desiredRegister(p, f).IsZero() || old == "" || old.Equal(observed) {
		return false
	}
	if keepOverwritten(p, f, observed, shadow.UnsharedDiscarded); IsDeleted(&life) { // the delete follows, and needs no write
		revertToPactValue(p, f, observed)
	} else {
		startRevert(p, f, observed)
	}
	return true
}

// discardLocal also removes a set element that the pact never had, because it may be the system's spelling of an element that was
// removed.
func (element) discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	want := desiredRegister(p, f)
	if want.IsZero() {
		if val, problem := p.Sys.Binding.Get(f, observed); problem != nil || val.IsNull() || !sendsField(p, f) {
			return
		}
		// Only a version can be written to the system, so the element gets a version that says that it is absent.
		emitFieldOp(p, f, crdt.Absent(), editBase{}, EditTime{Class: crdt.EvidencePoll})
	}
	revertToPactValue(p, f, observed)
}

// revertToPactValue clears the version in a field's shadow and exempts the pact's version from the
// brake, so that it overwrites the discarded local value.
func revertToPactValue(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	next := shadow.Field{Observed: shadow.ValuesOf(observed), Unshared: shadow.UnsharedDiscarded}
	// The shadow already has these values, so its reason for them, if any, stays.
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

// awaitsClearing reports whether the agent is to empty f. The field only receives, its local value was discarded, and the pact
// has no value to write in its place.
func awaitsClearing(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow.Field(f).Unshared == shadow.UnsharedDiscarded && mirrorsPact(p, f) && sourceRegister(p, f).IsZero()
}

// planClearing returns the write that empties f. ok is false if there is nothing to write, or if the write must wait. For
// example, a write that the system has refused waits for the retry of its hold.
func planClearing(p *FieldPlanner, f crdt.Field) (w FieldWrite, ok bool) {
	observed, complete := p.Observed(f)
	h, held := fieldHold(p, f)
	// Clearing needs the field's values from a real read, and not from the shadow.
	if !complete || p.pass.fromShadow || held && blocksVersion(p, &h, crdt.OpID{}) {
		return w, false
	}
	writes := clearingWrites(p, f, observed)
	if len(writes) == 0 {
		// The field no longer awaits clearing, so a value that a user enters later stays.
		setFirstValue(p, f, observed, shadow.UnsharedOneWay)
		return w, false
	}
	keepUnshared(p, f, observed, writes)
	return FieldWrite{Before: observed, Writes: writes}, true
}

// clearingWrites returns the local values that empty f. It returns no values if f is already empty, or if the binding cannot
// empty it.
func clearingWrites(p *FieldPlanner, f crdt.Field, observed model.Tuple) model.Tuple {
	writes, problem := put(p, f, value.Null(), p.Rec.Fields)
	if problem != nil || isEmpty(observed) {
		return nil
	}
	return model.ChangedValues(writes, p.Rec.Fields)
}
