package httpx

import (
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// RateLimitHeaders is a Config.ReadQuota for the headers X-RateLimit-Limit,
// X-RateLimit-Remaining and X-RateLimit-Reset. The last one is optional, and holds
// Unix seconds (GitHub) or an ISO 8601 time (Jira Cloud).
func RateLimitHeaders(h http.Header) (connectors.Quota, bool) {
	limit, limitErr := strconv.ParseInt(h.Get("X-RateLimit-Limit"), 10, 64)
	remaining, remainingErr := strconv.ParseInt(h.Get("X-RateLimit-Remaining"), 10, 64)
	if limitErr != nil || remainingErr != nil || limit <= 0 {
		return connectors.Quota{}, false
	}
	return connectors.Quota{Limit: limit, Remaining: max(0, remaining), ResetUnix: parseReset(h.Get("X-RateLimit-Reset"))}, true
}

func parseReset(text string) int64 {
	if seconds, err := strconv.ParseInt(text, 10, 64); err == nil {
		return seconds
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.Unix()
		}
	}
	return 0
}

// Quota implements connectors.QuotaReporter. Of several buckets it returns the one
// with the smallest share left. A quota whose reset time has passed is full.
func (c *Client) Quota() (connectors.Quota, bool) { return c.budget.quotas.lowest(c.cfg.Env.Now()) }

// observeQuota records the quota that the response to r reports.
func (c *Client) observeQuota(r Request, h http.Header) {
	if c.cfg.ReadQuota == nil || r.NoAuth {
		return
	}
	q, ok := c.cfg.ReadQuota(h)
	if !ok || q.Limit <= 0 {
		return
	}
	state := quotaState{limit: q.Limit, remaining: q.Remaining}
	if q.ResetUnix > 0 {
		offset, _ := c.clock.offset()
		now := c.cfg.Env.Now()
		state.reset = now.Add(min(time.Unix(q.ResetUnix, 0).Add(-offset).Sub(now), maxRetryAfter))
	}
	c.budget.quotas.set(r.Bucket, state)
	c.metrics.setQuota(r.Bucket, state)
}

// reservedShare returns the part of a quota that calls of priority p must leave for
// higher priorities.
func (q *quotas) reservedShare(p connectors.Priority) float64 {
	switch p {
	case connectors.PriorityLive:
		return q.liveReserve
	case connectors.PriorityBackfill:
		return 0.2
	}
	return 0.4
}

// quotas holds the last reported quota of each bucket. The zero value is ready to use.
type quotas struct {
	liveReserve float64 // Config.LiveReserve

	mu      sync.Mutex
	buckets map[string]quotaState
}

type quotaState struct {
	limit, remaining int64
	// reset is on the local clock. It is zero if the system did not report it, and
	// then the quota blocks no calls, because nothing would ever unblock them.
	reset time.Time
}

func (s quotaState) shareLeft() float64 { return float64(s.remaining) / float64(s.limit) }

func (q *quotas) set(bucket string, state quotaState) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.buckets == nil {
		q.buckets = map[string]quotaState{}
	}
	q.buckets[bucket] = state
}

// delay returns how long a call of priority p must wait for the bucket's reset.
func (q *quotas) delay(bucket string, p connectors.Priority, now time.Time) delay {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch state := q.buckets[bucket]; {
	case !state.reset.After(now) || state.shareLeft() > q.reservedShare(p):
		return delay{}
	case state.remaining > 0 && p == connectors.PriorityLive:
		return delay{state.reset.Sub(now), "the rest of the API quota is left to the account's other integrations"}
	case state.remaining > 0:
		return delay{state.reset.Sub(now), "the rest of the API quota is reserved for more urgent calls"}
	default:
		return delay{state.reset.Sub(now), "the API quota is used up"}
	}
}

// postponeReset moves the bucket's reset to t if that is later, and returns it.
func (q *quotas) postponeReset(bucket string, t time.Time) time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	state := q.buckets[bucket]
	if t.After(state.reset) {
		state.reset = t
		q.buckets[bucket] = state
	}
	return state.reset
}

func (q *quotas) lowest(now time.Time) (connectors.Quota, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var lowest quotaState
	for _, bucket := range lists.SortedKeys(q.buckets) {
		state := q.buckets[bucket]
		if !state.reset.IsZero() && !state.reset.After(now) {
			state.remaining = state.limit
		}
		if lowest.limit == 0 || state.shareLeft() < lowest.shareLeft() {
			lowest = state
		}
	}
	return connectors.Quota{Limit: lowest.limit, Remaining: lowest.remaining, ResetUnix: max(0, lowest.reset.Unix())}, lowest.limit > 0
}
