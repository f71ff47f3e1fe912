package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
)

// This file handles a table that was truncated or replaced. It is checked like a database that has gone back in time by an unknown
// amount, so restore_row.go holds each missing or changed row. The new rows that the check finds may be the seed rows of the same
// accident. They share the fate of the other rows, and are sent without a question only if no row is missing or changed.

// The messages of the holds in a replaced table.
const (
	replacedMissing = "the table was truncated or replaced, and lacks this row"
	replacedChanged = "the table was truncated or replaced, and has another value of this field"
	replacedDeleted = "the table was truncated or replaced, and has this deleted row again"
	replacedAdded   = "the table was truncated or replaced, and has this new row"
)

// isReplaced reports whether the rows of a truncated or replaced table are being compared with their shadows.
func isReplaced(p *plan.Planner) bool { return isComparing(p) && p.State.Restore.Replaced }

// AwaitsSearch reports whether the search for absent rows will decide about a row that a read has missed. That is so if the table
// has no log of its deletes, was just truncated or replaced, or may be at any time because that is always allowed.
func AwaitsSearch(p *plan.Planner) bool {
	c := &p.Sys.Capabilities
	return isReplaced(p) || c.Table && (!c.DeleteEvidence || p.Sys.Brakes[model.BrakeDeleteOut] == model.BrakeOff)
}

// describeMissed returns the message for the hold of a missed change. That is usual, unless the table was replaced.
func describeMissed(p *plan.Planner, usual string) string {
	switch {
	case !isReplaced(p):
		return usual
	case usual == missedUpdate, usual == missedUnknown:
		return replacedChanged
	case usual == missedDelete:
		return replacedDeleted
	}
	return replacedMissing
}

// HoldAddedRow holds an unlinked row that has come with a replaced table, and reports whether it must not be shared yet.
func HoldAddedRow(p *plan.Planner) bool {
	if !p.Sys.Capabilities.Table || p.DryRun {
		return false
	}
	if p.HoldCode(p.LocalID()) == model.BrakeRestored.Code() {
		return true
	}
	h := p.LocalHold(p.LocalID(), model.BrakeRestored.Code(), replacedAdded)
	h.Quiet = true
	if !isReplaced(p) {
		p.DropApproval(h.Record, "")
		return false
	}
	return p.HoldUnlessApproved(h)
}

// IsRejectedRow reports whether an unlinked row is to be deleted, because it came with a replaced table and an operator has rejected
// it. Such a row is shared as deleted. No other system then gets it, the agent deletes it here like any deleted row, and an
// undelete can bring it back. In a table whose rows the agent may not delete, a rejected row just stays unsent.
func IsRejectedRow(p *plan.Planner) bool {
	if !p.Sys.Capabilities.Table || !p.Sys.OnDelete.Delete || !p.Config.SendsDeletes(p.System) {
		return false
	}
	h, _ := p.Hold(p.LocalID(), "")
	return h.Code == model.BrakeRestored.Code() && p.IsSkipped(&h)
}
