package connectors

import (
	"context"
	"strings"
	"sync"
	"time"
)

// Priority ranks calls that compete for one account's API quota. When the quota
// runs low, calls of lower priority get ClassThrottled first.
type Priority uint8

// Priorities, highest first.
const (
	PriorityLive     Priority = iota // edits that users are waiting for; the default
	PriorityBackfill                 // the initial sync and jobs
	PrioritySweep                    // periodic verification
)

type priorityKey struct{}

// WithPriority returns a context whose calls have priority p.
func WithPriority(ctx context.Context, p Priority) context.Context {
	return context.WithValue(ctx, priorityKey{}, p)
}

// PriorityOf returns the priority of calls made with ctx.
func PriorityOf(ctx context.Context) Priority {
	p, _ := ctx.Value(priorityKey{}).(Priority)
	return p
}

// Quota is an account's API quota, as last reported by its system.
type Quota struct {
	Limit, Remaining int64
	// ResetUnix is when the quota is refilled, in Unix seconds on the local clock.
	ResetUnix int64
}

// QuotaReporter is a Connection that tracks its API quota.
type QuotaReporter interface {
	// Quota returns false if the system has not reported a quota.
	Quota() (Quota, bool)
}

// CallLog collects the requests that a connector made for a write, for the
// agent's journal. It is safe for concurrent use.
type CallLog struct {
	mu    sync.Mutex
	calls []string
}

type callLogKey struct{}

// WithCallLog returns a context whose requests are recorded in l.
func WithCallLog(ctx context.Context, l *CallLog) context.Context {
	return context.WithValue(ctx, callLogKey{}, l)
}

// CallLogOf returns the CallLog of ctx, or nil.
func CallLogOf(ctx context.Context) *CallLog {
	l, _ := ctx.Value(callLogKey{}).(*CallLog)
	return l
}

// Add records a request ("PUT /issues/12.json") and its response ("204 No
// Content"). Neither may contain field values or secrets.
func (l *CallLog) Add(request, response string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls = append(l.calls, request+" -> "+response)
}

// String lists the requests in order. It returns "" if there are none.
func (l *CallLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.calls, "; ")
}

// Sleep waits for d, or returns the error of ctx if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
