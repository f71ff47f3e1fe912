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
func (s *step) applyRemoteDelete(v *recordCtx, life *crdt.Register, l *crdt.Lifecycle) error {
	if v.shadow.Detached && !v.restored {
		return nil
	}
	v.shadow.Detached = false
	s.markShadowDirty(v.system, v.shadow)
	if v.restored && s.isOwnAuthor(life.Op.Author) {
		return s.emitUndelete(v, life)
	}
	if life.Origin.IsZero() {
		return nil // deleted in another system of this agent; wait for the hub
	}
	h := Hold{System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeDeletedElsewhere, Version: life.Op.ID()}
	if old, held, err := s.loadHold(v.system, v.shadow.ID, ""); err != nil || held && old.Code == h.Code && old.Version == h.Version {
		return err // already held
	}
	var err error
	switch policy := &v.sys.OnDelete; {
	case policy.needsOperator():
		h.Message = "the other side deleted this record; nothing is deleted here"
	case policy.Delete && !v.sys.Capabilities.Deletes:
		h.Message = "the other side deleted this record, and this system cannot delete"
	default:
		h.Message, err = s.reasonToHoldDelete(v, life, l)
	}
	if err != nil || h.Message != "" {
		return errors.Join(err, s.openHold(h))
	}
	return s.applyDeletePolicy(v, life)
}

// reasonToHoldDelete returns why an operator must decide on a remote delete, or "" if the delete
// policy can be applied. A delete must not destroy a change that its author had not seen.
func (s *step) reasonToHoldDelete(v *recordCtx, life *crdt.Register, l *crdt.Lifecycle) (string, error) {
	if v.restored || v.reentered {
		return "the other side deleted this record, and it came back here since", nil
	}
	unseen, err := s.hasEditUnseenByDelete(v, life, l)
	if err != nil || unseen {
		return "the other side deleted this record without having seen an edit that was made since", err
	}
	if losing, err := s.hasLosingLocalEdit(v); err != nil || losing {
		return "the other side deleted this record without having seen an edit made here, which lost to a newer one", err
	}
	held := false
	if err := s.forEachRecordHold(v, func(h *Hold) error { held = held || h.Outgoing; return nil }); err != nil || held {
		return "the other side deleted this record, and an edit that was made here waits for a person", err
	}
	if v.sys.OnDelete.Delete && s.changedSinceDelete(v, life) {
		return "the other side deleted this record, and it was changed here since", nil
	}
	return "", nil
}

// hasEditUnseenByDelete reports whether the pact has a value or an entry of the record that the
// author of its delete had not seen.
func (s *step) hasEditUnseenByDelete(v *recordCtx, life *crdt.Register, l *crdt.Lifecycle) (bool, error) {
	feed, err := inbox.GetFeed(s.tx, v.pact.Name)
	if err != nil {
		return false, err
	}
	all, err := inbox.OfRecord(s.tx, v.key(""))
	if err != nil {
		return false, err
	}
	names := slices.Clone(v.sys.Binding.Fields())
	for i := range all {
		names = append(names, all[i].Op.Key.Field)
	}
	for _, f := range names {
		r, err := s.desiredRegister(v.key(f))
		if err != nil || !f.Reserved() && !r.IsZero() && !l.HasSeen(&r, feed.Lineage) {
			return true, err
		}
	}
	children, err := inbox.Children(s.tx, v.pact.Name, v.shadow.ID)
	for _, child := range children {
		for i := range v.pact.Fields {
			if err != nil || !v.pact.Fields[i].Type.IsCollection() {
				continue
			}
			var r crdt.Register
			r, err = s.desiredRegister(v.childKey(v.pact.Fields[i].Name, child, pact.FieldEntry))
			if !r.IsZero() && !feed.Lineage.Covers(life.Origin, r.Origin) {
				return true, err
			}
		}
	}
	return false, err
}

