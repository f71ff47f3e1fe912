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
func (v *recordCtx) isRestricted() bool { return v.sys.Binding.IsRestricted(v.rec) }

// holdRestrictedUnlinked opens a quiet hold that explains why a record in scope is not shared.
func (s *step) holdRestrictedUnlinked(v *recordCtx) error {
	return s.openHold(Hold{
		System: v.system, Record: s.recordID(v.system, v.rec.Key), Key: v.rec.Key, Number: v.rec.Number, Code: codeRestricted, Outgoing: true, Quiet: true,
		Message: "the record is restricted in its system, so it is not shared",
	})
}

// closeRestrictedUnlinked closes that hold if it no longer applies.
func (s *step) closeRestrictedUnlinked(v *recordCtx) error {
	if v.isRestricted() && !v.rec.Deleted {
		if matches, _ := v.sys.Binding.InScope(v.rec.Fields); matches {
			return nil
		}
	}
	return s.closeHoldWithCode(v.system, s.recordID(v.system, v.rec.Key), codeRestricted)
}

// applyRestriction pauses or resumes a linked record, and reports whether it is paused.
func (s *step) applyRestriction(v *recordCtx) (paused bool, err error) {
	wasPaused := v.shadow.Scope == shadow.Restricted
	switch {
	case v.rec.Deleted && (wasPaused || v.isRestricted() && v.shadow.Scope == shadow.InScope):
		v.shadow.Scope = shadow.Restricted // the deletion stays here too
		if err := s.saveRevisionOnly(v); err != nil {
			return true, err
		}
		return true, s.closeHoldWithCode(v.system, v.shadow.ID, codeRestricted)
	case v.rec.Deleted:
		return false, nil
	case v.isRestricted():
		return true, s.pauseRestricted(v)
	case wasPaused:
		return false, s.resumeRestricted(v)
	}
	return false, nil
}

func (s *step) pauseRestricted(v *recordCtx) error {
	if err := s.saveRevisionOnly(v); err != nil {
		return err
	}
	if v.shadow.Scope != shadow.InScope && v.shadow.Scope != shadow.Restricted {
		return nil // it is not synced anyway, and cannot return while it is restricted
	}
	v.shadow.Scope = shadow.Restricted
	in, err := s.loadIntent(v.system, v.shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.awaitsDriver() { // confirming a write can emit the record's current values
		if err := s.suspendIntent(v.system, in); err != nil {
			return err
		}
	}
	old, _, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil {
		return err
	}
	if old.Code == BrakeRestored.Code() {
		return nil // a later read could not detect the restore again
	}
	// Unlike the hold of a record that was never shared, this one asks for attention: the
	// partners' edits wait, and a default security level would stop every copy unnoticed.
	return s.openHold(Hold{
		System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeRestricted, Outgoing: true,
		Message: "the record is restricted in its system; nothing is sent or received " +
			"until the restriction is lifted or the binding sets share_restricted",
	})
}

func (s *step) resumeRestricted(v *recordCtx) error {
	v.shadow.Scope = shadow.InScope
	s.markShadowDirty(v.system, v.shadow)
	if err := s.resumeIntent(v.system, v.shadow); err != nil {
		return err
	}
	return s.closeHoldWithCode(v.system, v.shadow.ID, codeRestricted)
}

// pausedAsRestricted reports whether a local record is linked and paused.
func (s *step) pausedAsRestricted(system string, key connectors.Key) (bool, error) {
	id, linked, err := s.recordByKey(system, key)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	sh, err := s.loadShadow(system, id)
	return sh != nil && sh.Scope == shadow.Restricted, err
}
