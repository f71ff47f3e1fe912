package httpx

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// A later rejection does not prove that an earlier attempt had no effect.
func TestWriteStaysAmbiguousAfterRetry(t *testing.T) {
	var calls atomic.Int32
	s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		if calls.Add(1) == 1 {
			w.WriteHeader(502)
			return
		}
		w.WriteHeader(409)
	})
	_, err := newClient(t, s.URL, newFakeClock()).Do(t.Context(), Request{Op: "update", Method: "PUT", Path: "x", Idempotent: true})
	if connectors.ClassOf(err) != connectors.ClassAmbiguous {
		t.Errorf("%v, want class ambiguous", err)
	}
}

func TestWriteStaysAmbiguousAfterCancellation(t *testing.T) {
	var calls atomic.Int32
	s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		if calls.Add(1) == 1 {
			w.WriteHeader(502)
			return
		}
		w.WriteHeader(423) // this attempt had no effect
	})
	sleeps := 0
	client := newClient(t, s.URL, newFakeClock(), func(cfg *Config) {
		cfg.Sleep = func(context.Context, time.Duration) error {
			if sleeps++; sleeps == 2 {
				return context.Canceled
			}
			return nil
		}
	})
	_, err := client.Do(t.Context(), Request{Op: "update", Method: "PUT", Path: "x", Idempotent: true})
	if connectors.ClassOf(err) != connectors.ClassAmbiguous || calls.Load() != 2 {
		t.Errorf("%v after %d calls, want class ambiguous after 2", err, calls.Load())
	}
}

func TestUnreachableServerIsNotAmbiguous(t *testing.T) {
	const refused = "http://127.0.0.1:1"                       // nothing listens on port 1
	tlsServer := httptest.NewTLSServer(http.NotFoundHandler()) // its certificate is not trusted
	t.Cleanup(tlsServer.Close)
	for name, url := range map[string]string{"refused": refused, "no such host": "http://no..such.host", "untrusted": tlsServer.URL} {
		_, err := newClient(t, url, newFakeClock()).Do(t.Context(), Request{Op: "create", Method: "POST", Path: "x", Body: 1})
		if connectors.ClassOf(err) != connectors.ClassUnavailable {
			t.Errorf("%s: %v, want class unavailable", name, err)
		}
	}
}

func TestCanceledBeforeAndAfterSending(t *testing.T) {
	arrived, release := make(chan struct{}), make(chan struct{})
	s := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		arrived <- struct{}{}
		select {
		case <-release:
		case <-r.Context().Done():
		}
	})
	defer close(release)
	c := newClient(t, s.URL, newFakeClock())
	for _, x := range []struct {
		method string
		want   connectors.Class
	}{{"POST", connectors.ClassAmbiguous}, {"GET", connectors.ClassUnavailable}} {
		ctx, cancel := context.WithCancel(t.Context())
		go func() { <-arrived; cancel() }()
		_, err := c.Do(ctx, Request{Op: "x", Method: x.method, Path: "x"})
		if connectors.ClassOf(err) != x.want || !errors.Is(err, context.Canceled) {
			t.Errorf("%s canceled in flight: %v, want %s", x.method, err, x.want)
		}
		if _, err = c.Do(ctx, Request{Op: "x", Method: x.method, Path: "x"}); connectors.ClassOf(err) != connectors.ClassUnavailable || !errors.Is(err, context.Canceled) {
			t.Errorf("%s canceled before: %v", x.method, err)
		}
	}
}

func TestLoginPageDoesNotConfirmWrite(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("<html>Sign in</html>")) })
	_, err := newClient(t, s.URL, newFakeClock()).Do(t.Context(), Request{Op: "update", Method: "PUT", Path: "x"})
	if connectors.ClassOf(err) != connectors.ClassAmbiguous {
		t.Errorf("%v, want class ambiguous", err)
	}
}

// The caller of Do may ignore the body, and would treat the status as success.
func TestIncompleteJSONDoesNotConfirmWrite(t *testing.T) {
	for body, want := range map[string]connectors.Class{`{"tags":["a`: connectors.ClassAmbiguous, `{"tags":[]}`: "", "": "", "ok": ""} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(body)) })
		_, err := newClient(t, s.URL, newFakeClock()).Do(t.Context(), Request{Op: "update", Method: "PUT", Path: "x"})
		if connectors.ClassOf(err) != want {
			t.Errorf("body %q: %v, want class %q", body, err, want)
		}
	}
}
