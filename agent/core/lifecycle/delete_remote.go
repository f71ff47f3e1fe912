package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles a linked record that another system has deleted. It starts at [Reconcile]. The binding's on_delete, called
// the delete policy here, says what happens to the local record: the agent may add a comment, set fields such as the status,
// delete the record, or leave the decision to an operator.
//
// Throughout, life is the record's lifecycle register, which has the delete, and l is its decoded value.

// Reconcile applies the delete policy if the shared record is deleted. live is true if the record is not deleted, so that its
// fields may be written. The record must have been read, and must not be paused.
//
// reentered is true if the record came back into scope with this read. debounced is true if a local edit of the record is being
// debounced, and so has not been sent yet.
func Reconcile(p *entries.Planner, d *plan.RemoteDeletion, reentered, debounced bool) (live bool) {
	life := p.Life(p.ID)
	// The outbox was lost when the record was only partly shared, so its lifecycle is emitted now.
	if life.IsZero() {
		EmitCreated(p.Planner, &life)
		p.Requeue()
		return false
	}
	l, invalid := crdt.DecodeLifecycle(life.Op.Value)
	deleted := invalid == nil && l.Deleted
	// A delete that the pact forbids is not applied.
	if deleted && (p.Pact.CheckFeedOp(&life.Op) != "" || debounced) { // debounced edits are emitted first
		return false
	}
	// The shadow says that the local record is deleted, but it was just read. So a user has restored it.
	undeleted := p.Shadow.State() == shadow.Detached
	if undeleted {
		p.Transition(shadow.OnLocalUndelete)
	}
	if !deleted {
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeDeletedElsewhere, model.CodeReferenced)
		return true
	}
	applyRemoteDelete(p, d, &life, &l, undeleted || reentered)
	return false
}

// applyRemoteDelete applies the delete policy to a record that is deleted in the pact, or opens a
// hold. returned is set if the record was restored here, or came back into scope, with this read.
func applyRemoteDelete(p *entries.Planner, d *plan.RemoteDeletion, life *crdt.Register, l *crdt.Lifecycle, returned bool) {
	if life.Origin.IsZero() {
		return // another system of this agent has deleted the record, and the hub has yet to accept that
	}
	if wasKept(p.Planner) { // the store has been lost or restored since
		KeepLocalRecord(p.Planner)
		return
	}
	h := model.Hold{Record: p.Shadow.ID, Key: p.Shadow.Key, Code: model.CodeDeletedElsewhere, Version: life.Op.ID()}
	old, _ := p.Hold(p.Shadow.ID, "")
	if old.Code == h.Code && old.Version == h.Version {
		return // already held
	}
	reason := reasonToHoldDelete(p, life, l, returned)
	if reason == "" {
		applyDeletePolicy(p, d, life)
		return
	}
	h.Message = "another side deleted this record" + reason
	p.OpenHold(h)
}

// reasonToHoldDelete returns why an operator must decide on a remote delete, as the end of a
// sentence, or "" if the delete policy can be applied. A delete must not destroy a change that its
// author had not seen.
func reasonToHoldDelete(p *entries.Planner, life *crdt.Register, l *crdt.Lifecycle, returned bool) string {
	switch policy := &p.Sys.OnDelete; {
	case policy.NeedsOperator():
		return "; the local copy stays until an operator decides"
	case policy.Delete && !p.Sys.Capabilities.Deletes:
		return ", but this system cannot delete records"
	case returned:
		return ", but it was restored or selected again here since"
	}
	if hasEditUnseenByDelete(p, life, l) {
		return " before it received a later edit"
	}
	if hasLosingLocalEdit(p.Planner, l) {
		return ", but an edit made here had lost a conflict"
	}
	if slices.ContainsFunc(syncHolds(p.Planner), func(h *model.Hold) bool { return h.Outgoing }) {
		return ", but an edit made here is still waiting"
	}
	if p.Sys.OnDelete.Delete && changedSinceDelete(p.Planner, life, l) {
		return ", but it was changed here since"
	}
	return ""
}

