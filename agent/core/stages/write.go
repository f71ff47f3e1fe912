package stages

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file has the Write stage, which gives a linked record the pact's values. [WriteFromShadow] is a shortcut that saves the
// read.

// WriteInput is what [Write] reads.
type WriteInput struct {
	*Planners
	Confirmed *Confirmed
	Captured  *Captured
	// Writable is the result of [Resolve].
	Writable bool
	// ForeignKeys has, for each outdated foreign key of a row, the target that is not linked here yet. That field must wait.
	ForeignKeys map[crdt.Field]*plan.Dependency
}

// Write starts at most one write that brings the record in line with its registers. It also publishes what other sites need to know
// about the record.
func Write(p *WriteInput) {
	if p.Writable {
		startWrite(p)
	}
	// The system has refused a write to this record. Any change of the record may have removed the cause. So the write is retried
	// if state, a fingerprint of this read, differs from the fingerprint after the last attempt.
	if p.Record(p.ID).Holds.Watched {
		state := fmt.Sprintln(p.Rec.Revision, len(p.Rec.Comments()), len(p.Rec.Attachments()), hex.EncodeToString([]byte(model.Digest(p.Rec.Fields))))
		p.Do(plan.RetryIfChanged{State: state})
	}
	// Report a counter that is below zero, and a redacted text that this system still shows.
	plan.ReportNegative(p.Fields)
	updateKept(p.Fields)
	saveShadowDigest(p.Planners, p.Confirmed.shadowDigest)
}

// startWrite starts the first write that the record needs. Fields usually go before comments and files. A ticket that its system
// has closed for good gets nothing new.
func startWrite(p *WriteInput) {
	unsettled := p.Captured.unsettled
	switch {
	case plan.IsClosed(p.Planner):
		lifecycle.DropIncoming(p.Entries)
		entries.Reconcile(p.Entries) // a withdrawn comment must still be removed or reported
	case entries.WriteEntriesFirst(p.Entries, len(unsettled.Reverts) > 0):
	case writeFields(p.Fields, unsettled, p.ForeignKeys):
	default:
		entries.Reconcile(p.Entries)
	}
}

// writeFields starts one update for the record's outdated fields, or schedules it for later. A field that already has the pact's
// value needs no write: its shadow just takes the new version. missing has the foreign keys that must wait for their targets.
// outdated is true if any field needs the update.
func writeFields(p *plan.FieldPlanner, unsettled plan.Unsettled, missing map[crdt.Field]*plan.Dependency) (outdated bool) {
	planned := plan.Update(p, unsettled, awaitForeignKeys(p, missing))
	if planned.Len() == 0 {
		return false
	}
	in := &plan.Intent{
		// Mark is a history mark: the ID of the newest history entry. The entries after it show what happened around the write.
		Kind: connectors.WriteUpdate, Record: p.ID, Key: p.Rec.Key, Revision: p.Rec.Revision, Mark: plan.LastMark(p.Rec.History), Fields: planned,
	}
	// An update of counters alone can be sent again safely, in a system that applies each delta only once.
	if plan.SeparateDeltas(p.Context, in) {
		p.Start(plan.StartWrite{Intent: in, Deltas: true})
		return true
	}
	w := updateOf(p, in)
	// If the update masks words or removes a credential, the connector also removes them from earlier versions of the text.
	w.Redact = conceals(p, in)
	// Sets and counters are written as deltas where possible. Each result is true if a whole value is replaced instead, so that
	// only a conditional write protects a user's concurrent change.
	wholeSet, wholeNumber := plan.CollapseSets(p.Context, &w), plan.ConvertToDeltas(p.Context, &w)
	if (wholeSet || wholeNumber) && w.IfRevision == "" {
		p.WaitLonger("without a revision, replacing a set or counter could lose an edit")
		return true
	}
	p.Start(plan.StartWrite{Intent: in, Write: w, Unguarded: plan.UnguardedFields(p.Context, &w)})
	return true
}

// updateOf returns the update that writes an intent's fields. It is conditional on the intent's revision if the system supports
// that.
func updateOf(p *plan.FieldPlanner, in *plan.Intent) connectors.Write {
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: in.Key, Fields: map[string]value.Value{}}
	for _, field := range in.Fields.All() {
		maps.Insert(w.Fields, field.Writes.All())
	}
	if p.Sys.Capabilities.Conditional {
		w.IfRevision = in.Revision
	}
	return w
}

