package scan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Pause describes a paused system. None of its records is read or written. Local and remote changes
// are queued, and are synced after the pause.
type Pause = agentv1.Pause

// GetPause returns the pause of a system. If the system is not paused, ok is false and p is empty.
func GetPause(tx store.Tx, system string) (p *Pause, ok bool, err error) {
	return table.Pauses.At(system).Get(tx)
}

// PutPause pauses a system, or replaces its pause.
func PutPause(t *txn.Txn, system string, p *Pause) error { return table.Pauses.At(system).Put(t.Tx, p) }

// EndPause ends the pause of a system, if the system is paused.
func EndPause(t *txn.Txn, system string) error {
	if err := table.Pauses.At(system).Delete(t.Tx); err != nil {
		return err
	}
	// The system's job, such as a backfill, could not run during the pause. Leave that time out of the job's measured rate, which
	// would otherwise drop and make the estimate of the remaining time too long.
	return restartJobClock(t, system)
}

// RefreshPause ends a system's pause if it has expired, and reports whether the system is still
// paused.
func RefreshPause(t *txn.Txn, system string) (bool, error) {
	if table.Pauses.IsKnownEmpty(t.Tx) {
		return false, nil
	}
	p, ok, err := GetPause(t.Tx, system)
	// A pause without an end time lasts until an operator ends it.
	if err != nil || !ok || p.UntilMillis == 0 {
		return ok, err
	}
	if t.Now < p.UntilMillis {
		t.WakeAt(p.UntilMillis)
		return true, nil
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeResumed, System: system})
	return false, EndPause(t, system)
}

// DeferIfPaused handles the result of a call that returns after its system was paused. It rewrites the event, so that the call
// ends and the record is read again after the pause: a read or a lookup becomes a failure, and a write loses its read-back. Other
// events are returned unchanged.
func DeferIfPaused(t *txn.Txn, ev event.Event) (event.Event, error) {
	unavailable := model.Fault{Class: connectors.ClassUnavailable, Message: "the system is paused"}
	switch e := ev.(type) {
	case event.Observed:
		if paused, err := RefreshPause(t, e.System); err != nil || paused {
			return event.ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, Fault: unavailable}, err
		}
	case event.Written:
		if paused, err := RefreshPause(t, e.System); err != nil || paused {
			e.Record = nil
			return e, err
		}
	case event.Found:
		if paused, err := RefreshPause(t, e.System); err != nil || paused {
			e.Keys, e.Fault = nil, new(unavailable)
			return e, err
		}
	}
	return ev, nil
}