// hasEditUnseenByDelete reports whether the pact has a value or an entry of the record that the
// author of its delete had not seen.
func hasEditUnseenByDelete(p *entries.Planner, life *crdt.Register, l *crdt.Lifecycle) bool {
	feed := &p.Feed
	received := p.Registers(p.Key("")).Received.Fields(func(crdt.Field) bool { return true })
	for _, f := range append(received, p.Sys.Binding.Fields()...) {
		r := p.Desired(p.Key(f))
		if !f.Reserved() && !r.IsZero() && !l.HasSeen(&r, feed.Lineage) {
			return true
		}
	}
	for _, child := range p.Children[p.Shadow.ID] {
		for i := range p.Pact.Fields {
			if !p.Pact.Fields[i].Type.IsCollection() {
				continue
			}
			r := p.Desired(p.ChildKey(p.Pact.Fields[i].Name, child, pact.FieldEntry))
			// A delete does not list the entries that its author has seen. An entry counts as unseen if it entered the feed after the
			// delete.
			if !r.IsZero() && !feed.Lineage.Covers(life.Origin, r.Origin) {
				return true
			}
		}
	}
	return false
}

// hasLosingLocalEdit reports whether a local edit of the record has lost to another version. Either the edit has an open
// conflict, or the edit is still in the outbox and the feed has yet to deliver its conflict. The age of a conflict does not
// matter, because a losing value cannot be restored to a deleted record.
//
// A conflict does not count if the delete l lists the losing edit as seen. That happens if the edit lost to an earlier delete,
// and so stayed the current version of its field.
func hasLosingLocalEdit(p *plan.Planner, l *crdt.Lifecycle) bool {
	feed := &p.Feed
	for _, e := range p.Registers(p.Key("")).Pending {
		if e.Acked && e.Offset <= feed.Offset {
			// The feed has passed this op, which is only waiting to leave the outbox. If the op has lost, p.Conflicts has the
			// conflict.
			continue
		}
		if r := p.Desired(e.Op.Key); !r.Op.Key.Field.Reserved() && r.Op.ID() != e.Op.ID() {
			return true
		}
	}
	return slices.ContainsFunc(p.Conflicts, func(r crdt.Register) bool {
		c, malformed := crdt.DecodeConflict(&r.Op)
		f := c.Loser.Key.Field
		return malformed == nil && !f.Reserved() && p.IsOwnAuthor(c.Loser.Author) && l.Seen[f].Pred != c.Loser.ID()
	})
}

// changedSinceDelete reports whether somebody other than the agent has changed the local record after the remote delete.
func changedSinceDelete(p *plan.Planner, life *crdt.Register, l *crdt.Lifecycle) bool {
	own := int64(0)
	for _, f := range p.Shadow.Fields.All() {
		own = max(own, f.WroteMillis)
	}
	// The delete's author has seen the present values, so the delete is later than they are, even if its time is rounded down. The
	// deltas of a counter are in registers of their own, which the delete lists.
	stamp := life.Op.Stamp
	for _, f := range append(lists.SortedKeys(l.Seen), p.Sys.Binding.Fields()...) {
		stamp = max(stamp, p.Desired(p.Key(f)).Op.Stamp)
	}
	return ChangedSince(p, own, stamp)
}

// ChangedSince reports whether p.Rec was last updated after stamp, and also after the agent's own last comment and last write of a
// field. The argument own is the time of that write, on the system's clock.
func ChangedSince(p *plan.Planner, own int64, stamp crdt.Stamp) bool {
	for _, c := range p.Rec.Comments() {
		if c.Author.Self {
			own = max(own, model.Millis(c.At))
		}
	}
	at := model.Millis(p.Rec.Updated)
	return at > own && at-p.ClockAhead.Milliseconds()-p.Self.AheadMillis > stamp.Millis()
}

