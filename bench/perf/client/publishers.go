package client

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
)

// Publishers are the publishers of all writers of a workload. Acked and Head may be
// called while they send.
type Publishers []*Publisher

// Send makes each publisher send full batches without pauses while more returns true, and waits for their results.
func (ps Publishers) Send(ctx context.Context, more func(*Publisher) bool) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, p := range ps {
		group.Go(func() error { return p.send(ctx, workload.Batch, &Schedule{}, more) })
	}
	return group.Wait()
}

// Fill writes every register once, at full speed.
func (ps Publishers) Fill(ctx context.Context) error {
	return ps.Send(ctx, func(p *Publisher) bool { return !p.Writer.Filled() })
}

// Start sends single ops at LatencyRate until stop is called, which waits for the results. The context sending
// is canceled when a publisher fails, so that callers do not wait for its ops.
func (ps Publishers) Start(ctx context.Context) (sending context.Context, stop func() error) {
	var stopped atomic.Bool
	group, sending := errgroup.WithContext(ctx)
	for i, p := range ps {
		group.Go(func() error {
			return p.send(sending, 1, NewSchedule(i, len(ps)), func(*Publisher) bool { return !stopped.Load() })
		})
	}
	return sending, func() error { stopped.Store(true); return group.Wait() }
}

// Acked returns the total number of applied ops.
func (ps Publishers) Acked() (n int64) {
	for _, p := range ps {
		n += p.acked.Load()
	}
	return n
}

// Head returns the greatest offset in any result.
func (ps Publishers) Head() (head crdt.Offset) {
	for _, p := range ps {
		head = max(head, crdt.Offset(p.head.Load()))
	}
	return head
}
