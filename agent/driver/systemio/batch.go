package systemio

import (
	"sync"
	"time"

	"github.com/entente-sync/entente/proto/platform/retry"
)

// Batcher groups items. Set its fields before the first call of Add. It is safe
// for concurrent use and must not be copied.
//
// A batch starts when it is full, when no other batch is running, or after
// MaxWait. Finishing one batch makes the core request the next items, so waiting
// for it keeps the batches large under load and adds no delay when idle. A batch
// that has reached BulkSize by then is part of a bulk change, and waits longer.
type Batcher[T any] struct {
	// Size is the most items in a batch. Below 2, every item runs by itself.
	Size int
	// Limit, unless it is nil, lowers Size. Several batchers may share it.
	Limit *BatchLimit
	// MaxWait limits how long a batch waits for running batches.
	MaxWait time.Duration
	// BulkSize, unless it is 0, is the size from which a batch waits to become full, for as long as
	// items arrive in each period of BulkWait, but for at most maxBulkWaits periods.
	BulkSize int
	BulkWait time.Duration
	// Slots limits how many batches run at once, by its capacity. Several batchers
	// may share it. Nil means no limit.
	Slots chan struct{}

	mu      sync.Mutex
	open    *Batch[T] // accepts items; nil if there is none
	running int
}

const maxBulkWaits = 4

// Batch is a group of items.
type Batch[T any] struct {
	items []T
	full  chan struct{} // closed when the batch is full
	ready chan struct{} // signaled when nothing else is running
}

// Add puts item into a batch, and does not block. If that is a new batch, Add returns it, and the
// caller must pass it to Run once it has added all items that are available now.
func (b *Batcher[T]) Add(item T) (opened *Batch[T]) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open == nil {
		b.open = &Batch[T]{full: make(chan struct{}), ready: make(chan struct{}, 1)}
		opened = b.open
	}
	size := b.Size
	if b.Limit != nil {
		size = b.Limit.Size(size)
	}
	if b.open.items = append(b.open.items, item); len(b.open.items) >= size {
		close(b.open.full)
		b.open = nil
	}
	return opened
}

// EndBatch makes the open batch, if there is one, count as full.
func (b *Batcher[T]) EndBatch() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open != nil {
		close(b.open.full)
		b.open = nil
	}
}

// Run waits until a batch is complete, calls run with its items and returns run's error.
func (b *Batcher[T]) Run(current *Batch[T], run func([]T) error) error {
	b.wait(current)
	b.waitForBulk(current)
	if b.Slots != nil {
		b.Slots <- struct{}{}
		defer func() { <-b.Slots }()
	}
	items := b.start(current)
	defer b.finish()
	return run(items)
}

func (b *Batcher[T]) wait(current *Batch[T]) {
	b.mu.Lock()
	waits := b.running > 0 && b.open == current
	b.mu.Unlock()
	if !waits {
		return
	}
	timer := time.NewTimer(b.MaxWait)
	defer timer.Stop()
	select {
	case <-current.full:
	case <-current.ready:
	case <-timer.C:
	}
}

func (b *Batcher[T]) waitForBulk(current *Batch[T]) {
	if b.BulkSize == 0 {
		return
	}
	for n, before := 0, b.BulkSize-1; n < maxBulkWaits; n++ {
		b.mu.Lock()
		size, open := len(current.items), b.open == current
		b.mu.Unlock()
		if !open || size <= before {
			return
		}
		before = size
		select {
		case <-current.full:
		case <-time.After(b.BulkWait):
		}
	}
}

func (b *Batcher[T]) start(current *Batch[T]) []T {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open == current {
		b.open = nil
	}
	b.running++
	return current.items
}

func (b *Batcher[T]) finish() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.running--; b.running == 0 && b.open != nil {
		retry.Wake(b.open.ready)
	}
}
