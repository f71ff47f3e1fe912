package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// A restricted record (connectors.Record.Restricted) is not synced unless the binding
// opts in. A linked one is paused in both directions: its shadow stays as it was, and
// the partners' ops wait in the inbox. When the restriction is lifted, the edits of both
// sides merge as they do after an outage. The partners learn only that they must create no further copy.

// HoldRestrictedUnlinked opens a quiet hold that explains why a record in scope is not shared.
func HoldRestrictedUnlinked(t *txn.Txn, rc *record.Context) error {
	id := t.RecordID(rc.System, rc.Rec.Key)
	old, _, err := waits.LoadHold(t, rc.System, id, "")
	if err != nil {
		return err
	}
	if old.Code != model.CodeRestricted {
		t.AddEffect(effect.Notice{Kind: effect.NoticeRestricted, System: rc.System, Record: id, Code: model.CodeRestricted})
	}
	return waits.OpenHold(t, model.Hold{
		System: rc.System, Record: id, Key: rc.Rec.Key, Number: rc.Rec.Number, Code: model.CodeRestricted, Outgoing: true, Quiet: true,
		Message: "the record is restricted in its system, so it is not shared",
	})
}

// CloseRestrictedUnlinked closes the hold of [HoldRestrictedUnlinked] if it no longer applies.
func CloseRestrictedUnlinked(t *txn.Txn, rc *record.Context) error {
	if rc.IsRestricted() && !rc.Rec.Deleted && links.Admit(rc, links.Claim{}).Verdict == links.Restricted {
		return nil
	}
	return waits.CloseHoldWithCode(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), model.CodeRestricted)
}

// ApplyRestriction pauses a linked record that is restricted, or resumes one that no longer is. It
// reports whether the restriction forbids syncing this read.
func ApplyRestriction(t *txn.Txn, rc *record.Context) (restricted bool, err error) {
	state := rc.Shadow.State()
	switch {
	case !rc.IsRestricted() && !state.IsRestricted():
		return false, nil
	case state.IsPaused() && !state.IsRestricted(): // it is not synced anyway, and cannot resume while it is restricted
		if !rc.Rec.Deleted {
			record.SaveRevisionOnly(t, rc)
		}
		return !rc.Rec.Deleted, nil
	case !rc.IsRestricted() && !rc.Rec.Deleted:
		return false, resumeRestricted(t, rc)
	}
	return true, pauseRestricted(t, rc)
}

func pauseRestricted(t *txn.Txn, rc *record.Context) error {
	record.SaveRevisionOnly(t, rc)
	if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnRestricted); err != nil {
		return err
	}
	if rc.Rec.Deleted { // the deletion is not sent either
		return closeRecordHold(t, rc, model.CodeRestricted)
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.AwaitsDriver() { // confirming a write can emit the record's current values
		if err := intents.Suspend(t, rc.System, in); err != nil {
			return err
		}
	}
	old, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil {
		return err
	}
	if old.Code == model.BrakeRestored.Code() {
		return nil // a later read could not detect the restore again
	}
	// Unlike the hold of a record that was never shared, this one alerts, because the partners'
	// edits wait. A system that restricts new records by default would otherwise stop every copy
	// unnoticed.
	return waits.OpenHold(t, rc.OutgoingHold(model.CodeRestricted, "the record is restricted in its system; nothing is sent or received "+
		"until the restriction is lifted or the binding sets share_restricted"))
}

func resumeRestricted(t *txn.Txn, rc *record.Context) error {
	if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnUnrestricted); err != nil {
		return err
	}
	if err := intents.Resume(t, rc.System, rc.Shadow); err != nil {
		return err
	}
	return closeRecordHold(t, rc, model.CodeRestricted)
}
