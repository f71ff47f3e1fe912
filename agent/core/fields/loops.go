package fields

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func loopRow(system string, id crdt.RecordID, f crdt.Field) table.Row[*agentv1.SyncLoop] {
	return table.SyncLoops.At(system, table.ID(id), string(f))
}

// loadLoop returns the count of the loop detector for a field, or nil.
func loadLoop(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field) (*plan.Loop, error) {
	row, ok, err := loopRow(system, id, f).Get(t.Tx)
	if err != nil || !ok {
		return nil, err
	}
	return &plan.Loop{Count: row.Count, Written: crdt.Stamp(row.Written), HeldDigest: row.HeldDigest}, nil
}

func setLoop(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field, l *plan.Loop) error {
	if l == nil {
		return loopRow(system, id, f).Delete(t.Tx)
	}
	return loopRow(system, id, f).Put(t.Tx, &agentv1.SyncLoop{Count: l.Count, Written: uint64(l.Written), HeldDigest: l.HeldDigest})
}

// ResetLoop clears the loop detector's count of a field and enqueues its record, so that it syncs again.
func ResetLoop(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field, key connectors.Key) error {
	if err := setLoop(t, system, id, f, nil); err != nil {
		return err
	}
	return waits.EnqueueAt(t, system, model.KeyItem(key), t.Now)
}
