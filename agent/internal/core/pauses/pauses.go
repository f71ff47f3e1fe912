// Package pauses stores which systems an operator has paused, and ends a pause when it expires. It
// owns the table Pauses.
package pauses

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/internal/core/jobs"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Pause describes a paused system. None of its records is read or written. Local and remote changes
// are queued, and are synced after the pause.
type Pause = agentv1.Pause

// Get returns the pause of a system. If it is not paused, ok is false and p is empty.
func Get(tx store.Tx, system string) (p *Pause, ok bool, err error) {
	return table.Pauses.At(system).Get(tx)
}

// Put pauses a system, or replaces its pause.
func Put(t *txn.Txn, system string, p *Pause) error { return table.Pauses.At(system).Put(t.Tx, p) }

// All returns the pauses of all systems, by name.
func All(tx store.Tx) (map[string]*Pause, error) {
	all := map[string]*Pause{}
	return all, table.Pauses.Range().Scan(tx, func(key table.Key, p *Pause) error {
		all[key.Text(0)] = p
		return nil
	})
}

// ReplaceAll replaces all pauses with the result of [All] for another store. It must be called before
// event.Opened.
func ReplaceAll(tx store.Tx, next map[string]*Pause) error {
	old, err := All(tx)
	if err != nil {
		return err
	}
	for _, system := range slices.Sorted(maps.Keys(old)) {
		if err := table.Pauses.At(system).Delete(tx); err != nil {
			return err
		}
	}
	for _, system := range slices.Sorted(maps.Keys(next)) {
		if err := table.Pauses.At(system).Put(tx, next[system]); err != nil {
			return err
		}
	}
	return nil
}

// End ends the pause of a system, if it has one.
func End(t *txn.Txn, system string) error {
	if err := table.Pauses.At(system).Delete(t.Tx); err != nil {
		return err
	}
	return jobs.RestartClock(t, system)
}

// Refresh ends a system's pause if it has expired, and reports whether the system is still
// paused.
func Refresh(t *txn.Txn, system string) (bool, error) {
	p, ok, err := Get(t.Tx, system)
	if err != nil || !ok || p.UntilMillis == 0 {
		return ok, err
	}
	if t.Now < p.UntilMillis {
		t.AddEffect(effect.Wake{AtMillis: p.UntilMillis})
		return true, nil
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeResumed, System: system})
	return false, End(t, system)
}

// DeferIfPaused rewrites the result of a call that returns to a paused system, so that the call
// ends and its record is read again after the pause. Other events are returned unchanged.
func DeferIfPaused(t *txn.Txn, ev event.Event) (event.Event, error) {
	unavailable := model.Fault{Class: connectors.ClassUnavailable, Message: "the system is paused"}
	switch e := ev.(type) {
	case event.Observed:
		if paused, err := Refresh(t, e.System); err != nil || paused {
			return event.ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, Fault: unavailable}, err
		}
	case event.Written:
		if paused, err := Refresh(t, e.System); err != nil || paused {
			e.Record = nil
			return e, err
		}
	case event.Found:
		if paused, err := Refresh(t, e.System); err != nil || paused {
			e.Keys, e.Fault = nil, &unavailable
			return e, err
		}
	}
	return ev, nil
}
