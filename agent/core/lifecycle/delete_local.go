package lifecycle

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a linked record that was deleted in its own system, and a deleted record that comes back, for example from a
// recycle bin. It starts at [CaptureDelete]. A record is detached once its shadow says that the local record is deleted.

// CaptureDelete handles a record that the system reports as deleted. It emits the delete if the pact and the binding permit that.
// Otherwise it has the row created again if the binding asks for that, or else opens a hold. The deletion of a paused record, or
// of a record that has only moved to another key, is not sent.
func CaptureDelete(p *plan.FieldPlanner, d plan.LocalDeletion) {
	// The agent has just created the record, and a user has deleted it before it was read back.
	if in := p.OpenWrite(); in != nil && in.Kind == connectors.WriteCreate && !in.MayExist {
		plan.AdoptCreated(p, in) // the user saw the versions that the create wrote
	}
	if recreateIfUndeleted(p.Planner) {
		return
	}
	cleanUpAfterDelete(p.Planner)
	if p.Shadow.State() != shadow.Synced {
		return
	}
	p.EditShadow().Updated, p.EditShadow().Revision = model.Millis(p.Rec.Updated), p.Rec.Revision
	life := p.Life(p.ID)
	// An unlinked record has the same natural key, so the record has moved or was entered again. The read of that record takes over
	// the link.
	if d.Replacement != "" {
		detach(p, model.CodeMaybeMoved)
		p.Enqueue(model.KeyItem(d.Replacement))
		return
	}
	// The shared record is deleted already, so there is nothing to send or to approve.
	if plan.IsDeleted(&life) {
		detach(p, model.BrakeDeleteOut.Code(), model.CodeMaybeMoved, model.CodeDeletedElsewhere, model.CodeReferenced)
		p.DropApproval(p.Shadow.ID, "")
		return
	}
	if RepeatSkip(p.Planner) || holdDelete(p, &life, d) {
		return
	}
	// The deletion may not be sent, and the binding asks to undo such deletions.
	if !d.Sends && p.Sys.RestoresDeletes && p.Sys.Creates() {
		p.Do(plan.RewriteReferrers) // a database without foreign keys still has the rows that refer to this one
		recreateRow(p.Planner)
		return
	}
	var isOffSale bool
	if !d.Sends && p.Sys.OffSale != nil {
		var isHeld bool
		if isOffSale, isHeld = takeDeletedOffSale(p, d); isHeld {
			return
		}
	}
	detach(p)
	if d.Sends {
		emitDelete(p, &life)
		return
	}
	// If the binding keeps deletes to itself, the other sites are not even told that the record is absent.
	if !p.Sys.KeepsDeletes {
		p.Do(plan.ReportAbsent{})
	}
	h := p.OutgoingHold(model.CodeDeletedHere, "the record was deleted here, but the deletion is not synced; the other systems keep it")
	if h.Quiet = isOffSale || plan.EndsQuietly(p.Planner, h.Code); isOffSale {
		h.Message = "the record was deleted here; the other systems keep it, but it is no longer on sale"
	}
	p.OpenHold(h)
}

// takeDeletedOffSale takes a deleted record of a catalog off sale in the other systems. Like a delete, that first waits for a record that may
// replace it, and for the brake. A part of a product that was deleted as a whole needs no change of its own.
func takeDeletedOffSale(p *plan.FieldPlanner, d plan.LocalDeletion) (isOffSale, isHeld bool) {
	if deferDeleteIfMoving(p.Planner, d.Listed) {
		return false, true
	}
	if d.WholeDeleted {
		return true, false
	}
	return TakeOffSale(p)
}

