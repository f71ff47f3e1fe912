package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const tablePause = 'H' // system -> Pause

// pauseVersion 2 has a notice.
const pauseVersion = 2

// Pause is a person's word that nothing travels between a system and its pact. No
// record of the system is read or written meanwhile; what changes there, and what
// others say, is noted and taken up afterwards.
type Pause struct {
	SinceMillis int64
	UntilMillis int64 // it ends by itself then; 0: a person ends it
	By, Reason  string
	Notice      string // for the other sites; "": they are not told
}

// PauseCommand is a person's word to pause a system. One that is paused keeps its
// beginning, and takes the rest. The answer is an Answer.
type PauseCommand struct {
	NowMillis   int64
	System      string
	UntilMillis int64
	By, Reason  string
	Notice      string
}

// ResumeCommand is a person's word that a system goes on. The answer is an Answer.
type ResumeCommand struct {
	NowMillis int64
	System    string
}

func (e PauseCommand) now() int64  { return e.NowMillis }
func (e ResumeCommand) now() int64 { return e.NowMillis }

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

func (s *step) handlePause(e PauseCommand) error {
	p, wasPaused, err := PauseOf(s.tx, e.System)
	if err != nil {
		return err
	}
	if !wasPaused {
		p.SinceMillis = s.now
	}
	p.UntilMillis, p.By, p.Reason, p.Notice = e.UntilMillis, e.By, e.Reason, e.Notice
	s.addEffect(CommandResult{AlreadyDone: wasPaused})
	return errors.Join(s.tx.Set(pack.Key(tablePause, e.System), encodePause(p)), s.announcePauses(e.System))
}

// applyInitialPauses takes in Opened.Pauses.
func (s *step) applyInitialPauses(all []PauseCommand) error {
	for _, e := range all {
		p, wasPaused, err := PauseOf(s.tx, e.System)
		if err == nil && (!wasPaused || p.UntilMillis != 0) {
			err = s.handlePause(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *step) handleResume(e ResumeCommand) error {
	_, wasPaused, err := PauseOf(s.tx, e.System)
	if err != nil {
		return err
	}
	s.addEffect(CommandResult{AlreadyDone: !wasPaused})
	return errors.Join(s.tx.Delete(pack.Key(tablePause, e.System)), s.restartJobClock(e.System), s.announcePauses(e.System))
}

// refreshPause reports whether a system is paused now, and ends a pause whose time is up.
func (s *step) refreshPause(system string) (bool, error) {
	p, ok, err := PauseOf(s.tx, system)
	if err != nil || !ok || p.UntilMillis == 0 {
		return ok, err
	}
	if s.now < p.UntilMillis {
		s.addEffect(Wake{AtMillis: p.UntilMillis})
		return true, nil
	}
	s.addEffect(Notice{Kind: NoticeResumed, System: system})
	return false, errors.Join(s.tx.Delete(pack.Key(tablePause, system)), s.restartJobClock(system))
}

// deferIfPaused is what an answer tells that comes back to a paused system: calls that
// were under way are over, and what they show is looked at again afterwards.
func (s *step) deferIfPaused(ev Event) (Event, error) {
	unavailable := Fault{Class: connectors.ClassUnavailable, Message: "the system is paused"}
	switch e := ev.(type) {
	case Observed:
		if paused, err := s.refreshPause(e.System); err != nil || paused {
			return ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, Fault: unavailable}, err
		}
	case Written:
		if paused, err := s.refreshPause(e.System); err != nil || paused {
			e.Record = nil
			return e, err
		}
	case Found:
		if paused, err := s.refreshPause(e.System); err != nil || paused {
			e.Keys, e.Fault = nil, &unavailable
			return e, err
		}
	}
	return ev, nil
}
