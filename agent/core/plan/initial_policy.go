package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file chooses the policy for the initial sync of one field. An operator's answer comes first, and then the binding's setting.
// Without either, a value that somebody has entered is not overwritten unseen.

// scalarPolicy returns the policy for a scalar without a shadow, whose local values observed differ from the version in want.
func scalarPolicy(p *FieldPlanner, f crdt.Field, observed model.Tuple, want *Register) model.InitialSyncPolicy {
	if side := chosenSide(p, f); side != "" {
		return side
	}
	if p.Sys.OnInitialSync != model.InitialSyncAsk {
		return p.Sys.OnInitialSync
	}
	if h, _ := fieldHold(p, f); h.Code != model.CodeInitialMismatch && !isUnseenMatch(p) || !p.Sys.Binding.Receives(f) {
		return model.InitialSyncNewest
	}
	if isGuess(want) || hasGuess(p, p.Rec, f) { // a guess is older than any entered value
		return model.InitialSyncNewest
	}
	// Nothing is lost if the local value is the system's form of the shared value, or is itself a copy.
	if shared, ok := want.readable(); ok && !shared.IsNull() && (needsNoWrite(p, f, shared, observed) || writtenByAgent(p, f)) {
		return model.InitialSyncPact
	}
	return model.InitialSyncHold
}

// isUnseenMatch reports whether this is the first read of a record that was matched by its key or by an imported pair. It is false for a
// link that a person has made after its preview, and for a link that continues, whose differences are edits.
func isUnseenMatch(p *FieldPlanner) bool {
	if p.IsRebuilding() || p.Shadow.Revision != "" || p.Shadow.Updated != 0 {
		return false
	}
	if former := &p.FormerLink; former.State != shadow.FormerNone {
		return former.State == shadow.FormerSynced && former.Created == 0 // an imported pair has no time of creation
	}
	isImported := !desiredRegister(p, crdt.CutoffField(p.Config.Site, p.System)).IsZero()
	return isImported || !p.Shadow.Exempt
}

// chosenSide returns the policy that stands for an operator's answer to the mismatch of f, or "" if there is no answer.
func chosenSide(p *FieldPlanner, f crdt.Field) model.InitialSyncPolicy {
	switch d := p.Record(p.Shadow.ID).Holds.Approval(f); {
	case !d.Approves(&model.Hold{Code: model.CodeInitialMismatch}):
		return ""
	case d.Choice == model.ChooseMine:
		return model.InitialSyncLocal
	}
	return model.InitialSyncPact
}

// dropChosenSide forgets the answer of chosenSide, which applies only once.
func dropChosenSide(p *FieldPlanner, f crdt.Field) {
	if chosenSide(p, f) != "" {
		p.DropApproval(p.Shadow.ID, f)
	}
}
