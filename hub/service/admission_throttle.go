package service

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Limits on the bytes (see wire.OpBytes) that a node reads from an agent only to reject them. The
// burst covers everything that the agent can send before it gets the first response.
const (
	rejectedBurstBytes     = wire.MaxInFlight * (wire.MaxBatchBytes + rejectedBatchOverhead)
	rejectedBytesPerSecond = 2 << 20
	rejectedBatchOverhead  = 2 << 10 // overhead of a request and its response
)

// rejections tracks the rejected bytes of each authenticated agent. It is safe for concurrent use.
type rejections struct {
	mu      sync.Mutex
	byAgent map[identity.Agent]*rate.Limiter
}

func (r *rejections) add(now time.Time, agent identity.Agent, bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byAgent[agent] == nil {
		r.byAgent[agent] = rate.NewLimiter(rejectedBytesPerSecond, rejectedBurstBytes)
	}
	r.byAgent[agent].ReserveN(now, min(bytes+rejectedBatchOverhead, rejectedBurstBytes)) // may go into debt
}

// wait returns how long to pause before reading from an agent.
func (r *rejections) wait(now time.Time, agent identity.Agent) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.byAgent[agent]
	if l == nil || isFull(l, now) {
		delete(r.byAgent, agent)
		return 0
	}
	return timeUntil(l, now, 0)
}

// Throttle blocks until the next message of an agent may be read, or ctx ends. It returns
// immediately unless the agent keeps sending batches that are rejected. While it blocks, flow
// control stops the agent at no cost to this node.
func (a *Admission) Throttle(ctx context.Context, agent identity.Agent) {
	if wait := a.rejections.wait(time.Now(), agent); wait > 0 {
		retry.Sleep(ctx, wait)
	}
}
