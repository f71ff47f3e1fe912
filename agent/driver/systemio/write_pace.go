package systemio

import (
	"context"
	"sync"
	"time"
)

const (
	// A system paces the feed only if it writes batches of at least minPacedBatch records, and the last
	// one took less than maxPacedWait.
	minPacedBatch = 256
	maxPacedWait  = 500 * time.Millisecond

	// For a system with such batches, bulkSize writes at once are the start of a bulk change. They wait for
	// more, because a transaction costs as much as about 50 rows. See Batcher.BulkSize.
	bulkSize = 64
	bulkWait = 50 * time.Millisecond
	// A system with smaller batches of at least minAPIBatch records is a vendor's API, such as a CRM's. Each batch costs several
	// calls of a daily quota, so a bulk change starts with fewer writes, and waits longer.
	minAPIBatch = 100
	apiBulkSize = 16
	apiBulkWait = 500 * time.Millisecond
	// A slow source, such as an API with a rate limit, delivers a load as a steady flow of single records. After steadyAfter creates
	// without a pause of flowGap, a system with a daily quota gathers the next creates. An update never waits like that, because
	// its read would become old.
	steadyAfter = 10
	flowGap     = 8 * time.Second
	// swapWait is how long a blocked update waits for the next. The core retries all of them at the same time, but
	// in several steps.
	swapWait = 400 * time.Millisecond
)

// flow recognizes a steady flow of writes.
type flow struct {
	mu    sync.Mutex
	count int
	last  time.Time
}

// add counts a write, and reports whether it is part of a steady flow.
func (f *flow) add(now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.last) > flowGap {
		f.count = 0
	}
	f.count, f.last = f.count+1, now
	return f.count > steadyAfter
}

// pacer counts the writes whose results the core does not have yet.
type pacer struct {
	mu      sync.Mutex
	pending int
	slow    bool
	reduced chan struct{} // closed when pending falls; nil unless a caller waits
}

func (p *pacer) add() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending++
}

func (p *pacer) remove(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending -= n; p.reduced != nil {
		close(p.reduced)
		p.reduced = nil
	}
}

// observe records how long the system took for a batch.
func (p *pacer) observe(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.slow = took >= maxPacedWait
}

// busy returns a channel to wait on if the system is fast and has more than limit writes pending.
func (p *pacer) busy(limit int) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slow || p.pending <= limit {
		return nil
	}
	if p.reduced == nil {
		p.reduced = make(chan struct{})
	}
	return p.reduced
}

// AwaitRoom waits until at most one batch of writes is pending, so that the core can start another
// without queuing its records. It returns at once if the system is slow or has small batches. A system
// that stops responding delays one call by half a second, and counts as slow from then on.
func (l *Writer) AwaitRoom(ctx context.Context) {
	if l.config.WriteBatch < minPacedBatch {
		return
	}
	timeout := time.NewTimer(maxPacedWait)
	defer timeout.Stop()
	for reduced := l.pacer.busy(l.config.WriteBatch); reduced != nil; reduced = l.pacer.busy(l.config.WriteBatch) {
		select {
		case <-reduced:
		case <-timeout.C:
			l.pacer.observe(maxPacedWait)
			return
		case <-ctx.Done():
			return
		}
	}
}
