package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// CaptureDelete handles a record that the system reports as deleted. It emits the delete if the
// pact and the binding permit that, and opens a hold otherwise.
func CaptureDelete(t *txn.Txn, rc *record.Context) error {
	if err := adoptCreatedValues(t, rc); err != nil {
		return err
	}
	if err := cleanUpAfterDelete(t, rc); err != nil {
		return err
	}
	if rc.Shadow.State() != shadow.Synced {
		return nil
	}
	rc.Shadow.Updated, rc.Shadow.Revision = model.Millis(rc.Rec.Updated), rc.Rec.Revision
	t.MarkShadowDirty(rc.System, rc.Shadow)
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	newKey, moved, err := links.FindReplacement(t, rc.System, rc.Pact, rc.Shadow.ID)
	if err != nil {
		return err
	}
	if moved {
		if err := detach(t, rc, model.CodeMaybeMoved); err != nil {
			return err
		}
		return waits.EnqueueNow(t, rc.System, model.KeyItem(newKey))
	}
	if IsDeleted(&life) {
		if err := detach(t, rc, model.BrakeDeleteOut.Code(), model.CodeMaybeMoved, model.CodeDeletedElsewhere, model.CodeReferenced); err != nil {
			return err
		}
		return waits.DropPass(t, rc.System, rc.Shadow.ID, "")
	}
	sends, err := rc.SendsDelete(t)
	if err != nil {
		return err
	}
	if held, err := holdDelete(t, rc, &life, sends); err != nil || held {
		return err
	}
	if err := detach(t, rc); err != nil {
		return err
	}
	if sends {
		return emitDelete(t, rc, &life)
	}
	if !rc.Sys.KeepsDeletes { // otherwise not even that leaves the system
		if err := links.ReportAbsent(t, rc.System, rc.Shadow.ID); err != nil {
			return err
		}
	}
	return waits.OpenHold(t, rc.OutgoingHold(model.CodeDeletedHere,
		"the record was deleted here, but the deletion is not synced; the other systems keep it"))
}

// IsDeleted reports whether a lifecycle register marks its record as deleted. An unreadable value
// counts as deleted.
func IsDeleted(life *crdt.Register) bool {
	l, err := crdt.DecodeLifecycle(life.Op.Value)
	return err != nil || l.Deleted
}

// detach marks the local record as deleted in its shadow, and closes the record's hold if it has
// one of the codes.
func detach(t *txn.Txn, rc *record.Context, codes ...string) error {
	if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnLocalDelete); err != nil {
		return err
	}
	if err := refs.CloseHolds(t, rc.System, rc.Shadow.ID); err != nil {
		return err
	}
	return closeRecordHold(t, rc, codes...)
}

// closeRecordHold closes the hold of the whole record if it has one of the codes.
func closeRecordHold(t *txn.Txn, rc *record.Context, codes ...string) error {
	h, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil || !slices.Contains(codes, h.Code) {
		return err
	}
	return waits.CloseHold(t, rc.System, rc.Shadow.ID, "")
}

// holdDelete opens a hold if a local deletion must not be processed yet, and reports whether it did.
func holdDelete(t *txn.Txn, rc *record.Context, life *crdt.Register, sends bool) (bool, error) {
	if held, err := holdLateDelete(t, rc); err != nil || held || !sends {
		return held, err
	}
	if held, err := deferDeleteIfMoving(t, rc); err != nil || held {
		return held, err
	}
	if rc.Released && rc.Sys.Capabilities.Table { // an operator has approved it
		return false, nil
	}
	h := rc.OutgoingHold("", "more records were deleted here within an hour than the brake allows")
	h.Version = life.Op.ID()
	return waits.ApplyBrake(t, model.BrakeDeleteOut, h)
}

// emitDelete emits a record's delete, with the version of each field that the system had.
func emitDelete(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	seen, err := fields.SeenVersions(t, rc)
	if err != nil {
		return err
	}
	_, err = record.Overwrite(t, life, record.OpSpec{
		Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(), System: rc.System,
		Ahead: rc.ClockAhead, When: plan.EditTime{At: rc.Rec.Updated, Class: crdt.EvidenceCommit},
	})
	return err
}

// adoptCreatedValues fills the shadow of a record that was deleted before the agent's create was read
// back. The user who deleted it saw the versions that the create wrote.
func adoptCreatedValues(t *txn.Txn, rc *record.Context) error {
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil || in == nil || in.Kind != connectors.WriteCreate || in.MayExist {
		return err
	}
	return fields.AdoptCreated(t, rc, in)
}

