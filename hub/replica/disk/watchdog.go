package disk

import (
	"errors"
	"sync"
)

// ErrStalled reports a write that did not return in time. The data may be intact.
var ErrStalled = errors.New("the disk is not responding")

// Watchdog tracks the writes in progress. It measures their age in ticks, not by the
// clock, so that a suspended process does not mistake the jump in time for a stall.
// It is safe for concurrent use.
type Watchdog struct {
	mu      sync.Mutex
	writes  map[*pendingWrite]struct{}
	stalled chan struct{}
}

type pendingWrite struct {
	op    string
	ticks int
}

// NewWatchdog returns a Watchdog with no writes in progress.
func NewWatchdog() *Watchdog {
	return &Watchdog{writes: map[*pendingWrite]struct{}{}, stalled: make(chan struct{})}
}

// Begin registers a write, described by op. The caller must call end when it returns.
func (w *Watchdog) Begin(op string) (end func()) {
	write := &pendingWrite{op: op}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes[write] = struct{}{}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.writes, write)
	}
}

// Tick ages every write by one tick. It returns the oldest write and its age, or 0
// if no write is in progress.
func (w *Watchdog) Tick() (op string, ticks int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for write := range w.writes {
		if write.ticks++; write.ticks > ticks {
			op, ticks = write.op, write.ticks
		}
	}
	return op, ticks
}

// Stalled returns a channel that SetStalled(true) closes.
func (w *Watchdog) Stalled() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stalled
}

// SetStalled announces the start or the end of a stall. Calls must alternate.
func (w *Watchdog) SetStalled(stalled bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if stalled {
		close(w.stalled)
		return
	}
	w.stalled = make(chan struct{})
}
