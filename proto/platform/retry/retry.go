// Package retry provides exponential backoff for repeated attempts, and the waits between them.
//
// It imports nothing else of proto.
package retry

import (
	"context"
	"math/rand/v2"
	"time"
)

// Backoff is a delay that doubles from Min to Max. Each wait is a random duration between half of
// the delay and all of it, so that the agents of a hub do not reconnect at the same moment. The
// zero Backoff grows from 1 s to 1 min. It is not safe for concurrent use.
type Backoff struct {
	Min, Max time.Duration
	// Random returns a number in [0, 1). Nil means rand.Float64.
	Random func() float64

	next time.Duration
}

// Next returns how long to wait before the next attempt.
func (b *Backoff) Next() time.Duration {
	lo, hi := b.Min, b.Max
	if lo <= 0 {
		lo = time.Second
	}
	if hi <= 0 {
		hi = time.Minute
	}
	b.next = min(max(b.next, lo), hi)
	wait := b.next
	b.next = min(2*b.next, hi)
	random := b.Random
	if random == nil {
		random = rand.Float64
	}
	return wait/2 + time.Duration(random()*float64(wait/2))
}

// Reset returns the delay to Min. Call it after a success.
func (b *Backoff) Reset() { b.next = 0 }

// Sleep waits for d; it returns false as soon as ctx ends.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}

// Wake signals the receiver of c, which must have a buffer, without blocking. Signals that the
// receiver has not seen yet are coalesced.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