// applyDeletePolicy starts the next write that the delete policy requires: first the comment, then the update of fields or the
// delete. The delete of a row is blocked while other rows refer to it. An update may then come first, which gives up a unique value
// or clears a foreign key, so that those rows can change; see planUnblocking.
func applyDeletePolicy(p *entries.Planner, d *plan.RemoteDeletion, life *crdt.Register) {
	policy := &p.Sys.OnDelete
	note := DeleteCommentID(p.Planner, life)
	_, commented := p.Links.Of(note)
	commented = commented || hasDeleteComment(p, life)
	h, _ := p.Hold(p.Shadow.ID, "")
	retried := h.Code == model.CodeReferenced && h.Version == life.Op.ID()
	// The delete counts toward the brake only once. If its comment is written, or if it is being retried, it has passed the brake
	// before.
	if !commented && !retried {
		if p.ApplyBrake(model.BrakeDeleteIn, model.Hold{
			Record: p.Shadow.ID, Key: p.Shadow.Key, Version: life.Op.ID(),
			Message: "more records were deleted elsewhere within an hour than the limit allows",
		}) {
			return
		}
	}
	// Mark is the history mark: the ID of the newest history entry before the write. For a comment, it is the key of the newest
	// comment.
	in := &plan.Intent{Record: p.Shadow.ID, Key: p.Rec.Key, Revision: p.Rec.Revision, Mark: plan.LastMark(p.Rec.History)}
	if policy.Comment != "" && !commented && p.Sys.Capabilities.Collections[connectors.Comments].Add {
		in.Kind, in.Child, in.Mark, in.EntryVersion = connectors.WriteAddEntry, note, entries.LastEntryKey(p.Rec.Comments()), life.Op.ID()
		in.Collection = connectors.Comments
		in.Entry = connectors.EntryInput{Body: policy.Comment, Internal: p.Sys.Capabilities.Collections[connectors.Comments].Internal}
		p.StartWrite(in, connectors.Write{Kind: in.Kind, Key: in.Key, Correlation: note.String(), Collection: in.Collection, Entry: in.Entry})
		return
	}
	writes := policy.Writes(p.Rec.Fields)
	if !policy.Delete && len(writes) == 0 {
		keepDeletedRecord(p.Planner, policy.Set)
		return
	}
	version := p.VersionOf(life)
	var unblocking map[string]value.Value
	if policy.Delete && retried {
		unblocking = planUnblocking(p.Planner, d)
	}
	if len(unblocking) > 0 {
		writes = unblocking
	}
	in.Kind = connectors.WriteUpdate
	// The intent files the policy's values under the lifecycle register, because the delete has caused them.
	in.Fields.Set(crdt.FieldLifecycle, plan.FieldWrite{Writes: shadow.TupleFrom(writes), Version: version})
	if policy.Delete && len(unblocking) == 0 {
		if deferDeleteForSuccessor(p.Planner, life, d) || deferDeleteIfReferenced(p.Planner, life, d.Referrers) {
			return
		}
		in.Kind = connectors.WriteDelete
	}
	p.Start(p.ConditionalWrite(in, connectors.Write{Fields: writes}))
}

// quietDeleteAttempts is how often a delete is put off before its hold alerts. The attempts take
// about a minute.
const quietDeleteAttempts = 6

// deferDeleteIfReferenced puts off the delete of a record to which a synced record refers, and reports whether it did. For
// example, the delete of a customer may arrive before the deletes of the customer's orders.
func deferDeleteIfReferenced(p *plan.Planner, life *crdt.Register, referrers plan.Referrers) bool {
	if referrers.First == "" && !referrers.Unchecked {
		return false
	}
	h := model.Hold{Record: p.Shadow.ID, Key: p.Shadow.Key, Version: life.Op.ID()}
	// The step could not check all records that may refer to this record. That is no failed attempt, so the backoff does not grow.
	if referrers.Unchecked {
		retryDelete(p, h, 0, "other records may refer to it")
		return true
	}
	retryDelete(p, h, p.Attempts, referrers.First+" refers to it; it is deleted here once no synced record does")
	return true
}

// RetryDelete repeats, with backoff, a delete that a system has rejected. The likely cause is a foreign key in a row that the
// agent does not know.
func RetryDelete(p *plan.Planner, in *plan.Intent, fault *model.Fault) {
	h := model.Hold{Record: in.Record, Key: in.Key, Version: in.Fields.Get(crdt.FieldLifecycle).Version.ID, Referrer: fault.Referrer}
	reason := fault.Message
	if fault.Referrer.Name == "" {
		reason = "this system rejected the delete, probably because other records refer to it; it is retried: " + reason
	}
	retryDelete(p, h, in.Attempts, reason)
}

