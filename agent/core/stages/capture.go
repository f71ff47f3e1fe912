package stages

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file has the Capture stage, which sends what users have changed in a linked record. It also collects commands: staff can
// write a command such as /link in a note, which is an internal comment on a ticket.

// CaptureInput is what [Capture] reads.
type CaptureInput struct {
	*Planners
	Confirmed *Confirmed
	// NewTarget is the target of a changed foreign key that is held or has not been read yet, or nil. The row's edits wait for it.
	NewTarget *plan.Dependency
	// Deletion is loaded only in the mode Deleted.
	Deletion plan.LocalDeletion
}

// Captured is the result of [Capture].
type Captured struct {
	// Continues is true if the record goes on to [Resolve] and [Write].
	Continues bool

	unsettled  plan.Unsettled     // the edits that are debounced or about to be reverted
	duplicates []shadow.EntryLink // the entries that a late write has added a second time
}

// Capture emits ops for what users have changed, and advances the shadow to this read.
//
// Capture is the last stage for a row that needs nothing more. So isUpToDate must be false wherever a rule of [Resolve] or
// [Write] applies.
func Capture(p *CaptureInput) (out Captured) {
	switch {
	case p.Confirmed.Mode == Deleted && plan.HoldDeleteForMigration(p.Planner):
	case p.Confirmed.Mode == Deleted:
		plan.ExchangeUnsubscribes(p.Fields, false) // a user may have archived a contact because of its unsubscribe
		lifecycle.CaptureDelete(p.Fields, p.Deletion)
	case p.Confirmed.Mode == Paused:
		captureWithdrawals(p.Planners)
	case awaitNewTarget(p.Planner, p.ID, p.NewTarget):
		plan.KeepEditTimes(p.Fields)
		saveShadowDigest(p.Planners, p.Confirmed.shadowDigest)
	default:
		out = captureEdits(p.Planners, p.Confirmed.replaced)
		if out.Continues = !isUpToDate(p.Planners, out.unsettled); !out.Continues {
			saveShadowDigest(p.Planners, p.Confirmed.shadowDigest)
		}
	}
	return out
}

// captureEdits captures the fields and entries of a record that syncs, and stores the read's revision and times in the shadow.
// replaced lists the fields for which the system has stored another value than the agent wrote.
func captureEdits(p *Planners, replaced []crdt.Field) (out Captured) {
	open := p.OpenWrite()
	lifecycle.NoteRowInserted(p.Fields)
	lifecycle.CaptureUndelete(p.Planner, open)
	plan.Rebind(p.Fields, open)
	if p.Sys.ShareNumber {
		p.SetRegister(plan.NumberOf(p.Planner))
	}
	plan.LookForRemovedParts(p.Fields)
	out.unsettled = plan.Capture(p.Fields, open, replaced)
	plan.DiscardSkippedEdits(p.Fields, open)
	plan.KeepEditTimes(p.Fields)
	out.duplicates = entries.Capture(p.Entries, open)
	// The record is marked as shared again only after its edits. Otherwise a new copy could get a value that a user replaced
	// while the record was not shared.
	p.SetUnshared(p.Key(""), false)
	plan.ExpireUnconfirmed(p.Planner)

	sh := p.EditShadow()
	// The next read is compared with these values. The revision shows whether the record has changed, and the history mark (the ID
	// of the newest history entry) shows which entries are new. The two times reveal a reused key or a restored system.
	sh.Revision, sh.HistoryID = plan.ReliableRevision(p.Planner), plan.LastMark(p.Rec.History)
	if p.Sys.Capabilities.Log && len(out.unsettled.Debounced) > 0 {
		sh.Revision = "" // the listing of this revision may still bring the time of a delayed edit
	}
	sh.Created, sh.Updated = model.Millis(p.Rec.Created), model.Millis(p.Rec.Updated)
	// The present generation ends any rebuilding of the shadow. Partial notes that this read lacked a field that was synced
	// before.
	sh.Generation, sh.Partial = p.Self.Generation, plan.LacksSyncedField(p.Context)
	return out
}

// captureWithdrawals captures the content that users have withdrawn from a paused record, such as a redacted text or a
// consent. The record is restricted or no longer shared, but the partners still have its content.
func captureWithdrawals(p *Planners) {
	// Missing content is no withdrawal if the record is deleted, if another record has taken its key, or if its system was
	// restored from a backup.
	if p.Shadow.State().IsPaused() && !p.Rec.Deleted && !plan.IsReplacedRecord(p.Context) && !plan.IsOlderThanShadow(p.Context) {
		updateKept(p.Fields)
		entries.WithdrawPaused(p.Entries)
		if p.OpenWrite() == nil {
			plan.ExchangeUnsubscribes(p.Fields, !p.IsRestricted())
		}
	}
}

