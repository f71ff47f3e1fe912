package core

import (
	"time"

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

// saveTombstone stores a listed deletion and makes the key due for a read, even if
// earlier reads failed and it is backing off.
func (t *step) saveTombstone(system string, listed connectors.Item) error {
	w := pack.NewWriter(tombstoneVersion)
	w.Int(millis(listed.Deleted.At))
	if err := t.tx.Set(tombstoneKey(system, listed.Key), w.Bytes()); err != nil {
		return err
	}
	it := keyItem(listed.Key)
	k, queued, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	if !queued || k.Issued {
		return t.enqueueNow(system, it)
	}
	return t.putWork(system, it, &k, &workState{DueMillis: t.now})
}

// dropTombstone removes the tombstone of a key, if there is one.
func (t *step) dropTombstone(system string, key connectors.Key) error {
	_, ok, err := t.tx.Get(tombstoneKey(system, key))
	if err != nil {
		return err
	}
	if !ok {
		return nil
	}
	return t.tx.Delete(tombstoneKey(system, key))
}

// deletedRecord returns a deleted record for a key with a tombstone, or nil if the key has none.
func (t *step) deletedRecord(system string, key connectors.Key) (*connectors.Record, error) {
	b, ok, err := t.tx.Get(tombstoneKey(system, key))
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
	id, linked, err := t.recordByKey(system, key)
	if err != nil {
		return nil, err
	}
	rec := &connectors.Record{Key: key, Deleted: true}
	if !linked {
		// Nothing refers to this key, so it is not read again.
		return rec, t.dropTombstone(system, key)
	}
	sh, err := t.loadShadow(system, id)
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
