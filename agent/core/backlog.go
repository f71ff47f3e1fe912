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
	// overtakenMax is how many items go first before the backlog has a turn: linked
	// records may be waiting for what stands in it.
	overtakenMax = 3
	// headStart is how long a fresh item counts as having waited in the backlog: longer
	// than any load takes.
	headStart = 365 * 24 * time.Hour
	// freshMax is the age up to which a record of the feed is fresh.
	freshMax = time.Hour
)

// behind reports whether an item that is put on the list now belongs in the backlog.
func (s *step) behind(system string, it workItem) (bool, error) {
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

// nextInTurn returns the item that is to be started now, or else the one that is due
// first.
func (s *step) nextInTurn(system string, st *systemState) (workItem, int64, bool, error) {
	live, liveDue, isLive, err := s.nextWorkItem(tableDue, system)
	if err != nil {
		return workItem{}, 0, false, err
	}
	load, loadDue, isLoad, err := s.nextWorkItem(tableBacklog, system)
	if err == nil && isLoad && load.kind == itemRecord {
		isLoad, err = s.roomToCreate(system)
	}
	switch {
	case err != nil || !isLoad || isLive && s.isNotYetDue(loadDue) && (liveDue < loadDue || !s.isNotYetDue(liveDue)):
		return live, liveDue, isLive, err
	case !isLive || s.isNotYetDue(liveDue):
		return load, loadDue, true, nil
	case st.Overtaken < overtakenMax:
		return live, liveDue, true, s.updateSystemState(system, func(st *systemState) { st.Overtaken++ })
	}
	return load, loadDue, true, s.updateSystemState(system, func(st *systemState) { st.Overtaken = 0 })
}

// roomToCreate reports false while a system that takes one create at a time is asked for
// one. The backlog keeps its order meanwhile, and the answer brings its next turn.
func (s *step) roomToCreate(system string) (bool, error) {
	if s.cfg.Systems[system].Capabilities.Correlation {
		return true, nil
	}
	open, err := s.intents(system)
	return !slices.ContainsFunc(open, func(in *intent) bool { return in.Kind == connectors.WriteCreate && in.busy() }), err
}
