package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Reconcile brings the existence of a local record in line with its lifecycle register, and reports
// whether the record is live, so that its fields may be written. The record must have been read
// and must not be paused. reentered is set if it came back into scope with this read.
// debounced means that an edit of the record is being debounced.
func Reconcile(t *txn.Txn, rc *record.Context, reentered, debounced bool) (live bool, err error) {
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	if life.IsZero() { // only partly shared before the outbox was lost
		if err := EmitCreated(t, rc, &life); err != nil {
			return false, err
		}
		return false, waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	l, invalid := crdt.DecodeLifecycle(life.Op.Value)
	deleted := invalid == nil && l.Deleted
	if deleted && (rc.Pact.CheckFeedOp(&life.Op) != "" || debounced) { // debounced edits are emitted first
		return false, nil
	}
	undeleted := rc.Shadow.State() == shadow.Detached
	if undeleted {
		if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnLocalUndelete); err != nil {
			return false, err
		}
	}
	if !deleted {
		return true, closeRecordHold(t, rc, model.CodeDeletedElsewhere, model.CodeReferenced)
	}
	return false, applyRemoteDelete(t, rc, &life, &l, undeleted || reentered)
}

// applyRemoteDelete applies the delete policy to a record that is deleted in the pact, or opens a
// hold. returned is set if the record was restored here, or came back into scope, with this read.
func applyRemoteDelete(t *txn.Txn, rc *record.Context, life *crdt.Register, l *crdt.Lifecycle, returned bool) error {
	if life.Origin.IsZero() {
		return nil // deleted in another system of this agent; wait for the hub
	}
	h := model.Hold{System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: model.CodeDeletedElsewhere, Version: life.Op.ID()}
	old, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil || old.Code == h.Code && old.Version == h.Version {
		return err // already held
	}
	reason, err := reasonToHoldDelete(t, rc, life, l, returned)
	if err != nil {
		return err
	}
	if reason == "" {
		return applyDeletePolicy(t, rc, life)
	}
	h.Message = "another site deleted this record" + reason
	return waits.OpenHold(t, h)
}

// reasonToHoldDelete returns why an operator must decide on a remote delete, as the end of a
// sentence, or "" if the delete policy can be applied. A delete must not destroy a change that its
// author had not seen.
func reasonToHoldDelete(t *txn.Txn, rc *record.Context, life *crdt.Register, l *crdt.Lifecycle, returned bool) (string, error) {
	switch policy := &rc.Sys.OnDelete; {
	case policy.NeedsOperator():
		return "; the local copy stays until an operator decides", nil
	case policy.Delete && !rc.Sys.Capabilities.Deletes:
		return ", but this system cannot delete records", nil
	case returned:
		return ", but it was restored or came back into scope here since", nil
	}
	if unseen, err := hasEditUnseenByDelete(t, rc, life, l); err != nil || unseen {
		return " before it received a later edit", err
	}
	if losing, err := hasLosingLocalEdit(t, rc, l); err != nil || losing {
		return ", but an edit made here lost a conflict that is still open", err
	}
	held := false
	if err := record.ForEachRecordHold(t, rc, func(h *model.Hold) error { held = held || h.Outgoing; return nil }); err != nil || held {
		return ", but an edit made here is still held", err
	}
	if rc.Sys.OnDelete.Delete && changedSinceDelete(t, rc, life) {
		return ", but it was changed here since", nil
	}
	return "", nil
}

// hasEditUnseenByDelete reports whether the pact has a value or an entry of the record that the
// author of its delete had not seen.
func hasEditUnseenByDelete(t *txn.Txn, rc *record.Context, life *crdt.Register, l *crdt.Lifecycle) (bool, error) {
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	if err != nil {
		return false, err
	}
	all, err := inbox.OfRecord(t.Tx, rc.Key(""))
	if err != nil {
		return false, err
	}
	names := slices.Clone(rc.Sys.Binding.Fields())
	for i := range all {
		names = append(names, all[i].Op.Key.Field)
	}
	for _, f := range names {
		r, err := t.DesiredRegister(rc.Key(f))
		if err != nil || !f.Reserved() && !r.IsZero() && !l.HasSeen(&r, feed.Lineage) {
			return true, err
		}
	}
	entries, err := inbox.Children(t.Tx, rc.Pact.Name, rc.Shadow.ID)
	if err != nil {
		return false, err
	}
	for _, child := range entries {
		for i := range rc.Pact.Fields {
			if !rc.Pact.Fields[i].Type.IsCollection() {
				continue
			}
			r, err := t.DesiredRegister(rc.ChildKey(rc.Pact.Fields[i].Name, child, pact.FieldEntry))
			if err != nil || !r.IsZero() && !feed.Lineage.Covers(life.Origin, r.Origin) {
				return true, err
			}
		}
	}
	return false, nil
}

