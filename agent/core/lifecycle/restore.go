package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// A RestoreResult is the outcome of [DetectRestore].
type RestoreResult uint8

// The values of RestoreResult.
const (
	RestoreNone     RestoreResult = iota // the read can be synced as usual
	RestorePending                       // the read must not be synced: the record is held, or is read again
	RestoreAccepted                      // an operator accepted the older state, which counts as an edit
)

// DetectRestore holds a record that is in an older state than at the last read, as after its system
// was restored from a backup. The old values are not edits, and a write would be based on state that
// no longer exists. The hold closes by itself if the record matches its shadow again, as it does
// after a stale read from a replica. In a table that was just restored, any difference counts as an
// older state. Paused records are not checked.
func DetectRestore(t *txn.Txn, rc *record.Context) (RestoreResult, error) {
	if rc.Shadow.State().IsPaused() {
		return RestoreNone, nil
	}
	if record.IsReplacedRecord(rc) {
		message := "this key now belongs to a different record; nothing is sent or received"
		if advice := rc.Sys.Capabilities.ReplacedAdvice; advice != "" {
			message += "; " + advice
		}
		return RestorePending, waits.OpenHold(t, rc.OutgoingHold(model.CodeReplaced, message))
	}
	if rc.Sys.Capabilities.PermanentKeys { // the hold may be older than that setting
		if err := waits.CloseHoldWithCode(t, rc.System, rc.Shadow.ID, model.CodeReplaced); err != nil {
			return RestoreNone, err
		}
	}
	h, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil {
		return RestoreNone, err
	}
	held := h.Code == model.BrakeRestored.Code() || h.Code == model.CodeReplaced
	checking, err := waits.IsCheckingRestore(t, rc.System)
	if err != nil {
		return RestoreNone, err
	}
	if !held && !checking && !record.IsOlderThanShadow(rc) {
		if released, err := hasRestorePass(t, rc); err != nil || !released {
			return RestoreNone, err
		}
	}
	differ, err := differsFromSynced(t, rc)
	if err != nil {
		return RestoreNone, err
	}
	if !differ {
		return RestoreNone, clearRestoreState(t, rc, held)
	}
	skipped, err := waits.IsSkipped(t.Tx, &h)
	if err != nil {
		return RestoreNone, err
	}
	if !held || !skipped {
		return applyRestoreBrake(t, rc, held)
	}
	if rc.Sys.Capabilities.Table && rc.Rec.Deleted {
		return RestorePending, recreateRow(t, rc.System, rc.Shadow)
	}
	if more, err := discardRestoredState(t, rc); err != nil || more {
		return RestorePending, err
	}
	return RestoreNone, nil
}

// differsFromSynced reports whether a record that may have been restored has anything to send.
func differsFromSynced(t *txn.Txn, rc *record.Context) (bool, error) {
	if rc.Sys.Capabilities.Table {
		return rowDiffers(t, rc)
	}
	differ, err := entries.CollectionsDiffer(t, rc)
	return differ || rc.Rec.Deleted || record.DiffersFromShadow(rc), err
}

// rowDiffers is differsFromSynced for a table, in which a restore also brings deleted rows back. All its rows are
// checked, including those that the agent is writing or deleting.
func rowDiffers(t *txn.Txn, rc *record.Context) (bool, error) {
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	deleted := !life.IsZero() && IsDeleted(&life)
	if rc.Shadow.State().IsDetached() {
		return deleted && !rc.Rec.Deleted, nil
	}
	if rc.Rec.Deleted {
		return !deleted, nil
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return false, err
	}
	if deleted && in != nil && in.Kind == connectors.WriteDelete && in.State == plan.IntentDone && in.Revision != rc.Rec.Revision {
		return true, nil // the row is back before a read has confirmed its delete
	}
	return slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool { return fieldDiffers(rc, in, f) }), nil
}

