package shopify

import (
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// maxWait limits how long a call waits for cost points before it fails with ClassThrottled.
const maxWait = 10 * time.Second

// cost is a response's extensions.cost, in points.
type cost struct {
	RequestedQueryCost float64
	ThrottleStatus     struct{ MaximumAvailable, CurrentlyAvailable, RestoreRate float64 }
}

// bucket estimates the leaky bucket that Shopify keeps for an app and a store. A call needs as many
// points as its query could cost at most. The zero value delays nothing.
// https://shopify.dev/docs/api/usage/limits#graphql-admin-api-rate-limits
type bucket struct {
	mu                      sync.Mutex
	size, points, perSecond float64
	observed                time.Time
	costs                   map[string]float64 // last requested cost by query
}

func (b *bucket) observe(query string, c cost, now time.Time) {
	status := c.ThrottleStatus
	if status.MaximumAvailable <= 0 || status.RestoreRate <= 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.costs == nil {
		b.costs = map[string]float64{}
	}
	b.size, b.points, b.perSecond, b.observed = status.MaximumAvailable, status.CurrentlyAvailable, status.RestoreRate, now
	b.costs[query] = c.RequestedQueryCost
}

// available returns the points at a time. The caller holds b.mu.
func (b *bucket) available(now time.Time) float64 {
	return min(b.size, b.points+max(0, now.Sub(b.observed).Seconds())*b.perSecond)
}

// delay returns how long a query must wait. Each lower priority leaves another fifth of the bucket
// to the higher ones.
func (b *bucket) delay(query string, p connectors.Priority, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	missing := min(b.size, b.costs[query]+float64(p)*b.size/5) - b.available(now)
	if missing <= 0 {
		return 0
	}
	return time.Duration(missing/b.perSecond*float64(time.Second)) + time.Millisecond
}

// spend deducts the cost of a query that is about to be sent, so that concurrent calls see it.
func (b *bucket) spend(query string, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.points, b.observed = b.available(now)-b.costs[query], now
}

func (b *bucket) quota(now time.Time) (connectors.Quota, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.size == 0 {
		return connectors.Quota{}, false
	}
	points := b.available(now)
	return connectors.Quota{Limit: int64(b.size), Remaining: max(0, int64(points)), ResetUnix: now.Unix() + int64((b.size-points)/b.perSecond)}, true
}

// awaitPoints blocks until the bucket has room for r.
func (c *connection) awaitPoints(ctx context.Context, r request) error {
	for waited := time.Duration(0); ; {
		d := c.bucket.delay(r.query, connectors.PriorityOf(ctx), c.env.Now())
		if d == 0 {
			c.bucket.spend(r.query, c.env.Now())
			return nil
		}
		if waited += d; waited > maxWait {
			e := c.Fail(r.http(), connectors.ClassThrottled, "", "the store's API cost limit is used up")
			e.RetryAfter = d
			return e
		}
		if err := c.Pause(ctx, r.op, d); err != nil {
			return err
		}
	}
}