// deferDeleteForSuccessor puts off the delete of a row that has only got another primary key, and reports whether it did. The hold
// lets the create of the row's successor take the row over.
func deferDeleteForSuccessor(p *plan.Planner, life *crdt.Register, d *plan.RemoteDeletion) bool {
	if !d.AwaitsSuccessor {
		return false
	}
	h := model.Hold{Record: p.Shadow.ID, Key: p.Shadow.Key, Version: life.Op.ID()}
	retryDelete(p, h, p.Attempts, "only its primary key was changed; it waits for the row with the new key")
	if !d.Successor.IsZero() {
		p.Do(plan.EndBackoff{Item: model.RecordItem(d.Successor)})
		p.Enqueue(model.RecordItem(d.Successor))
	}
	return true
}

// retryDelete opens the hold h for a blocked delete, and queues the record with backoff. The hold is quiet for the first
// attempts.
func retryDelete(p *plan.Planner, h model.Hold, attempts uint64, reason string) {
	old, _ := p.Hold(h.Record, "")
	// The count of attempts starts again in a dry run and after a restart, but the delete is as blocked as before.
	alerts := old.Code == model.CodeReferenced && old.Version == h.Version && !old.Quiet
	alerts = alerts || h.Referrer.Grant != "" // waiting cannot help
	h.Code, h.Quiet, h.Message = model.CodeReferenced, !alerts && attempts < quietDeleteAttempts, "the record was deleted on another side, but "+reason
	p.OpenHold(h)
	p.BackOff(attempts, 0, "other records refer to it")
}

// keepDeletedRecord pauses a local record that stays in its system after the delete policy was applied. written has the local
// fields that the policy has set, which must not count as edits.
func keepDeletedRecord(p *plan.Planner, written map[string]value.Value) {
	for _, f := range p.Sys.Binding.Fields() {
		locals := p.Locals(f)
		wrote := slices.ContainsFunc(locals, func(name string) bool { _, ok := written[name]; return ok })
		if observed, complete := model.TupleOf(p.Rec.Fields, locals); wrote && complete {
			// The field gets no version, so the pact's value is written if the record is undeleted.
			p.EditShadow().Fields.Set(f, shadow.Field{Observed: shadow.ValuesOf(observed)})
		}
	}
	// With the revision stored, the next poll causes no further read.
	plan.SaveRevisionOnly(p)
	p.Note("", journal.DeletedElsewhere, crdt.OpID{}, "")
	pause(p, shadow.OnRemoteDelete)
}

// hasDeleteComment reports whether the record already has the delete policy's comment for this delete. It looks at the comments
// themselves, because a rebuilt or stale store may have no entry link for that comment.
func hasDeleteComment(p *entries.Planner, life *crdt.Register) bool {
	return p.Self.IsRecovered() && slices.ContainsFunc(p.Rec.Comments(), func(c connectors.Entry) bool {
		// The comment must not be older than the delete, or it belongs to an earlier delete. MaxOrphanTimeDiff allows for the error of
		// the clocks.
		at := c.At.Add(entries.MaxOrphanTimeDiff-p.ClockAhead).UnixMilli() - p.Self.AheadMillis
		return entries.IsDeleteComment(p, connectors.Comments, &c) && at >= life.Op.Stamp.Millis()
	})
}

// ConfirmDeleteWrite checks a write of the delete policy against the record, which still exists. A
// write that did not happen is repeated.
func ConfirmDeleteWrite(p *plan.Planner, in *plan.Intent) {
	writes := in.Fields.Get(crdt.FieldLifecycle).Writes
	// If the policy is to delete the record, an update can only be the update from planUnblocking.
	if in.Kind == connectors.WriteUpdate && p.Sys.OnDelete.Delete {
		if adoptUnblocking(p, in) || p.Deadline(in) <= p.Now {
			p.CloseWrite(in)
			return
		}
	} else if in.Kind == connectors.WriteUpdate {
		p.CloseWrite(in)
		if in.State == plan.IntentDone || len(model.ChangedValues(writes, p.Rec.Fields)) == 0 {
			keepDeletedRecord(p, writes.Map())
		}
		return
	}
	// If the clock was set back, the write's wait starts again.
	plan.ClampTime(p, in)
	if wait := p.Deadline(in) - p.Now; wait > 0 { // a stale read may still return the record
		p.WaitUntil(p.Now+min(wait, p.Config.MaxRetryDelay().Milliseconds()), "the read that showed the record after its delete may have been stale")
		return
	}
	p.Abandon(in)
}

