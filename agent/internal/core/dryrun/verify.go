package dryrun

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/internal/core/pipeline"
	"github.com/entente-sync/entente/agent/internal/core/plan"
	"github.com/entente-sync/entente/agent/internal/core/record"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Verification is the result of comparing a local record with the pact.
type Verification struct {
	// Record is the shared record that it is linked to. If that is zero, so is the rest.
	Record crdt.RecordID
	// State is that of the link. Only a record in the state shadow.Synced is kept equal to the pact.
	State shadow.State
	// Differences lists the mapped fields that differ, with the reason for each. It is empty for a deleted record.
	// Comments, worklogs and files are not compared.
	Differences []plan.Difference
}

// Verify compares a read of a record with the pact, by the rules that sync it. It only reads tx. clockAhead is how far
// the system's clock is ahead of nowMillis.
func Verify(tx store.Tx, cfg *model.Config, nowMillis int64, system string, rec *connectors.Record, clockAhead time.Duration) (out Verification, err error) {
	t, err := txn.NewDryRun(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	if t.PactOf(system) == nil {
		return out, fmt.Errorf("system %s has no active pact", system)
	}
	id, linked, err := t.RecordByKey(system, rec.Key)
	if err != nil || !linked {
		return out, err
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return out, err
	}
	out.Record, out.State = id, sh.State()
	if rec.Deleted {
		return out, nil
	}
	if out.Differences, err = pipeline.Compare(t, system, sh, rec, record.ReadInfo{ClockAhead: clockAhead}); err != nil {
		return out, err
	}
	return out, t.Err()
}
