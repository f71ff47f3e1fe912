package core

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// The backlog is where a load of new records waits: those that a first listing shows,
// and those that a partner's backfill brings. Work on linked records overtakes it.
const (
	// backlogMin is how much work a system has before there is a backlog.
	backlogMin = 32
	// maxBacklogSkips is how many items go first before the backlog has a turn: linked
	// records may be waiting for what stands in it.
	maxBacklogSkips = 3
	// freshHeadStart is how long a fresh item counts as having waited in the backlog: longer
	// than any load takes.
	freshHeadStart = 365 * 24 * time.Hour
	// maxFreshAge is the age up to which a record of the feed is fresh.
	maxFreshAge = time.Hour
)

// belongsInBacklog reports whether an item that is put on the list now belongs in the backlog.
func (s *step) belongsInBacklog(system string, it workItem) (bool, error) {
	st, err := loadSystemState(s.tx, system)
	if err != nil || st.Items <= backlogMin {
		return false, err
	}
	if it.kind != itemKey {
		return it.kind == itemRecord, nil
	}
	_, linked, err := s.recordByKey(system, connectors.Key(it.name))
	return !linked, err
}

// pickNextItem returns the item that is to be started now, or else the one that is due
// first.
func (s *step) pickNextItem(system string, st *systemState) (workItem, int64, bool, error) {
	live, liveDue, hasLive, err := s.nextWorkItem(tableDue, system)
	if err != nil {
		return workItem{}, 0, false, err
	}
	backlog, backlogDue, hasBacklog, err := s.nextWorkItem(tableBacklog, system)
	if err == nil && hasBacklog && backlog.kind == itemRecord {
		hasBacklog, err = s.canStartCreate(system)
	}
	switch {
	case err != nil || !hasBacklog || hasLive && s.isNotYetDue(backlogDue) && (liveDue < backlogDue || !s.isNotYetDue(liveDue)):
		return live, liveDue, hasLive, err
	case !hasLive || s.isNotYetDue(liveDue):
		return backlog, backlogDue, true, nil
	case st.Overtaken < maxBacklogSkips:
		return live, liveDue, true, s.updateSystemState(system, func(st *systemState) { st.Overtaken++ })
	}
	return backlog, backlogDue, true, s.updateSystemState(system, func(st *systemState) { st.Overtaken = 0 })
}

// canStartCreate reports false while a system that takes one create at a time is asked for
// one. The backlog keeps its order meanwhile, and the answer brings its next turn.
func (s *step) canStartCreate(system string) (bool, error) {
	if s.cfg.Systems[system].Capabilities.Correlation {
		return true, nil
	}
	open, err := s.listIntents(system)
	return !slices.ContainsFunc(open, func(in *intent) bool { return in.Kind == connectors.WriteCreate && in.awaitsDriver() }), err
}
