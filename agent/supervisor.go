package agent

import (
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/store"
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