// hasLosingLocalEdit reports whether a local edit lost a conflict that is still open, or is in the
// outbox and superseded by another version.
func (s *step) hasLosingLocalEdit(v *recordCtx) (bool, error) {
	ops, err := s.pendingOpsOf(v.key(""))
	if err != nil {
		return false, err
	}
	for i := range ops {
		if r, err := s.desiredRegister(ops[i].Key); err != nil || !r.Op.Key.Field.Reserved() && r.Op.ID() != ops[i].ID() {
			return true, err
		}
	}
	open, err := inbox.ConflictsOf(s.tx, v.key(crdt.FieldLifecycle))
	return slices.ContainsFunc(open, func(r crdt.Register) bool {
		l, err := crdt.DecodeConflict(&r.Op)
		return err == nil && !l.Loser.Key.Field.Reserved() && s.isOwnAuthor(l.Loser.Author)
	}), err
}

// changedSinceDelete reports whether another account than the agent's changed any field of the
// local record after the remote delete.
func (s *step) changedSinceDelete(v *recordCtx, life *crdt.Register) bool {
	own := int64(0)
	for _, f := range v.shadow.Fields { // order does not matter
		own = max(own, f.WroteMillis)
	}
	for i := range v.rec.Comments() {
		if c := &v.rec.Comments()[i]; c.Author.Self {
			own = max(own, millis(c.At))
		}
	}
	at := millis(v.rec.Updated)
	return at > own && at-v.clockAhead.Milliseconds()-s.self.AheadMillis > life.Op.Stamp.Millis()
}

