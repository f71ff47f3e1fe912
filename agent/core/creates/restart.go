package creates

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt"
)

// The hub cannot detect a stale store if it received no op since the backup, and a create precedes
// the op for its link. So after every start but the first, a record that an earlier run may have
// created is looked up before it is created, if the system has correlation keys.

// predatesStart reports whether a record needs that lookup. life is its lifecycle register.
func predatesStart(t *txn.Txn, rc *record.Context, life *crdt.Register) (bool, error) {
	f, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	switch {
	case err != nil || f.RestartMillis == 0 || !rc.Sys.Capabilities.Correlation:
		return false, err
	case t.IsOwnAuthor(life.Op.Author): // from another system of this agent; the store may have forgotten sharing it too
		return life.Op.Author != t.Author() || life.Op.Stamp.Millis()+t.Self.AheadMillis <= f.RestartMillis, nil
	}
	return life.Origin.Epoch != f.Epoch || life.Origin.Offset <= f.FirstHead, nil // other epochs are older
}

// deferCreateAfterRestart postpones a record that predates the start until the system's search
// includes everything created before it, and reports whether it did. Newer records are created at
// once.
func deferCreateAfterRestart(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	c, name := t.Config.Systems[system].Capabilities, t.PactOf(system).Name
	if !c.Correlation || c.MaxStaleness == 0 {
		return false, nil
	}
	f, err := inbox.GetFeed(t.Tx, name)
	if err != nil || f.RestartMillis == 0 || t.Now >= f.RestartMillis+c.MaxStaleness.Milliseconds() {
		return false, err
	}
	rc := &record.Context{System: system, Sys: t.Config.Systems[system], Pact: t.PactOf(system)}
	life, err := t.DesiredRegister(crdt.Key{Pact: name, Type: rc.Pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return false, err
	}
	if older, err := predatesStart(t, rc, &life); err != nil || !older {
		return false, err
	}
	if f.RestartMillis > t.Now { // the clock stepped back
		f.RestartMillis = t.Now
		err = inbox.PutFeed(t.Tx, name, f)
	}
	return true, errors.Join(err, queue.EnqueueAt(t, system, queue.RecordItem(id), f.RestartMillis+c.MaxStaleness.Milliseconds()))
}

// lookUpBeforeCreate stores the intent of a planned create and starts a precautionary lookup.
func lookUpBeforeCreate(t *txn.Txn, system string, in *intents.Intent) error {
	in.MayExist = true
	return errors.Join(intents.Add(t, system, in), startLookUp(t, system, in))
}