// cleanUpAfterDelete closes the intent of a deleted record, which cannot be read back, and the
// holds that the delete makes obsolete.
func cleanUpAfterDelete(t *txn.Txn, rc *record.Context) error {
	if err := links.StopSyncing(t, rc.System, rc.Shadow.ID); err != nil {
		return err
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err == nil && in != nil && !in.AwaitsDriver() {
		if len(rc.Pact.Key) > 0 { // it may have moved
			err = intents.Suspend(t, rc.System, in)
		} else {
			err = intents.Delete(t, rc.System, in)
		}
	}
	if err != nil {
		return err
	}
	return closeRecordHold(t, rc, model.CodeNotFound, model.CodeDenied, model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeMatchFailed)
}

// holdLateDelete holds a local deletion that an unconfirmed delete of the agent may have caused.
// Another site may have restored the record since, and sending the deletion would undo that.
func holdLateDelete(t *txn.Txn, rc *record.Context) (held bool, err error) {
	writes, err := intents.UnconfirmedWrites(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return false, err
	}
	suspect := slices.ContainsFunc(writes, func(in *plan.Intent) bool {
		return in.Kind == connectors.WriteDelete && !record.UnconfirmedExpired(t, rc, in)
	})
	return waits.HoldUnrecognized(t, model.Hold{
		System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key,
		Message: "the record was deleted here, possibly by an earlier delete of the agent that timed out; the deletion is not sent",
	}, suspect)
}

// A record that moves within its system is deleted under one local key and appears under another.
// Other sites may delete their copies when they receive a delete. So if the pact has a natural key,
// a delete is emitted only after processing a listing that started at least
// Capabilities.MaxStaleness later.

// deferDeleteIfMoving reports whether a deleted record may still appear under another key. If so,
// it holds the delete and schedules another read.
func deferDeleteIfMoving(t *txn.Txn, rc *record.Context) (bool, error) {
	if len(rc.Pact.Key) == 0 || rc.Pact.PrimaryKey { // a row's local key is its primary key
		return false, nil
	}
	h, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil || h.Code == model.BrakeDeleteOut.Code() { // the wait is already over
		return false, err
	}
	stale := max(rc.Sys.Capabilities.MaxStaleness, model.MinAmbiguousWait)
	if h.Code != model.CodeMaybeMoved || h.SinceMillis > t.Now { // not waiting yet, or the clock stepped back
		if err := closeRecordHold(t, rc, model.CodeMaybeMoved); err != nil { // restarts the wait
			return false, err
		}
		h = rc.OutgoingHold(model.CodeMaybeMoved, "the record was deleted here; the deletion is sent unless the next listing shows the record under another key")
		h.Quiet = true
		if err := waits.OpenHold(t, h); err != nil {
			return false, err
		}
		return true, waits.RetryLater(t, rc.System, model.KeyItem(rc.Shadow.Key), 0, stale)
	}
	done, err := waits.PollListingProcessed(t, rc.System, h.SinceMillis+stale.Milliseconds())
	if err != nil {
		return false, err
	}
	if !done {
		return true, waits.RetryLater(t, rc.System, model.KeyItem(rc.Shadow.Key), rc.Attempts, 0)
	}
	return false, waits.CloseHold(t, rc.System, rc.Shadow.ID, "")
}

// SkipLocalDelete keeps the held deletion h from being sent, at an operator's request. The record
// stays live in the pact. A table that receives rows gets it back; in any other system it is no longer synced.
func SkipLocalDelete(t *txn.Txn, h *model.Hold) error {
	sh, err := t.LoadShadow(h.System, h.Record)
	if err != nil {
		return err
	}
	if err := waits.CloseHold(t, h.System, h.Record, h.Field); err != nil {
		return err
	}
	if sh == nil {
		return nil
	}
	if sys := t.Config.Systems[h.System]; sys.Capabilities.Table && !sys.LinkOnly && slices.ContainsFunc(sys.Binding.Fields(), sys.Binding.Receives) {
		return recreateRow(t, h.System, sh)
	}
	if err := record.Transition(t, h.System, sh, shadow.OnDeleteSkipped); err != nil {
		return err
	}
	return links.ReportAbsent(t, h.System, sh.ID)
}

// CaptureUndelete marks a record as live again if this agent sent its delete and the local record is
// back. It must precede the capture of edits, because the hub treats an edit of a deleted record as a
// conflict. in is the open write, or nil.
func CaptureUndelete(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	if rc.Shadow.State() != shadow.Detached || in != nil && in.AppliesDelete() { // the read may predate that write
		return nil
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	l, invalid := crdt.DecodeLifecycle(life.Op.Value)
	if invalid != nil || !l.Deleted || !t.IsOwnAuthor(life.Op.Author) || rc.Pact.CheckFeedOp(&life.Op) != "" {
		return nil
	}
	if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnLocalUndelete); err != nil {
		return err
	}
	return EmitUndelete(t, rc, &life)
}

// MarkPresent withdraws the absence report and closes the holds of a record that was missing or
// deleted and can be read again. stale reports that the read predates the record's deletion, and
// must be ignored. Otherwise a detached record was restored by a user, and [CaptureUndelete] or
// [Reconcile] reattaches it.
func MarkPresent(t *txn.Txn, rc *record.Context) (stale bool, err error) {
	detached, updated := rc.Shadow.State().IsDetached(), model.Millis(rc.Rec.Updated)
	stale = detached && updated != 0 && updated < rc.Shadow.Updated
	if !stale {
		if err := links.ReportPresent(t, rc); err != nil {
			return false, err
		}
	}
	h, held, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, "")
	if err != nil || !held && !detached {
		return false, err
	}
	if err := intents.Resume(t, rc.System, rc.Shadow); err != nil {
		return false, err
	}
	if err := closeRecordHold(t, rc, model.CodeMaybeMoved, model.CodeNotFound, model.CodeMergedHere, model.CodeDenied,
		model.CodeDeletedHere, model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeUnrecognized, model.BrakeDeleteOut.Code()); err != nil {
		return false, err
	}
	if h.Code == model.CodeMaybeMoved { // undeleted, or a stale read; read again, since no listing repeats the delete
		return stale, waits.RetryLater(t, rc.System, model.KeyItem(rc.Shadow.Key), 0, rc.Sys.Capabilities.MaxStaleness)
	}
	return stale, nil
}
