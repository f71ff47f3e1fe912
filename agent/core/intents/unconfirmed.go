package intents

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A write with an ambiguous result can take effect at any later time, for example when a gateway
// timed out and the system still has the request in its queue. Two rules cover that:
//
//   - A write that is not idempotent is retried only after System.AmbiguousWait.
//   - An ambiguous write whose effect was not seen is kept as an unconfirmed write, so that the
//     effect is recognized as the agent's own when it appears.

// WaitingWrite is an ambiguous write that is retried unless its effect appears first.
type WaitingWrite struct {
	Record     crdt.RecordID
	Key        connectors.Key        // "" for a create
	Collection connectors.Collection // "" for a create
	// RetryMillis is the earliest time of the retry, on the agent's clock.
	RetryMillis int64
}

// WaitingWrites returns the ambiguous writes of a system that wait for their retry, in the
// order of their records.
func WaitingWrites(tx store.Tx, cfg *model.Config, system string) ([]WaitingWrite, error) {
	open, err := List(tx, system)
	if err != nil {
		return nil, err
	}
	caps := cfg.Systems[system].Capabilities
	var out []WaitingWrite
	for _, in := range open {
		if plan.WaitsBeforeRetry(in, &caps) {
			out = append(out, WaitingWrite{Record: in.Record, Key: in.Key, Collection: in.Collection, RetryMillis: plan.AmbiguityDeadline(cfg, system, in)})
		}
	}
	return out, nil
}

// WaitingAfterRestore returns how many records of a system are not created yet, because a lost store may have created them, and
// when the last of those waits ends, on the agent's clock.
func WaitingAfterRestore(tx store.Tx, cfg *model.Config, system string) (records int, untilMillis int64, err error) {
	open, err := List(tx, system)
	if err != nil {
		return 0, 0, err
	}
	for _, in := range open {
		// MayExist means that the create was not sent, because a lost intent may have made the record already. Without a key,
		// that record has not been found yet. An intent that only stands for a single lookup does not wait, and so does not
		// count.
		if in.MayExist && in.Key == "" && !in.IsLookupBeforeCreate() {
			records, untilMillis = records+1, max(untilMillis, plan.AmbiguityDeadline(cfg, system, in))
		}
	}
	return records, untilMillis, nil
}

func unconfirmedRow(system string, in *plan.Intent) table.Row[*plan.Intent] {
	return unconfirmedIntents.At(system, table.ID(in.Record), table.Number(uint64(in.ID)))
}

// AllUnconfirmed returns the unconfirmed writes of a system, ordered by record.
func AllUnconfirmed(t *txn.Txn, system string) ([]*plan.Intent, error) {
	return unconfirmedIntents.Range(system).List(t.Tx)
}

// DeleteUnconfirmed deletes an unconfirmed write.
func DeleteUnconfirmed(t *txn.Txn, system string, in *plan.Intent) error {
	return unconfirmedRow(system, in).Delete(t.Tx)
}

// UnconfirmedWrites returns the unconfirmed writes of a record, oldest first.
func UnconfirmedWrites(t *txn.Txn, system string, record crdt.RecordID) ([]*plan.Intent, error) {
	return unconfirmedIntents.Range(system, table.ID(record)).List(t.Tx)
}

// SaveUnconfirmed stores an unconfirmed write.
func SaveUnconfirmed(t *txn.Txn, system string, in *plan.Intent) error {
	return unconfirmedRow(system, in).Put(t.Tx, in)
}

// Redirect closes an intent whose local key is now linked to another shared record, id. If the intent is an update in flight, it
// may still change the local record. It is then kept as an unconfirmed write of the record id. Its versions are left out, because
// they belong to the shared record that the key was linked to before.
func Redirect(t *txn.Txn, system string, in *plan.Intent, id crdt.RecordID) error {
	if in.Kind == connectors.WriteUpdate && in.State == plan.IntentInFlight {
		late := plan.Intent{ID: in.ID, Kind: in.Kind, State: plan.IntentInDoubt, Record: id, Key: in.Key, CalledMillis: in.CalledMillis, SinceMillis: t.Now}
		for f, w := range in.Fields.All() {
			late.Fields.Set(f, plan.FieldWrite{Before: w.Before, Writes: w.Writes})
		}
		if err := SaveUnconfirmed(t, system, &late); err != nil {
			return err
		}
	}
	return Delete(t, system, in)
}
