package rig

import (
	"context"
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
)

// runner runs an agent in this process.
type runner struct {
	running *agent.Agent // nil while it is stopped
	cancel  context.CancelFunc
	done    chan error
}

func (r *runner) open(c agent.Config) error {
	running, err := agent.Open(c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	r.running, r.cancel, r.done = running, cancel, done
	go func() { done <- running.Run(ctx) }()
	return nil
}

func (r *runner) stop() error {
	if r.running == nil {
		return nil
	}
	r.cancel()
	return r.closeAfter(<-r.done)
}

func (r *runner) closeAfter(runErr error) error {
	err := errors.Join(runErr, r.running.Close())
	r.running = nil
	return err
}

// CheckExit reports whether the agent has exited on its own. If so, it closes the agent and returns
// its error.
func (r *runner) CheckExit() (ended bool, err error) {
	select {
	case err := <-r.done:
		return true, r.closeAfter(err)
	default:
		return false, nil
	}
}

// Admin returns the admin API of the running agent.
func (r *runner) Admin() *admin.API { return r.running.Admin() }

// RunAgent runs an agent with a configuration that the test has built, until stop is called or the test ends.
func RunAgent(tb testing.TB, c agent.Config) (_ *agent.Agent, stop func()) {
	tb.Helper()
	var r runner
	Must(tb, r.open(c))
	stop = func() {
		if err := r.stop(); err != nil {
			tb.Errorf("agent of %s: %v", c.Site, err)
		}
	}
	tb.Cleanup(stop)
	return r.running, stop
}
