// Package httpx is the HTTP client of all connectors. It authenticates requests,
// keeps to rate limits and quotas, retries only what is safe to retry, and limits
// the size of responses. Every failure is a *connectors.Error whose class states
// whether the call may have had an effect.
//
// Within connectors, it may import connectors, auth, netguard and transport.
package httpx

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	"github.com/entente-sync/entente/connectors/kit/transport"
)

// Defaults of a Config.
const (
	DefaultRate         = 10.0     // calls per second
	DefaultMaxBodyBytes = 16 << 20 // of one response, after decompression
)

const (
	maxAttempts    = 3
	defaultMaxWait = 10 * time.Second
	minBackoff     = 200 * time.Millisecond
	maxBackoff     = 5 * time.Second
)

// ErrBlocked is wrapped by the error of a request to a forbidden address.
var ErrBlocked = netguard.ErrBlocked

// Config configures a Client. Only Env is required.
type Config struct {
	Env connectors.Env
	// TokenHeader and TokenPrefix state how connectors.AuthToken is sent. An empty
	// TokenHeader means "Authorization: Bearer TOKEN".
	TokenHeader, TokenPrefix string
	// AccessTokenInHeader sends OAuth access tokens in TokenHeader too.
	AccessTokenInHeader bool
	// UsernameParameter and SecretParameter, if set, name the query parameters in which
	// connectors.AuthBasic is sent instead of the header. Errors and logs never have a query.
	UsernameParameter, SecretParameter string
	// BearerScheme replaces "Bearer" in the Authorization header, for vendors that
	// use a name of their own.
	BearerScheme string
	// AppToken returns a bearer token and its expiry for connectors.AuthApp. The
	// client caches the token and makes one AppToken call at a time. AppToken may
	// use this client, but only for requests with Request.NoAuth.
	AppToken func(context.Context) (token string, expires time.Time, err error)
	// ReadQuota extracts the account's quota from the headers of a response, with
	// ResetUnix on the system's clock, or 0 if it is unknown. Nil means that the
	// system reports no quota. See [RateLimitHeaders] and Request.Bucket.
	ReadQuota func(http.Header) (connectors.Quota, bool)
	// LiveReserve is the part of that quota, from 0 to 0.2, that even live calls leave, because all integrations of the customer share it.
	LiveReserve float64
	WritePace   WritePace
	// OtherOrigins lists further origins ("https://uploads.example.com") that
	// Request.Path may name. They get the connection's credentials.
	OtherOrigins []string
	// FileHosts, unless it is nil, lists the only other hosts that a download may be redirected to, or that a request
	// with FileHeader may name. "*.example.com" stands for all subdomains. They need HTTPS and get no credentials.
	FileHosts []string
	// Header is sent with every request.
	Header http.Header
	// RatePerSecond is used if Env.RatePerSecond is zero. Zero means DefaultRate.
	RatePerSecond float64
	// Classify may adjust the class, field, message and RetryAfter that were derived
	// from an error status. The message is redacted and truncated afterward.
	Classify func(*Response, *connectors.Error)
	// SignInStatus is a 2xx status with which the system serves its sign-in page to a
	// client with bad credentials. It is ClassUnauthenticated. Zero means none.
	SignInStatus int
	// Probe is a read that all valid credentials may make, for a system that also answers 401 if a
	// token lacks the scope or access policy for one API. A request that is rejected although Probe
	// succeeds is ClassDenied, and so does not pause the connection. A zero Probe is never sent.
	Probe Request
	// MaxBodyBytes limits the body of a response. Zero means DefaultMaxBodyBytes.
	MaxBodyBytes int64
	// MaxWait limits how long a request waits for the rate limit or the quota before
	// it fails with ClassThrottled. Zero means 10 seconds.
	MaxWait time.Duration
	// Sleep and Random replace the timer and the source of jitter in [0,1) in tests.
	Sleep  func(context.Context, time.Duration) error
	Random func() float64
}

// Client sends the requests of one connection, whose objects share its credentials
// and its budget. It is safe for concurrent use.
type Client struct {
	cfg           Config
	base          *url.URL
	api, download *http.Client
	tokens        *auth.TokenSource // nil unless the method uses access tokens
	budget        *budget
	clock         clock
	metrics       *metrics
}