// hasLosingLocalEdit reports whether a local edit lost a conflict that is still open, or is in the
// outbox, ahead of the feed, and superseded by another version. The age of the conflict does not
// matter, because a losing value cannot be restored to a deleted record. A conflict does not count if
// the delete l lists its loser as seen, as when that lost to an earlier delete and so stayed current.
func hasLosingLocalEdit(t *txn.Txn, rc *record.Context, l *crdt.Lifecycle) (bool, error) {
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	if err != nil {
		return false, err
	}
	pending, err := outbox.PendingOf(t.Tx, rc.Key(""))
	if err != nil {
		return false, err
	}
	for _, e := range pending {
		if e.Acked && e.Offset <= feed.Offset {
			continue // not trimmed yet; if it lost, the feed has delivered the conflict
		}
		if r, err := t.DesiredRegister(e.Op.Key); err != nil || !r.Op.Key.Field.Reserved() && r.Op.ID() != e.Op.ID() {
			return true, err
		}
	}
	open, err := inbox.ConflictsOf(t.Tx, rc.Key(crdt.FieldLifecycle))
	return slices.ContainsFunc(open, func(r crdt.Register) bool {
		c, err := crdt.DecodeConflict(&r.Op)
		f := c.Loser.Key.Field
		return err == nil && !f.Reserved() && t.IsOwnAuthor(c.Loser.Author) && l.Seen[f].Pred != c.Loser.ID()
	}), err
}

// changedSinceDelete reports whether another account than the agent's changed any field of the
// local record after the remote delete.
func changedSinceDelete(t *txn.Txn, rc *record.Context, life *crdt.Register) bool {
	own := int64(0)
	for _, f := range rc.Shadow.Fields.All() {
		own = max(own, f.WroteMillis)
	}
	return ChangedSince(t, rc, own, life.Op.Stamp)
}

// ChangedSince reports whether rc.Rec was changed after a stamp, and after the agent's last comment and its
// last write of a field, which was at own on the system's clock.
func ChangedSince(t *txn.Txn, rc *record.Context, own int64, stamp crdt.Stamp) bool {
	for i := range rc.Rec.Comments() {
		if c := &rc.Rec.Comments()[i]; c.Author.Self {
			own = max(own, model.Millis(c.At))
		}
	}
	at := model.Millis(rc.Rec.Updated)
	return at > own && at-rc.ClockAhead.Milliseconds()-t.Self.AheadMillis > stamp.Millis()
}

