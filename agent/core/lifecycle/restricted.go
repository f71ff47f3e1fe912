package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// HoldRestrictedUnlinked opens a quiet hold that explains why a record in scope is not shared.
func HoldRestrictedUnlinked(t *txn.Txn, rc *record.Context) error {
	return holds.Open(t, holds.Hold{
		System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number, Code: holds.CodeRestricted, Outgoing: true, Quiet: true,
		Message: "the record is restricted in its system, so it is not shared",
	})
}

// CloseRestrictedUnlinked closes that hold if it no longer applies.
func CloseRestrictedUnlinked(t *txn.Txn, rc *record.Context) error {
	if rc.IsRestricted() && !rc.Rec.Deleted {
		if matches, _ := rc.Sys.Binding.InScope(rc.Rec.Fields); matches {
			return nil
		}
	}
	return holds.CloseWithCode(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), holds.CodeRestricted)
}

// ApplyRestriction pauses or resumes a linked record, and reports whether it is paused.
func ApplyRestriction(t *txn.Txn, rc *record.Context) (paused bool, err error) {
	wasPaused := rc.Shadow.Scope == shadow.Restricted
	switch {
	case rc.Rec.Deleted && (wasPaused || rc.IsRestricted() && rc.Shadow.Scope == shadow.InScope):
		rc.Shadow.Scope = shadow.Restricted // the deletion stays here too
		if err := record.SaveRevisionOnly(t, rc); err != nil {
			return true, err
		}
		return true, holds.CloseWithCode(t, rc.System, rc.Shadow.ID, holds.CodeRestricted)
	case rc.Rec.Deleted:
		return false, nil
	case rc.IsRestricted():
		return true, pauseRestricted(t, rc)
	case wasPaused:
		return false, resumeRestricted(t, rc)
	}
	return false, nil
}

func pauseRestricted(t *txn.Txn, rc *record.Context) error {
	if err := record.SaveRevisionOnly(t, rc); err != nil {
		return err
	}
	if rc.Shadow.Scope != shadow.InScope && rc.Shadow.Scope != shadow.Restricted {
		return nil // it is not synced anyway, and cannot return while it is restricted
	}
	rc.Shadow.Scope = shadow.Restricted
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.AwaitsDriver() { // confirming a write can emit the record's current values
		if err := intents.Suspend(t, rc.System, in); err != nil {
			return err
		}
	}
	old, _, err := holds.Load(t, rc.System, rc.Shadow.ID, "")
	if err != nil {
		return err
	}
	if old.Code == model.BrakeRestored.Code() {
		return nil // a later read could not detect the restore again
	}
	// Unlike the hold of a record that was never shared, this one asks for attention: the
	// partners' edits wait, and a default security level would stop every copy unnoticed.
	return holds.Open(t, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: holds.CodeRestricted, Outgoing: true,
		Message: "the record is restricted in its system; nothing is sent or received " +
			"until the restriction is lifted or the binding sets share_restricted",
	})
}

func resumeRestricted(t *txn.Txn, rc *record.Context) error {
	rc.Shadow.Scope = shadow.InScope
	t.MarkShadowDirty(rc.System, rc.Shadow)
	if err := intents.Resume(t, rc.System, rc.Shadow); err != nil {
		return err
	}
	return holds.CloseWithCode(t, rc.System, rc.Shadow.ID, holds.CodeRestricted)
}
