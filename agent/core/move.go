package core

import (
	"errors"
	"time"
)

// A record that moves within its system is deleted under one local key and appears under another.
// Other sites may delete their copies when they receive a delete. So if the pact has a natural key,
// a delete is emitted only after processing a listing that started at least the system's staleness
// bound later.

// codeMaybeMoved is the code of the quiet hold on such a delete. Its age measures the wait.
const codeMaybeMoved = "record.maybe_moved"

// maxUnreadWait limits how long a delete waits for unread listed records, since one of them may
// never be readable.
const maxUnreadWait = time.Hour

// deferDeleteIfMoving reports whether a deleted record may still appear under another key. If so,
// it holds the delete and schedules another read.
func (t *step) deferDeleteIfMoving(rc *recordCtx) (bool, error) {
	if len(rc.pact.Key) == 0 {
		return false, nil
	}
	h, _, err := t.loadHold(rc.system, rc.shadow.ID, "")
	if err != nil || h.Code == BrakeDeleteOut.Code() { // the wait is already over
		return false, err
	}
	stale := max(rc.sys.Capabilities.MaxStaleness, t.cfg.MinAmbiguousWaitOrDefault())
	if h.Code != codeMaybeMoved || h.SinceMillis > t.now { // or the clock stepped back
		return true, errors.Join(t.closeHoldWithCode(rc.system, rc.shadow.ID, codeMaybeMoved), t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Code: codeMaybeMoved, Outgoing: true, Quiet: true,
			Message: "the record was deleted here; that travels unless the next listing shows it under another key",
		}), t.retryLater(rc.system, keyItem(rc.shadow.Key), 0, stale))
	}
	if done, err := t.pollListingProcessed(rc.system, h.SinceMillis+stale.Milliseconds()); err != nil || !done {
		return true, errors.Join(err, t.retryLater(rc.system, keyItem(rc.shadow.Key), t.attempts, 0))
	}
	return false, t.closeHold(rc.system, rc.shadow.ID, "")
}

// pollListingProcessed reports whether a listing that started at or after sinceMillis is complete
// and all its unlinked records have been read. Thousands of deletes may call it, so it caches the
// result and scans the queue at most once per minimum backoff.
func (t *step) pollListingProcessed(system string, sinceMillis int64) (bool, error) {
	st, err := loadSystemState(t.tx, system)
	since := func(from, at int64) bool { return from <= at && at <= t.now }
	switch {
	case err != nil || !since(sinceMillis, st.ListedMillis):
		return false, err
	case since(sinceMillis, st.ProcessedMillis) || t.now-sinceMillis > maxUnreadWait.Milliseconds():
		return true, nil
	case since(t.now-t.cfg.MinRetryDelay().Milliseconds(), st.CheckedMillis):
		return false, nil
	}
	unread, err := t.hasUnreadUnlinked(system)
	return !unread, errors.Join(err, t.updateSystemState(system, func(st *systemState) {
		if st.CheckedMillis = t.now; !unread {
			st.ProcessedMillis = st.ListedMillis
		}
	}))
}
