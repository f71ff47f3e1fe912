package client

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/crdt"
)

// Publishers are the publishers of all writers of a workload. Acked and Head may be
// called while they send.
type Publishers []*Publisher

// Send makes each publisher send batches while more returns true, and returns a function
// that waits for their results.
func (ps Publishers) Send(ctx context.Context, pace Pace, more func(*Publisher) bool) (wait func() error) {
	group, ctx := errgroup.WithContext(ctx)
	for i, p := range ps {
		group.Go(func() error { return p.send(ctx, pace.Schedule(i, len(ps)), func() bool { return more(p) }) })
	}
	return group.Wait
}

// Fill writes every register once, at full speed.
func (ps Publishers) Fill(ctx context.Context) error {
	return ps.Send(ctx, FullSpeed(), func(p *Publisher) bool { return !p.Writer.Filled() })()
}

// Start sends until stop is called, which waits for the results. The context sending
// is canceled when the publishers end, so that callers do not wait for failed ones.
func (ps Publishers) Start(ctx context.Context, pace Pace) (sending context.Context, stop func() error) {
	var stopped atomic.Bool
	wait := ps.Send(ctx, pace, func(*Publisher) bool { return !stopped.Load() })
	sending, cancel := context.WithCancelCause(ctx)
	go func() { cancel(wait()) }()
	return sending, func() error { stopped.Store(true); return wait() }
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