// applyDeletePolicy starts the next write that the delete policy requires: first the comment, then
// the field update or the delete.
func applyDeletePolicy(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	policy := &rc.Sys.OnDelete
	note := t.EntryID(rc.System, rc.Shadow.Key, connectors.Comments, "deleted "+life.Op.ID().String())
	_, commented, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, note)
	if err != nil {
		return err
	}
	commented = commented || hasDeleteComment(t, rc, life)
	h, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil {
		return err
	}
	retried := h.Code == model.CodeReferenced && h.Version == life.Op.ID()
	if !commented && !retried {
		if stopped, err := waits.ApplyBrake(t, model.BrakeDeleteIn, model.Hold{
			System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Version: life.Op.ID(),
			Message: "more records were deleted elsewhere within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	in := &plan.Intent{Record: rc.Shadow.ID, Key: rc.Rec.Key, Revision: rc.Rec.Revision, Mark: plan.LastMark(rc.Rec.History)}
	if policy.Comment != "" && !commented && rc.Sys.Capabilities.Collections[connectors.Comments].Add {
		in.Kind, in.Child, in.Mark, in.EntryVersion = connectors.WriteAddEntry, note, entries.LastEntryKey(rc.Rec.Comments()), life.Op.ID()
		in.Collection = connectors.Comments
		in.Entry = connectors.EntryInput{Body: policy.Comment, Internal: rc.Sys.Capabilities.Collections[connectors.Comments].Internal}
		return intents.StartWrite(t, rc.System, rc.Attempts, in, connectors.Write{Kind: in.Kind, Key: in.Key, Correlation: note.String(), Collection: in.Collection, Entry: in.Entry})
	}
	writes := policy.Writes(rc.Rec.Fields)
	if !policy.Delete && len(writes) == 0 {
		return keepDeletedRecord(t, rc, policy.Set)
	}
	version, err := t.ShadowVersionOf(life)
	if err != nil {
		return err
	}
	var unblocking model.Tuple
	if policy.Delete && retried {
		if unblocking, err = planUnblocking(t, rc); err != nil {
			return err
		}
	}
	if len(unblocking) > 0 {
		writes = unblocking
	}
	in.Kind = connectors.WriteUpdate
	in.Fields.Set(crdt.FieldLifecycle, plan.FieldWrite{Writes: writes, Version: version})
	if policy.Delete && len(unblocking) == 0 {
		if waits, err := deferDeleteIfReferenced(t, rc, life); err != nil || waits {
			return err
		}
		in.Kind = connectors.WriteDelete
	}
	w := connectors.Write{Kind: in.Kind, Key: in.Key, Fields: writes}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	return intents.StartWrite(t, rc.System, rc.Attempts, in, w)
}

// quietDeleteAttempts is how often a delete is put off before its hold alerts. The attempts take
// about a minute.
const quietDeleteAttempts = 6

// deferDeleteIfReferenced puts off the delete of a record to which a synced record refers, and reports
// whether it did. The deletes and edits of such records arrive in no particular order.
func deferDeleteIfReferenced(t *txn.Txn, rc *record.Context, life *crdt.Register) (bool, error) {
	referrer, more, err := refs.FindReferrer(t, rc)
	if err != nil || referrer == "" && !more {
		return false, err
	}
	h := model.Hold{System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Version: life.Op.ID()}
	if more {
		return true, retryDelete(t, h, 0, "other records may refer to it")
	}
	return true, retryDelete(t, h, rc.Attempts, referrer+" refers to it; it is deleted here once no synced record does")
}

// RetryDelete repeats, with backoff, a delete that a system rejected with the given message. A foreign
// key also protects a record from references that the agent does not know.
func RetryDelete(t *txn.Txn, system string, in *plan.Intent, message string) error {
	h := model.Hold{System: system, Record: in.Record, Key: in.Key, Version: in.Fields.Get(crdt.FieldLifecycle).Version.ID}
	return retryDelete(t, h, in.Attempts, "this system rejected the delete, probably because other records refer to it; it is retried: "+message)
}

func retryDelete(t *txn.Txn, h model.Hold, attempts uint64, reason string) error {
	old, _, err := waits.LoadHold(t, h.System, h.Record, "")
	if err != nil {
		return err
	}
	// The count of attempts starts again in a dry run and after a restart, but the delete is as blocked as before.
	alerts := old.Code == model.CodeReferenced && old.Version == h.Version && !old.Quiet
	h.Code, h.Quiet, h.Message = model.CodeReferenced, !alerts && attempts < quietDeleteAttempts, "the record was deleted at another site, but "+reason
	if err := waits.OpenHold(t, h); err != nil {
		return err
	}
	return waits.RetryLater(t, h.System, model.KeyItem(h.Key), attempts, 0)
}

// keepDeletedRecord pauses a record after the delete policy was applied to it. written holds the
// local fields that the policy set; they must not count as edits.
func keepDeletedRecord(t *txn.Txn, rc *record.Context, written model.Tuple) error {
	for _, f := range rc.Sys.Binding.Fields() {
		locals := rc.Sys.Binding.Locals(f)
		wrote := slices.ContainsFunc(locals, func(name string) bool { _, ok := written[name]; return ok })
		if observed, complete := model.TupleOf(rc.Rec.Fields, locals); wrote && complete {
			rc.Shadow.Fields.Set(f, shadow.Field{Observed: shadow.ValuesOf(observed)}) // no version: resuming writes the pact's value
		}
	}
	record.SaveRevisionOnly(t, rc)
	rc.JournalField(t, "", journal.DeletedElsewhere, crdt.OpID{}, "")
	return pause(t, rc, shadow.OnRemoteDelete)
}

// hasDeleteComment reports whether a record has the comment for this delete although a rebuilt or
// stale store has no entry link for it.
func hasDeleteComment(t *txn.Txn, rc *record.Context, life *crdt.Register) bool {
	return t.Self.IsRecovered() && slices.ContainsFunc(rc.Rec.Comments(), func(c connectors.Entry) bool {
		at := c.At.Add(entries.MaxOrphanTimeDiff-rc.ClockAhead).UnixMilli() - t.Self.AheadMillis
		return entries.IsDeleteComment(rc, connectors.Comments, &c) && at >= life.Op.Stamp.Millis()
	})
}

// ConfirmDeleteWrite checks a write of the delete policy against the record, which still exists. A
// write that did not happen is repeated. It returns the intent if that stays open.
func ConfirmDeleteWrite(t *txn.Txn, rc *record.Context, in *plan.Intent) (*plan.Intent, error) {
	writes := in.Fields.Get(crdt.FieldLifecycle).Writes
	if in.Kind == connectors.WriteUpdate && rc.Sys.OnDelete.Delete {
		if adoptUnblocking(t, rc, in) || intents.AmbiguityDeadline(t, rc.System, in) <= t.Now {
			return nil, intents.Delete(t, rc.System, in)
		}
	} else if in.Kind == connectors.WriteUpdate {
		if err := intents.Delete(t, rc.System, in); err != nil {
			return nil, err
		}
		if in.State == plan.IntentDone || len(model.ChangedValues(writes, rc.Rec.Fields)) == 0 {
			return nil, keepDeletedRecord(t, rc, writes)
		}
		return nil, nil
	}
	if err := intents.ClampTime(t, rc.System, in); err != nil {
		return nil, err
	}
	if wait := intents.AmbiguityDeadline(t, rc.System, in) - t.Now; wait > 0 { // a stale read may still return the record
		return in, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), t.Now+min(wait, t.Config.MaxRetryDelay().Milliseconds()))
	}
	return nil, intents.Abandon(t, rc.System, in)
}

