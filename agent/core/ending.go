package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// DeletePolicy specifies what happens to a local record that was deleted elsewhere, if the pact
// syncs deletes. The zero value opens a hold.
type DeletePolicy struct {
	Ignore  bool                   // leave the record unchanged
	Comment string                 // a comment to add; "" for none
	Set     map[string]value.Value // local fields to set, for example to close or archive the record
	Delete  bool                   // delete the record here too
}

func (e *DeletePolicy) needsOperator() bool {
	return !e.Ignore && e.Comment == "" && len(e.Set) == 0 && !e.Delete
}

// applyRemoteDelete handles a linked record that is deleted in the pact.
func (t *step) applyRemoteDelete(rc *recordCtx, life *crdt.Register, l *crdt.Lifecycle) error {
	if rc.shadow.Detached && !rc.restored {
		return nil
	}
	rc.shadow.Detached = false
	t.markShadowDirty(rc.system, rc.shadow)
	if rc.restored && t.isOwnAuthor(life.Op.Author) {
		return t.emitUndelete(rc, life)
	}
	if life.Origin.IsZero() {
		return nil // deleted in another system of this agent; wait for the hub
	}
	h := Hold{System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Code: codeDeletedElsewhere, Version: life.Op.ID()}
	if old, held, err := t.loadHold(rc.system, rc.shadow.ID, ""); err != nil || held && old.Code == h.Code && old.Version == h.Version {
		return err // already held
	}
	var err error
	switch policy := &rc.sys.OnDelete; {
	case policy.needsOperator():
		h.Message = "the other side deleted this record; nothing is deleted here"
	case policy.Delete && !rc.sys.Capabilities.Deletes:
		h.Message = "the other side deleted this record, and this system cannot delete"
	default:
		h.Message, err = t.reasonToHoldDelete(rc, life, l)
	}
	if err != nil || h.Message != "" {
		return errors.Join(err, t.openHold(h))
	}
	return t.applyDeletePolicy(rc, life)
}

// reasonToHoldDelete returns why an operator must decide on a remote delete, or "" if the delete
// policy can be applied. A delete must not destroy a change that its author had not seen.
func (t *step) reasonToHoldDelete(rc *recordCtx, life *crdt.Register, l *crdt.Lifecycle) (string, error) {
	if rc.restored || rc.reentered {
		return "the other side deleted this record, and it came back here since", nil
	}
	unseen, err := t.hasEditUnseenByDelete(rc, life, l)
	if err != nil || unseen {
		return "the other side deleted this record without having seen an edit that was made since", err
	}
	if losing, err := t.hasLosingLocalEdit(rc); err != nil || losing {
		return "the other side deleted this record without having seen an edit made here, which lost to a newer one", err
	}
	held := false
	if err := t.forEachRecordHold(rc, func(h *Hold) error { held = held || h.Outgoing; return nil }); err != nil || held {
		return "the other side deleted this record, and an edit that was made here waits for a person", err
	}
	if rc.sys.OnDelete.Delete && t.changedSinceDelete(rc, life) {
		return "the other side deleted this record, and it was changed here since", nil
	}
	return "", nil
}

// hasEditUnseenByDelete reports whether the pact has a value or an entry of the record that the
// author of its delete had not seen.
func (t *step) hasEditUnseenByDelete(rc *recordCtx, life *crdt.Register, l *crdt.Lifecycle) (bool, error) {
	feed, err := inbox.GetFeed(t.tx, rc.pact.Name)
	if err != nil {
		return false, err
	}
	all, err := inbox.OfRecord(t.tx, rc.key(""))
	if err != nil {
		return false, err
	}
	names := slices.Clone(rc.sys.Binding.Fields())
	for i := range all {
		names = append(names, all[i].Op.Key.Field)
	}
	for _, f := range names {
		r, err := t.desiredRegister(rc.key(f))
		if err != nil || !f.Reserved() && !r.IsZero() && !l.HasSeen(&r, feed.Lineage) {
			return true, err
		}
	}
	children, err := inbox.Children(t.tx, rc.pact.Name, rc.shadow.ID)
	for _, child := range children {
		for i := range rc.pact.Fields {
			if err != nil || !rc.pact.Fields[i].Type.IsCollection() {
				continue
			}
			var r crdt.Register
			r, err = t.desiredRegister(rc.childKey(rc.pact.Fields[i].Name, child, pact.FieldEntry))
			if !r.IsZero() && !feed.Lineage.Covers(life.Origin, r.Origin) {
				return true, err
			}
		}
	}
	return false, err
}

