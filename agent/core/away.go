package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// updateScope reports whether nothing travels between a record and its local one, which is
// there: it left the binding's match, or was deleted elsewhere and dealt with. It
// notes when that begins and when it is over.
func (s *step) updateScope(v *recordCtx, in *intent) (bool, error) {
	matches, problem := v.sys.Binding.InScope(v.rec.Fields)
	switch v.shadow.Scope {
	case shadow.DeletedElsewhere:
		life, err := s.desiredRegister(v.key(crdt.FieldLifecycle))
		if err != nil {
			return true, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
			return true, s.saveRevisionOnly(v)
		}
		return false, s.resumeRecordSync(v)
	case shadow.OutOfScope:
		if problem != nil || !matches {
			return true, s.saveRevisionOnly(v)
		}
		v.reentered = true
		return false, errors.Join(s.resumeRecordSync(v), s.emitLink(v.system, v.shadow.ID, v.rec.Key))
	}
	if err := s.recoverWasInScope(v); err != nil {
		return true, err
	}
	switch {
	case problem != nil || matches == v.shadow.Matched:
		return false, nil
	case matches || v.sys.KeepOutOfScope:
		v.shadow.Matched = matches
		s.markShadowDirty(v.system, v.shadow)
		return false, nil
	case in != nil:
		return true, nil // its write is settled first, and nothing is said meanwhile
	}
	v.shadow.Matched = false
	return true, errors.Join(s.suspendRecordSync(v, shadow.OutOfScope, nil), s.emitNullLink(v))
}

// recoverWasInScope tells a link that a lost store left that its record matched once: one that
// people made here was born by that.
func (s *step) recoverWasInScope(v *recordCtx) error {
	if v.shadow.Generation != 0 || v.rec.CreatedBy.Self {
		return nil
	}
	life, err := s.desiredRegister(v.key(crdt.FieldLifecycle))
	v.shadow.Matched = v.shadow.Matched || s.isOwnAuthor(life.Op.Author)
	return err
}

// saveRevisionOnly notes that a record was looked at from which nothing is taken.
func (s *step) saveRevisionOnly(v *recordCtx) error {
	v.shadow.Revision = s.reliableRevision(v)
	s.markShadowDirty(v.system, v.shadow)
	return nil
}

// suspendRecordSync ends what travels between a record and its local one. What stands here is
// remembered, so that a return is an edit of either side or none. set are local
// fields that we have just written, and nobody edited.
func (s *step) suspendRecordSync(v *recordCtx, reason shadow.Scope, written tuple) error {
	v.shadow.Scope, v.shadow.Revision = reason, s.reliableRevision(v)
	for _, f := range v.sys.Binding.Fields() {
		for _, name := range v.sys.Binding.Locals(f) {
			if _, wrote := written[name]; !wrote {
				continue
			}
			if observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f)); complete {
				v.shadow.Fields[f] = shadow.Field{Observed: observed} // of nothing: a return writes what the pact has
			}
		}
	}
	s.markShadowDirty(v.system, v.shadow)
	kind := journal.LeftScope
	if reason == shadow.DeletedElsewhere {
		kind = journal.DeletedElsewhere
	}
	v.journalField(s, "", kind, crdt.OpID{}, "")
	return s.closeHoldsOfSuspended(v)
}

// closeHoldsOfSuspended ends the holds of a record that is away. A return finds them again by what is
// shown then, all but that of a number in doubt, whose difference would be a movement.
func (s *step) closeHoldsOfSuspended(v *recordCtx) error {
	err := s.forEachRecordHold(v, func(h *Hold) error {
		if h.Code == codeCounterAmbiguous {
			if v.shadow.Scope == shadow.OutOfScope {
				return nil
			}
			delete(v.shadow.Fields, h.Field) // should it live again, two numbers meet
		}
		return s.closeHold(h.System, h.Record, h.Field)
	})
	return errors.Join(err, s.dropBrakePass(v.system, v.shadow.ID, ""), s.stopSyncing(v.system, v.shadow.ID))
}

// resumeRecordSync makes everything travel again, as if the record had only been unread.
func (s *step) resumeRecordSync(v *recordCtx) error {
	v.shadow.Scope, v.shadow.Matched = shadow.InScope, true
	s.markShadowDirty(v.system, v.shadow)
	v.journalField(s, "", journal.ReenteredScope, crdt.OpID{}, "")
	return s.openAbsenceHolds(v.system, v.shadow.ID)
}

// emitNullLink tells the members that a record stands for nothing here any more: its link is
// null, for everybody to read. The local key stays this agent's own.
func (s *step) emitNullLink(v *recordCtx) error {
	key := v.key(crdt.LinkField(s.cfg.Site, v.system))
	r, err := s.desiredRegister(key)
	if err != nil {
		return err
	}
	base, err := s.shadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = s.emitOp(opSpec{
		key: key, value: value.Null(), system: v.system, base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
	})
	return err
}

// isNullLink reports whether a link register says that its record left.
func isNullLink(r *crdt.Register) bool {
	v, err := crdt.OpenPlain(r.Op.Value)
	return !r.IsZero() && err == nil && v.IsNull()
}

// isRecognizableOutOfScope reports whether the link register r is of a record that left, and that a store
// without its link knows when it returns: by its correlation key, or as one that was born here.
func (s *step) isRecognizableOutOfScope(system string, r *crdt.Register) (bool, error) {
	if !isNullLink(r) {
		return false, nil
	}
	life, err := s.desiredRegister(r.Op.Key.Sibling(crdt.FieldLifecycle))
	return s.cfg.Systems[system].Capabilities.Correlation || s.isOwnAuthor(life.Op.Author), err
}
