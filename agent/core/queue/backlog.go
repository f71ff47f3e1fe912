package queue

import (
	"time"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
)

// The backlog is a low-priority queue for bulk loads of new records, from a first listing or from a
// partner's backfill. Work on linked records goes first.
const (
	// backlogMin is the number of work items above which a system uses the backlog.
	backlogMin = 32
	// MaxBacklogSkips is how many live items start before one backlog item does. The backlog must
	// not starve, because linked records may refer to records in it.
	MaxBacklogSkips = 3
	// freshHeadStart backdates a fresh item, whose record was created or changed recently, so that
	// it goes to the front of the backlog. It is longer than any bulk load takes.
	freshHeadStart = 365 * 24 * time.Hour
	// MaxFreshAge is the age up to which a record from the feed counts as fresh.
	MaxFreshAge = time.Hour
)

// belongsInBacklog reports whether an item that is enqueued now goes to the backlog.
func belongsInBacklog(t *txn.Txn, system string, it Item) (bool, error) {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil || st.Items <= backlogMin {
		return false, err
	}
	if it.Kind != itemKey {
		return it.Kind == ItemRecord, nil
	}
	_, linked, err := t.RecordByKey(system, connectors.Key(it.Name))
	return !linked, err
}
