package connectors

import (
	"context"
	"slices"
	"sync/atomic"
)

// Guards reports whether the system protects a user's concurrent edit of the field from being lost
// to a write: either it rejects the write, or its history records the edit.
func (c *Capabilities) Guards(field string) bool {
	return c.Conditional || c.History && (c.HistoryFields == nil || slices.Contains(c.HistoryFields, field))
}

// Precondition is the agent's last check before it overwrites fields that the system does not
// guard; see [Capabilities.Guards]. The check reads the record again if the write was delayed. That
// narrows the race with a user's edit but cannot eliminate it.
//
// Package httpx runs the check for every connector. A Sink must therefore hold no lock that Read
// needs while it sends a request. The methods do nothing on a nil Precondition.
type Precondition struct {
	check   func(context.Context) error
	written atomic.Bool
}

type preconditionKey struct{}

// WithPrecondition returns a context for one call of Sink.Write. The first request that changes the
// system is sent only if check returns nil. check may run several times.
func WithPrecondition(ctx context.Context, check func(context.Context) error) context.Context {
	return context.WithValue(ctx, preconditionKey{}, &Precondition{check: check})
}

// PreconditionOf returns the Precondition of ctx, or nil.
func PreconditionOf(ctx context.Context) *Precondition {
	p, _ := ctx.Value(preconditionKey{}).(*Precondition)
	return p
}

// Check runs the check. Call it right before a request that changes the system, after any wait for
// a rate limit. If it returns an error, the request must fail with that error and not be sent.
func (p *Precondition) Check(ctx context.Context) error {
	if p == nil || p.written.Load() {
		return nil
	}
	return p.check(context.WithValue(ctx, preconditionKey{}, nil))
}

// MarkWritten records that a request may have changed the system. Later checks are skipped, because
// they would mistake that change for a user's edit.
func (p *Precondition) MarkWritten() {
	if p != nil {
		p.written.Store(true)
	}
}
