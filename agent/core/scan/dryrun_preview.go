package scan

import (
	"time"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file previews the sync of one record. It runs the real stages on a transaction that is discarded (a dry run).

// PreviewResult describes what syncing a record would do.
type PreviewResult struct {
	pipeline.Counts // counts this one record
	// Busy is true if a write of the record is in flight. The other fields are then empty.
	Busy bool
	// Record is the shared record that the local record would be linked to, or zero.
	Record crdt.RecordID
	// Actions lists what would happen.
	Actions []PlannedAction
	// Writes lists the first calls that the system would get.
	Writes []connectors.Write
	// In counts the writes that would create the record and its entries in this system. Out counts the writes that would create
	// them in each other system.
	In, Out intents.WriteCount
}

// Preview returns what syncing a record would do under cfg, whose binding may differ from the active binding. It only reads tx.
// clockAhead is how far the system's clock is ahead of nowMillis.
func Preview(tx store.Tx, cfg *model.Config, nowMillis int64, system string, rec *connectors.Record, clockAhead time.Duration) (out PreviewResult, err error) {
	t, err := txn.NewDryRun(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	if out.Busy, err = intents.WriteInFlight(t, system, rec.Key); err != nil || out.Busy {
		return out, err
	}
	outcome, err := pipeline.IngestAndReport(t, system, rec, plan.ReadInfo{ClockAhead: clockAhead})
	if err != nil {
		return out, err
	}
	out.AddOutcome(outcome)
	out.Out = outcome.Writes
	if out.Record, _, err = t.RecordByKey(system, rec.Key); err != nil {
		return out, err
	}
	err = collectPlannedActions(t, system, &out)
	return out, err
}

// PreviewCreate returns how a shared record would be created in a system, assuming that no local
// record matches it.
func PreviewCreate(tx store.Tx, cfg *model.Config, nowMillis int64, system string, id crdt.RecordID) (out PreviewResult, err error) {
	t, err := txn.NewDryRun(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	var needed, started bool
	if err := pipeline.RunCreate(t, system, id, 0, func(p *lifecycle.CreateInput) { needed, started = lifecycle.PreviewCreate(p) }); err != nil || !needed {
		return out, err
	}
	if out.Record = id; started {
		out.In.Records = 1
		if err := pipeline.RunWithEntries(t, system, id, func(p *entries.Planner) { entries.CountIncoming(p, out.In.AddEntry) }); err != nil {
			return out, err
		}
	}
	if err := collectPlannedActions(t, system, &out); err != nil {
		return out, err
	}
	return out, t.Err()
}
