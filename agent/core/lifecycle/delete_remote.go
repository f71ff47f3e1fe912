package lifecycle

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// ApplyRemoteDelete handles a linked record that is deleted in the pact.
func ApplyRemoteDelete(t *txn.Txn, rc *record.Context, life *crdt.Register, l *crdt.Lifecycle) error {
	if rc.Shadow.Detached && !rc.Restored {
		return nil
	}
	rc.Shadow.Detached = false
	t.MarkShadowDirty(rc.System, rc.Shadow)
	if rc.Restored && t.IsOwnAuthor(life.Op.Author) {
		return EmitUndelete(t, rc, life)
	}
	if life.Origin.IsZero() {
		return nil // deleted in another system of this agent; wait for the hub
	}
	h := holds.Hold{System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: holds.CodeDeletedElsewhere, Version: life.Op.ID()}
	if old, held, err := holds.Load(t, rc.System, rc.Shadow.ID, ""); err != nil || held && old.Code == h.Code && old.Version == h.Version {
		return err // already held
	}
	var err error
	switch policy := &rc.Sys.OnDelete; {
	case policy.NeedsOperator():
		h.Message = "the other side deleted this record; nothing is deleted here"
	case policy.Delete && !rc.Sys.Capabilities.Deletes:
		h.Message = "the other side deleted this record, and this system cannot delete"
	default:
		h.Message, err = reasonToHoldDelete(t, rc, life, l)
	}
	if err != nil || h.Message != "" {
		return errors.Join(err, holds.Open(t, h))
	}
	return applyDeletePolicy(t, rc, life)
}

