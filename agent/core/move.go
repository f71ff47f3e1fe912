package core

import (
	"errors"
	"time"
)

// A record that moves within its system is deleted under one local key and there under
// another. Where a natural key can tell that, a delete is said only after a listing that
// began a staleness bound later was worked off: whoever hears it may delete his record.

// codeMaybeMoved is the code of the quiet hold of such a delete, whose age is that of the wait.
const codeMaybeMoved = "record.maybe_moved"

// maxUnreadWait bounds how long a delete waits for listed records that were not read: one may
// never be readable.
const maxUnreadWait = time.Hour

// deferDeleteIfMoving reports whether a deleted record may still turn up under another key; it is read
// again then.
func (s *step) deferDeleteIfMoving(v *recordCtx) (bool, error) {
	if len(v.pact.Key) == 0 {
		return false, nil
	}
	h, _, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil || h.Code == BrakeDeleteOut.Code() { // it has waited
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

// pollListingProcessed reports whether a listing that began at sinceMillis or later was read to its end,
// and every unknown record in it looked at. Thousands of deletes may ask: the list of work
// is searched at most once in the least backoff.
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
