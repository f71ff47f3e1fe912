package pair

import (
	"context"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// defaultIdle is longer than both agents' poll intervals and the connectors' overlap windows.
const defaultIdle = 4 * time.Second

// WaitIdle waits until both agents have been idle for a while: connected, at the head of the feed,
// with nothing to read, write or publish.
func (p *Pair) WaitIdle(ctx context.Context) error { return p.WaitIdleFor(ctx, defaultIdle) }

// WaitIdleFor is like WaitIdle with a custom idle time. Callers that use a short one must allow for
// late changes.
func (p *Pair) WaitIdleFor(ctx context.Context, quiet time.Duration) error {
	var watch rig.IdleWatch
	for {
		statuses, busy := p.readyStatuses(ctx)
		if busy != nil {
			watch = rig.IdleWatch{}
		} else if busy = watch.Check(time.Now(), quiet, statuses...); busy == nil {
			return nil
		}
		if err := rig.Sleep(ctx, 200*time.Millisecond); err != nil {
			return fmt.Errorf("the agents did not become idle (%w): %w", busy, err)
		}
	}
}

// readyStatuses returns the statuses of both agents, or an error unless they are ready and connected.
func (p *Pair) readyStatuses(ctx context.Context) (all []*adminv1.AgentStatus, err error) {
	for _, site := range []string{Acme, Globex} {
		switch s, err := p.Agent(site).Status(ctx); {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", site, err)
		case !s.Ready:
			return nil, fmt.Errorf("%s: %s", site, admin.ProblemText(s))
		case !s.Hub.Connected:
			return nil, fmt.Errorf("%s: not connected to the hub: %s", site, s.Hub.Error)
		default:
			all = append(all, s)
		}
	}
	return all, nil
}

// WaitLinked waits until a site has linked at least n records.
func (p *Pair) WaitLinked(ctx context.Context, site string, n int) error {
	return rig.Await(ctx, func() error {
		status, err := p.Agent(site).Status(ctx)
		if err == nil && (len(status.Systems) != 1 || int(status.Systems[0].Linked) < n) {
			err = fmt.Errorf("%s has not linked %d records", site, n)
		}
		return err
	})
}
