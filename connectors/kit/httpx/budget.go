package httpx

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/connectors"
)

// Bounds of the pause after a 429 without Retry-After.
const (
	minThrottlePause = time.Second
	maxThrottlePause = time.Minute
)

// budget decides when a connection may send a request. It combines a per-second
// rate, the pause that Retry-After demands, and the quota that the system reports.
//
// Live calls reserve their slot in the rate limiter at once, even one in the future.
// Other calls queue by priority and arrival and take only slots that are free now,
// so they never delay a live call by more than one slot.
type budget struct {
	limiter *rate.Limiter
	quotas  quotas
	writes  *writeLimit
	cfg     Config
	now     func() time.Time

	mu          sync.Mutex
	queue       []*waiter
	pausedUntil time.Time
	pauseReason string
	throttles   int // recent 429 responses without Retry-After
	throttledAt time.Time
}

type waiter struct{ priority connectors.Priority }

func newBudget(cfg Config) *budget {
	perSecond := cfg.Env.RatePerSecond
	return &budget{
		limiter: rate.NewLimiter(rate.Limit(perSecond), max(1, int(math.Ceil(perSecond)))),
		quotas:  quotas{liveReserve: cfg.LiveReserve}, writes: newWriteLimit(cfg.WritePace),
		cfg: cfg, now: cfg.Env.Now,
	}
}

// delay is a period for which a call must wait.
type delay struct {
	duration time.Duration
	reason   string
}

const reasonRate = "waiting for the rate limit"

// wait blocks until r may be sent. If that would take longer than Config.MaxWait, it
// returns the remaining delay instead.
func (b *budget) wait(ctx context.Context, r Request) (waited time.Duration, remaining delay, err error) {
	w := &waiter{connectors.PriorityOf(ctx)}
	defer b.dequeue(w)
	hasTurn := false // among the writes
	for ctx.Err() == nil {
		var slot *rate.Reservation
		d := b.blockedFor(r, w.priority)
		if d.duration <= 0 && !hasTurn {
			d = b.writes.take(r, w.priority, b.now())
			hasTurn = d.duration <= 0
		}
		switch {
		case d.duration > 0:
			b.dequeue(w) // calls to other buckets must not queue behind this one
		case w.priority == connectors.PriorityLive:
			now := b.now()
			slot = b.limiter.ReserveN(now, 1)
			d = delay{slot.DelayFrom(now), reasonRate}
		default:
			d = delay{b.takeFreeSlot(w), reasonRate}
		}
		if d.duration <= 0 {
			return waited, delay{}, nil
		}
		if waited+d.duration > b.cfg.MaxWait {
			b.release(slot)
			return waited, d, nil
		}
		waited += d.duration
		if err := b.cfg.Sleep(ctx, d.duration); err != nil {
			b.release(slot)
			return waited, delay{}, err
		}
		if slot != nil && b.blockedFor(r, w.priority).duration <= 0 {
			return waited, delay{}, nil
		}
	}
	return waited, delay{}, ctx.Err()
}

func (b *budget) release(slot *rate.Reservation) {
	if slot != nil {
		slot.CancelAt(b.now())
	}
}

// blockedFor returns how long a pause or the quota keeps r from being sent.
func (b *budget) blockedFor(r Request, priority connectors.Priority) delay {
	now := b.now()
	b.mu.Lock()
	pause := delay{b.pausedUntil.Sub(now), b.pauseReason}
	b.mu.Unlock()
	if d := b.quotas.delay(r.Bucket, priority, now); !r.NoAuth && d.duration > max(0, pause.duration) {
		return d
	}
	return pause
}

// takeFreeSlot takes a slot and returns 0 if there are enough for w and all waiters
// ahead of it. Otherwise it queues w and returns the time until there will be.
func (b *budget) takeFreeSlot(w *waiter) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	position := slices.Index(b.queue, w)
	if position < 0 {
		position = len(b.queue)
		for position > 0 && b.queue[position-1].priority > w.priority {
			position--
		}
		b.queue = slices.Insert(b.queue, position, w)
	}
	now := b.now()
	missing := float64(position+1) - b.limiter.TokensAt(now)
	if missing <= 0 && b.limiter.AllowN(now, 1) {
		b.queue = slices.Delete(b.queue, position, position+1)
		return 0
	}
	return max(time.Millisecond, time.Duration(missing/float64(b.limiter.Limit())*float64(time.Second)))
}

func (b *budget) dequeue(w *waiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.queue = slices.DeleteFunc(b.queue, func(other *waiter) bool { return other == w })
}

// charge counts a call that cannot wait, such as a redirect.
func (b *budget) charge() { b.limiter.ReserveN(b.now(), 1) }

// pause blocks all calls for d, and gives reason to those that cannot wait. It never shortens an earlier pause.
func (b *budget) pause(d time.Duration, reason string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if until := b.now().Add(d); d > 0 && until.After(b.pausedUntil) {
		b.pausedUntil, b.pauseReason = until, reason
	}
}

// throttle handles a rate limit response to r and returns how long r must wait. If
// the quota of r's bucket is used up, only that bucket is blocked. If r is a write,
// and the response has no Retry-After header (isAnnounced), only the writes are. Otherwise all
// calls pause for retryAfter or, without one, for an exponential backoff.
func (b *budget) throttle(r Request, retryAfter time.Duration, isAnnounced bool, reason string) time.Duration {
	now := b.now()
	if d := b.quotas.delay(r.Bucket, connectors.PriorityLive, now); !r.NoAuth && d.duration > 0 {
		return b.quotas.postponeReset(r.Bucket, now.Add(retryAfter)).Sub(now)
	}
	if isLimited(r) && !isAnnounced {
		return b.writes.refuse(retryAfter, reason, now)
	}
	b.mu.Lock()
	if now.Sub(b.throttledAt) > 2*maxThrottlePause {
		b.throttles = 0
	}
	b.throttledAt = now
	if retryAfter <= 0 {
		bound := min(maxThrottlePause, minThrottlePause<<min(b.throttles, 6))
		retryAfter = bound/2 + time.Duration(b.cfg.Random()*float64(bound/2))
		b.throttles++
	}
	b.mu.Unlock()
	b.pause(retryAfter, reason)
	return retryAfter
}
