package links

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// loadFormerKey sets facts.FormerOfKey for a shared record whose natural key has the given values. A contact's local key does
// not follow from its natural key as a row's does, so an ended sync has stored its link under both; see pactrows.PutFormerKey.
func loadFormerKey(t *txn.Txn, rc *plan.Context, life *crdt.Register, values []value.Value, facts *plan.SharedFacts) error {
	var locals []shadow.Local
	for i, f := range rc.Pact.Key {
		if !rc.Sys.Binding.Receives(f) {
			return nil
		}
		written, problem := rc.Sys.Binding.Put(f, values[i], nil)
		if problem != nil {
			return nil
		}
		locals = append(locals, written...)
	}
	row, ok := rc.Sys.Lineage.ByNaturalKey(locals)
	if !ok {
		return nil
	}
	f, err := row.Load(t.Tx)
	if err != nil || f.State == shadow.FormerNone {
		return err
	}
	// The stamp of a first lifecycle is the record's time of creation, unless its system has no such time.
	if life.Op.Evidence.Class != crdt.EvidencePoll && life.Op.Stamp.Millis()+t.Self.AheadMillis > f.EndedMillis {
		return nil // somebody has entered the record again
	}
	// An expiry in this very sync has stored the link for the next sync.
	if ofThisSync, err := txn.IsErased(t, plan.RegisterKey(rc.Pact, f.Record, "")); err != nil || ofThisSync {
		return err
	}
	facts.FormerOfKey = f.State
	return nil
}

// RowKeyOf returns the local key that a row with the primary key of the shared record id has, or "".
func RowKeyOf(t *txn.Txn, rc *plan.Context, id crdt.RecordID) (connectors.Key, error) {
	values, ok, err := record.KeyValues(t, rc.Pact, id, t.DesiredRegister)
	if err != nil || !ok {
		return "", err
	}
	return rowKey(rc.Sys.Binding, rc.Pact, values), nil
}
