package fields

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file stores the counts of the loop detector, which stops a field that keeps bouncing between systems; see [plan.Loop]. A
// field's count is the number of consecutive writes to which the system has quickly reacted with another edit, as an automation
// does.

// LoadLoops returns the counts of the loop detector for the fields of a record.
func LoadLoops(t *txn.Txn, system string, id crdt.RecordID) (loops map[crdt.Field]*plan.Loop, err error) {
	if table.SyncLoops.IsKnownEmpty(t.Tx) {
		return nil, nil
	}
	loops = map[crdt.Field]*plan.Loop{}
	return loops, table.SyncLoops.Range(system, table.ID(id)).Scan(t.Tx, func(key table.Key, row *agentv1.SyncLoop) error {
		loops[crdt.Field(key.Text(2))] = row
		return nil
	})
}

// SetLoop stores the loop detector's count for a field, or deletes the count if l is nil.
func SetLoop(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field, l *plan.Loop) error {
	row := table.SyncLoops.At(system, table.ID(id), string(f))
	if l == nil {
		return row.Delete(t.Tx)
	}
	return row.Put(t.Tx, l)
}

// ResetLoop clears the loop detector's count for a field and enqueues the record, so that the field syncs again.
func ResetLoop(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field, key connectors.Key) error {
	// A row has a single count for all its fields.
	if t.Config.Systems[system].Capabilities.Table {
		f = ""
	}
	if err := SetLoop(t, system, id, f, nil); err != nil {
		return err
	}
	return waits.EnqueueKey(t, system, key)
}
