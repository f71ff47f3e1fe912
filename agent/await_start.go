package agent

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/store"
)

// pausedBySetup is the operator of the pause that System.AwaitStart causes.
const pausedBySetup = "setup"

// endSetupPause resumes a system that was paused by System.AwaitStart and no longer has it. If the
// agent was started paused, that pause takes its place.
func (a *Agent) endSetupPause(s *System) error {
	var by string
	err := a.store.View(func(tx store.Tx) error {
		p, _, err := pauses.Get(tx, s.Name)
		by = p.GetBy()
		return err
	})
	if err != nil {
		return err
	}
	if s.AwaitStart || by != pausedBySetup {
		return nil
	}
	return a.engine.Step(func(now int64) event.Event {
		if a.config.PausedBy != "" && !a.known[s.Name] {
			return event.PauseCommand{NowMillis: now, System: s.Name, By: a.config.PausedBy, Reason: reasonStartedPaused}
		}
		return event.ResumeCommand{NowMillis: now, System: s.Name}
	})
}