// ConfirmOwnDelete detaches a synced record that a read did not find if the agent was deleting it,
// and reports whether it was.
func ConfirmOwnDelete(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	in, err := intents.Load(t, system, id)
	if err != nil || in == nil || in.Kind != connectors.WriteDelete {
		return false, err
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil || in.AwaitsDriver() {
		return true, err
	}
	if err := record.Transition(t, system, sh, shadow.OnLocalDelete); err != nil {
		return true, err
	}
	t.AddJournalLine(t.Config.Systems[system].Binding.Pact(), id, journal.Line{Kind: journal.DeletedElsewhere, System: system, Op: in.Fields.Get(crdt.FieldLifecycle).Version.ID})
	if err := intents.Delete(t, system, in); err != nil {
		return true, err
	}
	if err := refs.CloseHolds(t, system, id); err != nil {
		return true, err
	}
	if err := waits.CloseHold(t, system, id, ""); err != nil {
		return true, err
	}
	if err := links.StopSyncing(t, system, id); err != nil {
		return true, err
	}
	return true, waits.DropPass(t, system, id, "")
}

// DetachIfDeletedElsewhere detaches a synced record that a read did not find if another site has deleted
// it, and reports whether it did. A record that was only hidden counts as restored when it is back.
func DetachIfDeletedElsewhere(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	rc := record.NewContext(t, system)
	rc.Shadow = sh
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil || life.IsZero() || !IsDeleted(&life) || rc.Pact.CheckFeedOp(&life.Op) != "" {
		return false, err
	}
	if err := cleanUpAfterDelete(t, rc); err != nil {
		return false, err
	}
	if err := detach(t, rc, model.CodeDeletedElsewhere, model.BrakeDeleteIn.Code()); err != nil {
		return false, err
	}
	return true, waits.DropPass(t, system, sh.ID, "")
}

// EmitCreated marks a shared record as live since the creation of its local record. life is the
// previous version of its lifecycle register, if any.
func EmitCreated(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	_, err := emitLive(t, rc, life, plan.EditTime{At: rc.Rec.Created, Class: crdt.EvidenceHistory})
	return err
}

// EmitUndelete marks a record as live again after users here deleted and then restored it.
func EmitUndelete(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	ok, err := emitLive(t, rc, life, plan.EditTime{At: rc.Rec.Updated, Class: crdt.EvidenceCommit})
	if err != nil || !ok {
		return err
	}
	if err := waits.EnqueueInOtherSystems(t, rc.System, rc.Pact, rc.Shadow.ID); err != nil {
		return err
	}
	return waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
}

func emitLive(t *txn.Txn, rc *record.Context, life *crdt.Register, when plan.EditTime) (ok bool, err error) {
	return record.Overwrite(t, life, record.OpSpec{
		Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), System: rc.System, Ahead: rc.ClockAhead, When: when,
	})
}

// KeepLocalRecord keeps the local copy of a record that was deleted elsewhere, and stops syncing
// it, at the request of an operator who skipped the hold h.
func KeepLocalRecord(t *txn.Txn, h *model.Hold) error {
	sh, err := t.LoadShadow(h.System, h.Record)
	if err != nil || sh == nil {
		return err
	}
	rc := record.NewContext(t, h.System)
	rc.Shadow = sh
	return pause(t, rc, shadow.OnRemoteDelete)
}
