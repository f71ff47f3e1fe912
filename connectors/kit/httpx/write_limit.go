package httpx

import (
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/connectors"
)

// WritePace is how slowly a vendor asks its clients to write. The zero WritePace has no limits.
type WritePace struct {
	// Gap is the least time between two writes.
	Gap time.Duration
	// CreatesPerHour limits the POST requests in any hour. A first load leaves a part of them to live changes.
	CreatesPerHour int
}

const (
	// maxWritePause limits the growth of the pause after refused writes.
	maxWritePause = 15 * time.Minute
	// probeTime is how long the other writes wait for the first write after a pause.
	probeTime = 5 * time.Second
	// createBurstShare is the part of WritePace.CreatesPerHour that may be used at once. The rest is spread over the hour.
	createBurstShare = 0.2
	// liveCreateShare is the part of that burst which only live changes may use.
	liveCreateShare = 0.25
)

// writeLimit decides when a write may be sent, and never delays a read. A vendor that refuses a write without saying how long to wait
// usually limits only its writes. If it limits all calls, the next read is refused too, and pauses them.
type writeLimit struct {
	pace    WritePace
	creates *rate.Limiter // nil without a limit

	mu          sync.Mutex
	next        time.Time // of the next write
	reason      string
	lastPause   time.Duration // 0 unless the last write was refused
	pausedUntil time.Time
}

func newWriteLimit(pace WritePace) *writeLimit {
	l := &writeLimit{pace: pace}
	if n := float64(pace.CreatesPerHour); n > 0 {
		l.creates = rate.NewLimiter(rate.Limit(n*(1-createBurstShare)/time.Hour.Seconds()), max(1, int(n*createBurstShare)))
	}
	return l
}

// isLimited reports whether r counts as a write. A request for an access token does not.
func isLimited(r Request) bool { return !r.isRead() && !r.NoAuth }

// take returns how long r must wait. If that is zero, r counts as sent.
func (l *writeLimit) take(r Request, priority connectors.Priority, now time.Time) delay {
	if !isLimited(r) {
		return delay{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case now.Before(l.pausedUntil):
		return delay{l.pausedUntil.Sub(now), l.reason}
	case now.Before(l.next):
		return delay{l.next.Sub(now), reasonRate}
	}
	if l.creates != nil && r.method() == http.MethodPost {
		needed := 1.0
		if priority != connectors.PriorityLive {
			needed += liveCreateShare * float64(l.creates.Burst())
		}
		if missing := needed - l.creates.TokensAt(now); missing > 0 {
			return delay{time.Duration(missing/float64(l.creates.Limit())*float64(time.Second)) + time.Millisecond, "the system limits new records and comments per hour"}
		}
		l.creates.AllowN(now, 1)
	}
	if l.next = now.Add(l.pace.Gap); l.lastPause > 0 {
		l.next = now.Add(max(l.pace.Gap, min(l.lastPause, probeTime)))
	}
	return delay{}
}

// refuse pauses the writes, and returns for how long. The first pause lasts least, and each further refusal doubles it.
func (l *writeLimit) refuse(least time.Duration, reason string, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !now.Before(l.pausedUntil) { // otherwise the write was in flight when the pause began
		l.lastPause = max(least, minThrottlePause, min(2*l.lastPause, maxWritePause))
		l.pausedUntil, l.reason = now.Add(l.lastPause), reason
	}
	return l.pausedUntil.Sub(now)
}

// accept ends the growth of the pause, after the system has carried out r.
func (l *writeLimit) accept(r Request, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if isLimited(r) && l.lastPause > 0 && !now.Before(l.pausedUntil) {
		l.lastPause, l.next = 0, now.Add(l.pace.Gap)
	}
}
