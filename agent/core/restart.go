package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Not even the hub can tell an old store if it heard nothing of the time that is forgotten,
// and a create comes before its link. So after every start but a store's first, a record that
// an earlier life may have known is looked up before it is created, where creates carry keys.

// predatesStart reports whether a record is to be looked up so; life is its lifecycle register.
func (s *step) predatesStart(v *recordCtx, life *crdt.Register) (bool, error) {
	f, err := inbox.GetFeed(s.tx, v.pact.Name)
	switch {
	case err != nil || f.RestartMillis == 0 || !v.sys.Capabilities.Correlation:
		return false, err
	case s.isOwnAuthor(life.Op.Author): // of another system here: its birth may be forgotten, too
		return life.Op.Author != s.author() || life.Op.Stamp.Millis()+s.self.AheadMillis <= f.RestartMillis, nil
	}
	return life.Origin.Epoch != f.Epoch || life.Origin.Offset <= f.FirstHead, nil // other epochs are older
}

// deferCreateAfterRestart postpones a record that predates the start, until the system's search shows
// everything that the agent created before it. Newer records are created at once.
func (s *step) deferCreateAfterRestart(system string, id crdt.RecordID) (bool, error) {
	c, name := s.cfg.Systems[system].Capabilities, s.pactOf(system).Name
	if !c.Correlation || c.MaxStaleness == 0 {
		return false, nil
	}
	f, err := inbox.GetFeed(s.tx, name)
	if err != nil || f.RestartMillis == 0 || s.now >= f.RestartMillis+c.MaxStaleness.Milliseconds() {
		return false, err
	}
	v := &recordCtx{system: system, sys: s.cfg.Systems[system], pact: s.pactOf(system)}
	life, err := s.desiredRegister(crdt.Key{Pact: name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return false, err
	}
	if older, err := s.predatesStart(v, &life); err != nil || !older {
		return false, err
	}
	if f.RestartMillis > s.now { // the clock stepped back
		f.RestartMillis = s.now
		err = inbox.PutFeed(s.tx, name, f)
	}
	return true, errors.Join(err, s.enqueueAt(system, recordItem(id), f.RestartMillis+c.MaxStaleness.Milliseconds()))
}

// lookUpBeforeCreate looks a planned create up as a precaution.
func (s *step) lookUpBeforeCreate(system string, in *intent) error {
	in.MayExist = true
	return errors.Join(s.addIntent(system, in), s.startLookUp(system, in))
}

// isPrecaution reports whether no doubt ever began: the first answer of a look-up is proof.
func (in *intent) isPrecaution() bool { return in.MayExist && in.SinceMillis == 0 }

// failPrecautionLookup ends a precaution whose look-up failed as if its create had: the record is
// held or tried again, and a system that is down gathers no intents.
func (s *step) failPrecautionLookup(e Found, in *intent) error {
	it, err := recordItem(in.Record), s.deleteIntent(e.System, in)
	if c := e.Fault.Class; c == connectors.ClassInvalid || c == connectors.ClassDenied {
		return errors.Join(err, s.handleWriteRejected(Written{System: e.System, Fault: e.Fault}, in, it))
	}
	return errors.Join(err, s.retryLater(e.System, it, in.Attempts, e.Fault.RetryAfter))
}