// hasLosingLocalEdit reports whether a local edit lost a conflict that is still open, or is in the
// outbox and superseded by another version.
func (t *step) hasLosingLocalEdit(rc *recordCtx) (bool, error) {
	ops, err := t.pendingOpsOf(rc.key(""))
	if err != nil {
		return false, err
	}
	for i := range ops {
		if r, err := t.desiredRegister(ops[i].Key); err != nil || !r.Op.Key.Field.Reserved() && r.Op.ID() != ops[i].ID() {
			return true, err
		}
	}
	open, err := inbox.ConflictsOf(t.tx, rc.key(crdt.FieldLifecycle))
	return slices.ContainsFunc(open, func(r crdt.Register) bool {
		l, err := crdt.DecodeConflict(&r.Op)
		return err == nil && !l.Loser.Key.Field.Reserved() && t.isOwnAuthor(l.Loser.Author)
	}), err
}

// changedSinceDelete reports whether another account than the agent's changed any field of the
// local record after the remote delete.
func (t *step) changedSinceDelete(rc *recordCtx, life *crdt.Register) bool {
	own := int64(0)
	for _, f := range rc.shadow.Fields { // order does not matter
		own = max(own, f.WroteMillis)
	}
	for i := range rc.rec.Comments() {
		if c := &rc.rec.Comments()[i]; c.Author.Self {
			own = max(own, millis(c.At))
		}
	}
	at := millis(rc.rec.Updated)
	return at > own && at-rc.clockAhead.Milliseconds()-t.self.AheadMillis > life.Op.Stamp.Millis()
}

