package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Usually a write starts only after its step has committed, so that its intent survives a crash. An early write starts before
// that commit, while the driver is still storing the step. This is allowed only for a table with a log, and only for changes from
// the feed, which the hub can send again. The driver first commits one small row to the agent's store, which lists the intents
// (NoteEarlyWrites). After a crash, recoverEarlyWrites restores the intents from that row.
//
// A table with a log is a database table whose changes the agent reads from the database's log; see connectors.Capabilities.Log.

// Buffer returns a transaction on top of tx, in which several steps share their decoded rows. Flush writes them to tx.
func Buffer(tx store.Tx) *table.Buffer { return table.BufferOf(tx) }

// MayCauseEarlyWrites reports whether ev may cause writes for which MayStartEarly is true. That is so for a batch of the feed
// that has ops of other agents, in a pact in which this agent syncs a table with a log.
func MayCauseEarlyWrites(cfg *model.Config, ev event.Event) bool {
	e, ok := ev.(event.FeedBatch)
	isForeign := func(r crdt.Register) bool { return r.Op.Author.Site != cfg.Site || r.Op.Author.Agent != cfg.Agent }
	if !ok || !slices.ContainsFunc(e.Entries, isForeign) {
		return false
	}
	for _, sys := range cfg.Systems { // order does not matter
		if sys.Capabilities.Log && sys.Binding.Pact() == e.Pact {
			return true
		}
	}
	return false
}

// MayStartEarly reports whether a write may start before its step is committed. The caller must pass the write to NoteEarlyWrites
// first. All steps of the transaction so far must have handled batches of the feed, which the hub can send again.
func MayStartEarly(cfg *model.Config, w effect.Write) bool {
	// Only plain creates and updates qualify. The write must not set or replace a value that is too large for an op, and must not
	// add to a number.
	kind := w.Write.Kind
	return cfg.Systems[w.System].Capabilities.Log && (kind == connectors.WriteCreate || kind == connectors.WriteUpdate) &&
		len(w.Large)+len(w.Replaced)+len(w.Write.Deltas) == 0
}

// NoteEarlyWrites commits one row that lists the intents of writes, and returns the row's key. Each element of writes must be an
// [effect.Write]. rows is the uncommitted transaction of their steps, on top of tx.
//
// The caller must delete the row in the transaction that commits those steps. Otherwise the next Opened treats the writes as in
// doubt.
func NoteEarlyWrites(tx store.EarlyTx, rows store.Tx, writes []effect.Effect) (table.Key, error) {
	row := make([]intents.EarlyWrite, 0, len(writes))
	t := txn.New(rows, nil, 0)
	for _, eff := range writes {
		w := eff.(effect.Write)
		in, err := intents.LoadByRef(t, w.System, w.Intent)
		if err != nil {
			return nil, err
		}
		if in != nil {
			row = append(row, intents.EarlyWrite{System: w.System, Intent: in})
		}
	}
	value, err := intents.EarlyWrites.Encode(row)
	if err != nil {
		return nil, err
	}
	key := intents.EarlyWrites.At(table.Number(uint64(writes[0].(effect.Write).Intent.ID))).Key()
	return key, tx.CommitRow(key, value)
}

// recoverEarlyWrites stores the intents of the early writes whose steps were lost in a crash. The registers that those writes
// carried were lost too, and the agent needs them to judge the results. So it marks the feed as not caught up, and reads no
// record until the hub has delivered the registers again.
func recoverEarlyWrites(t *txn.Txn) error {
	return intents.EarlyWrites.Range().Scan(t.Tx, func(key table.Key, row []intents.EarlyWrite) error {
		for _, w := range row {
			in, system := w.Intent, w.System
			// The lost step had also advanced the counter of intent IDs. The ID must not be used again.
			t.Self.NextIntent = max(t.Self.NextIntent, in.ID)
			if err := intents.Save(t, system, in); err != nil {
				return err
			}
			name, err := pactrows.PactOf(t.Tx, system)
			if err != nil {
				return err
			}
			f, err := localfeed.GetFeed(t.Tx, name)
			if err != nil {
				return err
			}
			if f.CaughtUp {
				f.CaughtUp = false
				if err := localfeed.PutFeed(t.Tx, name, f); err != nil {
					return err
				}
			}
		}
		if err := t.SaveIdentity(); err != nil {
			return err
		}
		return t.Tx.Delete(key)
	})
}