// fieldDiffers reports whether a field has a value that neither its shadow nor the open write in, if any, explains.
func fieldDiffers(rc *record.Context, in *plan.Intent, f crdt.Field) bool {
	old, locals := rc.Shadow.Fields.Get(f).Observed, rc.Sys.Binding.Locals(f)
	if old == "" || !model.HasAll(rc.Rec.Fields, locals) {
		return false
	}
	changed := !old.Matches(rc.Rec.Fields, locals)
	if in == nil || !in.Fields.Has(f) {
		return changed
	}
	if len(model.ChangedValues(in.Fields.Get(f).Writes, rc.Rec.Fields)) == 0 {
		return false
	}
	if in.State == plan.IntentDone { // the table may have stored the value in another form
		return in.Receipt.Revision != rc.Rec.Revision
	}
	return changed
}

// forgetWrites drops the open and the suspended write of a record, because they concern a state that is gone. If
// a write is in flight, it schedules another read instead and reports true.
func forgetWrites(t *txn.Txn, system string, sh *shadow.Record) (waiting bool, err error) {
	in, err := intents.Load(t, system, sh.ID)
	if err != nil {
		return false, err
	}
	if in != nil {
		if in.AwaitsDriver() {
			return true, waits.EnqueueSoon(t, system, model.KeyItem(sh.Key))
		}
		if err := intents.Delete(t, system, in); err != nil {
			return false, err
		}
	}
	// A suspended delete would be resumed later, and make the restored row look like a new one with the same key.
	return false, intents.DropSuspended(t, system, sh.ID)
}

// recreateRow ends the link of a row that a restore or an accident has removed, so that it is created again.
func recreateRow(t *txn.Txn, system string, sh *shadow.Record) error {
	if waits, err := forgetWrites(t, system, sh); err != nil || waits {
		return err
	}
	if err := waits.DropTombstone(t, system, sh.Key); err != nil {
		return err
	}
	if err := links.Revoke(t, system, sh); err != nil {
		return err
	}
	return waits.EnqueueNow(t, system, model.RecordItem(sh.ID))
}

// applyRestoreBrake holds a restored record, or accepts its state if an operator released it. held
// is set if the record has the hold already.
func applyRestoreBrake(t *txn.Txn, rc *record.Context, held bool) (RestoreResult, error) {
	pass, err := waits.DecisionOn(t.Tx, &model.Hold{System: rc.System, Record: rc.Shadow.ID})
	released := pass.Kind == model.Approved
	if err != nil {
		return RestorePending, err
	}
	stopped, err := waits.ApplyBrake(t, model.BrakeRestored,
		rc.OutgoingHold("", "the system shows an older state of this record than before, as after a restored backup"))
	switch {
	case err != nil || stopped && held:
		return RestorePending, err
	case stopped: // read again, in case this read was only stale
		stale := max(rc.Sys.Capabilities.MaxStaleness, model.MinRetryDelay)
		return RestorePending, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), t.Now+stale.Milliseconds())
	}
	more, err := entries.RelinkEntries(t, rc, false)
	switch {
	case err != nil:
		return RestorePending, err
	case more && released: // keep the pass for the next batch
		return RestorePending, waits.Decide(t, rc.System, rc.Shadow.ID, pass)
	case more:
		return RestorePending, nil
	}
	rc.Shadow.HistoryID = plan.LastMark(rc.Rec.History)
	return RestoreAccepted, nil
}

// hasRestorePass reports whether an operator released a restored record. A later edit may hide the
// signs of the restore.
func hasRestorePass(t *txn.Txn, rc *record.Context) (bool, error) {
	p, err := waits.DecisionOn(t.Tx, &model.Hold{System: rc.System, Record: rc.Shadow.ID})
	return p.Kind == model.Approved && p.Code == model.BrakeRestored.Code(), err
}