// TakeOffSale sends the value that takes a deleted or missing record of a catalog off sale, unless the brake for deletes holds it.
func TakeOffSale(p *plan.FieldPlanner) (isOffSale, isHeld bool) {
	rule := p.Sys.OffSale
	if rule == nil || rule.Field == "" {
		return false, false
	}
	if v, _ := p.Readable(new(p.Desired(p.Key(rule.Field)))); v.Equal(rule.Value) {
		return true, false
	}
	h, life := p.OutgoingHold("", "more records were deleted here within an hour than the limit allows; the other systems still sell them"), p.Life(p.ID)
	if h.Version = life.Op.ID(); p.ApplyBrake(model.BrakeDeleteOut, h) {
		return false, true
	}
	return plan.SendLastValue(p, rule.Field, rule.Value), false
}

// detach marks the local record as deleted in its shadow, and closes the holds of its references. It also closes the record's own
// hold if that has one of the codes.
func detach(p *plan.FieldPlanner, codes ...string) {
	noteDeleted(p)
	closeReferenceHolds(p.Planner)
	plan.CloseMigrationHolds(p.Planner, p.Shadow.ID)
	p.CloseHoldWithCode(p.Shadow.ID, codes...)
}

// holdDelete opens a hold if a local deletion must not be processed yet, and reports whether it did.
func holdDelete(p *plan.FieldPlanner, life *crdt.Register, d plan.LocalDeletion) bool {
	if held := holdLateDelete(p.Planner); held || !d.Sends {
		return held
	}
	if deferDeleteIfMoving(p.Planner, d.Listed) {
		return true
	}
	// An operator has already accepted that a restored table lacks this row.
	if p.RestoreAccepted && p.Sys.Capabilities.Table {
		return false
	}
	h := p.OutgoingHold("", "more records were deleted here within an hour than the limit allows")
	// A table without an hourly limit is stopped only if the deletion looks like an accident, so the hold needs other words.
	if p.Sys.Capabilities.Table && p.Sys.Brakes[model.BrakeDeleteOut] <= 0 {
		h.Message = "the table has lost over half of its rows within an hour, or may have lost this row by accident"
	}
	h.Version = life.Op.ID()
	missing := h
	missing.Message = "the row is missing from the file, which may be cut off"
	if plan.HoldIfDoubtful(p.Planner, model.BrakeDeleteOut, missing, d.Doubtful && p.Sys.Brakes[model.BrakeDeleteOut] != model.BrakeOff) {
		return true
	}
	return p.ApplyBrake(model.BrakeDeleteOut, h)
}

// emitDelete emits a record's delete, with the version of each field that the system had. From these versions, the other sites can
// tell whether the delete would destroy an edit that its author had not seen.
func emitDelete(p *plan.FieldPlanner, life *crdt.Register) {
	seen := plan.SeenVersions(p)
	p.Overwrite(life, &plan.Op{
		Key: p.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(),
		Ahead: p.ClockAhead, When: plan.EditTime{At: p.Rec.Updated, Class: crdt.EvidenceCommit},
	})
}

// cleanUpAfterDelete closes the intent of a deleted record, which cannot be read back, and the
// holds that the delete makes obsolete.
func cleanUpAfterDelete(p *plan.Planner) {
	p.Do(plan.StopSyncing)
	in := p.OpenWrite()
	if in != nil && !in.AwaitsDriver() {
		// A record with a natural key may only have moved, so its write is kept to be confirmed under the new key.
		if len(p.Pact.Key) > 0 {
			p.SuspendWrite(in)
		} else {
			p.CloseWrite(in)
		}
	}
	p.CloseHoldWithCode(p.Shadow.ID, model.CodeNotFound, model.CodeDenied, model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeRecordBug, model.CodeMatchFailed)
}

// holdLateDelete holds a local deletion that the agent itself may have caused, by a delete that timed out and took effect late.
// Another site may have restored the record since, and sending the deletion would undo that. It reports whether the deletion is
// held.
func holdLateDelete(p *plan.Planner) (held bool) {
	suspect := slices.ContainsFunc(p.Unconfirmed(), func(in *plan.Intent) bool {
		return in.Kind == connectors.WriteDelete && !plan.IsExpired(p, in)
	})
	return p.HoldUnrecognized(p.OutgoingHold("",
		"the record was deleted here, possibly by an earlier delete of Entente that timed out; the deletion is not sent"), suspect)
}

