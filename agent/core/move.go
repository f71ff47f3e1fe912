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
func (s *step) deferDeleteIfMoving(v *recordCtx) (bool, error) {
	if len(v.pact.Key) == 0 {
		return false, nil
	}
	h, _, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil || h.Code == BrakeDeleteOut.Code() { // the wait is already over
		return false, err
	}
	stale := max(v.sys.Capabilities.MaxStaleness, s.cfg.minAmbiguousWait())
	if h.Code != codeMaybeMoved || h.SinceMillis > s.now { // or the clock stepped back
		return true, errors.Join(s.closeHoldWithCode(v.system, v.shadow.ID, codeMaybeMoved), s.openHold(Hold{
			System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeMaybeMoved, Outgoing: true, Quiet: true,
			Message: "the record was deleted here; that travels unless the next listing shows it under another key",
		}), s.retryLater(v.system, keyItem(v.shadow.Key), 0, stale))
	}
	if done, err := s.pollListingProcessed(v.system, h.SinceMillis+stale.Milliseconds()); err != nil || !done {
		return true, errors.Join(err, s.retryLater(v.system, keyItem(v.shadow.Key), s.attempts, 0))
	}
	return false, s.closeHold(v.system, v.shadow.ID, "")
}

// pollListingProcessed reports whether a listing that started at or after sinceMillis is complete
// and all its unlinked records have been read. Thousands of deletes may call it, so it caches the
// result and scans the queue at most once per minimum backoff.
func (s *step) pollListingProcessed(system string, sinceMillis int64) (bool, error) {
	st, err := loadSystemState(s.tx, system)
	since := func(from, at int64) bool { return from <= at && at <= s.now }
	switch {
	case err != nil || !since(sinceMillis, st.ListedMillis):
		return false, err
	case since(sinceMillis, st.ProcessedMillis) || s.now-sinceMillis > maxUnreadWait.Milliseconds():
		return true, nil
	case since(s.now-s.cfg.backoffMin().Milliseconds(), st.CheckedMillis):
		return false, nil
	}
	unread, err := s.hasUnreadUnlinked(system)
	return !unread, errors.Join(err, s.updateSystemState(system, func(st *systemState) {
		if st.CheckedMillis = s.now; !unread {
			st.ProcessedMillis = st.ListedMillis
		}
	}))
}
