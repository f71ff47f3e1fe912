package core

import (
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// DryRunResult describes what a command would do.
type DryRunResult struct {
	Result CommandResult
	Ops    []crdt.Op          // the ops that would be published
	Writes []connectors.Write // the writes that would be made to the system
}

// DryRunCommand evaluates a command that produces a CommandResult, without writing to tx. rec is
// the affected local record, or nil. ahead is how far the system's clock is ahead.
func DryRunCommand(tx store.Tx, cfg *Config, ev Event, system string, rec *connectors.Record, ahead time.Duration) (out DryRunResult, err error) {
	t, err := newDryRun(tx, cfg, ev.Now())
	if err != nil {
		return out, err
	}
	if err := t.dispatchEvent(ev); err != nil {
		return out, err
	}
	for _, e := range t.effects {
		if a, ok := e.(CommandResult); ok {
			out.Result = a
		}
	}
	if rec != nil && out.Result == (CommandResult{}) {
		if err := t.ingestRecord(system, rec, ahead); err != nil {
			return out, err
		}
	}
	if t.refErr != nil {
		return out, t.refErr
	}
	for _, e := range t.effects {
		if w, ok := e.(Write); ok {
			out.Writes = append(out.Writes, w.Write)
		}
	}
	out.Ops = t.emitted
	return out, nil
}