// A record that moves within its system is deleted under one local key and appears under another key. Sending that delete could
// make other sites delete their copies. So if the pact has a natural key, a delete is emitted only after the agent has processed
// a listing that started at least [MoveWait] later.

// deferDeleteIfMoving reports whether a deleted record may still appear under another key. If so, it holds the delete and
// schedules another read. listed is true if the agent has processed a listing that is recent enough to show the move.
func deferDeleteIfMoving(p *plan.Planner, listed bool) bool {
	if len(p.Pact.Key) == 0 || p.Pact.PrimaryKey { // a row cannot move, because its local key is its primary key
		return false
	}
	h, _ := p.Hold(p.Shadow.ID, "")
	if h.Code == model.BrakeDeleteOut.Code() { // the wait is already over
		return false
	}

	if h.Code != model.CodeMaybeMoved || h.SinceMillis > p.Now { // not waiting yet, or the clock stepped back
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeMaybeMoved) // restarts the wait
		h = p.OutgoingHold(model.CodeMaybeMoved, "the record was deleted here; the deletion is sent unless the next listing shows the record under another key")
		h.Quiet = true
		p.OpenHold(h)
		p.BackOff(0, MoveWait(&p.Sys.Capabilities), "the next listing may show the record under another key")
		return true
	}
	if !listed {
		p.WaitLonger("the next listing may show the record under another key")
		return true
	}
	p.CloseHold(p.Shadow.ID, "")
	return false
}

// SkipLocalDelete keeps the held deletion h from being sent, at an operator's request. The record stays live in the pact. A table
// or file that receives rows gets the row back. In any other system, the record is no longer synced.
func SkipLocalDelete(p *plan.Planner, h *model.Hold) {
	p.CloseHold(h.Record, h.Field)
	switch {
	case p.Shadow == nil:
	case (p.Sys.Capabilities.Table || p.Sys.Capabilities.File) && p.Sys.Creates():
		recreateRow(p)
	default:
		p.Transition(shadow.OnDeleteSkipped)
		p.Do(plan.ReportAbsent{Absence: model.Absence{Discarded: true}})
	}
}

// RepeatSkip detaches a missing record whose deletion an operator discarded before the store was lost or restored, and reports
// whether it did.
func RepeatSkip(p *plan.Planner) bool {
	if !p.Self.IsRecovered() {
		return false
	}
	a, _ := model.ParseAbsence(ownAbsence(p), nil)
	if a.Discarded {
		p.Transition(shadow.OnDeleteSkipped)
	}
	return a.Discarded
}

// ownAbsence returns the value of the system's absence register for the record, or null if it cannot be read.
func ownAbsence(p *plan.Planner) value.Value {
	v, _ := p.Readable(new(p.Desired(p.Key(crdt.AbsenceField(p.Config.Site, p.System)))))
	return v
}

// CaptureUndelete marks a record as live again if this agent sent its delete and the local record is
// back. It must precede the capture of edits, because the hub treats an edit of a deleted record as a
// conflict. in is the open write, or nil.
func CaptureUndelete(p *plan.Planner, in *plan.Intent) {
	if p.Shadow.State() != shadow.Detached || in != nil && in.AppliesDelete() { // the read may predate that write
		return
	}
	life := p.Life(p.ID)
	// Only the agent's own valid delete is undone here. Reconcile handles a record that another side has deleted.
	if !plan.IsValidDelete(&life) || !p.IsOwnAuthor(life.Op.Author) || p.Pact.CheckFeedOp(&life.Op) != "" {
		return
	}
	p.Transition(shadow.OnLocalUndelete)
	EmitUndelete(p, &life)
}

