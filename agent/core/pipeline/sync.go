package pipeline

import (
	"encoding/hex"
	"fmt"
	"maps"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// syncRecord syncs one read of a linked record. It confirms the agent's last write, captures local
// edits, and then applies remote changes. Confirming comes first so that the agent's own write is not
// taken for an edit, and capture precedes the next write so that no edit is overwritten.
func syncRecord(t *txn.Txn, rc *record.Context) error {
	if erased, err := erasure.Resume(t, rc.Key("")); err != nil || erased {
		return err
	}
	if err := collectCommands(t, rc); err != nil {
		return err
	}
	if ended, err := unfollowIfGone(t, rc); err != nil || ended {
		return err
	}
	if revoked, err := lifecycle.RevokeIfUpserted(t, rc); err != nil || revoked {
		return err
	}
	if usable, err := screenRead(t, rc); err != nil {
		return err
	} else if !usable {
		return withdrawIfPaused(t, rc)
	}
	if rc.Rec.Deleted {
		return lifecycle.CaptureDelete(t, rc)
	}
	if stale, err := lifecycle.MarkPresent(t, rc); err != nil || stale {
		return err
	}
	if reinserted, err := syncReinserted(t, rc); err != nil || reinserted {
		return err
	}
	if err := discardStaleShadow(t, rc); err != nil {
		return err
	}
	if err := links.WakeForeignKeys(t, rc); err != nil {
		return err
	}
	if err := refs.WakeReferrers(t, rc.System, rc.Shadow); err != nil {
		return err
	}
	if err := refs.IndexTargets(t, rc); err != nil {
		return err
	}
	before := appendStates(make([]fieldState, 0, 16), rc) // no later stage changes the binding's fields

	wasExempt := rc.Shadow.Exempt
	in, err := loadWrite(t, rc)
	if err != nil {
		return err
	}
	if rc.Unconfirmed, err = intents.UnconfirmedWrites(t, rc.System, rc.Shadow.ID); err != nil {
		return err
	}
	if wait, err := fields.Attribute(t, rc, in); err != nil {
		return err
	} else if wait {
		return waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	admission := lifecycle.AdmitLinked(t, rc, in)
	confirmed, err := confirmWrites(t, rc, in, admission.Verdict == links.Admitted)
	if err != nil {
		return err
	}
	forceCheckpoint := confirmed.needsCheckpoint || wasExempt != rc.Shadow.Exempt // the link register has that flag
	if rc.LinkDue {
		if err := emitFirstCheckpoint(t, rc); err != nil {
			return err
		}
		before = appendStates(before[:0], rc)
	}
	scope, err := lifecycle.UpdateScope(t, rc, admission, confirmed.open)
	if err != nil {
		return err
	}
	if scope == lifecycle.Excluded {
		return withdrawIfPaused(t, rc)
	}
	if waits, _, err := links.DeferSharingForKeys(t, rc); err != nil {
		return err
	} else if waits {
		return saveCheckpoint(t, rc, before, forceCheckpoint)
	}
	unsettled, err := captureLocalChanges(t, rc, confirmed)
	if err != nil {
		return err
	}
	if confirmed.open == nil { // one write at a time
		if err := applyRemoteChanges(t, rc, unsettled, scope == lifecycle.Reentered); err != nil {
			return err
		}
	}
	if err := retryIfChanged(t, rc); err != nil {
		return err
	}

	if err := fields.ReportNegative(t, rc); err != nil {
		return err
	}
	if err := reports.UpdateKept(t, rc); err != nil {
		return err
	}
	return saveCheckpoint(t, rc, before, forceCheckpoint)
}

// unfollowIfGone unlinks a follower that is deleted, or whose followed record is erased, and reports whether it did.
func unfollowIfGone(t *txn.Txn, rc *record.Context) (bool, error) {
	if !rc.Shadow.IsFollower() {
		return false, nil
	}
	if rc.Rec.Deleted {
		return true, links.Unfollow(t, rc.System, rc.Shadow, "it was deleted")
	}
	if erased, err := txn.IsErased(t, record.Key(rc.Pact, rc.Shadow.Follows.Record, "")); err != nil || !erased {
		return false, err
	}
	return true, links.Unfollow(t, rc.System, rc.Shadow, "the shared record was erased")
}

// retryIfChanged retries the refused writes of a record that has changed since they were last tried.
func retryIfChanged(t *txn.Txn, rc *record.Context) error {
	if s, err := waits.LoadHolds(t.Tx, rc.System, rc.Shadow.ID); err != nil || !s.Watched {
		return err
	}
	busy, _ := intents.WriteOpen(t.Tx, rc.System, rc.Shadow.ID)
	return waits.ReleaseIfChanged(t, rc.System, rc.Shadow.ID, fmt.Sprintln(rc.Rec.Revision, len(rc.Rec.Comments()), len(rc.Rec.Attachments()), hex.EncodeToString([]byte(model.Digest(rc.Rec.Fields)))), busy)
}

// withdrawIfPaused handles the withdrawals of a record that is restricted or no longer shared, because the
// partners still have its content.
func withdrawIfPaused(t *txn.Txn, rc *record.Context) error {
	if !rc.Shadow.State().IsPaused() || rc.Rec.Deleted || record.IsReplacedRecord(rc) || record.IsOlderThanShadow(rc) {
		return nil
	}
	if err := reports.UpdateKept(t, rc); err != nil {
		return err
	}
	return entries.WithdrawPaused(t, rc)
}

// screenRead prepares a read for comparison with the shadow, and reports whether it may be synced.
// It may not if the record is restricted, may be another record than the linked one, or was restored
// from a backup.
func screenRead(t *txn.Txn, rc *record.Context) (usable bool, err error) {
	leftover, err := shadow.DropLeftoverEntries(t.Tx, rc.System, rc.Shadow.ID)
	if err != nil {
		return false, err
	}
	if leftover { // an earlier link's entries are deleted in batches
		return false, waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	if rc.Shadow.Generation < t.Self.Generation { // recovering the shadow needs the pact's values
		if waits, err := txn.RecordLacksKey(t, rc.Pact, rc.Shadow.ID); err != nil || waits {
			return false, err
		}
	}
	record.SaveNumber(t, rc)
	if restricted, err := lifecycle.ApplyRestriction(t, rc); err != nil || restricted {
		return false, err
	}
	if err := fields.ExpandSets(t, rc, rc.Shadow.ID); err != nil {
		return false, err
	}
	if held, err := lifecycle.HoldReusedKey(t, rc); err != nil || held {
		return false, err
	}
	if err := fields.ForgetRecreatedFields(t, rc); err != nil {
		return false, err
	}
	restore, err := lifecycle.DetectRestore(t, rc)
	if err != nil {
		return false, err
	}
	rc.Released = restore == lifecycle.RestoreAccepted
	return restore != lifecycle.RestorePending, nil
}

// discardStaleShadow drops a record's field shadows, and its open field write, if they date from
// before the store was restored from a backup. A lost, a damaged and a stale store then recover in
// the same way: the record has a link but no shadow (generation 0), and each field that differs from
// the pact is decided by the record's checkpoint and the system's history.
func discardStaleShadow(t *txn.Txn, rc *record.Context) error {
	if rc.IsRebuilding() || rc.Shadow.Generation >= t.Self.Generation {
		return nil
	}
	if err := fields.ForgetStale(t, rc); err != nil {
		return err
	}
	rc.Shadow.Generation = 0
	t.MarkShadowDirty(rc.System, rc.Shadow)
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.AwaitsDriver() && !in.IsEntryWrite() && !in.AppliesDelete() {
		if err := intents.Delete(t, rc.System, in); err != nil {
			return err
		}
	}
	if err := entries.UnlinkMissingCopies(t, rc); err != nil {
		return err
	}
	return fields.ExpandSets(t, rc, rc.Shadow.ID)
}

// loadWrite returns a record's open write, which may have been suspended when it left the scope, or nil.
func loadWrite(t *txn.Txn, rc *record.Context) (*plan.Intent, error) {
	if rc.Shadow.State().IsOutOfScope() {
		if err := intents.Resume(t, rc.System, rc.Shadow); err != nil {
			return nil, err
		}
	}
	return intents.Load(t, rc.System, rc.Shadow.ID)
}

// confirmation is what a read shows about the agent's writes.
type confirmation struct {
	open            *plan.Intent // the write that stays open, or nil
	replaced        []crdt.Field // see plan.Confirm
	needsCheckpoint bool         // a completed write requires one
}

// confirmSilently is confirmWrite for a record that the gate does not admit. If confirming would send
// or write anything, the write is suspended until the record is back in scope.
func confirmSilently(t *txn.Txn, rc *record.Context, in *plan.Intent) (c confirmation, err error) {
	if in == nil || in.AwaitsDriver() {
		return confirmation{open: in}, nil
	}
	writesFields := !in.IsEntryWrite() && !in.AppliesDelete()
	suspends := rc.Shadow.State().IsOutOfScope() || writesFields && intents.CanRepeat(t, rc.System, in)
	if !suspends && writesFields {
		if suspends, err = fields.ConfirmMayEmit(t, rc, in); err != nil {
			return c, err
		}
	}
	if suspends {
		return c, intents.Suspend(t, rc.System, in)
	}
	return confirmWrite(t, rc, in)
}

// confirmWrites finds out which of the agent's writes the read shows. in is the open write, or nil.
func confirmWrites(t *txn.Txn, rc *record.Context, in *plan.Intent, admitted bool) (c confirmation, err error) {
	if !admitted {
		return confirmSilently(t, rc, in)
	}
	if in != nil && intents.CanRepeat(t, rc.System, in) {
		return confirmation{open: in}, intents.Repeat(t, rc.System, in)
	}
	replaced, err := fields.DetectLateUpdates(t, rc, in)
	if err != nil {
		return c, err
	}
	if err := fields.ReplayForgottenWrites(t, rc, in); err != nil {
		return c, err
	}
	if in == nil || in.AwaitsDriver() {
		return confirmation{open: in, replaced: replaced}, nil
	}
	needed := needsCheckpoint(rc, in)
	if c, err = confirmWrite(t, rc, in); err != nil {
		return c, err
	}
	c.replaced, c.needsCheckpoint = append(replaced, c.replaced...), needed && c.open == nil
	if in.Kind == connectors.WriteCreate && rc.IsRebuilding() { // the intent is from a backup, and other writes followed
		return c, fields.ReplayForgottenWrites(t, rc, nil)
	}
	return c, nil
}

// confirmWrite determines the outcome of a write from the record's current state.
func confirmWrite(t *txn.Txn, rc *record.Context, in *plan.Intent) (c confirmation, err error) {
	rc.LastWrite = in
	switch {
	case in.IsEntryWrite():
		c.open, err = entries.ConfirmWrite(t, rc, in)
		return c, err
	case in.AppliesDelete():
		c.open, err = lifecycle.ConfirmDeleteWrite(t, rc, in)
		return c, err
	case in.MayExist:
		return c, intents.Delete(t, rc.System, in)
	case in.Kind == connectors.WriteCreate:
		if err := lifecycle.SwapLateCreate(t, rc, in); err != nil {
			return c, err
		}
	}
	if c.replaced, err = fields.Confirm(t, rc, in); err != nil {
		return c, err
	}
	if in.Kind == connectors.WriteCreate {
		t.AddEffect(effect.Notice{Kind: effect.NoticeCreated, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID})
		rc.JournalField(t, "", journal.Created, crdt.OpID{}, "")
	} else {
		t.AddEffect(effect.Notice{Kind: effect.NoticeUpdated, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID})
	}
	return c, intents.Delete(t, rc.System, in)
}

// captureLocalChanges emits ops for the local edits of fields and entries, and advances the shadow to this
// read.
func captureLocalChanges(t *txn.Txn, rc *record.Context, confirmed confirmation) (unsettled plan.Unsettled, err error) {
	open := confirmed.open
	if err := lifecycle.CaptureUndelete(t, rc, open); err != nil {
		return unsettled, err
	}
	if err := fields.Rebind(t, rc, open); err != nil {
		return unsettled, err
	}
	if err := reports.UpdateNumber(t, rc); err != nil {
		return unsettled, err
	}
	if unsettled, err = fields.Capture(t, rc, open, confirmed.replaced); err != nil {
		return unsettled, err
	}
	if err := fields.DiscardSkippedEdits(t, rc, open); err != nil {
		return unsettled, err
	}
	if err := entries.Capture(t, rc, open); err != nil {
		return unsettled, err
	}
	// This follows the edits, so that no new copy gets a value that was replaced while the record was not shared.
	if err := record.SetUnshared(t, rc.System, rc.Key(""), false); err != nil {
		return unsettled, err
	}
	if err := record.ExpireUnconfirmed(t, rc); err != nil {
		return unsettled, err
	}
	sh := rc.Shadow
	sh.Revision, sh.HistoryID = record.ReliableRevision(t, rc), plan.LastMark(rc.Rec.History)
	sh.Created, sh.Updated = model.Millis(rc.Rec.Created), model.Millis(rc.Rec.Updated)
	sh.Generation, sh.Partial = t.Self.Generation, record.LacksSyncedField(rc)
	t.MarkShadowDirty(rc.System, sh)
	return unsettled, nil
}

// applyRemoteChanges brings a local record in line with its registers, by starting at most one
// write. reentered is set if the record came back into scope with this read.
func applyRemoteChanges(t *txn.Txn, rc *record.Context, unsettled plan.Unsettled, reentered bool) error {
	if started, err := entries.RemoveDuplicateEntry(t, rc); err != nil || started {
		return err
	}
	if !rc.Shadow.IsFollower() { // which no delete reaches, and which has no edits that could conflict
		if live, err := lifecycle.Reconcile(t, rc, reentered, len(unsettled.Debounced) > 0); err != nil || !live {
			return err
		}
		if err := fields.ResolveConflicts(t, rc); err != nil {
			return err
		}
	}
	if started, err := entries.WriteEntriesFirst(t, rc, len(unsettled.Reverts) > 0); err != nil || started {
		return err
	}
	if outdated, err := writeFields(t, rc, unsettled); err != nil || outdated {
		return err
	}
	return entries.Reconcile(t, rc)
}

// writeFields adopts the versions that the record already has, and starts or schedules one update
// for the other fields. It reports whether there were any.
func writeFields(t *txn.Txn, rc *record.Context, unsettled plan.Unsettled) (outdated bool, err error) {
	var deferred []crdt.Field
	for _, f := range rc.Sys.Binding.Fields() {
		if waits, err := links.DeferWriteForKeys(t, rc, f); err != nil {
			return false, err
		} else if waits {
			deferred = append(deferred, f)
		}
	}
	planned, err := fields.Update(t, rc, unsettled, deferred)
	if err != nil || planned.Len() == 0 {
		return false, err
	}
	in := &plan.Intent{
		Kind: connectors.WriteUpdate, Record: rc.Shadow.ID, Key: rc.Rec.Key,
		Revision: rc.Rec.Revision, Mark: plan.LastMark(rc.Rec.History), Fields: planned,
	}
	if fields.SeparateDeltas(rc, in) {
		return true, intents.StartDeltas(t, rc.System, rc.Attempts, in)
	}
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: rc.Rec.Key, Fields: model.Tuple{}, Redact: reports.Conceals(rc, in)}
	for _, field := range in.Fields.All() {
		maps.Copy(w.Fields, field.Writes)
	}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	wholeSet, wholeNumber := fields.CollapseSets(rc, &w), fields.ConvertToDeltas(rc, &w)
	if (wholeSet || wholeNumber) && w.IfRevision == "" { // without a revision, replacing a set or counter could lose an edit
		return true, waits.RetryLater(t, rc.System, model.KeyItem(rc.Rec.Key), rc.Attempts, 0)
	}
	return true, intents.StartUnguardedWrite(t, rc.System, rc.Attempts, in, w, fields.UnguardedFields(rc, &w))
}
