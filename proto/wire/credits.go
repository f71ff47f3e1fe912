package wire

import (
	"context"
	"sync"
)

// credits counts the unused credits of a subscriber. Each credit allows the hub to send one feed
// batch. It is safe for concurrent use.
type credits struct {
	mu   sync.Mutex
	left int
	more chan struct{} // signaled by each grant
}

func newCredits() *credits { return &credits{more: make(chan struct{}, 1)} }

// grant adds n credits, or returns false if that would exceed MaxCredits.
func (c *credits) grant(n int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left+n > MaxCredits {
		return false
	}
	c.left += n
	select {
	case c.more <- struct{}{}:
	default:
	}
	return true
}

// take waits for a credit and uses it. Only one goroutine may call it at a time.
func (c *credits) take(ctx context.Context) error {
	for {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		c.mu.Lock()
		got := c.left > 0
		if got {
			c.left--
		}
		c.mu.Unlock()
		if got {
			return nil
		}
		select {
		case <-c.more:
		case <-ctx.Done():
		}
	}
}
