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
func (t *step) updateScope(rc *recordCtx, in *intent) (bool, error) {
	matches, problem := rc.sys.Binding.InScope(rc.rec.Fields)
	switch rc.shadow.Scope {
	case shadow.DeletedElsewhere:
		life, err := t.desiredRegister(rc.key(crdt.FieldLifecycle))
		if err != nil {
			return true, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
			return true, t.saveRevisionOnly(rc)
		}
		return false, t.resumeRecordSync(rc)
	case shadow.OutOfScope:
		if problem != nil || !matches {
			return true, t.saveRevisionOnly(rc)
		}
		rc.reentered = true
		return false, errors.Join(t.resumeRecordSync(rc), t.emitLink(rc.system, rc.shadow.ID, rc.rec.Key))
	}
	if err := t.recoverWasInScope(rc); err != nil {
		return true, err
	}
	switch {
	case problem != nil || matches == rc.shadow.Matched:
		return false, nil
	case matches || rc.sys.KeepOutOfScope:
		rc.shadow.Matched = matches
		t.markShadowDirty(rc.system, rc.shadow)
		return false, nil
	case in != nil:
		return true, nil // confirm the open write first, and emit nothing meanwhile
	}
	rc.shadow.Matched = false
	return true, errors.Join(t.suspendRecordSync(rc, shadow.OutOfScope, nil), t.emitNullLink(rc))
}

// recoverWasInScope restores the Matched flag in the shadow of a rebuilt store. A record that a
// user created here and that this agent shared must have been in scope once.
func (t *step) recoverWasInScope(rc *recordCtx) error {
	if rc.shadow.Generation != 0 || rc.rec.CreatedBy.Self {
		return nil
	}
	life, err := t.desiredRegister(rc.key(crdt.FieldLifecycle))
	rc.shadow.Matched = rc.shadow.Matched || t.isOwnAuthor(life.Op.Author)
	return err
}

// saveRevisionOnly records that a suspended record was read, without capturing it.
func (t *step) saveRevisionOnly(rc *recordCtx) error {
	rc.shadow.Revision = t.reliableRevision(rc)
	t.markShadowDirty(rc.system, rc.shadow)
	return nil
}

// suspendRecordSync stops syncing a record. The shadow is kept, so that edits on both sides can be
// detected when syncing resumes. written holds the local fields that the agent has just set; they
// must not count as edits.
func (t *step) suspendRecordSync(rc *recordCtx, reason shadow.Scope, written tuple) error {
	rc.shadow.Scope, rc.shadow.Revision = reason, t.reliableRevision(rc)
	for _, f := range rc.sys.Binding.Fields() {
		for _, name := range rc.sys.Binding.Locals(f) {
			if _, wrote := written[name]; !wrote {
				continue
			}
			if observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f)); complete {
				rc.shadow.Fields[f] = shadow.Field{Observed: observed} // no version: resuming writes the pact's value
			}
		}
	}
	t.markShadowDirty(rc.system, rc.shadow)
	kind := journal.LeftScope
	if reason == shadow.DeletedElsewhere {
		kind = journal.DeletedElsewhere
	}
	rc.journalField(t, "", kind, crdt.OpID{}, "")
	return t.closeHoldsOfSuspended(rc)
}

// closeHoldsOfSuspended closes the holds of a suspended record. They are opened again on resuming
// if they still apply. The hold of an ambiguous counter cannot be rediscovered, and stays while the
// record is out of scope: the difference would be taken for a delta.
func (t *step) closeHoldsOfSuspended(rc *recordCtx) error {
	err := t.forEachRecordHold(rc, func(h *Hold) error {
		if h.Code == codeCounterAmbiguous {
			if rc.shadow.Scope == shadow.OutOfScope {
				return nil
			}
			delete(rc.shadow.Fields, h.Field) // forces an initial sync if the record is undeleted
		}
		return t.closeHold(h.System, h.Record, h.Field)
	})
	return errors.Join(err, t.dropBrakePass(rc.system, rc.shadow.ID, ""), t.stopSyncing(rc.system, rc.shadow.ID))
}

// resumeRecordSync resumes syncing as if the record had merely not been read for a while.
func (t *step) resumeRecordSync(rc *recordCtx) error {
	rc.shadow.Scope, rc.shadow.Matched = shadow.InScope, true
	t.markShadowDirty(rc.system, rc.shadow)
	rc.journalField(t, "", journal.ReenteredScope, crdt.OpID{}, "")
	return t.openAbsenceHolds(rc.system, rc.shadow.ID)
}

// emitNullLink reports to the other members that a record is no longer synced here. It sets the
// link register to an unsealed null, which every member can read. The local key stays in the
// shadow.
func (t *step) emitNullLink(rc *recordCtx) error {
	key := rc.key(crdt.LinkField(t.cfg.Site, rc.system))
	r, err := t.desiredRegister(key)
	if err != nil {
		return err
	}
	base, err := t.shadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = t.emitOp(opSpec{
		key: key, value: value.Null(), system: rc.system, base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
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
func (t *step) isRecognizableOutOfScope(system string, r *crdt.Register) (bool, error) {
	if !isNullLink(r) {
		return false, nil
	}
	life, err := t.desiredRegister(r.Op.Key.Sibling(crdt.FieldLifecycle))
	return t.cfg.Systems[system].Capabilities.Correlation || t.isOwnAuthor(life.Op.Author), err
}
