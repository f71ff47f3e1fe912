package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// updateScope suspends or resumes the syncing of a local record that still exists, and reports
// whether it is suspended. A record is suspended while it is outside the binding's match, and after
// the delete policy was applied to it. in is the open write, or nil.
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
		return true, nil // confirm the open write first, and emit nothing meanwhile
	}
	v.shadow.Matched = false
	return true, errors.Join(s.suspendRecordSync(v, shadow.OutOfScope, nil), s.emitNullLink(v))
}

// recoverWasInScope restores the Matched flag in the shadow of a rebuilt store. A record that a
// user created here and that this agent shared must have been in scope once.
func (s *step) recoverWasInScope(v *recordCtx) error {
	if v.shadow.Generation != 0 || v.rec.CreatedBy.Self {
		return nil
	}
	life, err := s.desiredRegister(v.key(crdt.FieldLifecycle))
	v.shadow.Matched = v.shadow.Matched || s.isOwnAuthor(life.Op.Author)
	return err
}

// saveRevisionOnly records that a suspended record was read, without capturing it.
func (s *step) saveRevisionOnly(v *recordCtx) error {
	v.shadow.Revision = s.reliableRevision(v)
	s.markShadowDirty(v.system, v.shadow)
	return nil
}

// suspendRecordSync stops syncing a record. The shadow is kept, so that edits on both sides can be
// detected when syncing resumes. written holds the local fields that the agent has just set; they
// must not count as edits.
func (s *step) suspendRecordSync(v *recordCtx, reason shadow.Scope, written tuple) error {
	v.shadow.Scope, v.shadow.Revision = reason, s.reliableRevision(v)
	for _, f := range v.sys.Binding.Fields() {
		for _, name := range v.sys.Binding.Locals(f) {
			if _, wrote := written[name]; !wrote {
				continue
			}
			if observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f)); complete {
				v.shadow.Fields[f] = shadow.Field{Observed: observed} // no version: resuming writes the pact's value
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

// closeHoldsOfSuspended closes the holds of a suspended record. They are opened again on resuming
// if they still apply. The hold of an ambiguous counter cannot be rediscovered, and stays while the
// record is out of scope: the difference would be taken for a delta.
func (s *step) closeHoldsOfSuspended(v *recordCtx) error {
	err := s.forEachRecordHold(v, func(h *Hold) error {
		if h.Code == codeCounterAmbiguous {
			if v.shadow.Scope == shadow.OutOfScope {
				return nil
			}
			delete(v.shadow.Fields, h.Field) // forces an initial sync if the record is undeleted
		}
		return s.closeHold(h.System, h.Record, h.Field)
	})
	return errors.Join(err, s.dropBrakePass(v.system, v.shadow.ID, ""), s.stopSyncing(v.system, v.shadow.ID))
}

// resumeRecordSync resumes syncing as if the record had merely not been read for a while.
func (s *step) resumeRecordSync(v *recordCtx) error {
	v.shadow.Scope, v.shadow.Matched = shadow.InScope, true
	s.markShadowDirty(v.system, v.shadow)
	v.journalField(s, "", journal.ReenteredScope, crdt.OpID{}, "")
	return s.openAbsenceHolds(v.system, v.shadow.ID)
}

// emitNullLink reports to the other members that a record is no longer synced here. It sets the
// link register to an unsealed null, which every member can read. The local key stays in the
// shadow.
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

// isNullLink reports whether a link register marks its record as out of scope.
func isNullLink(r *crdt.Register) bool {
	v, err := crdt.OpenPlain(r.Op.Value)
	return !r.IsZero() && err == nil && v.IsNull()
}

// isRecognizableOutOfScope reports whether the link register r belongs to an out-of-scope record
// that a rebuilt store can recognize when it returns: it has a correlation key, or this agent
// shared it.
func (s *step) isRecognizableOutOfScope(system string, r *crdt.Register) (bool, error) {
	if !isNullLink(r) {
		return false, nil
	}
	life, err := s.desiredRegister(r.Op.Key.Sibling(crdt.FieldLifecycle))
	return s.cfg.Systems[system].Capabilities.Correlation || s.isOwnAuthor(life.Op.Author), err
}
