package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

const tableSuspended = 'D' // system, record -> Record

// Suspend removes a record's link but keeps its shadow and entry links for PopSuspended.
func Suspend(tx store.Tx, system string, r *Record) error {
	if err := tx.Set(pack.Key(tableSuspended, system, string(r.ID[:])), encode(r)); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// PopSuspended removes and returns the shadow that Suspend kept, if any. It does not restore the
// link.
func PopSuspended(tx store.Tx, system string, id crdt.RecordID) (*Record, bool, error) {
	row := pack.Key(tableSuspended, system, string(id[:]))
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
