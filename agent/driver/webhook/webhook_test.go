package webhook_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/signature"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const secret = "s3cret"

// fixture is a Service with one connection, tracker, and that connection's connector.
// The body of a delivery is the key of a record.
type fixture struct {
	*webhook.Service
	log    bytes.Buffer
	secret atomic.Value
	paused atomic.Bool
	store  chan struct{} // if not nil, Hint waits until it is closed

	mu            sync.Mutex
	hints         []connectors.Hint
	registrations []string // "URL SECRET"
	registerErr   error
	deleted       []string // URLs
	deleteErr     error
	scope         string
	lifetime      time.Duration
}

func (f *fixture) ParseWebhook(h http.Header, body []byte, s connectors.Secret) ([]connectors.Hint, error) {
	if err := signature.VerifySHA256("tracker", s, body, h.Get("Signature")); err != nil {
		return nil, err
	}
	switch string(body) {
	case "<html>":
		return nil, &connectors.Error{Class: connectors.ClassMalformed}
	case "disk full":
		return nil, &connectors.Error{Class: connectors.ClassUnavailable}
	case "panic":
		panic("a bug in the connector")
	case "many":
		return make([]connectors.Hint, 3000), nil
	}
	return []connectors.Hint{{Key: connectors.Key(body)}}, nil
}

func (f *fixture) IsWebhookPing(body []byte) bool { return string(body) == "ping" }

func (f *fixture) RegisterWebhook(_ context.Context, w connectors.Webhook) (expires time.Time, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.registrations = append(f.registrations, w.URL+" "+w.Secret.Reveal())
	if f.lifetime > 0 {
		expires = time.Now().Add(f.lifetime)
	}
	return expires, f.registerErr
}

func (f *fixture) UnregisterWebhook(_ context.Context, url string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.deleteErr == nil {
		f.deleted = append(f.deleted, url)
	}
	return f.deleteErr
}

func (f *fixture) WebhookScope() string { return f.scope }

func (f *fixture) hint(hints []connectors.Hint) error {
	if f.store != nil {
		<-f.store
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hints = append(f.hints, hints...)
	return nil
}

// start runs the Service until the test ends. Each option may change the configuration.
func (f *fixture) start(t *testing.T, settings webhook.Settings, options ...func(*webhook.Config)) *fixture {
	t.Helper()
	f.secret.Store(secret)
	settings.Secret = connectors.SecretFunc(func() string { return f.secret.Load().(string) })
	config := webhook.Config{
		Server: webhook.Server{PublicURL: "https://agent.example/"}, Log: slog.New(slog.NewTextHandler(&f.log, nil)),
		Dir: t.TempDir(), Unregister: func(ctx context.Context, _, url string) error { return f.UnregisterWebhook(ctx, url) },
		Connections: []webhook.Connection{{
			Name: "tracker", Settings: settings, Parser: f, Paused: f.paused.Load, Hint: f.hint,
			Systems: []webhook.System{{Name: "tickets", Pact: "ops", Registrar: f}},
		}},
	}
	for _, option := range options {
		option(&config)
	}
	f.Service = webhook.New(config)
	done := make(chan error)
	go func() { done <- f.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return f
}

func signed(key, body string) *http.Request {
	r := httptest.NewRequest(http.MethodPost, "/webhooks/tracker", strings.NewReader(body))
	r.Header.Set("Signature", signature.SHA256(key, []byte(body)))
	return r
}

func (f *fixture) send(r *http.Request) int {
	w := httptest.NewRecorder()
	f.ServeHTTP(w, r)
	return w.Code
}

// after advances the fake clock, and returns the hints and registrations since its last call.
func (f *fixture) after(d time.Duration) (hints []connectors.Hint, registrations []string) {
	time.Sleep(d)
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	hints, registrations, f.hints, f.registrations = f.hints, f.registrations, nil, nil
	return hints, registrations
}

func TestRejectedDeliveryIsCountedAndChangesNothing(t *testing.T) {
	large := strings.Repeat("x", webhook.MaxBodyBytes+1)
	chunked := signed(secret, large)
	chunked.ContentLength = -1
	broken := signed(secret, "12")
	broken.Body = io.NopCloser(iotest.ErrReader(io.ErrUnexpectedEOF))
	for _, tc := range []struct {
		name    string
		request *http.Request
		status  int
		cause   string
	}{
		{"forged", signed("guess", "12"), 401, "signature"},
		{"oversized", signed(secret, large), 413, "oversized"},
		{"oversized without a length", chunked, 413, "oversized"},
		{"cut off", broken, 400, "incomplete"},
		{"malformed", signed(secret, "<html>"), 400, "malformed"},
		{"parser panics", signed(secret, "panic"), 400, "malformed"},
		{"parser cannot store", signed(secret, "disk full"), 503, "unavailable"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := new(fixture).start(t, webhook.Settings{})
				if got := f.send(tc.request); got != tc.status {
					t.Errorf("status = %d, want %d", got, tc.status)
				}
				if hints, _ := f.after(time.Minute); len(hints) > 0 {
					t.Errorf("hints = %v, want none", hints)
				}
				if s := f.Status("tracker"); s.Accepted != 0 || s.Rejected[tc.cause] != 1 || s.LastRejection.Code != "webhook."+tc.cause {
					t.Errorf("status = %+v, want one rejection for %s", s, tc.cause)
				}
			})
		})
	}
}

