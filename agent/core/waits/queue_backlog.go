package waits

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
)

// Each lane is ordered by due time. To backdate an item is to give it a due time in the past, which moves it ahead. A listing is
// a poll's list of changed records, and a system's first listing has all its records.

// A system's work queue has two lanes. The backlog is the low-priority lane for bulk loads of new records, which come from a
// first listing or from a partner's backfill. Work on linked records is in the live lane, and goes first.
const (
	// backlogMin is the number of work items above which a system uses the backlog.
	backlogMin = 32
	// MaxBacklogSkips is how many live items start before one backlog item does. The backlog must
	// not starve, because linked records may refer to records in it.
	MaxBacklogSkips = 3
	// freshHeadStart backdates a fresh item, whose record was created or changed recently, so that
	// it goes to the front of the backlog. It is longer than any bulk load takes.
	freshHeadStart = 365 * 24 * time.Hour
)

// PriorityOfCreate returns the priority of a create that starts without being queued. n is the number of records that have
// arrived together. fresh is true if the record was created or changed recently.
func PriorityOfCreate(fresh bool, n int) connectors.Priority {
	if fresh || n <= backlogMin {
		return connectors.PriorityLive
	}
	return connectors.PriorityBackfill
}

// Unpark returns a parked item to the backlog when it is due, ahead of the items that have not had a turn yet. old is the item's
// current state.
//
// A fresh item that must wait is parked in the live lane, with model.CauseParked. It cannot wait in the backlog, which is
// ordered by due time alone. There it would come after all other fresh items, and after any bulk load.
func Unpark(t *txn.Txn, system string, it model.Item, old WorkState) error {
	// The extra MaxFreshAge backdates the item further than the other fresh items.
	return put(t, system, it, &old, &WorkState{DueMillis: t.Now - (freshHeadStart + plan.MaxFreshAge).Milliseconds(), Attempts: old.Attempts})
}

// belongsInBacklog reports whether an item that is enqueued now goes to the backlog. Only unlinked records go there, and only
// while the queue has more than backlogMin items.
func belongsInBacklog(t *txn.Txn, system string, it model.Item) (bool, error) {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil || st.Items <= backlogMin {
		return false, err
	}
	if it.Kind != model.ItemKey {
		return it.Kind == model.ItemRecord, nil
	}
	_, linked, err := t.RecordByKey(system, it.Key())
	return !linked, err
}

// HasBacklog reports whether any system has as much work as a bulk load causes, or is behind its pact's feed.
func HasBacklog(t *txn.Txn) (bool, error) {
	for system := range t.Config.Systems { // order does not matter
		st, err := LoadSystemState(t.Tx, system)
		if err != nil {
			return false, err
		}
		caughtUp, err := t.FeedCaughtUp(t.PactOf(system).Name)
		if err != nil {
			return false, err
		}
		if st.Items > backlogMin || st.InFlight > backlogMin || !caughtUp {
			return true, nil
		}
	}
	return false, nil
}
