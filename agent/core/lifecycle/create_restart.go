package lifecycle

import (
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt"
)

// createOrLookUp creates a record, but first looks for it if the store may have lost the intent of
// an earlier create.
func createOrLookUp(t *txn.Txn, rc *record.Context, in *plan.Intent, life *crdt.Register) error {
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	if err != nil {
		return err
	}
	restored := intents.MayPredateRestore(&feed, life)
	if !restored && !predatesStart(t, rc, &feed, life) {
		return StartCreate(t, rc, in)
	}
	in.MayExist = true
	if err := intents.Add(t, rc.System, rc.Attempts, in); err != nil {
		return err
	}
	if !restored {
		return startLookUp(t, rc.System, in)
	}
	if err := intents.MarkInDoubt(t, rc.System, in); err != nil {
		return err
	}
	return resolveAmbiguousCreate(t, rc.System, in, rc.Attempts)
}

// predatesStart reports whether an earlier run of the agent may have created a record, in a system
// with correlation keys. life is its lifecycle register.
//
// The hub cannot detect a stale store if it received no op since the backup, and a create precedes
// the op for its link. So after every start but the first, such a record is looked up before it is
// created.
func predatesStart(t *txn.Txn, rc *record.Context, feed *inbox.Feed, life *crdt.Register) bool {
	switch {
	case feed.RestartMillis == 0 || !rc.Sys.Capabilities.Correlation:
		return false
	case t.IsOwnAuthor(life.Op.Author): // from another system of this agent; the store may have forgotten sharing it too
		return life.Op.Author != t.Author() || life.Op.Stamp.Millis()+t.Self.AheadMillis <= feed.RestartMillis
	}
	return life.Origin.Epoch != feed.Epoch || life.Origin.Offset <= feed.FirstHead // other epochs are older
}

// maxRestartWait limits how long a start delays creates. The wait guards only against a backup that was
// restored right after a create, and searches rarely lag by as much as their connectors allow for.
const maxRestartWait = 15 * time.Second

// deferCreateAfterRestart postpones a record that predates the start until the system's search
// includes everything created before it, and reports whether it did. Newer records are created at
// once.
func deferCreateAfterRestart(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	rc := record.NewContext(t, system)
	staleMillis := min(rc.Sys.Capabilities.MaxStaleness, maxRestartWait).Milliseconds()
	if !rc.Sys.Capabilities.Correlation || rc.Sys.Capabilities.MaxStaleness == 0 {
		return false, nil
	}
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	if err != nil || feed.RestartMillis == 0 || t.Now >= feed.RestartMillis+staleMillis {
		return false, err
	}
	life, err := t.DesiredRegister(record.Key(rc.Pact, id, crdt.FieldLifecycle))
	if err != nil || !predatesStart(t, rc, &feed, &life) {
		return false, err
	}
	if feed.RestartMillis > t.Now { // the clock stepped back
		feed.RestartMillis = t.Now
		if err := inbox.PutFeed(t.Tx, rc.Pact.Name, feed); err != nil {
			return false, err
		}
	}
	return true, RevisitCreate(t, system, id, feed.RestartMillis+staleMillis)
}
