package queue

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

// A system that deletes records for good reports the deletion only once, in its
// change stream. The tombstone is therefore stored in the same transaction as the
// cursor. It takes effect when the next read of the key finds nothing, so a record
// that was created again in the meantime is not deleted.

const tableTombstone = 't' // system, key -> time of deletion on the system's clock

const tombstoneVersion = 1

func tombstoneKey(system string, key connectors.Key) []byte {
	return pack.Key(tableTombstone, system, string(key))
}

// SaveTombstone stores a listed deletion and makes the key due for a read, even if
// earlier reads failed and it is backing off.
func SaveTombstone(t *txn.Txn, system string, listed connectors.Item) error {
	w := pack.NewWriter(tombstoneVersion)
	w.Int(model.Millis(listed.Deleted.At))
	if err := t.Tx.Set(tombstoneKey(system, listed.Key), w.Bytes()); err != nil {
		return err
	}
	it := KeyItem(listed.Key)
	k, queued, err := Load(t, system, it)
	if err != nil {
		return err
	}
	if !queued || k.Issued {
		return EnqueueNow(t, system, it)
	}
	return Put(t, system, it, &k, &State{DueMillis: t.Now})
}

// DropTombstone removes the tombstone of a key, if there is one.
func DropTombstone(t *txn.Txn, system string, key connectors.Key) error {
	_, ok, err := t.Tx.Get(tombstoneKey(system, key))
	if err != nil {
		return err
	}
	if !ok {
		return nil
	}
	return t.Tx.Delete(tombstoneKey(system, key))
}

// DeletedRecord returns a deleted record for a key with a tombstone, or nil if the key has none.
func DeletedRecord(t *txn.Txn, system string, key connectors.Key) (*connectors.Record, error) {
	b, ok, err := t.Tx.Get(tombstoneKey(system, key))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, nil
	}
	r := pack.NewReader(b, tombstoneVersion)
	atMillis := r.Int()
	if err := r.Close("tombstone"); err != nil {
		return nil, err
	}
	id, linked, err := t.RecordByKey(system, key)
	if err != nil {
		return nil, err
	}
	rec := &connectors.Record{Key: key, Deleted: true}
	if !linked {
		// Nothing refers to this key, so it is not read again.
		return rec, DropTombstone(t, system, key)
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return nil, err
	}
	if atMillis != 0 && sh != nil {
		// The read proved that the record is gone now, so the deletion is not older
		// than the last state that was seen.
		rec.Updated = time.UnixMilli(max(atMillis, sh.Updated)).UTC()
	}
	return rec, nil
}