// awaitNewTarget holds a row while d, the target of a new foreign key, is held or has not been read. For example, an order waits
// for its new customer. If d is nil, awaitNewTarget closes that hold. It reports whether the row waits: an unlinked row is then
// not shared, and a linked row sends no changes. id is the ID under which the row has its holds.
func awaitNewTarget(p *plan.Planner, id crdt.RecordID, d *plan.Dependency) bool {
	// The hold of an unlinked row may also be the wait for the target of a reference, which is closed when the row is shared.
	ownsHold := len(p.Sys.KeyTargets) > 0 || p.Sys.Capabilities.Table && p.Shadow != nil
	if d != nil {
		p.AwaitDependency(p.LocalHold(id, model.CodeRefWaiting, "not sent yet: field "+string(d.Field)+" refers to "), d)
	} else if ownsHold && !p.DryRun {
		p.CloseHoldWithCode(id, model.CodeRefWaiting)
	}
	return d != nil
}

// MaxCommandAge is the age beyond which a command in a note, such as /link, is ignored. Its author has stopped waiting for it by
// then.
const MaxCommandAge = 24 * time.Hour

// IsRecentCommand reports whether a note that was written at the time at is recent enough to count as a command. The note must be
// newer than the time since which the system accepts commands, and younger than [MaxCommandAge]. st is the system's state, and
// ahead is how far the system's clock is ahead of the agent's.
func IsRecentCommand(nowMillis int64, st *agentv1.SystemState, at time.Time, ahead time.Duration) bool {
	// Convert the note's time to the agent's clock. A small difference between the clocks is ignored.
	if ahead.Abs() >= plan.MinClockCorrection && !at.IsZero() {
		at = at.Add(-ahead)
	}
	return st.CommandsMillis != 0 && model.Millis(at) > max(st.CommandsMillis, nowMillis-MaxCommandAge.Milliseconds())
}

// collectCommands stores the commands that staff have written in the record's notes, and their failed attempts at a command, such
// as a misspelled "/escalte". If mayLink is true, a field that names the record's counterpart also counts as a command to link the
// two records.
func collectCommands(p *plan.Planner, mayLink bool) {
	if !p.Sys.Commands || p.Rec.Deleted {
		return
	}
	if note, ok := linkInField(p); ok && mayLink {
		p.Do(plan.AddCommand{Note: &note})
	}
	for i, c := range slices.Concat(plan.Notes(p.Rec), p.Rec.Comments()) {
		if !IsRecentCommand(p.Now, p.State, c.At, p.ClockAhead) {
			continue
		}
		_, isCommand := notemark.ParseCommand(&c)
		if _, _, isAttempt := notemark.ParseAttempt(&c); isCommand || isAttempt {
			p.Do(plan.AddCommand{Note: &c, Position: i})
		}
	}
}

// linkInField returns the /link command that the field Sys.LinkFrom stands for, as when a user has entered "OPS-12" there. ok is
// false if the field has no command. A field that another sync writes never has a command, because a partner could then choose
// the record to link.
func linkInField(p *plan.Planner) (note connectors.Entry, ok bool) {
	writesField := func(n model.Neighbor) bool {
		b := p.BindingOf(n.System)
		if b == nil {
			// The neighbor's sync is stopped, so its binding is unknown. It may have written the field if it has linked the
			// record.
			return slices.ContainsFunc(p.Origin.Links, func(l plan.NeighborLink) bool { return l.System == n.System })
		}
		return slices.ContainsFunc(b.Fields(), func(f crdt.Field) bool { return b.Receives(f) && slices.Contains(b.Locals(f), p.Sys.LinkFrom) })
	}
	isFromOtherSync := func() bool {
		return slices.ContainsFunc(p.Sys.Neighbors, writesField) || p.Origin.HasValue(p.Sys.LinkFrom, p.Rec.Fields[p.Sys.LinkFrom])
	}
	if p.Sys.LinkFrom == "" || !p.Sys.Commands || isFromOtherSync() {
		return note, false
	}
	return notemark.LinkIn(p.Rec, p.Sys.LinkFrom)
}
