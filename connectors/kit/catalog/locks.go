package catalog

import (
	"context"
	"sync"

	"github.com/entente-sync/entente/connectors"
)

// Locks serializes the writes that share one object of a store, such as a product and its variants. The
// zero value is ready to use.
type Locks struct {
	mu   sync.Mutex
	held map[string]chan struct{}
}

// Lock waits until no other caller holds the lock with a name, and returns the function that releases it. If
// ctx ends first, the error is of connectors.ClassUnavailable.
func (l *Locks) Lock(ctx context.Context, name string) (unlock func(), err error) {
	for {
		l.mu.Lock()
		released, busy := l.held[name]
		if !busy {
			if l.held == nil {
				l.held = map[string]chan struct{}{}
			}
			released = make(chan struct{})
			l.held[name] = released
		}
		l.mu.Unlock()
		if !busy {
			return func() {
				l.mu.Lock()
				defer l.mu.Unlock()
				delete(l.held, name)
				close(released)
			}, nil
		}
		select {
		case <-released:
		case <-ctx.Done():
			return nil, &connectors.Error{Class: connectors.ClassUnavailable, Op: "wait for another write to " + name, Message: "it has not finished", Err: ctx.Err()}
		}
	}
}

type writingKey struct{}

// WithinWrite marks the context of a write that takes a lock.
func WithinWrite(ctx context.Context) context.Context {
	return context.WithValue(ctx, writingKey{}, true)
}

// IsWithinWrite reports whether a read is a part of such a write, as that of a connectors.Precondition is. It must
// not wait for a lock then, because the write may hold it.
func IsWithinWrite(ctx context.Context) bool { return ctx.Value(writingKey{}) != nil }