// MarkPresent handles a record that was missing or deleted, and that can be read again. It tells the other sites that the record
// is no longer absent, and closes the holds about its absence.
//
// stale is true if the read predates the record's deletion, and must be ignored. If a detached record is read and stale is false,
// a user has restored the record, and [CaptureUndelete] or [Reconcile] makes it sync again.
func MarkPresent(p *plan.Planner) (stale bool) {
	detached, updated := p.Shadow.State().IsDetached(), model.Millis(p.Rec.Updated)
	stale = detached && updated != 0 && updated < p.Shadow.Updated
	if !stale && !awaitsOldKey(p) {
		// A ticket that can be read again no longer counts as merged into another ticket.
		p.Do(plan.ForgetMerge)
		p.SetRegister(p.Key(crdt.AbsenceField(p.Config.Site, p.System)), presenceOf(p))
	}
	h, held := p.Hold(p.Shadow.ID, "")
	if !held && !detached {
		return false
	}
	p.ResumeWrite()
	p.CloseHoldWithCode(p.Shadow.ID, model.CodeMaybeMoved, model.CodeNotFound, model.CodeMergedHere, model.CodeDenied, model.CodeDeletedHere, model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeRecordBug,
		model.CodeUnrecognized, model.BrakeDeleteOut.Code())
	// Either a user has restored the record, or this read is stale. The record is read again, because no listing repeats the
	// delete.
	if h.Code == model.CodeMaybeMoved {
		p.BackOff(0, p.Sys.Capabilities.MaxStaleness, "the read that showed the deleted record may have been stale")
	}
	return stale
}

// presenceOf returns the value of the absence register, which tells the other sites whether their edits reach the record, for a
// record that can be read. The value is null unless the system has closed the record for good, or an operator has kept the record.
func presenceOf(p *plan.Planner) value.Value {
	if wasKept(p) {
		return ownAbsence(p)
	}
	if !p.Rec.Final {
		return value.Null()
	}
	if e, _ := model.ParseEnding(ownAbsence(p), nil); e.Closed { // the register keeps the time at which the record was closed
		return e.Value()
	}
	return model.Ending{Closed: true, AtMillis: p.Rec.Updated.Add(-p.ClockAhead).UnixMilli()}.Value()
}

// DropIncoming closes the holds of the received changes that a record will never get, because the system has closed the record
// for good. A hold stays if it is about a comment or a file that its author has withdrawn, and that the agent could not remove.
func DropIncoming(p *entries.Planner) {
	ids := []crdt.RecordID{p.ID}
	for _, child := range p.Children[p.Shadow.Shared()] {
		ids = append(ids, p.AliasOf(child))
	}
	for _, id := range ids {
		for _, h := range slices.Clone(p.Record(id).Holds.Open) {
			// An incoming change is a field's value that was not applied, a write that the system has refused, or any received entry.
			isIncomingChange := !h.Outgoing && (h.IsUnapplied() || h.IsRefusal() || id != p.ID)
			if isIncomingChange && h.Code != model.CodeEntryNotRemoved && !h.IsAboutPartner() {
				p.CloseHold(id, h.Field)
			}
		}
	}
}

// closeReferenceHolds closes the holds that a deleted record has because of its references.
func closeReferenceHolds(p *plan.Planner) {
	for _, h := range p.Record(p.ID).Holds.Open {
		if h.Code == model.CodeReferenced {
			// The row's delete was blocked, and it had offered its unique values to waiting creates. That offer ends.
			p.Do(plan.WithdrawOffers)
		}
		field, _ := p.Pact.Field(h.PactField())
		ofReference := field != nil && len(field.Dependencies()) > 0 && (h.Code == model.CodeRefUnresolved || h.IsUnapplied() || h.IsRefusal())
		if ofReference || h.Code == model.CodeRefWaiting || h.Code == model.CodeReferenced {
			p.CloseHold(p.ID, h.Field)
		}
	}
}

// MoveWait returns how long after a deletion a listing must start, so that it shows the record under its new key if the record
// has moved.
func MoveWait(c *connectors.Capabilities) time.Duration {
	return max(c.MaxStaleness, model.MinAmbiguousWait)
}
