package core

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
)

// handleWritten processes the result of a write.
func handleWritten(t *txn.Txn, e event.Written) error {
	system := e.System
	in, err := intents.LoadByRef(t, system, e.Intent)
	if err != nil || in == nil || in.State != plan.IntentInFlight {
		return err
	}
	if err := waits.AddInFlight(t, system, -t.Config.Cost(system, model.CallWrite)); err != nil {
		return err
	}
	if t.PactOf(system) == nil { // the binding was removed while the write was in flight
		return loseResult(t, system, in)
	}
	if handled, err := erasure.HandleWritten(t, e, in); err != nil || handled {
		return err
	}
	if intents.JournalCalls(t, &e, in); e.Fault != nil {
		intents.JournalWrite(t, system, in, journal.Failed, e.Fault)
	}
	if e.Fault != nil || in.DeletesDuplicate() || in.UnsubscribesUnlinked() {
		next, err := pipeline.WriteEnded(t, &e, in)
		if err != nil || !next.Due {
			return err
		}
		return readBackWrite(t, e, in, next.Attempts)
	}
	if err := hintAfterWrite(t, system, in); err != nil {
		return err
	}
	in.State, in.SinceMillis, in.Receipt = plan.IntentDone, t.Now, e.Receipt
	if in.Kind == connectors.WriteCreate {
		return handleCreated(t, e, in)
	}
	if err := intents.Save(t, system, in); err != nil {
		return err
	}
	return readBackWrite(t, e, in, 0)
}

// loseResult handles an open write whose result will not be processed.
func loseResult(t *txn.Txn, system string, in *plan.Intent) error {
	switch {
	case in.DeletesDuplicate():
		return intents.Delete(t, system, in) // the next read deletes it again if it still exists
	case in.UnsubscribesUnlinked():
		return cmp.Or(intents.Delete(t, system, in), waits.EnqueueNow(t, system, model.RecordItem(in.Record)))
	case in.AwaitsDriver():
		return intents.MarkInDoubt(t, system, in)
	}
	return nil
}

// handleCreated links the record that a create has made, and confirms the create.
func handleCreated(t *txn.Txn, e event.Written, in *plan.Intent) error {
	key := e.Receipt.Key
	if key != "" && e.Record != nil && e.Record.Key == key {
		if err := waits.InvalidateRead(t, e.System, key); err != nil {
			return err
		}
		return pipeline.IngestCreated(t, e.System, in, e.Record, plan.ReadInfo{ClockAhead: e.ClockAhead})
	}
	if err := links.LinkCreated(t, e.System, in, key); err != nil {
		return err
	}
	if err := intents.Save(t, e.System, in); err != nil {
		return err
	}
	return readBackWrite(t, e, in, 0)
}

// readBackWrite confirms a write with the record that was read after it, or enqueues that read.
// attempts is the number of earlier failures, which sets the backoff if the write must be retried.
func readBackWrite(t *txn.Txn, e event.Written, in *plan.Intent, attempts uint64) error {
	if err := waits.InvalidateRead(t, e.System, in.Key); err != nil {
		return err
	}
	if e.Record == nil || in.Key == "" || e.Record.Key != in.Key {
		return waits.EnqueueNow(t, e.System, plan.WorkItem(in))
	}
	return pipeline.IngestWritten(t, e.System, in.Record, e.Record, plan.ReadInfo{ClockAhead: e.ClockAhead, Attempts: attempts})
}
