package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// A file does not show whether a change was meant: it may be cut off, or a spreadsheet may have reformatted it. Its connector
// marks such changes as doubtful. They get the hold of a brake, so that an operator approves or rejects all of them at once.
// They do not count toward the brake's limit, and so never stop other changes.

// HoldIfDoubtful opens the hold h of a brake if a local change in a file is doubtful and not approved, and reports whether it did.
// It closes that hold once the doubt has ended. If the result is false, the caller goes on to [Planner.ApplyBrake].
func HoldIfDoubtful(p *Planner, kind model.BrakeKind, h model.Hold, doubtful bool) (held bool) {
	if !p.Sys.Capabilities.File {
		return false
	}
	h.Code = kind.Code()
	wasHeld, isNew := p.Record(h.Record).Holds.Braking(&h)
	if doubtful && (wasHeld || isNew) {
		p.OpenHold(h)
		return true
	}
	if wasHeld && *p.Allowed.of(kind) > 0 && !p.IsSkipped(&h) {
		p.CloseHold(h.Record, h.Field)
	}
	return false
}

// holdDoubtfulEdit holds an edit of f that a spreadsheet may have made, and reports whether the edit stays here. h is the
// hold of the brake for local edits.
func holdDoubtfulEdit(p *FieldPlanner, f crdt.Field, h model.Hold) (stopped bool) {
	// No write undoes a rejected edit in a file that is only read. Its hold would stop all later edits of the field too.
	if old, _ := fieldHold(p, f); p.Sys.Capabilities.File && old.Code == h.Code && isFieldSkipped(p, f) && !p.Sys.Binding.Receives(f) {
		observed, _ := p.Observed(f)
		setUnshared(p, f, observed, p.Shadow.Field(f).Version, shadow.UnsharedDiscarded)
		closeFieldHold(p, f)
		return true
	}
	doubtful := len(p.Rec.Doubtful) > 0 && slices.ContainsFunc(p.Locals(f), func(name string) bool { return slices.Contains(p.Rec.Doubtful, name) })
	h.Message = "a spreadsheet may have changed this cell by itself, as it turns 007 into 7"
	return HoldIfDoubtful(p.Planner, model.BrakeChangeOut, h, doubtful)
}
