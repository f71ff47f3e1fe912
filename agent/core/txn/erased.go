package txn

import (
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// IsErased reports whether the feed has delivered a tombstone of key's record.
func IsErased(t *Txn, key crdt.Key) (bool, error) {
	r, err := ReceivedRecord(t, &key)
	return err == nil && r.Erased(), err
}

// IsVoid reports whether the erasure of its record has removed a register for good.
func IsVoid(t *Txn, key crdt.Key) (bool, error) {
	erased, err := IsErased(t, key)
	return erased && !key.Field.SurvivesErasure(), err
}

// KeyHash returns the keyed hash under which the agent remembers the local key of an erased record. The
// key itself may be personal data, such as an e-mail address.
func KeyHash(t *Txn, system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(t.DeriveFromSeed("erased", system, string(key))[:16])
}

// ErasedRecordOf returns the last erased record whose copy had a local key, or zero.
func ErasedRecordOf(t *Txn, system string, key connectors.Key) (id crdt.RecordID, err error) {
	if table.ErasedKeys.IsKnownEmpty(t.Tx) {
		return id, nil
	}
	row, err := table.ErasedKeys.At(system, table.ID(KeyHash(t, system, key))).Load(t.Tx)
	copy(id[:], row.Record)
	return id, err
}

// MarkKeyErased sets the result of ErasedRecordOf for the key with the given hash, unless that is a
// record which was erased later.
func MarkKeyErased(t *Txn, system string, hash, id crdt.RecordID, erasedMillis int64) error {
	row := table.ErasedKeys.At(system, table.ID(hash))
	if old, err := row.Load(t.Tx); err != nil || old.ErasedMillis > erasedMillis {
		return err
	}
	return row.Put(t.Tx, &agentv1.ErasedKey{Record: id[:], ErasedMillis: erasedMillis})
}

func (t *Txn) erasedAs(system string, key connectors.Key) crdt.RecordID {
	erased, err := ErasedRecordOf(t, system, key)
	t.Fail(err)
	return erased
}
