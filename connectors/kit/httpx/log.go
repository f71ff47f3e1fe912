package httpx

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// logCall writes a request to the debug log, and a write also to the context's CallLog. resp is nil if there
// was no response. The query, headers and bodies are left out, because they hold values and secrets.
func (c *Client) logCall(r Request, req *http.Request, resp *http.Response, took time.Duration) {
	ctx, status, outcome := req.Context(), 0, "no response"
	if resp != nil {
		status, outcome = resp.StatusCode, strconv.Itoa(resp.StatusCode)+" "+http.StatusText(resp.StatusCode)
	}
	if last, ok := ctx.Value(lastRequestKey{}).(*LastRequest); ok {
		last.sent.Store(&sentRequest{c, r})
	}
	if calls := connectors.CallLogOf(ctx); calls != nil && !r.isRead() {
		calls.Add(req.Method+" "+c.safePath(req.URL), outcome)
	}
	if log := c.cfg.Env.Log; log.Enabled(ctx, slog.LevelDebug) {
		log.DebugContext(ctx, "HTTP request", "connection", c.cfg.Env.Name, "op", r.Op, "method", req.Method,
			"path", c.safePath(req.URL), "status", status, "duration", took.Round(time.Millisecond))
	}
}

var (
	plainSegment = regexp.MustCompile(`^[\w.$:,-]*$`)
	// namedResource matches a path up to a segment that is a field value or a secret.
	namedResource = regexp.MustCompile(`(/(?:users?|labels|tags|token)/)([^/]+)`)
	notAName      = regexp.MustCompile(`^(?:\d+|me|current|search|show_many|bulk|assignable|create_or_update)(?:\.json)?$`)
)

// safePath returns the path of u for errors and logs. It leaves out the path of Env.URL, which is the
// credential of some webhooks, and the segments that are names or addresses.
func (c *Client) safePath(u *url.URL) string {
	segments := strings.Split(strings.TrimPrefix(u.Path, c.base.Path), "/")
	for i, s := range segments {
		if !plainSegment.MatchString(s) {
			segments[i] = "…"
		}
	}
	path := namedResource.ReplaceAllStringFunc(strings.Join(segments, "/"), func(match string) string {
		parts := namedResource.FindStringSubmatch(match)
		if notAName.MatchString(parts[2]) {
			return match
		}
		return parts[1] + "…"
	})
	return c.redact(Request{}, "/"+strings.TrimPrefix(path, "/"))
}

// describe returns the method and the path of r for an error, or r.Op if r has no path.
func (c *Client) describe(r Request) string {
	u, err := c.resolve(r)
	if err != nil || r.Path == "" {
		return r.Op
	}
	return r.method() + " " + c.safePath(u)
}

// LastRequest remembers the last request that any Client sent with a context.
type LastRequest struct{ sent atomic.Pointer[sentRequest] }

type sentRequest struct {
	client  *Client
	request Request
}

type lastRequestKey struct{}

// WithLastRequest returns a context whose requests are remembered in l.
func WithLastRequest(ctx context.Context, l *LastRequest) context.Context {
	return context.WithValue(ctx, lastRequestKey{}, l)
}

// String returns the method and the path without values or secrets, or "" if there was no request.
func (l *LastRequest) String() string {
	sent := l.sent.Load()
	if sent == nil {
		return ""
	}
	return sent.client.describe(sent.request)
}