// reasonToHoldDelete returns why an operator must decide on a remote delete, or "" if the delete
// policy can be applied. A delete must not destroy a change that its author had not seen.
func reasonToHoldDelete(t *txn.Txn, rc *record.Context, life *crdt.Register, l *crdt.Lifecycle) (string, error) {
	if rc.Restored || rc.Reentered {
		return "the other side deleted this record, and it came back here since", nil
	}
	unseen, err := hasEditUnseenByDelete(t, rc, life, l)
	if err != nil || unseen {
		return "the other side deleted this record without having seen an edit that was made since", err
	}
	if losing, err := hasLosingLocalEdit(t, rc); err != nil || losing {
		return "the other side deleted this record without having seen an edit made here, which lost to a newer one", err
	}
	held := false
	if err := record.ForEachRecordHold(t, rc, func(h *holds.Hold) error { held = held || h.Outgoing; return nil }); err != nil || held {
		return "the other side deleted this record, and an edit that was made here waits for a person", err
	}
	if rc.Sys.OnDelete.Delete && changedSinceDelete(t, rc, life) {
		return "the other side deleted this record, and it was changed here since", nil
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
	children, err := inbox.Children(t.Tx, rc.Pact.Name, rc.Shadow.ID)
	for _, child := range children {
		for i := range rc.Pact.Fields {
			if err != nil || !rc.Pact.Fields[i].Type.IsCollection() {
				continue
			}
			var r crdt.Register
			r, err = t.DesiredRegister(rc.ChildKey(rc.Pact.Fields[i].Name, child, pact.FieldEntry))
			if !r.IsZero() && !feed.Lineage.Covers(life.Origin, r.Origin) {
				return true, err
			}
		}
	}
	return false, err
}

// hasLosingLocalEdit reports whether a local edit lost a conflict that is still open, or is in the
// outbox and superseded by another version.
func hasLosingLocalEdit(t *txn.Txn, rc *record.Context) (bool, error) {
	ops, err := t.PendingOpsOf(rc.Key(""))
	if err != nil {
		return false, err
	}
	for i := range ops {
		if r, err := t.DesiredRegister(ops[i].Key); err != nil || !r.Op.Key.Field.Reserved() && r.Op.ID() != ops[i].ID() {
			return true, err
		}
	}
	open, err := inbox.ConflictsOf(t.Tx, rc.Key(crdt.FieldLifecycle))
	return slices.ContainsFunc(open, func(r crdt.Register) bool {
		l, err := crdt.DecodeConflict(&r.Op)
		return err == nil && !l.Loser.Key.Field.Reserved() && t.IsOwnAuthor(l.Loser.Author)
	}), err
}

// changedSinceDelete reports whether another account than the agent's changed any field of the
// local record after the remote delete.
func changedSinceDelete(t *txn.Txn, rc *record.Context, life *crdt.Register) bool {
	own := int64(0)
	for _, f := range rc.Shadow.Fields { // order does not matter
		own = max(own, f.WroteMillis)
	}
	for i := range rc.Rec.Comments() {
		if c := &rc.Rec.Comments()[i]; c.Author.Self {
			own = max(own, model.Millis(c.At))
		}
	}
	at := model.Millis(rc.Rec.Updated)
	return at > own && at-rc.ClockAhead.Milliseconds()-t.Self.AheadMillis > life.Op.Stamp.Millis()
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
	if !commented {
		if stopped, err := brakes.Apply(t, model.BrakeDeleteIn, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Version: life.Op.ID(),
			Message: "more records were deleted elsewhere within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	in := &intents.Intent{Record: rc.Shadow.ID, Key: rc.Rec.Key, Revision: rc.Rec.Revision, Mark: model.LastMark(rc.Rec.History)}
	if policy.Comment != "" && !commented && rc.Sys.Capabilities.Collections[connectors.Comments].Add {
		in.Kind, in.Child, in.Mark, in.EntryVersion = connectors.WriteAddEntry, note, children.LastEntryKey(rc.Rec.Comments()), life.Op.ID()
		in.Collection = connectors.Comments
		in.Entry = connectors.EntryInput{Body: policy.Comment, Internal: rc.Sys.Capabilities.Collections[connectors.Comments].Internal}
		return intents.StartWrite(t, rc.System, in, connectors.Write{Kind: in.Kind, Key: in.Key, Correlation: note.String(), Collection: in.Collection, Entry: in.Entry})
	}
	writes := model.ChangedValues(policy.Set, rc.Rec.Fields)
	if !policy.Delete && len(writes) == 0 {
		return suspendRecordSync(t, rc, shadow.DeletedElsewhere, policy.Set)
	}
	version, err := t.ShadowVersionOf(life)
	if err != nil {
		return err
	}
	in.Kind, in.Fields = connectors.WriteUpdate, map[crdt.Field]intents.Field{crdt.FieldLifecycle: {Writes: writes, Version: version}}
	if policy.Delete {
		in.Kind = connectors.WriteDelete
	}
	w := connectors.Write{Kind: in.Kind, Key: in.Key, Fields: writes}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	return intents.StartWrite(t, rc.System, in, w)
}

// hasDeleteComment reports whether a record has the comment for this delete although a rebuilt or
// stale store has no entry link for it.
func hasDeleteComment(t *txn.Txn, rc *record.Context, life *crdt.Register) bool {
	return t.Self.Generation > 1 && slices.ContainsFunc(rc.Rec.Comments(), func(c connectors.Entry) bool {
		at := c.At.Add(children.MaxOrphanTimeDiff-rc.ClockAhead).UnixMilli() - t.Self.AheadMillis
		return children.IsDeleteComment(rc, connectors.Comments, &c) && at >= life.Op.Stamp.Millis()
	})
}

// ConfirmDeleteWrite checks a write of the delete policy against the record, which still exists. A
// write that did not happen is repeated. It returns the intent if that stays open.
func ConfirmDeleteWrite(t *txn.Txn, rc *record.Context, in *intents.Intent) (*intents.Intent, error) {
	writes := in.Fields[crdt.FieldLifecycle].Writes
	if in.Kind == connectors.WriteUpdate {
		err := intents.Delete(t, rc.System, in)
		if in.State == intents.StateDone || len(model.ChangedValues(writes, rc.Rec.Fields)) == 0 {
			err = errors.Join(err, suspendRecordSync(t, rc, shadow.DeletedElsewhere, writes))
		}
		return nil, err
	}
	if err := intents.ClampTime(t, rc.System, in); err != nil {
		return nil, err
	}
	if wait := intents.AmbiguityDeadline(t, rc.System, in) - t.Now; wait > 0 { // a stale read may still return the record
		return in, queue.EnqueueAt(t, rc.System, queue.KeyItem(rc.Rec.Key), t.Now+min(wait, t.Config.MaxRetryDelay().Milliseconds()))
	}
	return nil, intents.Abandon(t, rc.System, in)
}

// ConfirmOwnDelete handles a missing record if the agent was deleting it, and reports whether it
// was.
func ConfirmOwnDelete(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	in, err := intents.Load(t, system, id)
	if err != nil || in == nil || in.Kind != connectors.WriteDelete {
		return false, err
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil || in.AwaitsDriver() {
		return true, err
	}
	sh.Detached = true
	t.MarkShadowDirty(system, sh)
	t.AddJournalLine(t.Config.Systems[system].Binding.Pact(), id, journal.Line{Kind: journal.DeletedElsewhere, System: system, Op: in.Fields[crdt.FieldLifecycle].Version.ID})
	return true, errors.Join(intents.Delete(t, system, in), holds.Close(t, system, id, ""), brakes.DropPass(t, system, id, ""))
}

// EmitUndelete marks a record as live again after users here deleted and then restored it.
func EmitUndelete(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	version, err := t.ShadowVersionOf(life)
	if err != nil {
		return err
	}
	_, ok, err := ops.Emit(t, ops.Spec{
		Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), System: rc.System, Ahead: rc.ClockAhead,
		Base: version.Base(), Above: life.Op.Stamp, When: model.EditTime{At: rc.Rec.Updated, Class: crdt.EvidenceCommit},
	})
	if err != nil || !ok {
		return err
	}
	return errors.Join(queue.EnqueueInOtherSystems(t, rc.System, rc.Pact.Name, rc.Shadow.ID), queue.EnqueueNow(t, rc.System, queue.KeyItem(rc.Rec.Key)))
}

// KeepLocalRecord keeps the local copy of a record that was deleted elsewhere, and stops syncing
// it.
func KeepLocalRecord(t *txn.Txn, h *holds.Hold) error {
	sh, err := t.LoadShadow(h.System, h.Record)
	if err != nil || sh == nil {
		return err
	}
	sh.Scope = shadow.DeletedElsewhere
	t.MarkShadowDirty(h.System, sh)
	rc := &record.Context{System: h.System, Sys: t.Config.Systems[h.System], Pact: t.PactOf(h.System), Shadow: sh}
	return closeHoldsOfSuspended(t, rc)
}
