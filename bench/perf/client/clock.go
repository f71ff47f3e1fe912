package client

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// clockOps is the number of send times kept per writer. It exceeds the number of ops that can be in
// flight to the slowest subscriber.
const clockOps = 1 << 20

// Clock records when the recent ops of each writer were sent.
type Clock struct {
	began time.Time
	sends [workload.MaxWriters][]atomic.Int64 // nanoseconds since began, indexed by seq % clockOps
}

// NewClock returns an empty Clock.
func NewClock() *Clock {
	c := &Clock{began: time.Now()}
	for i := range c.sends {
		c.sends[i] = make([]atomic.Int64, clockOps)
	}
	return c
}

func (c *Clock) recordSend(writer int, seq uint64, at time.Time) {
	c.sends[writer][seq%clockOps].Store(int64(at.Sub(c.began)))
}

func (c *Clock) age(writer int, seq uint64, now time.Time) time.Duration {
	return now.Sub(c.began) - time.Duration(c.sends[writer][seq%clockOps].Load())
}

// Latencies collects samples. It is safe for concurrent use.
type Latencies struct {
	mu      sync.Mutex
	samples []time.Duration
}

// Add adds samples.
func (l *Latencies) Add(samples ...time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.samples = append(l.samples, samples...)
}

// Count returns the number of samples.
func (l *Latencies) Count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.samples)
}

// Quantile returns the q-quantile, or 0 if there are no samples.
func (l *Latencies) Quantile(q float64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.samples) == 0 {
		return 0
	}
	slices.Sort(l.samples)
	return l.samples[min(len(l.samples)-1, int(q*float64(len(l.samples))))]
}

// AddTo adds the figures "p50 NAME" and "p99 NAME" to a step.
func (l *Latencies) AddTo(t *report.Step, name string) {
	t.Add("p50 "+name, "ms", l.Quantile(0.50).Seconds()*1e3)
	t.Add("p99 "+name, "ms", l.Quantile(0.99).Seconds()*1e3)
}

// RecordLatencies passes record a destination for samples, and nil after window. It extends the window until there
// is a sample, because at a low rate a short one can fall between two batches.
func RecordLatencies(ctx context.Context, window time.Duration, record func(*Latencies)) (*Latencies, error) {
	got := &Latencies{}
	record(got)
	defer record(nil)
	return got, AwaitWindow(ctx, window, func() bool { return got.Count() > 0 })
}

// AwaitWindow waits for window, and then until an op has arrived.
func AwaitWindow(ctx context.Context, window time.Duration, arrived func() bool) error {
	for wait := window; retry.Sleep(ctx, wait); wait = 10 * time.Millisecond {
		if arrived() {
			return nil
		}
	}
	return fmt.Errorf("no op arrived: %w", context.Cause(ctx))
}
