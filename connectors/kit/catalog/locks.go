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
	// releases counts them, and recent has the name of each of the latest ones at its number modulo the length.
	releases uint64
	recent   [1024]string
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
				l.recent[l.releases%uint64(len(l.recent))] = name
				l.releases++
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

// A Mark is a moment in the life of a [Locks]. The zero Mark is none.
type Mark uint64

// Mark returns the present moment.
func (l *Locks) Mark() Mark {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Mark(l.releases + 1)
}

// HeldSince reports whether the lock with a name may have been held at any time since m. It is false for the zero Mark.
func (l *Locks) HeldSince(name string, m Mark) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m == 0 {
		return false
	}
	size := uint64(len(l.recent))
	for i := uint64(m) - 1; i < l.releases; i++ {
		if l.releases-i > size || l.recent[i%size] == name {
			return true
		}
	}
	return l.held[name] != nil
}

type writingKey struct{}

// WithinWrite marks the context of a write that takes a lock.
func WithinWrite(ctx context.Context) context.Context {
	return context.WithValue(ctx, writingKey{}, true)
}

// IsWithinWrite reports whether a read is a part of such a write, as that of a connectors.Precondition is. It must
// not wait for a lock then, because the write may hold it.
func IsWithinWrite(ctx context.Context) bool { return ctx.Value(writingKey{}) != nil }