func TestOnlyPostToAKnownConnectionIsADelivery(t *testing.T) {
	f := new(fixture).start(t, webhook.Settings{})
	for target, want := range map[string]int{"GET /webhooks/tracker": 200, "PUT /webhooks/tracker": 405, "POST /webhooks/other": 404, "POST /webhooks/tracker/x": 404, "POST /tracker": 404} {
		method, path, _ := strings.Cut(target, " ")
		if got := f.send(httptest.NewRequest(method, path, http.NoBody)); got != want {
			t.Errorf("%s = %d, want %d", target, got, want)
		}
	}
}

func TestForgedFloodNeitherStarvesSignedDeliveriesNorFillsTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := new(fixture).start(t, webhook.Settings{})
		for range 2000 {
			f.send(signed("guess", "13"))
		}
		if got := f.send(signed(secret, "12")); got != http.StatusAccepted {
			t.Errorf("status = %d, want 202", got)
		}
		if hints, _ := f.after(0); !slices.Equal(hints, []connectors.Hint{{Key: "12"}}) {
			t.Errorf("hints = %v, want key 12", hints)
		}
		if s := f.Status("tracker"); s.Accepted != 1 || s.Rejected["signature"] != 2000 {
			t.Errorf("status = %+v", s)
		}
		if lines := strings.Count(f.log.String(), "\n"); lines != 1 {
			t.Errorf("%d log lines, want 1", lines)
		}
	})
}

func TestPingIsNeitherAcceptedNorRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := new(fixture).start(t, webhook.Settings{})
		if got := f.send(signed("unsigned", "ping")); got != http.StatusOK {
			t.Errorf("status = %d, want 200", got)
		}
		hints, _ := f.after(0)
		if s := f.Status("tracker"); len(hints) > 0 || s.Accepted != 0 || s.Rejected["signature"] != 0 {
			t.Errorf("hints = %v, status = %+v", hints, s)
		}
	})
}

func TestDeliveriesBeyondTheRateLimitBecomePolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := new(fixture).start(t, webhook.Settings{})
		for range 1000 {
			f.send(signed(secret, "12"))
		}
		hints, _ := f.after(time.Minute)
		polls := len(slices.DeleteFunc(hints, func(h connectors.Hint) bool { return h.Key != "" }))
		if s := f.Status("tracker"); s.Accepted != 500 || s.Rejected["rate_limited"] != 500 || polls < 2 || polls > 3 {
			t.Errorf("status = %+v with %d polls; want 500 accepted, 500 rate limited and 2 or 3 polls", s, polls)
		}
	})
}

func TestSlowStoreDelaysNoAnswerAndBoundsTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := (&fixture{store: make(chan struct{})}).start(t, webhook.Settings{})
		defer close(f.store)
		for i, want := range []int{202, 202, 429} { // being stored, queued, no room
			if got := f.send(signed(secret, "many")); got != want {
				t.Errorf("delivery %d = %d, want %d", i, got, want)
			}
			synctest.Wait()
		}
	})
}

func TestRegistration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{lifetime: time.Hour}
		f.paused.Store(true)
		f.start(t, webhook.Settings{Register: true})
		expect := func(when string, d time.Duration, state adminv1.WebhookRegistration_State, secrets ...string) {
			t.Helper()
			var want []string
			for _, s := range secrets {
				want = append(want, "https://agent.example/webhooks/tracker "+s)
			}
			_, got := f.after(d)
			if r := f.Status("tracker").Registrations[0]; !slices.Equal(got, want) || r.State != state {
				t.Fatalf("%s: calls = %q, state = %s; want %q, %s", when, got, r.State, want, state)
			}
		}
		fail := func(err error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.registerErr = err
		}
		expect("while paused", time.Minute, adminv1.WebhookRegistration_STATE_PENDING)
		f.paused.Store(false)
		expect("at the start", 29*time.Minute, adminv1.WebhookRegistration_STATE_REGISTERED, secret)
		expect("at half of the lifetime", 2*time.Minute, adminv1.WebhookRegistration_STATE_REGISTERED, secret)

		fail(&connectors.Error{Class: connectors.ClassThrottled, RetryAfter: time.Minute})
		f.secret.Store("new")
		expect("after a new secret", 59*time.Second, adminv1.WebhookRegistration_STATE_FAILED, "new")
		fail(errors.New("down"))
		if _, calls := f.after(10 * time.Minute); len(calls) < 5 || len(calls) > 10 {
			t.Errorf("%d attempts in 10 minutes, want 5 to 10", len(calls))
		}
		fail(nil)
		expect("after the outage", 16*time.Minute, adminv1.WebhookRegistration_STATE_REGISTERED, "new")
	})
}

func TestNoRegistrationUnlessAskedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, calls := new(fixture).start(t, webhook.Settings{}).after(time.Minute); len(calls) > 0 {
			t.Errorf("calls = %q, want none", calls)
		}
	})
}

func TestRunFailsIfThePortIsTaken(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	err = webhook.New(webhook.Config{Server: webhook.Server{Listen: taken.Addr().String()}}).Run(t.Context())
	if err == nil || !strings.Contains(err.Error(), "webhooks.listen") {
		t.Errorf("Run = %v, want an error that names webhooks.listen", err)
	}
}
