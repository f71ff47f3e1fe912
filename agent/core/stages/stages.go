// Package stages has the five stages that each read of a record passes, in this order:
//
//	[Identify]  Which shared record is it?
//	[Confirm]   May this read be synced, and which of the agent's own writes does it show?
//	[Capture]   What have users changed?
//	[Resolve]   What follows from a delete or a conflict?
//	[Write]     What does the record lack?
//
// Confirm precedes Capture, so that the agent's own write is not taken for an edit. Capture precedes Write, so that no edit is
// overwritten. A shared record that has no local record passes [Create] instead. The result of any other call to a system passes
// [ReadFailed], [WriteEnded] or [Found] first.
//
// Each stage has an input type, which lists the facts that the stage reads. A stage adds actions to the planner in its input, and
// returns what the later stages need to know. Package pipeline loads the facts, applies the actions, and passes the results on.
// agent/DESIGN.md follows two examples through the stages.
//
// The stages decide the order of the rules, and most rules are in other packages: plan for fields, entries for comments and files, and
// lifecycle for creates, deletes and scope.
//
// Within agent, it may import store/journal, store/shadow, effect, entries, event, lifecycle, model, notemark and plan.
package stages

import (
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/plan"
)

// Planners has the planners of one record, one for each subject. They collect their actions in the same list. A stage hands each
// rule only the planner for that rule's subject.
type Planners struct {
	*plan.Planner
	Fields  *plan.FieldPlanner
	Entries *entries.Planner
}

// NewPlanners returns the planners for one stage. confirmed is the result of [Confirm], or zero before that stage.
func NewPlanners(p *plan.Planner, fieldFacts *plan.FieldFacts, entryFacts *plan.EntryFacts, confirmed *Confirmed) *Planners {
	return &Planners{
		Planner: p,
		Fields:  &plan.FieldPlanner{Planner: p, FieldFacts: fieldFacts, Findings: confirmed.Findings},
		Entries: &entries.Planner{Planner: p, EntryFacts: entryFacts, LastWriteFailed: confirmed.entryWriteFailed},
	}
}

// Mode is what the later stages do with a read.
type Mode uint8

// The values of Mode.
const (
	// Ignored means that the later stages do not run.
	Ignored Mode = iota
	// Synced is the usual mode: edits are captured, and the pact's values are written.
	Synced
	// Deleted means that the record was deleted in its system, and only that deletion is captured.
	Deleted
	// Paused means that the record is restricted or no longer shared. Only withdrawn content, such as a deleted or redacted
	// comment, is captured, because the other sites still have that content.
	Paused
)

// ResolveInput is what [Resolve] reads.
type ResolveInput struct {
	*Planners
	Confirmed *Confirmed
	Captured  *Captured
	// Deletion is loaded only if another system has deleted the record.
	Deletion plan.RemoteDeletion
}

// Resolve applies the binding's policy for deletes and the pact's policies for conflicts. It reports whether [Write] may write the
// record, which requires that the record is live and has no open write.
func Resolve(p *ResolveInput) (writable bool) {
	if p.OpenWrite() != nil || entries.RemoveDuplicateEntry(p.Entries, p.Captured.duplicates) { // one write at a time
		return false
	}
	if p.Shadow.IsFollower() {
		// No delete reaches a follower, and it has no edits that could conflict.
		return true
	}
	if plan.HoldDeleteForMigration(p.Planner) {
		return false
	}
	// Reconcile applies a delete from another system. It is told whether the record has just come back into scope, and whether an
	// edit is still unsent because the user may be typing.
	if !lifecycle.Reconcile(p.Entries, &p.Deletion, p.Confirmed.reentered, len(p.Captured.unsettled.Debounced) > 0) {
		return false
	}
	plan.ResolveConflicts(p.Fields)
	return true
}

// Create handles a shared record that has no local record. It starts the create of a copy, or lets the record wait, for example
// until its parent exists.
func Create(p *lifecycle.CreateInput) { lifecycle.SyncRemoteRecord(p, nil) }
