package intents

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// A delta is a write that adds to a number, such as 5 more items in stock. A system with Capabilities.IdempotentDeltas applies
// the deltas of one correlation key only once. If the outcome of such an update is unknown, the agent can therefore repeat the
// update until the system responds.

// StartDeltas is StartWrite for an update that only adds to numbers, in a system with
// Capabilities.IdempotentDeltas. Each field of the intent has one local value.
func StartDeltas(t *txn.Txn, system string, in *plan.Intent) error {
	// The generation and the time distinguish the intents of a store from those of its backup.
	sum := sha256.Sum256(fmt.Appendln(nil, t.Author(), t.Self.Generation, t.Self.NextIntent, t.Now, system, in.Record))
	in.Correlation = hex.EncodeToString(sum[:16])
	return StartWrite(t, system, in, deltaWrite(in), nil)
}

// deltaWrite returns the write of an intent from StartDeltas. It is not conditional on the record's revision, because deltas
// keep concurrent changes anyway.
func deltaWrite(in *plan.Intent) connectors.Write {
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: in.Key, Correlation: in.Correlation, Deltas: map[string]connectors.Delta{}}
	for _, f := range in.Fields.All() {
		for local, total := range f.Writes.All() {
			w.Deltas[local] = connectors.DeltaBetween(literal.Plain(f.Before.Get(local)), total)
		}
	}
	return w
}

// Repeat sends an update from StartDeltas again. [plan.Env.CanRepeat] must be true for the update.
func Repeat(t *txn.Txn, system string, in *plan.Intent) error {
	in.State = plan.IntentInFlight
	in.Attempts++
	if err := Save(t, system, in); err != nil {
		return err
	}
	t.AddEffect(effect.Write{System: system, Intent: in.Ref(), Write: deltaWrite(in)})
	journalWrite(t, system, in, journal.Writing)
	return waits.AddInFlight(t, system, model.CallWrite, 1)
}