// ConfirmOwnDelete handles a record that a read did not find, and reports whether the agent has an open delete for it. Once the
// driver has returned the result of that delete, the function closes the write and marks the record as deleted in its shadow.
func ConfirmOwnDelete(p *plan.FieldPlanner) bool {
	in := p.Record(p.ID).Write
	if in == nil || in.Kind != connectors.WriteDelete {
		return false
	}
	if p.Record(p.ID).Shadow == nil || in.AwaitsDriver() {
		return true
	}
	noteDeleted(p)
	p.Journal(p.ID, journal.Line{Kind: journal.DeletedElsewhere, Op: in.Fields.Get(crdt.FieldLifecycle).Version.ID})
	p.CloseWrite(in)
	closeReferenceHolds(p.Planner)
	p.CloseHold(p.ID, "")
	p.Do(plan.StopSyncing)
	p.DropApproval(p.ID, "")
	return true
}

// detachIfDeletedElsewhere handles a synced record that a read did not find. If the shared record is deleted too, it marks the
// local record as deleted in its shadow, and reports true. If the local record was only hidden, it counts as restored when it
// comes back.
func detachIfDeletedElsewhere(p *plan.FieldPlanner) bool {
	life := p.Life(p.ID)
	if life.IsZero() || !plan.IsDeleted(&life) || p.Pact.CheckFeedOp(&life.Op) != "" {
		return false
	}
	cleanUpAfterDelete(p.Planner)
	detach(p, model.CodeDeletedElsewhere, model.BrakeDeleteIn.Code())
	p.DropApproval(p.ID, "")
	return true
}

// EmitCreated marks a shared record as live since the creation of its local record. life is the
// previous version of its lifecycle register, if any.
func EmitCreated(p *plan.Planner, life *crdt.Register) {
	emitLive(p, life, plan.EditTime{At: p.Rec.Created, Class: crdt.EvidenceHistory})
}

// EmitUndelete marks a record as live again after users here deleted and then restored it.
func EmitUndelete(p *plan.Planner, life *crdt.Register) {
	if !emitLive(p, life, plan.EditTime{At: p.Rec.Updated, Class: crdt.EvidenceCommit}) {
		return
	}
	p.Do(plan.WakeOtherSystems)
	p.Requeue()
}

// emitLive emits a lifecycle that says that the record is not deleted, on top of the version life. ok is false if the op is held.
func emitLive(p *plan.Planner, life *crdt.Register, when plan.EditTime) (ok bool) {
	return p.Overwrite(life, &plan.Op{
		Key: p.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), Ahead: p.ClockAhead, When: when,
	})
}

// KeepLocalRecord keeps the local copy of a record that was deleted elsewhere, and stops syncing it, at the request of an operator.
func KeepLocalRecord(p *plan.Planner) {
	if p.Shadow == nil {
		return
	}
	pause(p, shadow.OnRemoteDelete)
	if life := p.Life(p.ID); plan.IsValidDelete(&life) {
		p.SetRegister(p.Key(crdt.AbsenceField(p.Config.Site, p.System)), model.KeptDespite(life.Op.ID()))
	}
}

// wasKept reports whether [KeepLocalRecord] has kept the record against its present delete.
func wasKept(p *plan.Planner) bool {
	decision := ownAbsence(p)
	if decision.IsNull() {
		return false
	}
	life := p.Life(p.ID)
	return decision.Equal(model.KeptDespite(life.Op.ID()))
}

// DeleteCommentID returns the ID of the entry for the delete policy's comment. life is the delete.
func DeleteCommentID(p *plan.Planner, life *crdt.Register) crdt.RecordID {
	return p.EntryID(p.Shadow.Key, connectors.Comments, "deleted "+life.Op.ID().String())
}

// ConfirmMissing handles a synced record that a read has failed to return. It reports whether a delete by the agent or by another
// site explains that, and then marks the record as deleted in its shadow. Another site's delete does not count while the record
// is held because its system was restored from a backup.
func ConfirmMissing(p *plan.FieldPlanner, fault *model.Fault) bool {
	if recreateIfUndeleted(p.Planner) || ConfirmOwnDelete(p) {
		return true
	}
	return fault.Class == connectors.ClassNotFound && fault.MergedInto == "" && p.HoldCode(p.ID) != model.BrakeRestored.Code() && detachIfDeletedElsewhere(p)
}
