package lifecycle

import (
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxUnreadWait limits how long a delete waits for unread listed records, since one of them may
// never be readable.
const maxUnreadWait = time.Hour

// deferDeleteIfMoving reports whether a deleted record may still appear under another key. If so,
// it holds the delete and schedules another read.
func deferDeleteIfMoving(t *txn.Txn, rc *record.Context) (bool, error) {
	if len(rc.Pact.Key) == 0 {
		return false, nil
	}
	h, _, err := holds.Load(t, rc.System, rc.Shadow.ID, "")
	if err != nil || h.Code == model.BrakeDeleteOut.Code() { // the wait is already over
		return false, err
	}
	stale := max(rc.Sys.Capabilities.MaxStaleness, t.Config.MinAmbiguousWaitOrDefault())
	if h.Code != holds.CodeMaybeMoved || h.SinceMillis > t.Now { // or the clock stepped back
		return true, errors.Join(holds.CloseWithCode(t, rc.System, rc.Shadow.ID, holds.CodeMaybeMoved), holds.Open(t, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: holds.CodeMaybeMoved, Outgoing: true, Quiet: true,
			Message: "the record was deleted here; that travels unless the next listing shows it under another key",
		}), queue.RetryLater(t, rc.System, queue.KeyItem(rc.Shadow.Key), 0, stale))
	}
	if done, err := pollListingProcessed(t, rc.System, h.SinceMillis+stale.Milliseconds()); err != nil || !done {
		return true, errors.Join(err, queue.RetryLater(t, rc.System, queue.KeyItem(rc.Shadow.Key), t.Attempts, 0))
	}
	return false, holds.Close(t, rc.System, rc.Shadow.ID, "")
}

// pollListingProcessed reports whether a listing that started at or after sinceMillis is complete
// and all its unlinked records have been read. Thousands of deletes may call it, so it caches the
// result and scans the queue at most once per minimum backoff.
func pollListingProcessed(t *txn.Txn, system string, sinceMillis int64) (bool, error) {
	st, err := queue.LoadSystemState(t.Tx, system)
	since := func(from, at int64) bool { return from <= at && at <= t.Now }
	switch {
	case err != nil || !since(sinceMillis, st.ListedMillis):
		return false, err
	case since(sinceMillis, st.ProcessedMillis) || t.Now-sinceMillis > maxUnreadWait.Milliseconds():
		return true, nil
	case since(t.Now-t.Config.MinRetryDelay().Milliseconds(), st.CheckedMillis):
		return false, nil
	}
	unread, err := queue.HasUnreadUnlinked(t, system)
	return !unread, errors.Join(err, queue.UpdateSystemState(t, system, func(st *queue.SystemState) {
		if st.CheckedMillis = t.Now; !unread {
			st.ProcessedMillis = st.ListedMillis
		}
	}))
}

// MarkPresent withdraws the absence report and closes the holds of a record that was missing or
// deleted and can be read again.
func MarkPresent(t *txn.Txn, rc *record.Context) error {
	if !rc.Shadow.Detached {
		if err := links.ReportPresent(t, rc); err != nil {
			return err
		}
	}
	h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, "")
	if err != nil || !ok && !rc.Shadow.Detached {
		return err
	}
	if err := intents.Resume(t, rc.System, rc.Shadow); err != nil {
		return err
	}
	at := model.Millis(rc.Rec.Updated)
	rc.Restored = rc.Shadow.Detached && (at == 0 || at >= rc.Shadow.Updated) // otherwise the read is stale
	if rc.Restored {
		if err := links.ReportPresent(t, rc); err != nil {
			return err
		}
	}
	if h.Code == holds.CodeMaybeMoved { // undeleted, or a stale read; read again, since no listing repeats the delete
		return errors.Join(holds.Close(t, rc.System, rc.Shadow.ID, ""), queue.RetryLater(t, rc.System, queue.KeyItem(rc.Shadow.Key), 0, rc.Sys.Capabilities.MaxStaleness))
	}
	if slices.Contains([]string{holds.CodeNotFound, holds.CodeMergedHere, holds.CodeDenied, holds.CodeDeletedHere, holds.CodeRecordOversize, holds.CodeUnrecognized, model.BrakeDeleteOut.Code()}, h.Code) {
		return holds.Close(t, rc.System, rc.Shadow.ID, "")
	}
	return nil
}

