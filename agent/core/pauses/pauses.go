package pauses

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/jobs"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const TablePause = 'H' // system -> Pause

// pauseVersion 2 added Notice.
const pauseVersion = 2

// Pause describes a paused system. None of its records is read or written. Local and remote changes
// are queued, and are synced after the pause.
type Pause struct {
	SinceMillis int64
	UntilMillis int64 // when it ends; 0 means at a event.ResumeCommand
	By, Reason  string
	Notice      string // announced to the other sites, unless empty
}

// Get returns the pause of a system; ok is false while it is not paused.
func Get(tx store.Tx, system string) (p Pause, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(TablePause, system))
	if err != nil || !ok {
		return Pause{}, false, err
	}
	p, err = decodePause(b)
	return p, err == nil, err
}

func Encode(p Pause) []byte {
	w := pack.NewWriter(pauseVersion)
	w.Int(p.SinceMillis)
	w.Int(p.UntilMillis)
	w.String(p.By)
	w.String(p.Reason)
	w.String(p.Notice)
	return w.Bytes()
}

func decodePause(b []byte) (Pause, error) {
	r := pack.NewReader(b, pauseVersion)
	p := Pause{SinceMillis: r.Int(), UntilMillis: r.Int(), By: r.String(), Reason: r.String()}
	if len(b) > 0 && b[0] > 1 {
		p.Notice = r.String()
	}
	return p, r.Close("pause")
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
	return false, errors.Join(t.Tx.Delete(pack.Key(TablePause, system)), jobs.RestartClock(t, system))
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