// clearRestoreState closes the hold, or consumes the pass, of a restored record that matches its
// shadow.
func clearRestoreState(t *txn.Txn, rc *record.Context, held bool) error {
	if held {
		return waits.CloseHold(t, rc.System, rc.Shadow.ID, "")
	}
	_, err := waits.UsePass(t, model.BrakeRestored, &model.Hold{System: rc.System, Record: rc.Shadow.ID, Outgoing: true, Code: model.BrakeRestored.Code()})
	return err
}

// discardRestoredState resets the shadow of a restored record so that the pact's values overwrite
// the local ones. more reports that this takes another read, because a write is in flight or
// entries.RelinkEntries needs another batch.
func discardRestoredState(t *txn.Txn, rc *record.Context) (more bool, err error) {
	if waits, err := forgetWrites(t, rc.System, rc.Shadow); err != nil || waits {
		return waits, err
	}
	if more, err := entries.RelinkEntries(t, rc, true); err != nil || more {
		return more, err
	}
	if rc.Sys.Capabilities.Table && rc.Shadow.State().IsDetached() { // the pact's delete then applies again
		if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnLocalUndelete); err != nil {
			return false, err
		}
	}
	if err := fields.DiscardLocal(t, rc); err != nil {
		return false, err
	}
	rc.Shadow.HistoryID = plan.LastMark(rc.Rec.History)
	return false, waits.CloseHold(t, rc.System, rc.Shadow.ID, "")
}

// HoldReusedKey holds a linked record whose connectors.Record.KeySpace has changed, which means
// that its key may name another record now. It does not if the natural key, all mapped fields or most other
// records are unchanged, unless items are missing. It reports whether the record is held.
func HoldReusedKey(t *txn.Txn, rc *record.Context) (bool, error) {
	h, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil {
		return false, err
	}
	held := h.Code == model.CodeKeyReused
	if rc.Rec.Deleted {
		return held, nil // the deleted record may be the other one
	}
	checking, err := waits.IsCheckingRestore(t, rc.System) // DetectRestore then holds a changed record
	if err != nil {
		return false, err
	}
	changed := !checking && rc.Shadow.KeySpace != "" && rc.Rec.KeySpace != "" && rc.Shadow.KeySpace != rc.Rec.KeySpace
	if changed && lostItems(rc) {
		return true, waits.OpenHold(t, rc.OutgoingHold(model.CodeKeyReused, "a table was truncated or rebuilt, and this record has fewer items now; "+
			"load them again, or run entente holds retry to remove them everywhere, or entente record unlink if it is another record"))
	}
	if changed && !rc.Rec.KeysKept && !sameNaturalKey(rc) && record.DiffersFromShadow(rc) {
		return true, waits.OpenHold(t, rc.OutgoingHold(model.CodeKeyReused, "this key may have been reused, as after a table was truncated, and it has other values now; "+
			"run entente holds retry if it is the same record, or else entente record unlink"))
	}
	if rc.Shadow.KeySpace != rc.Rec.KeySpace {
		rc.Shadow.KeySpace = rc.Rec.KeySpace
		t.MarkShadowDirty(rc.System, rc.Shadow)
	}
	if held {
		return false, waits.CloseHold(t, rc.System, rc.Shadow.ID, "")
	}
	return false, nil
}

// lostItems reports whether a field of the record has fewer items than its shadow.
func lostItems(rc *record.Context) bool {
	return slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool {
		field, ok := rc.Pact.Field(f)
		return ok && field.Type == pact.TypeItems && slices.ContainsFunc(rc.Sys.Binding.Locals(f), func(local string) bool {
			items, read := rc.Rec.Fields[local]
			return read && items.Len() < rc.Shadow.Fields.Get(f).Observed.Get(local).Len()
		})
	})
}

// sameNaturalKey reports whether the pact has a natural key and the record has the same one as its
// shadow.
func sameNaturalKey(rc *record.Context) bool {
	return len(rc.Pact.Key) > 0 && !slices.ContainsFunc(rc.Pact.Key, func(f crdt.Field) bool {
		observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
		return !complete || !rc.Shadow.Fields.Get(f).Observed.Equal(observed)
	})
}