// applyDeletePolicy starts the next write that the delete policy requires: first the comment, then
// the field update or the delete.
func (s *step) applyDeletePolicy(v *recordCtx, life *crdt.Register) error {
	policy := &v.sys.OnDelete
	note := s.entryID(v.system, v.shadow.Key, connectors.Comments, "deleted "+life.Op.ID().String())
	_, commented, err := shadow.EntryLinkOf(s.tx, v.system, v.shadow.ID, note)
	if err != nil {
		return err
	}
	commented = commented || s.hasDeleteComment(v, life)
	if !commented {
		if stopped, err := s.applyBrake(BrakeDeleteIn, Hold{
			System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Version: life.Op.ID(),
			Message: "more records were deleted elsewhere within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	in := &intent{Record: v.shadow.ID, Key: v.rec.Key, Revision: v.rec.Revision, Mark: lastMark(v.rec.History)}
	if policy.Comment != "" && !commented && v.sys.Capabilities.Collections[connectors.Comments].Add {
		in.Kind, in.Child, in.Mark, in.EntryVersion = connectors.WriteAddEntry, note, lastEntryKey(v.rec.Comments()), life.Op.ID()
		in.Collection = connectors.Comments
		in.Entry = connectors.EntryInput{Body: policy.Comment, Internal: v.sys.Capabilities.Collections[connectors.Comments].Internal}
		return s.startWrite(v.system, in, connectors.Write{Kind: in.Kind, Key: in.Key, Correlation: note.String(), Collection: in.Collection, Entry: in.Entry})
	}
	writes := changedValues(policy.Set, v.rec.Fields)
	if !policy.Delete && len(writes) == 0 {
		return s.suspendRecordSync(v, shadow.DeletedElsewhere, policy.Set)
	}
	version, err := s.shadowVersionOf(life)
	if err != nil {
		return err
	}
	in.Kind, in.Fields = connectors.WriteUpdate, map[crdt.Field]intentField{crdt.FieldLifecycle: {Writes: writes, Version: version}}
	if policy.Delete {
		in.Kind = connectors.WriteDelete
	}
	w := connectors.Write{Kind: in.Kind, Key: in.Key, Fields: writes}
	if v.sys.Capabilities.Conditional {
		w.IfRevision = v.rec.Revision
	}
	return s.startWrite(v.system, in, w)
}

// isDeleteComment reports whether an entry is the delete policy's comment, which is never shared.
func (v *recordCtx) isDeleteComment(collection connectors.Collection, c *connectors.Entry) bool {
	note := connectors.EntryInput{Body: v.sys.OnDelete.Comment}
	return note.Body != "" && collection == connectors.Comments && c.Author.Self && v.entryMatches(collection, c, &note)
}

// hasDeleteComment reports whether a record has the comment for this delete although a rebuilt or
// stale store has no entry link for it.
func (s *step) hasDeleteComment(v *recordCtx, life *crdt.Register) bool {
	return s.self.Generation > 1 && slices.ContainsFunc(v.rec.Comments(), func(c connectors.Entry) bool {
		at := c.At.Add(maxOrphanTimeDiff-v.clockAhead).UnixMilli() - s.self.AheadMillis
		return v.isDeleteComment(connectors.Comments, &c) && at >= life.Op.Stamp.Millis()
	})
}

// appliesDelete reports whether a write carries out the delete policy.
func (in *intent) appliesDelete() bool {
	_, ends := in.Fields[crdt.FieldLifecycle]
	return ends
}

// confirmDeleteWrite checks a write of the delete policy against the record, which still exists. A
// write that did not happen is repeated. It returns the intent if that stays open.
func (s *step) confirmDeleteWrite(v *recordCtx, in *intent) (*intent, error) {
	writes := in.Fields[crdt.FieldLifecycle].Writes
	if in.Kind == connectors.WriteUpdate {
		err := s.deleteIntent(v.system, in)
		if in.State == stateDone || len(changedValues(writes, v.rec.Fields)) == 0 {
			err = errors.Join(err, s.suspendRecordSync(v, shadow.DeletedElsewhere, writes))
		}
		return nil, err
	}
	if err := s.clampIntentTime(v.system, in); err != nil {
		return nil, err
	}
	if wait := s.ambiguityDeadline(v.system, in) - s.now; wait > 0 { // a stale read may still return the record
		return in, s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+min(wait, s.cfg.backoffMax().Milliseconds()))
	}
	return nil, s.abandonIntent(v.system, in)
}

// confirmOwnDelete handles a missing record if the agent was deleting it, and reports whether it
// was.
func (s *step) confirmOwnDelete(system string, id crdt.RecordID) (bool, error) {
	in, err := s.loadIntent(system, id)
	if err != nil || in == nil || in.Kind != connectors.WriteDelete {
		return false, err
	}
	sh, err := s.loadShadow(system, id)
	if err != nil || sh == nil || in.awaitsDriver() {
		return true, err
	}
	sh.Detached = true
	s.markShadowDirty(system, sh)
	s.addJournalLine(s.cfg.Systems[system].Binding.Pact(), id, journal.Line{Kind: journal.DeletedElsewhere, System: system, Op: in.Fields[crdt.FieldLifecycle].Version.ID})
	return true, errors.Join(s.deleteIntent(system, in), s.closeHold(system, id, ""), s.dropBrakePass(system, id, ""))
}

// emitUndelete marks a record as live again after users here deleted and then restored it.
func (s *step) emitUndelete(v *recordCtx, life *crdt.Register) error {
	version, err := s.shadowVersionOf(life)
	if err != nil {
		return err
	}
	_, ok, err := s.emitOp(opSpec{
		key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, ahead: v.clockAhead,
		base: version.Base(), above: life.Op.Stamp, when: editTime{at: v.rec.Updated, class: crdt.EvidenceCommit},
	})
	if err != nil || !ok {
		return err
	}
	return errors.Join(s.enqueueInOtherSystems(v.system, v.pact.Name, v.shadow.ID), s.enqueueNow(v.system, keyItem(v.rec.Key)))
}

// keepLocalRecord keeps the local copy of a record that was deleted elsewhere, and stops syncing
// it.
func (s *step) keepLocalRecord(h *Hold) error {
	sh, err := s.loadShadow(h.System, h.Record)
	if err != nil || sh == nil {
		return err
	}
	sh.Scope = shadow.DeletedElsewhere
	s.markShadowDirty(h.System, sh)
	v := &recordCtx{system: h.System, sys: s.cfg.Systems[h.System], pact: s.pactOf(h.System), shadow: sh}
	return s.closeHoldsOfSuspended(v)
}

// forEachRecordHold calls fn for each hold of a record.
func (s *step) forEachRecordHold(v *recordCtx, fn func(*Hold) error) error {
	names := slices.AppendSeq([]crdt.Field{""}, maps.Keys(v.shadow.Fields))
	names = append(names, v.sys.Binding.Fields()...)
	slices.Sort(names)
	for _, f := range slices.Compact(names) {
		h, ok, err := s.loadHold(v.system, v.shadow.ID, f)
		if err == nil && ok {
			err = fn(&h)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