// New validates the settings and returns a client. It does no network I/O.
func New(cfg Config) (*Client, error) {
	setDefaults(&cfg)
	env := cfg.Env
	base, err := url.Parse(env.URL)
	if err != nil || base.Scheme != "http" && base.Scheme != "https" || base.Hostname() == "" ||
		base.User != nil || base.RawQuery != "" || base.Fragment != "" {
		return nil, env.BadSetting("url", "the address must be http(s)://host[:port][/path], without user, query or fragment")
	}
	base.Path, base.RawPath = strings.TrimRight(base.Path, "/"), ""
	tokens, err := auth.NewTokenSource(env, cfg.AppToken)
	if err != nil {
		return nil, err
	}
	roundTripper := env.Transport
	if roundTripper == nil {
		roundTripper = transport.New(base.Hostname(), env.Network)
	}
	c := &Client{cfg: cfg, base: base, tokens: tokens, budget: newBudget(cfg), metrics: newMetrics(env.Metrics, env.Name)}
	c.metrics.createSeries()
	c.api = &http.Client{Transport: roundTripper, CheckRedirect: c.redirectPolicy(false)}
	c.download = &http.Client{Transport: roundTripper, CheckRedirect: c.redirectPolicy(true)}
	return c, nil
}

func setDefaults(cfg *Config) {
	cfg.Env = cfg.Env.WithDefaults()
	if cfg.Env.RatePerSecond <= 0 {
		cfg.Env.RatePerSecond = cfg.RatePerSecond
	}
	if cfg.Env.RatePerSecond <= 0 {
		cfg.Env.RatePerSecond = DefaultRate
	}
	if cfg.MaxBodyBytes <= 0 {
		cfg.MaxBodyBytes = DefaultMaxBodyBytes
	}
	if cfg.MaxWait <= 0 {
		cfg.MaxWait = defaultMaxWait
	}
	if cfg.Sleep == nil {
		cfg.Sleep = connectors.Sleep
	}
	if cfg.Random == nil {
		cfg.Random = rand.Float64
	}
}

// Do sends r and returns the response if its status is 2xx or 304. Every error is a
// *connectors.Error. Reads and Idempotent writes are tried up to three times.
func (c *Client) Do(ctx context.Context, r Request) (*Response, error) {
	r = c.confine(r)
	out, err := c.prepare(r)
	if err != nil {
		return nil, c.Fail(r, connectors.ClassInvalid, "", err.Error())
	}
	ambiguous := false // an attempt may have taken effect
	for attempt := 1; ; attempt++ {
		var resp *Response
		e, retry := c.authenticated(ctx, r, func(credential string) (e *connectors.Error) {
			start := c.cfg.Env.Now()
			out.credential = credential
			resp, e = c.send(ctx, r, out)
			end := c.cfg.Env.Now()
			c.metrics.countRequest(r, e, end.Sub(start))
			if e == nil {
				resp.Sent, resp.Received = start, end
				resp.Date, _ = http.ParseTime(resp.Header.Get("Date"))
			}
			return e
		})
		if e == nil && !r.isRead() {
			if err := checkConfirmation(resp.Body); err != nil {
				return nil, c.decodeError(r, resp, err)
			}
		}
		if e == nil {
			return resp, nil
		}
		ambiguous = ambiguous || e.Class == connectors.ClassAmbiguous
		retry = retry && attempt < maxAttempts && ctx.Err() == nil && r.isRetryable() && isTransient(e.Class)
		if retry && e.Class != connectors.ClassThrottled { // the budget does the waiting for that class
			retry = c.cfg.Sleep(ctx, backoff(attempt-1, c.cfg.Random())) == nil
		}
		if !retry {
			if ambiguous {
				e.Class = connectors.ClassAmbiguous
			}
			return nil, e
		}
	}
}

// JSON calls Do and decodes the body into out with Response.Decode. A body that
// cannot be decoded is ClassMalformed after a read and ClassAmbiguous after a write.
func (c *Client) JSON(ctx context.Context, r Request, out any) (*Response, error) {
	resp, err := c.Do(ctx, r)
	if err != nil {
		return nil, err
	}
	if err := resp.Decode(out); err != nil {
		return nil, c.decodeError(r, resp, err)
	}
	return resp, nil
}

// Send is like Do for a request whose response is not needed.
func (c *Client) Send(ctx context.Context, r Request) error {
	_, err := c.Do(ctx, r)
	return err
}

// Get is JSON for a plain GET of which only the body matters. op, path and query are as in [Request].
func (c *Client) Get(ctx context.Context, op, path string, query url.Values, out any) error {
	_, err := c.JSON(ctx, Get(op, path, query), out)
	return err
}

// ClockOffset returns how far the system's clock is ahead of the local one, estimated from its Date
// headers. ok is false before the first response.
func (c *Client) ClockOffset() (offset time.Duration, ok bool) { return c.clock.offset() }

// SystemTime returns the time on the system's clock, or on the agent's while the offset is unknown.
func (c *Client) SystemTime() time.Time {
	offset, _ := c.ClockOffset()
	return c.cfg.Env.Now().Add(offset)
}

// Close waits for a token refresh in progress and closes idle connections. The
// client stays usable. An error means that a refresh token could not be stored.
func (c *Client) Close() error {
	c.api.CloseIdleConnections()
	if c.tokens == nil {
		return nil
	}
	return c.tokens.Close()
}

