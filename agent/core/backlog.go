package core

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// The backlog is a low-priority queue for bulk loads of new records, from a first listing or from a
// partner's backfill. Work on linked records goes first.
const (
	// backlogMin is the number of work items above which a system uses the backlog.
	backlogMin = 32
	// maxBacklogSkips is how many live items start before one backlog item does. The backlog must
	// not starve, because linked records may refer to records in it.
	maxBacklogSkips = 3
	// freshHeadStart backdates a fresh item so that it goes to the front of the backlog. It is
	// longer than any load takes.
	freshHeadStart = 365 * 24 * time.Hour
	// maxFreshAge is the age up to which a record from the feed counts as fresh.
	maxFreshAge = time.Hour
)

// belongsInBacklog reports whether an item that is enqueued now goes to the backlog.
func (t *step) belongsInBacklog(system string, it workItem) (bool, error) {
	st, err := loadSystemState(t.tx, system)
	if err != nil || st.Items <= backlogMin {
		return false, err
	}
	if it.kind != itemKey {
		return it.kind == itemRecord, nil
	}
	_, linked, err := t.recordByKey(system, connectors.Key(it.name))
	return !linked, err
}

// pickNextItem chooses between the live queue and the backlog, and counts the turn. It returns the
// item to start now, or else the one that is due first, with its due time.
func (t *step) pickNextItem(system string, st *systemState) (workItem, int64, bool, error) {
	live, liveDue, hasLive, err := t.nextWorkItem(tableDue, system)
	if err != nil {
		return workItem{}, 0, false, err
	}
	backlog, backlogDue, hasBacklog, err := t.nextWorkItem(tableBacklog, system)
	if err == nil && hasBacklog && backlog.kind == itemRecord {
		hasBacklog, err = t.canStartCreate(system)
	}
	switch {
	case err != nil || !hasBacklog || hasLive && t.isNotYetDue(backlogDue) && (liveDue < backlogDue || !t.isNotYetDue(liveDue)):
		return live, liveDue, hasLive, err
	case !hasLive || t.isNotYetDue(liveDue):
		return backlog, backlogDue, true, nil
	case st.Overtaken < maxBacklogSkips:
		return live, liveDue, true, t.updateSystemState(system, func(st *systemState) { st.Overtaken++ })
	}
	return backlog, backlogDue, true, t.updateSystemState(system, func(st *systemState) { st.Overtaken = 0 })
}

// canStartCreate reports false while a system that allows one create at a time has one in flight.
// The backlog keeps its order meanwhile, and continues when the result arrives.
func (t *step) canStartCreate(system string) (bool, error) {
	if t.cfg.Systems[system].Capabilities.Correlation {
		return true, nil
	}
	open, err := t.listIntents(system)
	return !slices.ContainsFunc(open, func(in *intent) bool { return in.Kind == connectors.WriteCreate && in.awaitsDriver() }), err
}
