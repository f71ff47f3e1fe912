package core

import (
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// A restricted record (connectors.Record.Restricted) is not synced unless the binding
// opts in. A linked one is paused in both directions: its shadow stays as it was, and
// the partners' ops wait in the inbox. When the restriction is lifted, the edits of both
// sides merge as they do after an outage. The partners are not notified.

// codeRestricted is the code of the hold that makes such a record visible.
const codeRestricted = "record.restricted"

// isRestricted reports whether the record must stay at this site.
func (rc *recordCtx) isRestricted() bool { return rc.sys.Binding.IsRestricted(rc.rec) }

// holdRestrictedUnlinked opens a quiet hold that explains why a record in scope is not shared.
func (t *step) holdRestrictedUnlinked(rc *recordCtx) error {
	return t.openHold(Hold{
		System: rc.system, Record: t.recordID(rc.system, rc.rec.Key), Key: rc.rec.Key, Number: rc.rec.Number, Code: codeRestricted, Outgoing: true, Quiet: true,
		Message: "the record is restricted in its system, so it is not shared",
	})
}

// closeRestrictedUnlinked closes that hold if it no longer applies.
func (t *step) closeRestrictedUnlinked(rc *recordCtx) error {
	if rc.isRestricted() && !rc.rec.Deleted {
		if matches, _ := rc.sys.Binding.InScope(rc.rec.Fields); matches {
			return nil
		}
	}
	return t.closeHoldWithCode(rc.system, t.recordID(rc.system, rc.rec.Key), codeRestricted)
}

// applyRestriction pauses or resumes a linked record, and reports whether it is paused.
func (t *step) applyRestriction(rc *recordCtx) (paused bool, err error) {
	wasPaused := rc.shadow.Scope == shadow.Restricted
	switch {
	case rc.rec.Deleted && (wasPaused || rc.isRestricted() && rc.shadow.Scope == shadow.InScope):
		rc.shadow.Scope = shadow.Restricted // the deletion stays here too
		if err := t.saveRevisionOnly(rc); err != nil {
			return true, err
		}
		return true, t.closeHoldWithCode(rc.system, rc.shadow.ID, codeRestricted)
	case rc.rec.Deleted:
		return false, nil
	case rc.isRestricted():
		return true, t.pauseRestricted(rc)
	case wasPaused:
		return false, t.resumeRestricted(rc)
	}
	return false, nil
}

func (t *step) pauseRestricted(rc *recordCtx) error {
	if err := t.saveRevisionOnly(rc); err != nil {
		return err
	}
	if rc.shadow.Scope != shadow.InScope && rc.shadow.Scope != shadow.Restricted {
		return nil // it is not synced anyway, and cannot return while it is restricted
	}
	rc.shadow.Scope = shadow.Restricted
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.awaitsDriver() { // confirming a write can emit the record's current values
		if err := t.suspendIntent(rc.system, in); err != nil {
			return err
		}
	}
	old, _, err := t.loadHold(rc.system, rc.shadow.ID, "")
	if err != nil {
		return err
	}
	if old.Code == BrakeRestored.Code() {
		return nil // a later read could not detect the restore again
	}
	// Unlike the hold of a record that was never shared, this one asks for attention: the
	// partners' edits wait, and a default security level would stop every copy unnoticed.
	return t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Code: codeRestricted, Outgoing: true,
		Message: "the record is restricted in its system; nothing is sent or received " +
			"until the restriction is lifted or the binding sets share_restricted",
	})
}

func (t *step) resumeRestricted(rc *recordCtx) error {
	rc.shadow.Scope = shadow.InScope
	t.markShadowDirty(rc.system, rc.shadow)
	if err := t.resumeIntent(rc.system, rc.shadow); err != nil {
		return err
	}
	return t.closeHoldWithCode(rc.system, rc.shadow.ID, codeRestricted)
}

// pausedAsRestricted reports whether a local record is linked and paused.
func (t *step) pausedAsRestricted(system string, key connectors.Key) (bool, error) {
	id, linked, err := t.recordByKey(system, key)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	sh, err := t.loadShadow(system, id)
	return sh != nil && sh.Scope == shadow.Restricted, err
}
