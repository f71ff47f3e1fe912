package waits

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
)

// In a system's state, ListedMillis is the time of the latest complete listing. ProcessedMillis is the time of the latest listing
// whose unlinked records have all been read, and CheckedMillis is when the queue was last scanned to find that out.

// maxUnreadWait limits the wait for unread listed records, since one of them may never be readable.
const maxUnreadWait = time.Hour

// HasUnreadSince reports whether a local record awaits a read, unless the wait that began at sinceMillis has lasted for maxUnreadWait.
// The caller is woken to ask again.
func HasUnreadSince(t *txn.Txn, system string, sinceMillis int64) (unread bool, err error) {
	if t.Now-sinceMillis > maxUnreadWait.Milliseconds() {
		return false, nil
	}
	if unread, err = HasUnreadLinked(t, system); err == nil && !unread {
		unread, err = HasUnreadUnlinked(t, system)
	}
	if unread {
		t.WakeAt(t.Now + model.MinRetryDelay.Milliseconds())
	}
	return unread, err
}

// PollListingProcessed reports whether the agent has seen all records that a system had at sinceMillis. That is so if a listing
// that started at or after that time is complete, and all its unlinked records have been read. After maxUnreadWait, a complete
// listing suffices. Thousands of records may ask, so the function caches its result, and scans the queue at most once per
// model.MinRetryDelay.
func PollListingProcessed(t *txn.Txn, system string, sinceMillis int64) (bool, error) {
	st, err := LoadSystemState(t.Tx, system)
	// since reports whether the time at is no earlier than from. A time in the future does not count, because the clock was set
	// back after it was stored.
	since := func(from, at int64) bool { return from <= at && at <= t.Now }
	switch {
	case err != nil || !since(sinceMillis, st.ListedMillis):
		return false, err
	case since(sinceMillis, st.ProcessedMillis) || t.Now-sinceMillis > maxUnreadWait.Milliseconds():
		return true, nil
	case since(t.Now-model.MinRetryDelay.Milliseconds(), st.CheckedMillis):
		return false, nil
	}
	unread, err := HasUnreadUnlinked(t, system)
	if err != nil {
		return false, err
	}
	return !unread, UpdateSystemState(t, system, func(st *SystemState) {
		if st.CheckedMillis = t.Now; !unread {
			st.ProcessedMillis = st.ListedMillis
		}
	})
}

// HasUntriedRecord reports whether a system has a queued shared record for which no attempt has failed yet.
func HasUntriedRecord(t *txn.Txn, system string) (found bool, err error) {
	first := workRow(system, model.Item{Kind: model.ItemRecord}).Key()
	err = work.Range(system).From(first).Scan(t.Tx, func(key table.Key, state WorkState) error {
		if found = key.Text(1)[0] == model.ItemRecord && state.Attempts == 0; found {
			return store.ErrStop
		}
		return nil
	})
	return found, err
}
