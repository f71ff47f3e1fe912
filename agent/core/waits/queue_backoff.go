package waits

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
)

// An item of the work queue backs off after a failed call: it waits for its next attempt, twice as long after each failure. An
// item is missing if the system did not return its record, and issued while its call is in flight. The queue has two lanes, the
// backlog for bulk loads and the live lane for all other work.

// RetryLater queues a failed item with exponential backoff. The delay is at least wait. attempts is the number of the item's
// earlier failures, and reason becomes its WorkState.Reason.
func RetryLater(t *txn.Txn, system string, it model.Item, attempts uint64, wait time.Duration, reason string) error {
	state, ok, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	var old *WorkState
	if ok {
		old = &state
	}
	// The limit of 20 keeps the shift from overflowing.
	backoff := min(model.MinRetryDelay<<min(attempts, 20), t.Config.MaxRetryDelay())
	due := min(t.Now+max(max(backoff, wait).Milliseconds(), 1), latestDueTime(t))
	return put(t, system, it, old, &WorkState{DueMillis: due, Attempts: attempts + 1, Reason: reason})
}

// ResetBackoff forgets the failed attempts of a queued item and makes it due now.
func ResetBackoff(t *txn.Txn, system string, it model.Item) error {
	state, queued, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if !queued || state.Attempts == 0 {
		return nil
	}
	old := state
	state.Attempts, state.Missing = 0, false
	if !state.Issued {
		state.DueMillis = t.Now
	}
	return put(t, system, it, &old, &state)
}

// maxEndedBackoffs limits the waiting items of a lane that EndBackoffs inspects. By the time a system has processed that many
// items, the backoff of the remaining items has ended anyway.
const maxEndedBackoffs = 500

// EndBackoffs makes up to limit items due now that wait after a failed call. It keeps their count of attempts. The read of a
// record that has been missing repeatedly keeps waiting.
func EndBackoffs(t *txn.Txn, system string, limit int) error {
	for _, lane := range []Lane{Live, Backlog} {
		waiting, err := itemsOf(lane.until(system).From(t.Tx, uint64(max(t.Now+1, 0)), maxEndedBackoffs))
		if err != nil {
			return err
		}
		for _, it := range waiting {
			old, _, err := LoadWork(t, system, it)
			if err != nil {
				return err
			}
			if old.Attempts == 0 || old.Missing && old.Attempts > 1 { // a record that was missing only once may have been hidden by the outage
				continue
			}
			state := old
			state.DueMillis = t.Now
			if err := put(t, system, it, &old, &state); err != nil {
				return err
			}
			if limit--; limit == 0 {
				return nil
			}
		}
	}
	return nil
}

// WakeMissing makes the read of a missing record due now, because a listing or a webhook
// suggests that it is back. Reads that back off for another reason keep waiting.
func WakeMissing(t *txn.Txn, system string, key connectors.Key) error {
	state, _, err := LoadWork(t, system, model.KeyItem(key))
	if err != nil {
		return err
	}
	if !state.Missing || state.Issued {
		return nil
	}
	old := state
	state.Missing, state.DueMillis = false, t.Now
	return put(t, system, model.KeyItem(key), &old, &state)
}

// Unfinished looks at the first limit items of a queue. It returns the items that are in flight or wait for another attempt,
// except for the items of missing records.
func Unfinished(tx store.Tx, system string, limit int) (map[model.Item]WorkState, error) {
	found := map[model.Item]WorkState{}
	return found, work.Range(system).Scan(tx, func(key table.Key, state WorkState) error {
		if limit--; limit < 0 {
			return store.ErrStop
		}
		it, err := model.ParseItem(key.Text(1))
		if !state.Missing && (state.Issued || state.Attempts > 0) {
			found[it] = state
		}
		return err
	})
}

// IsBulk reports whether a system has as much work as a bulk load causes, or older records to list.
func IsBulk(tx store.Tx, system string) (bool, error) {
	st, err := LoadSystemState(tx, system)
	return err == nil && (st.Items > backlogMin || st.Past != nil), err
}
