package agent

import (
	"context"
	"time"

	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// The types of a supervised agent.
type (
	// Supervisor runs one agent after another.
	Supervisor = run.Supervisor
	// SupervisorConfig configures a Supervisor.
	SupervisorConfig = run.SupervisorConfig
	// Setup is one version of a supervised agent's configuration.
	Setup = run.Setup
)

// NewSupervisor returns a supervisor. It does no I/O.
func NewSupervisor(c SupervisorConfig) *Supervisor { return run.NewSupervisor(c, builderAfter(nil)) }

// builderAfter returns the builder of the agent that follows previous, which may be nil.
func builderAfter(previous *Agent) run.Builder {
	return func(c Config, db *store.Badger) (*run.Agent, error) {
		a, err := build(c, db, previous)
		if err != nil {
			return nil, err
		}
		return &run.Agent{
			Run: a.Run, Started: a.started, Config: &a.config, Systems: a.systems, Spool: a.spool, API: a.api,
			Handler: a.Handler, Engine: a.engine, Next: builderAfter(a),
		}, nil
	}
}

// lockCheckInterval is how soon an idle agent notices that it has lost its lock.
const lockCheckInterval = 100 * time.Millisecond

// checkLock aborts the agent if its copy has lost the lock. It runs before every commit and every call
// to a system, because a process that was suspended continues anywhere, and before any timer fires.
// Calls in progress are canceled and stay in doubt, as after a crash.
func (a *Agent) checkLock() error {
	if a.config.Hooks.CheckLock == nil {
		return nil
	}
	err := a.config.Hooks.CheckLock()
	if err != nil {
		a.abort()
	}
	return err
}

func (a *Agent) watchLock(ctx context.Context) error {
	for a.config.Hooks.CheckLock != nil && retry.Sleep(ctx, lockCheckInterval) {
		if err := a.checkLock(); err != nil {
			return err
		}
	}
	return nil
}
