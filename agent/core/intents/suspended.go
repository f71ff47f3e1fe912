package intents

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// A link that a merge of two records or a move to another project ends may be resumed later, for example when the merge is
// undone. The link's shadow and its open intent are therefore kept as a suspended link. Without them, the agent could not
// distinguish an edit from an outdated value, nor find the edit's base. This file keeps the intent.

// Suspend closes an open intent and keeps it for Resume.
func Suspend(t *txn.Txn, system string, in *plan.Intent) error {
	if err := suspendedIntents.At(system, table.ID(in.Record)).Put(t.Tx, in); err != nil {
		return err
	}
	return Delete(t, system, in)
}

// Resume reopens the suspended intent of a record, if any, for the local key in sh.
func Resume(t *txn.Txn, system string, sh *shadow.Record) error {
	row := suspendedIntents.At(system, table.ID(sh.ID))
	in, ok, err := row.Get(t.Tx)
	if err != nil || !ok {
		return err
	}
	if err := row.Delete(t.Tx); err != nil {
		return err
	}
	return Save(t, system, in.For(sh.Key))
}

// DropSuspended deletes the suspended intent of a record, if there is one.
func DropSuspended(t *txn.Txn, system string, id crdt.RecordID) error {
	return suspendedIntents.At(system, table.ID(id)).Delete(t.Tx)
}

// LoadSuspended returns the suspended intent of a record, or nil.
func LoadSuspended(t *txn.Txn, system string, id crdt.RecordID) (*plan.Intent, error) {
	return suspendedIntents.At(system, table.ID(id)).Load(t.Tx)
}
