// Package failstop stops a hub node permanently at its first fatal error.
//
// A disk that has failed once may later report success for data that it dropped,
// and a replica that has diverged can only do harm, so neither is retried. All
// parts of a replica share one Latch: they call Trip or Poison on a fatal error
// and check Err before they do more work.
//
// It imports nothing else of hub.
package failstop

import (
	"errors"
	"fmt"
	"sync"
)

// ErrStopped is wrapped, together with the cause, by every error of a tripped Latch.
var ErrStopped = errors.New("replica stopped after a fatal error")

// Latch records the first fatal error. It is safe for concurrent use.
type Latch struct {
	exit func(error)
	done chan struct{}

	mu       sync.Mutex
	cause    error
	writeErr error
}

// New returns a Latch that calls exit once, with the first fatal error.
func New(exit func(error)) *Latch { return &Latch{exit: exit, done: make(chan struct{})} }

// Trip reports a fatal error. It returns the first error that was reported.
func (l *Latch) Trip(cause error) error {
	l.mu.Lock()
	first := l.cause == nil
	if first {
		l.cause = fmt.Errorf("%w: %w", ErrStopped, cause)
	}
	cause = l.cause
	l.mu.Unlock()
	if first {
		l.exit(cause)
		close(l.done)
	}
	return cause
}

// Poison is Trip for a failed write. It also sets WriteErr.
func (l *Latch) Poison(cause error) error {
	l.mu.Lock()
	if l.writeErr == nil {
		l.writeErr = fmt.Errorf("%w: %w", ErrStopped, cause)
	}
	l.mu.Unlock()
	return l.Trip(cause)
}

// WriteErr returns the first failed write, or nil. Nothing may be written after it.
func (l *Latch) WriteErr() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.writeErr
}

// Err returns the first fatal error, or nil.
func (l *Latch) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cause
}

// Done returns a channel that is closed after the exit function has returned.
func (l *Latch) Done() <-chan struct{} { return l.done }