// awaitForeignKeys holds the foreign keys whose new targets are not linked here, and returns those fields. A field that has the
// hold of a local edit keeps that hold.
func awaitForeignKeys(p *plan.FieldPlanner, missing map[crdt.Field]*plan.Dependency) []crdt.Field {
	if len(missing) == 0 {
		return nil
	}
	deferred := lists.SortedKeys(missing)
	for _, f := range deferred {
		if old, _ := p.Hold(p.ID, f); !old.Outgoing {
			p.AwaitDependency(model.Hold{
				Record: p.ID, Field: f, Key: p.Shadow.Key, Code: model.CodeRefUnresolved, Version: p.DesiredID(p.Key(f)),
				Message: "not written yet: the new value refers to ",
			}, missing[f])
		}
	}
	return deferred
}

// CanWriteFromShadow reports whether a system may be updated without a read first. The system must then reject every update that
// was planned from an outdated shadow.
func CanWriteFromShadow(c *connectors.Capabilities) bool { return c.Conditional && c.UniqueRevisions }

// WriteFromShadow is [Write] for a linked record that was not read, and reports whether it has started an update. If not, the caller must
// queue a read. The record must have no other work pending.
//
// The update is planned as if a read had returned the shadow, and is conditional on the shadow's revision, so it fails if the record has an
// edit that is not captured. Whatever its result, a read follows and passes all stages.
func WriteFromShadow(p *plan.FieldPlanner) (started bool) {
	if !isSettled(p.Planner) {
		return false
	}
	sh, planned := p.Shadow, plan.UpdateFromShadow(p)
	if planned.Len() == 0 {
		return false
	}
	in := &plan.Intent{Kind: connectors.WriteUpdate, Record: p.ID, Key: sh.Key, Revision: sh.Revision, Mark: sh.HistoryID, Fields: planned}
	p.StartWrite(in, updateOf(p, in))
	return true
}

// isSettled reports whether the last read of a record left nothing open, so that another read of the same revision would only apply
// newer registers.
func isSettled(p *plan.Planner) bool {
	sh, r, life := p.Shadow, p.Record(p.ID), p.Life(p.ID)
	isOutdated := func() bool {
		return sh.Partial || sh.Generation != p.Self.Generation || sh.Binding != p.Sys.Binding.Revision()
	}
	hasOpenWork := func() bool { return r.Write != nil || len(r.Unconfirmed) > 0 || len(r.Holds.Open) > 0 }
	switch {
	case !CanWriteFromShadow(&p.Sys.Capabilities), sh.Revision == "", model.IsMigrating(p.State.GetSchema()):
		return false
	case sh.State() != shadow.Synced, sh.SplitWrites, isOutdated():
		// The record is paused or deleted, its fields are written one by one after a refusal, or its shadow is unreliable. That is
		// so if the last read lacked a field, or if the store was restored or the binding has changed since that read.
		return false
	case life.IsZero(), plan.IsDeleted(&life), hasOpenWork():
		// The shared record is incomplete or deleted, or a write or a hold awaits the next read.
		return false
	}
	// While a conflict is open, a policy for the initial sync other than newest may restore the local value of any field.
	return len(p.Conflicts) == 0 || cmp.Or(p.Sys.OnInitialSync, model.InitialSyncNewest) == model.InitialSyncNewest
}

// isUpToDate reports whether [Resolve] and [Write] have nothing to do for a row whose edits are captured. That is true of nearly all
// rows of a bulk change.
func isUpToDate(p *Planners, unsettled plan.Unsettled) bool {
	// The shortcut is only for a table that keeps a position, and that has neither entries nor fields that an expression computes.
	onlyScalars := p.KeepsPosition(p.System) && p.Entries.Children == nil && len(p.Sys.Derived) == 0
	return onlyScalars && len(p.Conflicts) == 0 && !p.Record(p.ID).Holds.Watched && isSettled(p.Planner) && plan.IsCurrent(p.Fields, unsettled)
}
