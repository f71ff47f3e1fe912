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

// DeletePolicy says what a system does with a record that was deleted elsewhere, where the
// pact lets that travel. The zero Ending asks a person.
type DeletePolicy struct {
	Ignore  bool                   // the record stays as it is
	Comment string                 // appended to it, "" for none
	Set     map[string]value.Value // local fields to set, as to close or archive it
	Delete  bool                   // it is deleted here, too
}

func (e *DeletePolicy) needsOperator() bool {
	return !e.Ignore && e.Comment == "" && len(e.Set) == 0 && !e.Delete
}

// applyRemoteDelete deals with a linked record that the pact has as deleted.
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
		return nil // of another system here; the hub has not judged it
	}
	h := Hold{System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeDeletedElsewhere, Version: life.Op.ID()}
	if old, held, err := s.loadHold(v.system, v.shadow.ID, ""); err != nil || held && old.Code == h.Code && old.Version == h.Version {
		return err // a person was asked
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

// reasonToHoldDelete says why a person has to decide on a record that was deleted elsewhere:
// something was done here that whoever deleted it had not seen. "" if nothing was.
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

// hasEditUnseenByDelete reports whether the pact has a value or a comment of the record that the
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

// hasLosingLocalEdit reports whether an edit that was made here has lost and nobody answered that,
// or waits in the outbox under another version.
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

// changedSinceDelete reports whether somebody else than us changed a local record after it
// was deleted elsewhere, in whatever field.
func (s *step) changedSinceDelete(v *recordCtx, life *crdt.Register) bool {
	own := int64(0)
	for _, f := range v.shadow.Fields { // the newest, in any order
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

// applyDeletePolicy does what the binding says about deletes elsewhere: it comments, then sets
// fields or deletes, one write after the other.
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

// isDeleteComment reports whether an entry is our comment on a delete, which is for nobody else.
func (v *recordCtx) isDeleteComment(collection connectors.Collection, c *connectors.Entry) bool {
	note := connectors.EntryInput{Body: v.sys.OnDelete.Comment}
	return note.Body != "" && collection == connectors.Comments && c.Author.Self && v.entryMatches(collection, c, &note)
}

// hasDeleteComment reports whether a record has our comment on this delete, of which a store that
// was lost or set back has no tie.
func (s *step) hasDeleteComment(v *recordCtx, life *crdt.Register) bool {
	return s.self.Generation > 1 && slices.ContainsFunc(v.rec.Comments(), func(c connectors.Entry) bool {
		at := c.At.Add(maxOrphanTimeDiff-v.clockAhead).UnixMilli() - s.self.AheadMillis
		return v.isDeleteComment(connectors.Comments, &c) && at >= life.Op.Stamp.Millis()
	})
}

// appliesDelete reports whether a write carries out that a record was deleted elsewhere.
func (in *intent) appliesDelete() bool {
	_, ends := in.Fields[crdt.FieldLifecycle]
	return ends
}

// confirmDeleteWrite decides what became of such a write, by the record that is shown still.
// What did not happen is done again.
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
	if wait := s.ambiguityDeadline(v.system, in) - s.now; wait > 0 { // a stale answer may show it for a while
		return in, s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+min(wait, s.cfg.backoffMax().Milliseconds()))
	}
	return nil, s.abandonIntent(v.system, in)
}

// confirmOwnDelete notes that a record is gone which we were deleting; false if it was not us.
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

// emitUndelete says that a record lives which people here deleted, and have restored.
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

// keepLocalRecord lets a record live on here alone that was deleted elsewhere.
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
