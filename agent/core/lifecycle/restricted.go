package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// A restricted record (connectors.Record.Restricted) is not synced unless the binding
// opts in. A linked one is paused in both directions: its shadow stays as it was, and
// the partners' ops wait in the local feed. When the restriction is lifted, the edits of both
// sides merge as they do after an outage. The partners learn only that they must create no further copy.

// HoldRestrictedUnlinked opens a quiet hold that explains why a record in scope is not shared.
func HoldRestrictedUnlinked(p *plan.Planner) {
	id := p.LocalID()
	if p.HoldCode(id) != model.CodeRestricted {
		p.Notify(effect.Notice{Kind: effect.NoticeRestricted, Record: id, Code: model.CodeRestricted})
	}
	h := p.LocalHold(id, model.CodeRestricted, "the record is restricted in its system, so it is not shared")
	h.Quiet = true
	p.OpenHold(h)
}

// CloseRestrictedUnlinked closes the hold of [HoldRestrictedUnlinked] if it no longer applies.
func CloseRestrictedUnlinked(p *plan.Planner) {
	if p.IsRestricted() && !p.Rec.Deleted && plan.Admit(p.Context, plan.Claim{}).Verdict == plan.Restricted {
		return
	}
	p.CloseHoldWithCode(p.LocalID(), model.CodeRestricted)
}

// ApplyRestriction pauses a linked record that is restricted, or resumes one that no longer is. It
// reports whether the restriction forbids syncing this read.
func ApplyRestriction(p *plan.Planner) (restricted bool) {
	state := p.Shadow.State()
	switch {
	case !p.IsRestricted() && !state.IsRestricted():
		return false
	case state.IsPaused() && !state.IsRestricted(): // it is not synced anyway, and cannot resume while it is restricted
		if !p.Rec.Deleted {
			plan.SaveRevisionOnly(p)
		}
		return !p.Rec.Deleted
	case !p.IsRestricted() && !p.Rec.Deleted:
		p.Transition(shadow.OnUnrestricted)
		p.ResumeWrite()
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeRestricted)
		return false
	}
	pauseRestricted(p)
	return true
}

func pauseRestricted(p *plan.Planner) {
	plan.SaveRevisionOnly(p)
	p.Transition(shadow.OnRestricted)
	if p.Rec.Deleted { // the deletion is not sent either
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeRestricted)
		return
	}
	in := p.OpenWrite()
	if in != nil && !in.AwaitsDriver() { // confirming a write can emit the record's current values
		p.SuspendWrite(in)
	}
	if p.HoldCode(p.Shadow.ID) == model.BrakeRestored.Code() {
		return // a later read could not detect the restore again
	}
	// Unlike the hold of a record that was never shared, this one alerts, because the partners'
	// edits wait. A system that restricts new records by default would otherwise stop every copy
	// unnoticed.
	p.OpenHold(p.OutgoingHold(model.CodeRestricted, "the record is restricted in its system; nothing is sent or received "+
		"until the restriction is lifted or the rules share restricted records too"))
}