// applyDeletePolicy starts the next write that the delete policy requires: first the comment, then
// the field update or the delete.
func (t *step) applyDeletePolicy(rc *recordCtx, life *crdt.Register) error {
	policy := &rc.sys.OnDelete
	note := t.entryID(rc.system, rc.shadow.Key, connectors.Comments, "deleted "+life.Op.ID().String())
	_, commented, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, note)
	if err != nil {
		return err
	}
	commented = commented || t.hasDeleteComment(rc, life)
	if !commented {
		if stopped, err := t.applyBrake(BrakeDeleteIn, Hold{
			System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Version: life.Op.ID(),
			Message: "more records were deleted elsewhere within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	in := &intent{Record: rc.shadow.ID, Key: rc.rec.Key, Revision: rc.rec.Revision, Mark: lastMark(rc.rec.History)}
	if policy.Comment != "" && !commented && rc.sys.Capabilities.Collections[connectors.Comments].Add {
		in.Kind, in.Child, in.Mark, in.EntryVersion = connectors.WriteAddEntry, note, lastEntryKey(rc.rec.Comments()), life.Op.ID()
		in.Collection = connectors.Comments
		in.Entry = connectors.EntryInput{Body: policy.Comment, Internal: rc.sys.Capabilities.Collections[connectors.Comments].Internal}
		return t.startWrite(rc.system, in, connectors.Write{Kind: in.Kind, Key: in.Key, Correlation: note.String(), Collection: in.Collection, Entry: in.Entry})
	}
	writes := changedValues(policy.Set, rc.rec.Fields)
	if !policy.Delete && len(writes) == 0 {
		return t.suspendRecordSync(rc, shadow.DeletedElsewhere, policy.Set)
	}
	version, err := t.shadowVersionOf(life)
	if err != nil {
		return err
	}
	in.Kind, in.Fields = connectors.WriteUpdate, map[crdt.Field]intentField{crdt.FieldLifecycle: {Writes: writes, Version: version}}
	if policy.Delete {
		in.Kind = connectors.WriteDelete
	}
	w := connectors.Write{Kind: in.Kind, Key: in.Key, Fields: writes}
	if rc.sys.Capabilities.Conditional {
		w.IfRevision = rc.rec.Revision
	}
	return t.startWrite(rc.system, in, w)
}

// isDeleteComment reports whether an entry is the delete policy's comment, which is never shared.
func (rc *recordCtx) isDeleteComment(collection connectors.Collection, c *connectors.Entry) bool {
	note := connectors.EntryInput{Body: rc.sys.OnDelete.Comment}
	return note.Body != "" && collection == connectors.Comments && c.Author.Self && rc.entryMatches(collection, c, &note)
}

// hasDeleteComment reports whether a record has the comment for this delete although a rebuilt or
// stale store has no entry link for it.
func (t *step) hasDeleteComment(rc *recordCtx, life *crdt.Register) bool {
	return t.self.Generation > 1 && slices.ContainsFunc(rc.rec.Comments(), func(c connectors.Entry) bool {
		at := c.At.Add(maxOrphanTimeDiff-rc.clockAhead).UnixMilli() - t.self.AheadMillis
		return rc.isDeleteComment(connectors.Comments, &c) && at >= life.Op.Stamp.Millis()
	})
}

// appliesDelete reports whether a write carries out the delete policy.
func (in *intent) appliesDelete() bool {
	_, ends := in.Fields[crdt.FieldLifecycle]
	return ends
}

// confirmDeleteWrite checks a write of the delete policy against the record, which still exists. A
// write that did not happen is repeated. It returns the intent if that stays open.
func (t *step) confirmDeleteWrite(rc *recordCtx, in *intent) (*intent, error) {
	writes := in.Fields[crdt.FieldLifecycle].Writes
	if in.Kind == connectors.WriteUpdate {
		err := t.deleteIntent(rc.system, in)
		if in.State == stateDone || len(changedValues(writes, rc.rec.Fields)) == 0 {
			err = errors.Join(err, t.suspendRecordSync(rc, shadow.DeletedElsewhere, writes))
		}
		return nil, err
	}
	if err := t.clampIntentTime(rc.system, in); err != nil {
		return nil, err
	}
	if wait := t.ambiguityDeadline(rc.system, in) - t.now; wait > 0 { // a stale read may still return the record
		return in, t.enqueueAt(rc.system, keyItem(rc.rec.Key), t.now+min(wait, t.cfg.MaxRetryDelay().Milliseconds()))
	}
	return nil, t.abandonIntent(rc.system, in)
}

// confirmOwnDelete handles a missing record if the agent was deleting it, and reports whether it
// was.
func (t *step) confirmOwnDelete(system string, id crdt.RecordID) (bool, error) {
	in, err := t.loadIntent(system, id)
	if err != nil || in == nil || in.Kind != connectors.WriteDelete {
		return false, err
	}
	sh, err := t.loadShadow(system, id)
	if err != nil || sh == nil || in.awaitsDriver() {
		return true, err
	}
	sh.Detached = true
	t.markShadowDirty(system, sh)
	t.addJournalLine(t.cfg.Systems[system].Binding.Pact(), id, journal.Line{Kind: journal.DeletedElsewhere, System: system, Op: in.Fields[crdt.FieldLifecycle].Version.ID})
	return true, errors.Join(t.deleteIntent(system, in), t.closeHold(system, id, ""), t.dropBrakePass(system, id, ""))
}

// emitUndelete marks a record as live again after users here deleted and then restored it.
func (t *step) emitUndelete(rc *recordCtx, life *crdt.Register) error {
	version, err := t.shadowVersionOf(life)
	if err != nil {
		return err
	}
	_, ok, err := t.emitOp(opSpec{
		key: rc.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: rc.system, ahead: rc.clockAhead,
		base: version.Base(), above: life.Op.Stamp, when: editTime{at: rc.rec.Updated, class: crdt.EvidenceCommit},
	})
	if err != nil || !ok {
		return err
	}
	return errors.Join(t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID), t.enqueueNow(rc.system, keyItem(rc.rec.Key)))
}

// keepLocalRecord keeps the local copy of a record that was deleted elsewhere, and stops syncing
// it.
func (t *step) keepLocalRecord(h *Hold) error {
	sh, err := t.loadShadow(h.System, h.Record)
	if err != nil || sh == nil {
		return err
	}
	sh.Scope = shadow.DeletedElsewhere
	t.markShadowDirty(h.System, sh)
	rc := &recordCtx{system: h.System, sys: t.cfg.Systems[h.System], pact: t.pactOf(h.System), shadow: sh}
	return t.closeHoldsOfSuspended(rc)
}

// forEachRecordHold calls fn for each hold of a record.
func (t *step) forEachRecordHold(rc *recordCtx, fn func(*Hold) error) error {
	names := slices.AppendSeq([]crdt.Field{""}, maps.Keys(rc.shadow.Fields))
	names = append(names, rc.sys.Binding.Fields()...)
	slices.Sort(names)
	for _, f := range slices.Compact(names) {
		h, ok, err := t.loadHold(rc.system, rc.shadow.ID, f)
		if err == nil && ok {
			err = fn(&h)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
