package waits

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A system that deletes records for good reports each deletion only once, in its change stream. The agent therefore stores a
// tombstone for the key, in the same transaction as the cursor. The tombstone takes effect when the next read of the key finds
// nothing. So a record that was created again in the meantime is not deleted. These tombstones are rows in the agent's store, and
// not ops.

// unlinkedTombstoneTTL is the age from which a sweep removes the tombstone of an unlinked key.
const unlinkedTombstoneTTL = 24 * time.Hour

// SaveTombstone stores a listed deletion and makes the key due for a read, even if
// earlier reads failed and it is backing off.
func SaveTombstone(t *txn.Txn, system string, listed connectors.Item) error {
	tombstone := &agentv1.Tombstone{AtMillis: model.Millis(listed.Deleted.At), Doubtful: listed.Deleted.Doubtful}
	if err := table.Tombstones.At(system, string(listed.Key)).Put(t.Tx, tombstone); err != nil {
		return err
	}
	it := model.KeyItem(listed.Key)
	state, queued, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if !queued || state.Issued {
		return EnqueueNow(t, system, it)
	}
	return put(t, system, it, &state, &WorkState{DueMillis: t.Now})
}

// HasTombstone reports whether a deletion of the key was listed.
func HasTombstone(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	return table.Tombstones.At(system, string(key)).Exists(t.Tx)
}

// IsDeletionDoubtful reports whether the deletion of the key was listed with connectors.Tombstone.Doubtful.
func IsDeletionDoubtful(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	tombstone, _, err := table.Tombstones.At(system, string(key)).Get(t.Tx)
	return tombstone.GetDoubtful(), err
}

// WithoutPendingDelete filters a list of linked keys. It drops each key that has a tombstone, and also a queued read or a hold
// of the whole record. A tombstone alone does not count. If the agent itself has inserted the present row, the tombstone may
// belong to an earlier row with the same key.
func WithoutPendingDelete(tx store.Tx, system string, keys []connectors.Key) ([]connectors.Key, error) {
	return store.Select(keys, func(key connectors.Key) (bool, error) {
		if deleted, err := table.Tombstones.At(system, string(key)).Exists(tx); err != nil || !deleted {
			return true, err
		}
		if queued, err := ReadPending(tx, system, key); err != nil || queued {
			return false, err
		}
		id, _, err := shadow.ByKey(tx, system, key)
		if err != nil {
			return false, err
		}
		_, held, err := GetHold(tx, system, id, "")
		return !held, err
	})
}

// TombstoneKeys calls fn for each key that has a tombstone, in the order of the store. It starts behind the key after.
func TombstoneKeys(t *txn.Txn, system string, after connectors.Key, fn func(connectors.Key) error) error {
	rows := table.Tombstones.Range(system).After(table.Tombstones.At(system, string(after)).Key())
	return rows.Keys(t.Tx, func(key table.Key) error { return fn(connectors.Key(key.Text(1))) })
}

// ExpireTombstone removes the tombstone of an unlinked key, unless the tombstone is recent or the key has a pending read.
func ExpireTombstone(t *txn.Txn, system string, key connectors.Key) error {
	tombstone, ok, err := table.Tombstones.At(system, string(key)).Get(t.Tx)
	if err != nil || !ok || t.Now-tombstone.AtMillis < unlinkedTombstoneTTL.Milliseconds() {
		return err
	}
	if queued, err := ReadPending(t.Tx, system, key); err != nil || queued {
		return err
	}
	return DropTombstone(t, system, key)
}

// DropTombstone removes the tombstone of a key, if there is one.
func DropTombstone(t *txn.Txn, system string, key connectors.Key) error {
	_, err := table.Tombstones.At(system, string(key)).Remove(t.Tx)
	return err
}

// DeletedRecord returns a record with Deleted set for a key that has a tombstone. It returns nil if the key has no tombstone.
func DeletedRecord(t *txn.Txn, system string, key connectors.Key) (*connectors.Record, error) {
	tombstone, ok, err := table.Tombstones.At(system, string(key)).Get(t.Tx)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, nil
	}
	// If the key is not linked, the tombstone stays until it expires. The key may be read again because a record refers to it,
	// or be linked once the result of a create is known.
	sh, err := t.ShadowByKey(system, key)
	if err != nil {
		return nil, err
	}
	rec := &connectors.Record{Key: key, Deleted: true}
	if tombstone.AtMillis != 0 && sh != nil {
		// The read proved that the record is gone now, so the deletion is not older
		// than the last state that was seen.
		rec.Updated = time.UnixMilli(max(tombstone.AtMillis, sh.Updated)).UTC()
	}
	return rec, nil
}
