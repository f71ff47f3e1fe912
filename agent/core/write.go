package core

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// handleWritten processes the result of a write.
func handleWritten(t *txn.Txn, e event.Written) error {
	system := e.System
	in, err := intents.LoadByRef(t, system, e.Intent)
	// Ignore the result if the intent has been closed or has changed its state meanwhile.
	if err != nil || in == nil || in.State != plan.IntentInFlight {
		return err
	}
	if err := waits.AddInFlight(t, system, model.CallWrite, -1); err != nil {
		return err
	}
	if t.PactOf(system) == nil { // the binding was removed while the write was in flight
		return loseResult(t, system, in)
	}
	// No other copy of a deleted row's unsynced columns exists.
	if len(e.Deleted) > 0 && (e.Fault == nil || e.Fault.Class == connectors.ClassAmbiguous) {
		key := plan.RegisterKey(t.PactOf(system), in.Record, crdt.FieldLifecycle)
		record.KeepLocals(t, system, key, in.Fields.Get(crdt.FieldLifecycle).Version.ID, shadow.ValuesOf(shadow.TupleFrom(e.Deleted)))
	}
	// A table's log often lists a row before its write has returned. If the read then waited, a row that is written every second
	// would never leave the queue, and the checks that wait for all listed rows would never end.
	if t.Config.Systems[system].Capabilities.Table && in.Kind == connectors.WriteUpdate {
		if err := waits.EndPostponement(t, system, model.KeyItem(in.Key)); err != nil {
			return err
		}
	}
	if err := pipeline.WriteEnded(t, &e, in); err != nil {
		return err
	}
	if e.Fault != nil {
		return nil
	}
	// If the last sweep or verification has found a problem with the record, queue the record so that it is judged again.
	return scan.RecheckRecord(t, system, in.Record) // not every write is followed by a read
}

// loseResult handles an open write whose result the core will not process, because the agent has restarted or the binding was
// removed. A write that was in flight is in doubt from then on. Two kinds of writes are simply dropped, because the agent plans
// them again if they are still needed. One deletes a duplicate, which a create has left by taking effect after its retry. The
// other writes an unsubscribe, such as a contact's opt-out from e-mail, to a local record that does not sync.
func loseResult(t *txn.Txn, system string, in *plan.Intent) error {
	switch {
	case in.DeletesDuplicate():
		// If the duplicate still exists, its next read deletes it again.
		return intents.Delete(t, system, in)
	case in.UnsubscribesUnlinked():
		return cmp.Or(intents.Delete(t, system, in), waits.EnqueueRecord(t, system, in.Record), waits.EnqueueKey(t, system, in.Key))
	case in.AwaitsDriver():
		return intents.MarkInDoubt(t, system, in)
	}
	return nil
}

// preloadCreated loads the links of the keys that a batch of creates has returned into the cache, which is faster than one by
// one. It does nothing unless every result belongs to a create.
func preloadCreated(t *txn.Txn, results []event.Event) error {
	var system string
	var keys []string
	for _, result := range results {
		e, ok := result.(event.Written)
		if !ok {
			return nil
		}
		in, err := intents.LoadByRef(t, e.System, e.Intent)
		if in == nil || in.Kind != connectors.WriteCreate {
			return err
		}
		system, keys = e.System, append(keys, string(e.Receipt.Key))
	}
	return shadow.PreloadLinks(t.Tx, system, keys)
}
