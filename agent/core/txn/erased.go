package txn

import (
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file tells which records are erased, and remembers the local keys of their copies.

// IsErased reports whether the feed has delivered a tombstone of key's record.
func IsErased(t *Txn, key crdt.Key) (bool, error) {
	r, err := ReceivedRecord(t, &key)
	return err == nil && r.Erased(), err
}

// IsVoid reports whether the register key is gone for good, because its record was erased. A few registers survive an erasure;
// see [crdt.Field.SurvivesErasure].
func IsVoid(t *Txn, key crdt.Key) (bool, error) {
	erased, err := IsErased(t, key)
	return erased && !key.Field.SurvivesErasure(), err
}

// KeyHash returns the keyed hash under which the agent remembers the local key of an erased record. The
// key itself may be personal data, such as an e-mail address.
func KeyHash(t *Txn, system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(t.DeriveFromSeed("erased", system, string(key))[:16])
}

// ErasedRecordOf returns the most recently erased record whose local copy had the given key, or zero.
func ErasedRecordOf(t *Txn, system string, key connectors.Key) (id crdt.RecordID, err error) {
	if table.ErasedKeys.IsKnownEmpty(t.Tx) {
		return id, nil
	}
	row, err := table.ErasedKeys.At(system, table.ID(KeyHash(t, system, key))).Load(t.Tx)
	copy(id[:], row.Record)
	return id, err
}

// MarkKeyErased records that a local key belonged to the copy of the erased record id, for [ErasedRecordOf]. hash is the
// [KeyHash] of the key. It does nothing if the key is already marked for a record that was erased later.
func MarkKeyErased(t *Txn, system string, hash, id crdt.RecordID, erasedMillis int64) error {
	row := table.ErasedKeys.At(system, table.ID(hash))
	if old, err := row.Load(t.Tx); err != nil || old.ErasedMillis > erasedMillis {
		return err
	}
	return row.Put(t.Tx, &agentv1.ErasedKey{Record: id[:], ErasedMillis: erasedMillis})
}

// erasedAs is like ErasedRecordOf, but makes the step fail instead of returning an error.
func (t *Txn) erasedAs(system string, key connectors.Key) crdt.RecordID {
	erased, err := ErasedRecordOf(t, system, key)
	t.Fail(err)
	return erased
}
