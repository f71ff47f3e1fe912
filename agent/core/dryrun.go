package core

import (
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// DryRunResult describes what a command would do.
type DryRunResult struct {
	Result effect.CommandResult
	Ops    []crdt.Op          // the ops that would be published
	Writes []connectors.Write // the writes that would be made to the system
}

// DryRunCommand finds out what an operator's command would do, without writing to tx. ev must be a command that produces an
// [effect.CommandResult].
//
// rec is the affected local record in system, or nil. If the command succeeds, rec passes the stages, so that the result has the
// ops and writes that would follow. ahead is how far the system's clock is ahead of the agent's.
func DryRunCommand(tx store.Tx, cfg *model.Config, ev event.Event, system string, rec *connectors.Record, ahead time.Duration) (out DryRunResult, err error) {
	t, err := txn.NewDryRun(tx, cfg, ev.Now())
	if err != nil {
		return out, err
	}
	if err := dispatchEvent(t, ev); err != nil {
		return out, err
	}
	for _, e := range t.Effects() {
		if result, ok := e.(effect.CommandResult); ok {
			out.Result = result
		}
	}
	// An empty result means that the command has succeeded and has changed something.
	if rec != nil && out.Result == (effect.CommandResult{}) {
		if err := dropLeftoverEntries(t, system, rec.Key); err != nil {
			return out, err
		}
		if err := pipeline.IngestRecord(t, system, rec, plan.ReadInfo{ClockAhead: ahead}); err != nil {
			return out, err
		}
	}
	for _, e := range t.Effects() {
		if w, ok := e.(effect.Write); ok {
			out.Writes = append(out.Writes, w.Write)
		}
	}
	out.Ops = t.CollectedOps()
	return out, t.Err()
}

// dropLeftoverEntries deletes all entry links that remain from an earlier link of the shared record to which key is linked now.
// The agent does that in steps of their own before it compares the two records, whereas a dry run has only one step.
func dropLeftoverEntries(t *txn.Txn, system string, key connectors.Key) error {
	id, more, err := t.RecordByKey(system, key)
	for more && err == nil {
		more, err = shadow.DropLeftoverEntries(t.Tx, system, id)
	}
	return err
}
