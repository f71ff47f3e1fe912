package intents

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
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

// UnconfirmedRetention is how long after System.AmbiguousWait an unconfirmed write is kept.
const UnconfirmedRetention = 24 * time.Hour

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
		if waitsBeforeRetry(in, &caps) {
			out = append(out, WaitingWrite{Record: in.Record, Key: in.Key, Collection: in.Collection, RetryMillis: retryAt(cfg, system, in)})
		}
	}
	return out, nil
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

// Abandon closes an intent whose effect is not visible. An ambiguous one becomes an
// unconfirmed write.
func Abandon(t *txn.Txn, system string, in *plan.Intent) error {
	if in.Ambiguous() {
		if err := SaveUnconfirmed(t, system, in); err != nil {
			return err
		}
	}
	return Delete(t, system, in)
}

// Redirect closes an intent whose local key now belongs to the record id. An update that is in flight
// may change that record, and so becomes one of its unconfirmed writes, without versions.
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

// keylessStalenessFactor multiplies Capabilities.MaxStaleness for a create without a correlation
// key. Only a listing can find such a record, and a listing has a record only at the position of
// its newest change, so each edit can hide it for another MaxStaleness.
const keylessStalenessFactor = 3

// minStoredBytesPerSecond is the slowest assumed rate at which a system stores a fully received
// file. It keeps storing the file after the sender has crashed or timed out.
const minStoredBytesPerSecond = 1 << 20

// AmbiguityDeadline returns the time from which a write that is not visible counts as failed.
func AmbiguityDeadline(t *txn.Txn, system string, in *plan.Intent) int64 {
	return retryAt(t.Config, system, in)
}

// NextCheckTime returns when to look again for the effect of a write whose deadline is waitMillis
// away. It is after a quarter of that time, so that an early effect is noticed soon with few calls.
func NextCheckTime(t *txn.Txn, waitMillis int64) int64 {
	return t.Now + min(waitMillis, max(model.MinRetryDelay.Milliseconds(), waitMillis/4))
}

// VisibleBy returns the time by which a write is visible if it took effect at once.
func VisibleBy(c *model.Config, system string, in *plan.Intent) int64 {
	caps := c.Systems[system].Capabilities
	stale := max(caps.MaxStaleness, model.MinAmbiguousWait)
	if in.Kind == connectors.WriteCreate && !caps.Correlation {
		stale *= keylessStalenessFactor
	}
	return in.SinceMillis + stale.Milliseconds() + in.Entry.Bytes*1000/minStoredBytesPerSecond
}

// retryAt returns the time from which a write that is not visible counts as failed.
func retryAt(c *model.Config, system string, in *plan.Intent) int64 {
	sys := c.Systems[system]
	if in.Reply == plan.ReplyBounced { // if it took effect after all, it is recognized as an unconfirmed write
		return in.SinceMillis + model.MinAmbiguousWait.Milliseconds()
	}
	at := VisibleBy(c, system, in)
	sentByOtherCopy := c.Failover && in.MayExist && in.SinceMillis != 0 && !sys.Capabilities.IdempotentCreate
	if waitsBeforeRetry(in, &sys.Capabilities) || sentByOtherCopy {
		at = max(at, in.SinceMillis+sys.AmbiguousWait.Milliseconds())
	}
	return at
}

// MayPredateRestore reports whether the version in r may have been written here during the time that a
// restored or rebuilt store has lost.
func MayPredateRestore(feed *inbox.Feed, r *crdt.Register) bool {
	return feed.RestoreHead != 0 && (r.Origin.Epoch != feed.Epoch || r.Origin.Offset <= feed.RestoreHead) // other epochs are older
}

// TakeoverDeadline returns until when a write of the register key may still take effect that the
// previously active copy of the agent has sent. It returns 0 if there can be none.
func TakeoverDeadline(t *txn.Txn, system string, key crdt.Key) (int64, error) {
	if !t.Config.Failover {
		return 0, nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return 0, err
	}
	deadline := st.TakeoverMillis + t.Config.Systems[system].AmbiguousWait.Milliseconds()
	if t.Now >= deadline || t.Now < st.TakeoverMillis {
		return 0, nil
	}
	feed, err := inbox.GetFeed(t.Tx, key.Pact)
	if err != nil {
		return 0, err
	}
	r, err := t.DesiredRegister(key)
	if err != nil || !MayPredateRestore(&feed, &r) {
		return 0, err
	}
	return deadline, nil
}
