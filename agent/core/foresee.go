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
	s, err := newDryRun(tx, cfg, ev.now())
	if err != nil {
		return out, err
	}
	if err := s.dispatchEvent(ev); err != nil {
		return out, err
	}
	for _, e := range s.effects {
		if a, ok := e.(CommandResult); ok {
			out.Result = a
		}
	}
	if rec != nil && out.Result == (CommandResult{}) {
		if err := s.ingestRecord(system, rec, ahead); err != nil {
			return out, err
		}
	}
	if s.refErr != nil {
		return out, s.refErr
	}
	for _, e := range s.effects {
		if w, ok := e.(Write); ok {
			out.Writes = append(out.Writes, w.Write)
		}
	}
	out.Ops = s.emitted
	return out, nil
}
