package shadow

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

const tableShelf = 'D' // system, record -> Record

// Suspend ends the link of a record, and keeps its shadow and the ties of its logs for
// Unshelve.
func Suspend(tx store.Tx, system string, r *Record) error {
	return errors.Join(
		retally(tx, system, r.Key, tally{}),
		tx.Set(pack.Key(tableShelf, system, string(r.ID[:])), encode(r)),
		tx.Delete(pack.Key(tableKey, system, string(r.Key))),
		tx.Delete(pack.Key(tableRecord, system, string(r.ID[:]))))
}

// PopSuspended takes out the shadow that Shelve kept, if any. It links nothing.
func PopSuspended(tx store.Tx, system string, id crdt.RecordID) (*Record, bool, error) {
	row := pack.Key(tableShelf, system, string(id[:]))
	b, ok, err := tx.Get(row)
	if err != nil || !ok {
		return nil, false, err
	}
	r, err := decode(b)
	if err != nil {
		return nil, false, err
	}
	return r, true, tx.Delete(row)
}