// admit waits until the budget allows r to be sent.
func (c *Client) admit(ctx context.Context, r Request) *connectors.Error {
	if ctx.Value(urgentKey{}) != nil && c.budget.blockedFor(r, connectors.PriorityLive).duration <= 0 {
		c.budget.charge()
		return nil
	}
	waited, remaining, err := c.budget.wait(ctx, r)
	c.metrics.countWait(waited)
	switch {
	case err != nil:
		return c.Unavailable(r.Op, "", err)
	case remaining.duration > 0:
		c.metrics.countDeferred(connectors.PriorityOf(ctx))
		e := c.newError(r, connectors.ClassThrottled)
		e.RetryAfter, e.Message = remaining.duration, remaining.reason
		return e
	}
	return nil
}

// send makes one attempt and reads the whole response.
func (c *Client) send(ctx context.Context, r Request, out outgoing) (*Response, *connectors.Error) {
	if r.Content != nil {
		var idle *idleTimer
		ctx, idle = withIdleTimeout(ctx, c.cfg.Env.Timeout)
		defer idle.stop()
		out.upload = &upload{source: r.Content, left: r.ContentBytes, idle: idle}
	} else {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.Env.Timeout)
		defer cancel()
	}
	raw, e := c.roundTrip(ctx, c.api, r, out)
	if e != nil {
		return nil, e
	}
	defer raw.Body.Close()
	body, err := c.readBody(raw.Body)
	resp := &Response{Status: raw.StatusCode, Header: raw.Header, Body: body}
	if r.toFileHost && Class(resp.Status, false) != "" { // its status says nothing about the account or the record
		e := c.newError(r, connectors.ClassUnavailable)
		e.Status, e.Message = resp.Status, "the file host did not accept the request"
		return nil, e
	}
	if e := c.statusError(r, resp); e != nil {
		return nil, e // an error status is conclusive even if the body is incomplete
	}
	if err != nil {
		return nil, c.bodyError(r, resp, err)
	}
	if c.budget.writes.accept(r, c.cfg.Env.Now()); r.RetryAfterOnOK {
		c.budget.pause(retryAfter(resp.Header, c.cfg.Env.Now()), reasonRate)
	}
	if resp.Status == http.StatusNotModified {
		c.metrics.countNotModified()
	}
	return resp, nil
}

// roundTrip sends a request and returns a response of any status. The caller closes
// its body.
func (c *Client) roundTrip(ctx context.Context, client *http.Client, r Request, out outgoing) (*http.Response, *connectors.Error) {
	// A transport that a test supplies may not report its connections.
	var connected atomic.Bool
	connected.Store(c.cfg.Env.Transport != nil)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	headers := []http.Header{c.cfg.Header, r.Header, r.FileHeader}
	if r.toFileHost {
		headers = []http.Header{r.FileHeader}
	}
	req, err := out.newRequest(ctx, headers...)
	if err != nil {
		return nil, c.Fail(r, connectors.ClassInvalid, "", "the request is malformed")
	}
	if !r.NoAuth {
		c.authorize(req, out.credential)
	}
	start := c.cfg.Env.Now()
	resp, err := client.Do(req)
	c.logCall(r, req, resp, c.cfg.Env.Now().Sub(start))
	if err != nil {
		incomplete := out.upload != nil && out.upload.failed.Load()
		return nil, c.transportError(r, err, connected.Load() && !incomplete)
	}
	if !c.fromOtherHost(resp) {
		c.clock.observe(resp.Header, start, c.cfg.Env.Now())
		if offset, ok := c.clock.offset(); ok {
			c.metrics.setClockOffset(offset)
		}
		c.observeQuota(r, resp.Header)
	}
	return resp, nil
}

var errTooLarge = errors.New("the response is too large")

func (c *Client) readBody(body io.Reader) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(body, c.cfg.MaxBodyBytes+1))
	if err != nil {
		return b, err
	}
	if int64(len(b)) > c.cfg.MaxBodyBytes {
		return nil, fmt.Errorf("%w: the limit is %d bytes", errTooLarge, c.cfg.MaxBodyBytes)
	}
	return b, nil
}

// isTransient reports whether another attempt may succeed.
func isTransient(class connectors.Class) bool {
	return class == connectors.ClassUnavailable || class == connectors.ClassThrottled || class == connectors.ClassAmbiguous
}

// backoff returns an exponential delay with full jitter.
func backoff(attempt int, random float64) time.Duration {
	return time.Duration(random * float64(min(maxBackoff, minBackoff<<attempt)))
}

// Pause waits for d. If ctx ends first, the error is of ClassUnavailable. op is as in [Request].
func (c *Client) Pause(ctx context.Context, op string, d time.Duration) error {
	if err := connectors.Sleep(ctx, d); err != nil {
		return c.Unavailable(op, "", err)
	}
	return nil
}
