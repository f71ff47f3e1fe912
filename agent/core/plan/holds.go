package plan

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file opens and closes the holds of single fields, and applies the brakes on edits. An outgoing hold keeps a local edit
// from being sent, and from being overwritten. An incoming hold keeps a version of the pact from being written to the system.

// blocksVersion reports whether the hold h keeps the version op from being written.
func blocksVersion(p *FieldPlanner, h *model.Hold, op crdt.OpID) bool {
	return h.Blocks(op, isFieldSkipped(p, h.Field))
}

// holdLocalEdit opens the hold of a local edit. The hold also blocks incoming writes to the field. If quiet is true, it alerts
// nobody.
func holdLocalEdit(p *FieldPlanner, f crdt.Field, code, message string, quiet bool) {
	holdProblem(p, f, &model.Problem{Code: code, Message: message, Keep: quiet})
}

// holdProblem is holdLocalEdit for an edit that the binding cannot convert.
func holdProblem(p *FieldPlanner, f crdt.Field, problem *model.Problem) {
	if f.IsPart() && !p.Shadow.Fields.Has(f) { // without a shadow, the hold would outlive the element
		setShadow(p, f, shadow.Field{})
	}
	openFieldHold(p, model.Hold{
		Field: f, Code: problem.Code, Message: problem.Message, Outgoing: true, Quiet: problem.Keep, Value: problem.Value,
	})
}

// holdUnmappableEdit is like holdProblem, except for a reference whose target is not shared. That hold may be quiet, but it
// alerts if it blocks a newer value from another side, or if the other sides still have the previous reference.
func holdUnmappableEdit(p *FieldPlanner, f crdt.Field, problem *model.Problem) {
	if problem.Code != model.CodeRefUnresolved || problem.Transient || !p.Sys.Binding.Receives(f) {
		holdProblem(p, f, problem)
		return
	}
	want := desiredRegister(p, f)
	switch previous, ok := want.readable(); {
	case compareVersion(want, p.Shadow.Field(f).Version) == VersionNewer:
		holdLocalEdit(p, f, problem.Code, problem.Message+", which blocks a newer value from another side", false)
	case ok && !previous.IsNull() && !f.IsPart():
		holdLocalEdit(p, f, problem.Code, problem.Message+", so the other sides still have the previous reference", false)
	default:
		holdLocalEdit(p, f, problem.Code, problem.Message, problem.Keep)
	}
}

// holdIncoming holds a version that cannot be written.
func holdIncoming(p *FieldPlanner, f crdt.Field, version crdt.OpID, problem *model.Problem) {
	p.OpenHold(incomingHold(p, f, version, problem))
}

func incomingHold(p *FieldPlanner, f crdt.Field, version crdt.OpID, problem *model.Problem) model.Hold {
	return model.Hold{Record: p.Shadow.ID, Field: f, Key: p.Shadow.Key, Code: problem.Code, Message: problem.Message, Quiet: problem.Keep, Version: version}
}

// holdNotWriter holds an edit of a field that this site may not write.
func holdNotWriter(p *FieldPlanner, f crdt.Field) {
	holdLocalEdit(p, f, pact.ReasonWriter, "the sync does not let your side write the field", false)
}

// holdOversizeSets holds each set that is too large, and closes that hold for each set that is small enough again.
func holdOversizeSets(p *FieldPlanner) {
	for _, set := range describeSets(p.Sys.Binding) {
		if h, _ := fieldHold(p, set.Name); set.TooLarge {
			holdLocalEdit(p, set.Name, model.CodeSetOversize, fmt.Sprintf("the local set has more than %d elements; remove some to sync it", MaxSetElements), false)
		} else if h.Code == model.CodeSetOversize {
			closeFieldHold(p, set.Name)
		}
	}
}

// closeHoldIfReverted closes the hold of a field that turned out to have no local edit. The outgoing hold of an op that the hub
// refused, which has a Version, stays until the field is edited again.
func closeHoldIfReverted(p *FieldPlanner, f crdt.Field) {
	if len(p.Record(p.Shadow.ID).Holds.Open) == 0 {
		return
	}
	h, ok := fieldHold(p, f)
	if !ok {
		return
	}
	if !h.Outgoing || !h.Version.IsZero() {
		// Such a hold closes here only if the agent had failed to undo an automation's change, and a user has now undone it.
		closeRevertHold(p, &h)
		return
	}
	closeFieldHold(p, f)
}

// closeIncomingHold closes a field's incoming hold once the remote version is applied, and drops the approval that let the
// version pass a brake. The hold of an overwritten reference stays for the operator.
func closeIncomingHold(p *FieldPlanner, f crdt.Field) {
	p.DropApproval(p.Shadow.ID, f)
	if h, held := fieldHold(p, f); held && !h.Outgoing && h.Code != model.CodeRefOverwritten {
		closeFieldHold(p, f)
	}
}

// awaitsKey reports whether a problem, which may be nil, ends when an encryption key arrives.
func awaitsKey(p *model.Problem) bool { return p != nil && p.Code == model.CodeKeyMissing }

// isOutsideMassEdit reports whether a table's brake is stopping a mass edit, such as an UPDATE without a WHERE clause, and this
// row has no new edit in any column of the mass edit. The row's other new edits then pass the brake.
func isOutsideMassEdit(p *FieldPlanner) bool {
	return len(p.MassEdited) > 0 && !slices.ContainsFunc(p.MassEdited, func(name string) bool {
		f := crdt.Field(name)
		h, _ := fieldHold(p, f)
		return h.Code != model.BrakeChangeOut.Code() && !p.Shadow.Field(f).Observed.Matches(p.Rec.Fields, p.Locals(f))
	})
}

// applyOutgoingBrake counts a local edit, and holds it if the brake stops it.
func applyOutgoingBrake(p *FieldPlanner, f crdt.Field) (stopped bool) {
	h := model.Hold{
		Record: p.Shadow.ID, Field: f, Key: p.Shadow.Key, Code: model.BrakeChangeOut.Code(), Outgoing: true, Message: "local edits exceeded the hourly limit",
	}
	// A table without an hourly limit is stopped only by a mass edit.
	if p.Sys.Capabilities.Table && p.Sys.Brakes[model.BrakeChangeOut] <= 0 {
		h.Message = "most rows of the table were edited at once"
	}
	if _, isNew := p.Record(h.Record).Holds.Braking(&h); isNew && p.pass.outsideMassEdit {
		return false
	}
	return holdDoubtfulEdit(p, f, h) || p.ApplyBrake(model.BrakeChangeOut, h)
}

// applyIncomingBrake counts the write of a version of f, and holds it if the brake stops it.
func applyIncomingBrake(p *FieldPlanner, f crdt.Field, version crdt.OpID) (stopped bool) {
	return p.ApplyBrake(model.BrakeChangeIn, model.Hold{
		Record: p.Shadow.ID, Field: f, Key: p.Shadow.Key, Version: version, Message: "incoming edits exceeded the hourly limit",
	})
}
