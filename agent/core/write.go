package core

import (
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
)

// maxEntryNotFound limits the retries of a change to an entry that reads return but writes do not find.
// Some systems report a missing permission in that way.
const maxEntryNotFound = 3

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
	if handled, err := erasure.HandleWritten(t, e, in); err != nil || handled {
		return err
	}
	if in.DeletesDuplicate() {
		return lifecycle.HandleDuplicateDeleted(t, e, in)
	}
	if in.UnsubscribesUnlinked() {
		return lifecycle.HandleUnsubscribed(t, e, in)
	}
	if t.PactOf(system) == nil { // the binding was removed while the write was in flight
		return intents.MarkInDoubt(t, system, in)
	}
	intents.JournalCalls(t, &e, in)
	if e.Fault != nil {
		return handleWriteFailure(t, e, in)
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

// handleCreated links the record that a create has made, and confirms the create.
func handleCreated(t *txn.Txn, e event.Written, in *plan.Intent) error {
	key := e.Receipt.Key
	if key != "" && e.Record != nil && e.Record.Key == key {
		if err := waits.InvalidateRead(t, e.System, key); err != nil {
			return err
		}
		return pipeline.IngestCreated(t, e.System, in, e.Record, record.ReadInfo{ClockAhead: e.ClockAhead})
	}
	if err := lifecycle.LinkCreatedRecord(t, e.System, in, key); err != nil {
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
	if e.Record == nil || in.Key == "" || e.Record.Key != in.Key || t.PactOf(e.System) == nil {
		return waits.EnqueueNow(t, e.System, intents.WorkItem(in))
	}
	return pipeline.IngestWritten(t, e.System, in.Record, e.Record, record.ReadInfo{ClockAhead: e.ClockAhead, Attempts: attempts})
}

// handleWriteFailure handles a write that failed or has an ambiguous result.
func handleWriteFailure(t *txn.Txn, e event.Written, in *plan.Intent) error {
	intents.JournalWrite(t, e.System, in, journal.Failed, e.Fault)
	e.Fault = asDenial(in, e.Fault)
	if e.Fault.Class == connectors.ClassAmbiguous || e.Fault.Class == connectors.ClassMalformed || in.IsRepetition() {
		if e.Fault.Class == connectors.ClassInvalid || e.Fault.Class == connectors.ClassDenied {
			in.Correlation = "" // another repetition would be rejected too
		}
		in.Reply = plan.ReplyOf(e.Fault)
		if err := intents.MarkInDoubt(t, e.System, in); err != nil {
			return err
		}
		if err := holdIfUpdateKeepsFailing(t, e, in); err != nil {
			return err
		}
		return readBackWithBackoff(t, e, in)
	}
	if err := intents.Delete(t, e.System, in); err != nil {
		return err
	}
	if err := entries.ClearFetchedFile(t, e.System, in); err != nil {
		return err
	}
	it := intents.WorkItem(in)
	switch e.Fault.Class {
	case connectors.ClassConflict:
		return waits.EnqueueNow(t, e.System, it)
	case connectors.ClassInvalid, connectors.ClassDenied:
		return handleWriteRejected(t, e, in)
	case connectors.ClassNotFound:
		if in.Kind == connectors.WriteDelete {
			return waits.EnqueueNow(t, e.System, it) // already deleted, or hidden
		}
		if in.IsEntryWrite() && in.Kind != connectors.WriteAddEntry && in.Attempts >= maxEntryNotFound {
			return entries.HoldRejectedEntry(t, e, in)
		}
		if in.IsEntryWrite() { // the next read shows whether the record or the entry is missing
			return waits.RetryLater(t, e.System, it, in.Attempts, 0)
		}
		return links.HoldWriteNotFound(t, e, in)
	}
	state, _, err := waits.LoadWork(t, e.System, it)
	if err != nil {
		return err
	}
	if state.Issued {
		return nil // the read in flight leads to a retry
	}
	return waits.RetryLater(t, e.System, it, max(state.Attempts, in.Attempts), e.Fault.RetryAfter)
}

// readBackWithBackoff reads a record after an ambiguous write. That read repeats an update
// that has not taken effect, so every read but the first is delayed.
func readBackWithBackoff(t *txn.Txn, e event.Written, in *plan.Intent) error {
	if in.Key == "" || in.Kind == connectors.WriteAddEntry {
		return readBackWrite(t, e, in, 0) // creates and new entries wait before their retry
	}
	it := model.KeyItem(in.Key)
	state, _, err := waits.LoadWork(t, e.System, it)
	if err != nil {
		return err
	}
	switch {
	case state.Issued: // readBackWrite replaces the read in progress
	case in.Attempts > 0:
		return waits.RetryLater(t, e.System, it, in.Attempts, e.Fault.RetryAfter)
	case e.Record == nil:
		return waits.RetryNow(t, e.System, it)
	}
	return readBackWrite(t, e, in, in.Attempts+1)
}
