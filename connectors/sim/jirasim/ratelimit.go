package jirasim

import (
	"math"
	"net/http"
	"time"
)

// limit allows a number of requests in each fixed window of time. See
// https://developer.atlassian.com/cloud/jira/platform/rate-limiting/.
type limit struct {
	// scope names the requests that share the limit.
	scope    string
	requests int
	window   time.Duration
	reason   string
}

// usage counts the requests in one window.
type usage struct {
	end      time.Time
	requests int
}

// limits returns the limits that apply to the request. The first one is reported
// in the headers of a successful response.
func (c *call) limits() []limit {
	var limits []limit
	if c.server.Quota > 0 {
		limits = append(limits, limit{c.user.name, c.server.Quota, time.Hour, "jira-quota-tenant-based"})
	}
	if c.server.Quota < 0 || !c.cloud {
		return limits
	}
	burst := 100
	if c.Method == http.MethodPut || c.Method == http.MethodDelete {
		burst = 50
	}
	limits = append(limits, limit{c.Pattern, burst, time.Second, "jira-burst-based"})
	if is := c.visibleIssue(c.PathValue("issue")); is != nil && c.Method != http.MethodGet {
		limits = append(limits,
			limit{is.key + " short", 20, 2 * time.Second, "jira-per-issue-on-write"},
			limit{is.key + " long", 100, 30 * time.Second, "jira-per-issue-on-write"})
	}
	return limits
}

// chargeRateLimits counts the request, or rejects it with status 429.
func (c *call) chargeRateLimits() error {
	limits := c.limits()
	for _, l := range limits {
		u := c.usage[l.scope]
		if u == nil || !c.now.Before(u.end) {
			u = &usage{end: c.now.Truncate(l.window).Add(l.window)}
			c.usage[l.scope] = u
		}
		if u.requests < l.requests {
			continue
		}
		c.reportLimit(l)
		c.SetHeader("Retry-After", int(math.Ceil(u.end.Sub(c.now).Seconds())))
		if c.cloud {
			c.SetHeader("RateLimit-Reason", l.reason)
			c.SetHeader("X-RateLimit-Reset", u.end.Format(time.RFC3339))
		}
		return fail(429, "Rate limit exceeded.")
	}
	for i, l := range limits {
		c.usage[l.scope].requests++
		if i == 0 {
			c.reportLimit(l)
		}
	}
	return nil
}

func (c *call) reportLimit(l limit) {
	remaining := l.requests - c.usage[l.scope].requests
	c.SetHeader("X-RateLimit-Limit", l.requests)
	c.SetHeader("X-RateLimit-Remaining", remaining)
	if !c.cloud {
		c.SetHeader("X-RateLimit-Interval-Seconds", int(l.window.Seconds()))
		c.SetHeader("X-RateLimit-FillRate", l.requests)
	} else if l.window == time.Hour && remaining*5 < l.requests {
		c.SetHeader("X-RateLimit-NearLimit", "true")
	}
}
