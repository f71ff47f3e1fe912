package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// Suspend removes a record's link but keeps its shadow and entry links for PopSuspended.
func Suspend(tx store.Tx, system string, r *Record) error {
	if err := suspended.At(system, table.ID(r.ID)).Put(tx, r); err != nil {
		return err
	}
	return dropLink(tx, system, r)
}

// PopSuspended removes and returns the shadow that Suspend kept, if any. It does not restore the
// link.
func PopSuspended(tx store.Tx, system string, id crdt.RecordID) (*Record, bool, error) {
	return suspended.At(system, table.ID(id)).Take(tx)
}
