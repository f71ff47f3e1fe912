package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// This file handles restricted records (connectors.Record.Restricted), such as a private issue. A restricted record is not synced
// unless the binding opts in.
//
// A linked record that becomes restricted is paused in both directions: its shadow stays as it was, and the partners' ops wait in
// the local feed. When the restriction is lifted, the edits of both sides merge as they do after an outage. The partners learn
// only that they must create no further copy.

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
	// The hold still applies if the record exists, and plan.Admit, which decides what may be shared, refuses it for its restriction.
	if p.IsRestricted() && !p.Rec.Deleted && plan.Admit(p.Context, plan.Claim{}).Verdict == plan.Restricted {
		return
	}
	p.CloseHoldWithCode(p.LocalID(), model.CodeRestricted)
}

// ApplyRestriction pauses a linked record that has become restricted, or resumes a record whose restriction was lifted. It
// reports whether the restriction forbids syncing this read.
func ApplyRestriction(p *plan.Planner) (restricted bool) {
	state := p.Shadow.State()
	switch {
	// p.IsRestricted describes this read, and state.IsRestricted describes the shadow.
	case !p.IsRestricted() && !state.IsRestricted():
		return false
	// The record is paused for another reason, so it is not synced anyway. It cannot resume while it is restricted.
	case state.IsPaused() && !state.IsRestricted():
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

// pauseRestricted pauses a restricted record, puts its open write aside, and opens its hold.
func pauseRestricted(p *plan.Planner) {
	plan.SaveRevisionOnly(p)
	p.Transition(shadow.OnRestricted)
	if p.Rec.Deleted { // the deletion is not sent either
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeRestricted)
		return
	}
	in := p.OpenWrite()
	// The open write is suspended, because confirming it could emit the record's current values.
	if in != nil && !in.AwaitsDriver() {
		p.SuspendWrite(in)
	}
	if p.HoldCode(p.Shadow.ID) == model.BrakeRestored.Code() {
		return // the hold of a restore must stay, because a later read could not detect the restore again
	}
	// This hold alerts, unlike the hold of a record that was never shared, because the partners' edits are waiting. A system that
	// restricts new records by default would otherwise stop every copy unnoticed.
	p.OpenHold(p.OutgoingHold(model.CodeRestricted, "the record is restricted in its system; nothing is sent or received "+
		"until the restriction is lifted or the rules share restricted records too"))
}
