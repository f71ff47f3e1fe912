package cursor

import (
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// Clock computes up to which timestamp a listing is final, for a system whose
// responses may lack a Date header. A row with a newer timestamp may still appear,
// because timestamps are coarse and are assigned before the commit. Set Overlap
// before the first use. A Clock is safe for concurrent use and must not be copied.
type Clock struct {
	// Overlap covers the resolution of the timestamps and the longest time from
	// assigning a timestamp to committing its row.
	Overlap time.Duration

	mu sync.Mutex
	// The system's clock showed at least anchor at the local time anchoredAt.
	anchor, anchoredAt time.Time
}

// anchorOverlaps limits the age of an anchor, in overlaps, so that drift or a
// correction of the system's clock affects the estimate only briefly.
const anchorOverlaps = 10

// Final returns the latest time, at most newest, such that all rows up to that time
// were committed before the listing in resp was made. newest is the latest timestamp
// in resp. An estimate can decrease from one call to the next, so the result is never
// before since, which is an earlier result or zero. If the system's clock is set back,
// the agent starts again without a cursor.
//
// The system's clock is taken from the Date header. Without that header, it is at
// least a timestamp seen earlier plus the local time that has passed since. The
// local clock thus only measures durations, and its offset does not matter.
func (c *Clock) Final(resp *httpx.Response, since, newest time.Time) time.Time {
	clock := resp.Date
	if clock.IsZero() {
		clock = c.estimate(resp, newest)
	}
	if final := clock.Add(-c.Overlap); final.Before(newest) {
		return later(since, final)
	}
	return later(since, newest)
}

// estimate returns a lower bound for the system's clock at the time of resp.
func (c *Clock) estimate(resp *httpx.Response, newest time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	clock, age := newest, resp.Sent.Sub(c.anchoredAt)
	if estimate := c.anchor.Add(age); !c.anchoredAt.IsZero() && estimate.After(clock) {
		if age <= anchorOverlaps*c.Overlap {
			return estimate
		}
		// An old anchor is only valid for the timestamps up to its own, which lets callers that
		// poll rarely make progress too.
		clock = later(clock, c.anchor.Add(c.Overlap))
	}
	c.anchor, c.anchoredAt = newest, resp.Received
	return clock
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
