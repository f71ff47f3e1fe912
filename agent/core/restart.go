package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// The hub cannot detect a stale store if it received no op since the backup, and a create precedes
// the op for its link. So after every start but the first, a record that an earlier run may have
// created is looked up before it is created, if the system has correlation keys.

// predatesStart reports whether a record needs that lookup. life is its lifecycle register.
func (t *step) predatesStart(rc *recordCtx, life *crdt.Register) (bool, error) {
	f, err := inbox.GetFeed(t.tx, rc.pact.Name)
	switch {
	case err != nil || f.RestartMillis == 0 || !rc.sys.Capabilities.Correlation:
		return false, err
	case t.isOwnAuthor(life.Op.Author): // from another system of this agent; the store may have forgotten sharing it too
		return life.Op.Author != t.author() || life.Op.Stamp.Millis()+t.self.AheadMillis <= f.RestartMillis, nil
	}
	return life.Origin.Epoch != f.Epoch || life.Origin.Offset <= f.FirstHead, nil // other epochs are older
}

// deferCreateAfterRestart postpones a record that predates the start until the system's search
// includes everything created before it, and reports whether it did. Newer records are created at
// once.
func (t *step) deferCreateAfterRestart(system string, id crdt.RecordID) (bool, error) {
	c, name := t.cfg.Systems[system].Capabilities, t.pactOf(system).Name
	if !c.Correlation || c.MaxStaleness == 0 {
		return false, nil
	}
	f, err := inbox.GetFeed(t.tx, name)
	if err != nil || f.RestartMillis == 0 || t.now >= f.RestartMillis+c.MaxStaleness.Milliseconds() {
		return false, err
	}
	rc := &recordCtx{system: system, sys: t.cfg.Systems[system], pact: t.pactOf(system)}
	life, err := t.desiredRegister(crdt.Key{Pact: name, Type: rc.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return false, err
	}
	if older, err := t.predatesStart(rc, &life); err != nil || !older {
		return false, err
	}
	if f.RestartMillis > t.now { // the clock stepped back
		f.RestartMillis = t.now
		err = inbox.PutFeed(t.tx, name, f)
	}
	return true, errors.Join(err, t.enqueueAt(system, recordItem(id), f.RestartMillis+c.MaxStaleness.Milliseconds()))
}

// lookUpBeforeCreate stores the intent of a planned create and starts a precautionary lookup.
func (t *step) lookUpBeforeCreate(system string, in *intent) error {
	in.MayExist = true
	return errors.Join(t.addIntent(system, in), t.startLookUp(system, in))
}

// isPrecaution reports whether the create was never in doubt, so that the first lookup result is
// conclusive.
func (in *intent) isPrecaution() bool { return in.MayExist && in.SinceMillis == 0 }

// failPrecautionLookup treats a failed precautionary lookup like a failed create. The record is
// held or retried, and the intent is deleted, so that intents do not pile up while a system is
// down.
func (t *step) failPrecautionLookup(e Found, in *intent) error {
	it, err := recordItem(in.Record), t.deleteIntent(e.System, in)
	if c := e.Fault.Class; c == connectors.ClassInvalid || c == connectors.ClassDenied {
		return errors.Join(err, t.handleWriteRejected(Written{System: e.System, Fault: e.Fault}, in, it))
	}
	return errors.Join(err, t.retryLater(e.System, it, in.Attempts, e.Fault.RetryAfter))
}
