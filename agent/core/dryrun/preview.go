package dryrun

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/core/creates"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notifiers"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Result describes what syncing a record would do.
type Result struct {
	pipeline.Counts // counts this one record
	// Busy means that a write of the record is in flight, so there is no result yet.
	Busy bool
	// Record is the shared record that it would be linked to, or zero.
	Record crdt.RecordID
	// Actions lists what would happen, and Writes the first calls that the system would get.
	Actions []PlannedAction
	Writes  []connectors.Write
	// In counts all writes that would create the record in the system, and Out those
	// that would create it in each other system.
	In, Out notifiers.WriteCount
}

// Preview returns what syncing a record would do under cfg, which may have a different binding from
// the active one. It only reads tx. clockAhead is how far the system's clock is ahead of nowMillis.
func Preview(tx store.Tx, cfg *model.Config, nowMillis int64, system string, rec *connectors.Record, clockAhead time.Duration) (Result, error) {
	t, err := txn.NewDryRun(tx, cfg, nowMillis)
	if err != nil {
		return Result{}, err
	}
	return previewRecord(t, system, rec, clockAhead)
}

// PreviewCreate returns how a shared record would be created in a system, assuming that no local
// record matches it.
func PreviewCreate(tx store.Tx, cfg *model.Config, nowMillis int64, system string, id crdt.RecordID) (out Result, err error) {
	t, err := txn.NewDryRun(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	rc := &record.Context{System: system, Sys: cfg.Systems[system], Pact: t.PactOf(system), Rec: &connectors.Record{}}
	if needed, err := needsCreate(t, rc, id); err != nil || !needed {
		return out, err
	}
	in, err := creates.Plan(t, rc, id)
	if err == nil && in != nil {
		err = creates.Start(t, rc, in)
	}
	if err == nil && in != nil {
		rc.Shadow = &shadow.Record{ID: id}
		out.In, err = incomingWrites(t, rc)
	}
	out.Record = id
	err = errors.Join(err, t.Err(), collectPlannedActions(t, system, &out))
	return out, err
}

// needsCreate reports whether a shared record is live and was never linked in v's system.
func needsCreate(t *txn.Txn, rc *record.Context, id crdt.RecordID) (bool, error) {
	if sh, err := t.LoadShadow(rc.System, id); err != nil || sh != nil {
		return false, err
	}
	if target, _, err := t.MergeTargetOf(rc.Pact, id); err != nil || !target.IsZero() {
		return false, err
	}
	life, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if l, unreadable := crdt.DecodeLifecycle(life.Op.Value); err != nil || unreadable != nil || l.Deleted {
		return false, err
	}
	linked, err := creates.CheckEarlierLink(t, rc, id, &life)
	return !linked, err
}

func previewRecord(t *txn.Txn, system string, rec *connectors.Record, clockAhead time.Duration) (out Result, err error) {
	if out.Busy, err = intents.WriteInFlight(t, system, rec.Key); err != nil || out.Busy {
		return out, err
	}
	f, err := pipeline.IngestAndReport(t, system, rec, record.ReadInfo{ClockAhead: clockAhead})
	if err != nil {
		return out, err
	}
	out.AddOutcome(f)
	out.Out = f.Writes
	out.Record, _, err = t.RecordByKey(system, rec.Key)
	err = errors.Join(err, collectPlannedActions(t, system, &out))
	return out, err
}
