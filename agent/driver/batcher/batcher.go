// Package batcher groups the calls that the core requests one at a time into the
// batches that a connector can handle at the cost of one call.
package batcher

import (
	"sync"
	"time"
)

// linger is how long a batch stays open when no other batch is running. The
// effects of one step arrive well within it.
const linger = 2 * time.Millisecond

// Batcher groups items. Set its fields before the first call of Add. It is safe
// for concurrent use and must not be copied.
//
// A batch starts when it is full, when no other batch is running, or after
// MaxWait. Finishing one batch makes the core request the next items, so waiting
// for it keeps the batches large under load and adds no delay when idle.
type Batcher[T any] struct {
	// Size is the most items in a batch. Below 2, every item runs by itself.
	Size int
	// MaxWait limits how long a batch waits for running batches.
	MaxWait time.Duration
	// Slots limits how many batches run at once, by its capacity. Several batchers
	// may share it. Nil means no limit.
	Slots chan struct{}

	mu      sync.Mutex
	open    *batch[T] // accepts items; nil if there is none
	running int
}

type batch[T any] struct {
	items []T
	ready chan struct{} // signaled when the batch is full or nothing else is running
}

func (b *batch[T]) signal() {
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

// Add puts item into a batch. If it is the first item, Add waits until the batch
// is complete, calls run with it and returns run's error. Otherwise it returns nil
// at once.
func (b *Batcher[T]) Add(item T, run func([]T) error) error {
	current, first := b.join(item)
	if !first {
		return nil
	}
	if b.Size > 1 {
		b.wait(current)
	}
	if b.Slots != nil {
		b.Slots <- struct{}{}
		defer func() { <-b.Slots }()
	}
	items := b.start(current)
	defer b.finish()
	return run(items)
}

func (b *Batcher[T]) join(item T) (current *batch[T], first bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if first = b.open == nil; first {
		b.open = &batch[T]{ready: make(chan struct{}, 1)}
	}
	current = b.open
	current.items = append(current.items, item)
	if len(current.items) >= b.Size {
		b.open = nil
		current.signal()
	}
	return current, first
}

func (b *Batcher[T]) wait(current *batch[T]) {
	b.mu.Lock()
	limit := linger
	if b.running > 0 {
		limit = b.MaxWait
	}
	b.mu.Unlock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-current.ready:
	case <-timer.C:
	}
}

func (b *Batcher[T]) start(current *batch[T]) []T {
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
		b.open.signal()
	}
}
