package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const tablePause = 'H' // system -> Pause

// pauseVersion 2 added Notice.
const pauseVersion = 2

// Pause describes a paused system. None of its records is read or written. Local and remote changes
// are queued, and are synced after the pause.
type Pause struct {
	SinceMillis int64
	UntilMillis int64 // when it ends; 0 means at a ResumeCommand
	By, Reason  string
	Notice      string // announced to the other sites, unless empty
}

// PauseCommand pauses a system. If it is already paused, the pause keeps its start time and takes
// the other values. The result is a [CommandResult].
type PauseCommand struct {
	NowMillis   int64
	System      string
	UntilMillis int64
	By, Reason  string
	Notice      string
}

// ResumeCommand ends a system's pause. The result is a [CommandResult].
type ResumeCommand struct {
	NowMillis int64
	System    string
}

func (e PauseCommand) Now() int64  { return e.NowMillis }
func (e ResumeCommand) Now() int64 { return e.NowMillis }

// PauseOf returns the pause of a system; ok is false while it is not paused.
func PauseOf(tx store.Tx, system string) (p Pause, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tablePause, system))
	if err != nil || !ok {
		return Pause{}, false, err
	}
	p, err = decodePause(b)
	return p, err == nil, err
}

func encodePause(p Pause) []byte {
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

func (t *step) handlePause(e PauseCommand) error {
	p, wasPaused, err := PauseOf(t.tx, e.System)
	if err != nil {
		return err
	}
	if !wasPaused {
		p.SinceMillis = t.now
	}
	p.UntilMillis, p.By, p.Reason, p.Notice = e.UntilMillis, e.By, e.Reason, e.Notice
	t.addEffect(CommandResult{AlreadyDone: wasPaused})
	return errors.Join(t.tx.Set(pack.Key(tablePause, e.System), encodePause(p)), t.announcePauses(e.System))
}

// applyInitialPauses applies Opened.Pauses. An existing pause without an end time is kept.
func (t *step) applyInitialPauses(all []PauseCommand) error {
	for _, e := range all {
		p, wasPaused, err := PauseOf(t.tx, e.System)
		if err == nil && (!wasPaused || p.UntilMillis != 0) {
			err = t.handlePause(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *step) handleResume(e ResumeCommand) error {
	_, wasPaused, err := PauseOf(t.tx, e.System)
	if err != nil {
		return err
	}
	t.addEffect(CommandResult{AlreadyDone: !wasPaused})
	return errors.Join(t.tx.Delete(pack.Key(tablePause, e.System)), t.restartJobClock(e.System), t.announcePauses(e.System))
}

// refreshPause ends a system's pause if it has expired, and reports whether the system is still
// paused.
func (t *step) refreshPause(system string) (bool, error) {
	p, ok, err := PauseOf(t.tx, system)
	if err != nil || !ok || p.UntilMillis == 0 {
		return ok, err
	}
	if t.now < p.UntilMillis {
		t.addEffect(Wake{AtMillis: p.UntilMillis})
		return true, nil
	}
	t.addEffect(Notice{Kind: NoticeResumed, System: system})
	return false, errors.Join(t.tx.Delete(pack.Key(tablePause, system)), t.restartJobClock(system))
}

// deferIfPaused rewrites the result of a call that returns to a paused system, so that the call
// ends and its record is read again after the pause. Other events are returned unchanged.
func (t *step) deferIfPaused(ev Event) (Event, error) {
	unavailable := Fault{Class: connectors.ClassUnavailable, Message: "the system is paused"}
	switch e := ev.(type) {
	case Observed:
		if paused, err := t.refreshPause(e.System); err != nil || paused {
			return ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, Fault: unavailable}, err
		}
	case Written:
		if paused, err := t.refreshPause(e.System); err != nil || paused {
			e.Record = nil
			return e, err
		}
	case Found:
		if paused, err := t.refreshPause(e.System); err != nil || paused {
			e.Keys, e.Fault = nil, &unavailable
			return e, err
		}
	}
	return ev, nil
}
