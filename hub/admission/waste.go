package admission

import (
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// What an agent may make this node read in vain, in wire.OpBytes: all that it can
// have under way before it hears the first answer, and then a trickle.
const (
	wasteBurstBytes     = wire.MaxInFlight * (wire.MaxBatchBytes + wasteBatchBytes)
	wasteBytesPerSecond = 2 << 20
	wasteBatchBytes     = 2 << 10 // what a message and its answer count, besides the ops
)

// waste counts what was read and turned away, for each agent with a certificate.
// Safe for concurrent use.
type waste struct {
	mu sync.Mutex
	of map[identity.Agent]bucket
}

func (w *waste) add(now time.Time, who identity.Agent, bytes int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	b := w.of[who]
	b.flow(now)
	b.perSecond = wasteBytesPerSecond
	b.taken += float64(bytes + wasteBatchBytes)
	w.of[who] = b
}

// wait returns for how long nothing of an agent is to be read.
func (w *waste) wait(now time.Time, who identity.Agent) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	b := w.of[who]
	if b.idle(now) {
		delete(w.of, who)
	}
	return b.wait(now, wasteBytesPerSecond, wasteBurstBytes, 0)
}

// Throttle returns when the next message of an agent may be read, or ctx has ended:
// at once, unless it goes on sending what is turned away. Flow control then stops
// it, at no cost to this node.
func (a *Admission) Throttle(ctx context.Context, who identity.Agent) {
	if wait := a.waste.wait(time.Now(), who); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}
