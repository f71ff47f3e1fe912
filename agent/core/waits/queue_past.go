package waits

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// If a system can list by time, its change stream starts near the present. The records that were last changed earlier are called
// the past, and are listed separately, in periods. The most recent period comes first, and the last period has no lower bound.

const day = 24 * time.Hour

// pastBounds has the age of the newest records of each period, counted from the start of the change stream.
var pastBounds = [...]time.Duration{0, 7 * day, 90 * day, 365 * day}

// StartPast records that a system's change stream leaves out the records from before since.
func StartPast(st *SystemState, since time.Time) {
	st.Past = &agentv1.PastListing{StartMillis: since.UnixMilli()}
}

// PastQuery returns the cursor and the times of the next page of the past. ok is false if no page remains to be listed.
func PastQuery(st *SystemState) (q connectors.Query, ok bool) {
	if st.Past == nil {
		return q, false
	}
	start, period := time.UnixMilli(st.Past.StartMillis).UTC(), min(int(st.Past.Period), len(pastBounds)-1)
	q = connectors.Query{Cursor: st.Past.Cursor, Until: start.Add(-pastBounds[period])}
	if period+1 < len(pastBounds) {
		q.Since = start.Add(-pastBounds[period+1])
	}
	return q, true
}

// AdvancePast records that a page of the past has been listed. until is the end of the page's period, and next is its cursor.
// more is true if the period has another page. AdvancePast ignores a page of a listing that has been replaced since.
func AdvancePast(st *SystemState, until time.Time, next connectors.Cursor, more bool) {
	switch q, ok := PastQuery(st); {
	// The page does not belong to the current period.
	case !ok || !q.Until.Equal(until):
	case more:
		st.Past.Cursor = next
	// The last period has ended.
	case q.Since.IsZero():
		st.Past = nil
	default:
		st.Past.Period, st.Past.Cursor = st.Past.Period+1, nil
	}
}

// EnqueuePast is [EnqueueRevision] for a record from the past. updated is when the record was last changed. The backlog, which is
// the work queue's lane for bulk loads, takes the most recently changed records first.
func EnqueuePast(t *txn.Txn, system string, key connectors.Key, revision string, updated time.Time, cause model.WorkCause) error {
	it := model.KeyItem(key)
	_, queued, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	backlog, err := belongsInBacklog(t, system, it)
	if err != nil {
		return err
	}
	st, err := LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	if queued || !backlog || st.Past == nil {
		return EnqueueRevision(t, system, key, revision, false, cause)
	}
	// The backlog is ordered by due time, so the record's age is mapped to a due time in the day before the start of the change
	// stream. Each 20 seconds of age make the item due one millisecond later.
	const millisPerStep = 20_000
	steps := min((st.Past.StartMillis-updated.UnixMilli())/millisPerStep, day.Milliseconds())
	due := min(st.Past.StartMillis-day.Milliseconds()+steps, t.Now)
	// The lower bound keeps the item behind the records that users have just changed, which are backdated by freshHeadStart.
	return put(t, system, it, nil, &WorkState{DueMillis: max(due, t.Now-freshHeadStart.Milliseconds()/2), Cause: cause, Revision: revision})
}

// LastListing returns the time and the clock offset of a system's last poll.
func LastListing(st *SystemState) (last model.Listing) {
	if st.ListedMillis != 0 {
		last.At = time.UnixMilli(st.ListedMillis)
	}
	last.ClockAhead = time.Duration(st.ClockAheadMillis) * time.Millisecond
	return last
}