// CaptureDelete handles a record that the system reports as deleted. It emits the delete if the
// pact permits that, and opens a hold otherwise.
func CaptureDelete(t *txn.Txn, rc *record.Context) error {
	if err := cleanUpAfterDelete(t, rc); err != nil {
		return err
	}
	if rc.Shadow.Detached || rc.Shadow.Scope != shadow.InScope {
		return nil
	}
	rc.Shadow.Updated = model.Millis(rc.Rec.Updated)
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	rc.Shadow.Revision = rc.Rec.Revision
	t.MarkShadowDirty(rc.System, rc.Shadow)
	if key, ok, err := links.FindReplacement(t, rc.System, rc.Pact, rc.Shadow.ID); err != nil {
		return err
	} else if ok { // the record moved to another local key
		rc.Shadow.Detached = true
		return errors.Join(holds.CloseWithCode(t, rc.System, rc.Shadow.ID, holds.CodeMaybeMoved), queue.EnqueueNow(t, rc.System, queue.KeyItem(key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		rc.Shadow.Detached = true
		return errors.Join(holds.CloseWithCode(t, rc.System, rc.Shadow.ID, model.BrakeDeleteOut.Code()),
			holds.CloseWithCode(t, rc.System, rc.Shadow.ID, holds.CodeMaybeMoved), brakes.DropPass(t, rc.System, rc.Shadow.ID, ""))
	}
	if held, err := holdLateDelete(t, rc); err != nil || held {
		return err
	}
	granted := rc.Pact.MayDelete(t.Config.Site)
	if granted {
		if waits, err := deferDeleteIfMoving(t, rc); err != nil || waits {
			return err
		}
		if stopped, err := brakes.Apply(t, model.BrakeDeleteOut, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Outgoing: true, Version: life.Op.ID(),
			Message: "more records were deleted here within an hour than the brake lets travel",
		}); err != nil || stopped {
			return err
		}
	}
	rc.Shadow.Detached = true
	if !granted {
		if err := links.ReportAbsent(t, rc.System, rc.Shadow.ID, links.Absence{}); err != nil {
			return err
		}
		return holds.Open(t, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: holds.CodeDeletedHere, Outgoing: true,
			Message: "the record was deleted here; the pact does not let that travel",
		})
	}
	return emitDelete(t, rc, &life)
}

// emitDelete emits a record's delete, with the version of each field that the system had.
func emitDelete(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	seen, err := fields.SeenVersions(t, rc)
	if err != nil {
		return err
	}
	version, err := t.ShadowVersionOf(life)
	if err != nil {
		return err
	}
	_, _, err = ops.Emit(t, ops.Spec{
		Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(), System: rc.System,
		Base: version.Base(), Above: life.Op.Stamp, Ahead: rc.ClockAhead,
		When: model.EditTime{At: rc.Rec.Updated, Class: crdt.EvidenceCommit},
	})
	return err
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
	h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, "")
	if err != nil || !ok || h.Code != holds.CodeNotFound && h.Code != holds.CodeDenied && h.Code != holds.CodeRecordOversize {
		return err
	}
	return holds.Close(t, rc.System, rc.Shadow.ID, "")
}

// holdLateDelete keeps the deletion of a record that was restored at another site from being
// exported if an unconfirmed delete may have caused it.
func holdLateDelete(t *txn.Txn, rc *record.Context) (held bool, err error) {
	writes, err := intents.UnconfirmedWrites(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return false, err
	}
	return brakes.HoldUnrecognized(t, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key,
		Message: "the record was deleted here, possibly by an earlier delete of the agent that timed out; the deletion is not exported",
	}, slices.ContainsFunc(writes, func(in *intents.Intent) bool {
		return in.Kind == connectors.WriteDelete && !record.UnconfirmedExpired(t, rc, in)
	}))
}
