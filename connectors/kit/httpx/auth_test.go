package httpx

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/authtest"
)

var (
	read   = Request{Op: "read", Path: "api"}
	create = Request{Op: "create", Method: http.MethodPost, Path: "api", Body: 1}
)

func mustDo(t *testing.T, c *Client, r Request) *Response {
	t.Helper()
	resp, err := c.Do(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

// wantError fails the test unless err has the class and contains text.
func wantError(t *testing.T, err error, class connectors.Class, text string) connectors.Error {
	t.Helper()
	var e *connectors.Error
	if !errors.As(err, &e) || e.Class != class || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want class %s and %q", err, class, text)
	}
	return *e
}

func withClientCredentials(cfg *Config) {
	cfg.Env.Auth.Method, cfg.Env.Auth.ClientID, cfg.Env.Auth.OAuth.TokenURL = connectors.AuthClientCredentials, "entente", "/token"
}

func TestStaticCredentials(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"message": "[%s|%s]"}`, r.Header.Get("Authorization"), r.Header.Get("X-Key"))
	})
	for want, change := range map[string]func(*Config){
		"[Bearer ***|]": func(*Config) {},
		"[|token ***]":  func(cfg *Config) { cfg.TokenHeader, cfg.TokenPrefix = "X-Key", "token " },
		"[Basic ***|]":  func(cfg *Config) { cfg.Env.Auth.Method, cfg.Env.Auth.Username = connectors.AuthBasic, "sync" },
		"[|]":           func(cfg *Config) { cfg.Env.Auth.Method = connectors.AuthNone },
	} {
		_, err := newClient(t, s.URL, newFakeClock(), change).Do(t.Context(), create)
		wantError(t, err, connectors.ClassUnauthenticated, want)
	}
}

func TestRequestIsResentIfTheSecretChanged(t *testing.T) {
	var calls atomic.Int32
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if calls.Add(1); r.Header.Get("Authorization") != "Bearer version1" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	mustDo(t, newClient(t, s.URL, newFakeClock(), func(cfg *Config) {
		cfg.Env.Auth.Secret = connectors.SecretFunc(func() string { return fmt.Sprint("version", calls.Load()) })
	}), create)
	_, err := newClient(t, s.URL, newFakeClock()).Do(t.Context(), create)
	if wantError(t, err, connectors.ClassUnauthenticated, ""); calls.Load() != 3 {
		t.Errorf("%d calls, want 2 for the changed secret and 1 for the unchanged one", calls.Load())
	}
}

func TestRejectedAccessTokenIsRenewedOnce(t *testing.T) {
	fake := authtest.New("entente", secret)
	var rejectAll, tokenEndpointDown atomic.Bool
	var apiCalls atomic.Int32
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/token" {
			apiCalls.Add(1)
		} else if tokenEndpointDown.Load() {
			panic(http.ErrAbortHandler)
		}
		if rejectAll.Load() {
			fake.RevokeAccessTokens()
		}
		fake.ServeHTTP(w, r)
	})
	c := newClient(t, s.URL, newFakeClock(), withClientCredentials)
	wantCounts := func(step string, calls int32, tokens int) {
		t.Helper()
		if got := apiCalls.Swap(0); got != calls || fake.Issued() != tokens {
			t.Errorf("%s: %d calls and %d tokens, want %d and %d", step, got, fake.Issued(), calls, tokens)
		}
	}
	mustDo(t, c, read)
	mustDo(t, c, create)
	wantCounts("cached", 2, 1)

	fake.RevokeAccessTokens()
	mustDo(t, c, create)
	wantCounts("write", 2, 2)

	fake.RevokeAccessTokens()
	body, err := c.Open(t.Context(), read)
	if err != nil {
		t.Fatal(err)
	}
	body.Close()
	wantCounts("download", 2, 3)

	fake.RevokeAccessTokens()
	_, err = c.Do(t.Context(), Request{Method: http.MethodPost, Path: "api", Content: strings.NewReader("x"), ContentBytes: 1})
	wantError(t, err, connectors.ClassUnavailable, "renewed during the upload")
	wantCounts("upload", 1, 4)

	rejectAll.Store(true)
	_, err = c.Do(t.Context(), read)
	wantError(t, err, connectors.ClassUnauthenticated, "invalid token ***")
	wantCounts("always rejected", 2, 5)

	tokenEndpointDown.Store(true)
	_, err = c.Do(t.Context(), create)
	wantError(t, err, connectors.ClassUnavailable, "token endpoint")
	wantCounts("token endpoint down", 1, 5)
}

func TestAppTokenIsCached(t *testing.T) {
	var issued atomic.Int32
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch got := r.Header.Get("Authorization"); {
		case r.URL.Path == "/token" && got == "":
			fmt.Fprint(w, "app", issued.Add(1))
		case got != fmt.Sprint("Bearer app", issued.Load()):
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	clock := newFakeClock()
	var c *Client
	c = newClient(t, s.URL, clock, func(cfg *Config) {
		cfg.Env.Auth.Method = connectors.AuthApp
		cfg.AppToken = func(ctx context.Context) (string, time.Time, error) {
			resp, err := c.Do(ctx, Request{Method: http.MethodPost, Path: "token", NoAuth: true})
			if err != nil {
				return "", time.Time{}, err
			}
			return string(resp.Body), clock.Now().Add(time.Hour), nil
		}
	})
	for range 6 {
		mustDo(t, c, read)
		_ = clock.Sleep(t.Context(), 20*time.Minute)
	}
	if issued.Load() != 2 {
		t.Errorf("%d tokens in two hours, want 2", issued.Load())
	}
}

func TestProbe(t *testing.T) {
	for _, tc := range []struct {
		name     string
		statuses []int // of the request, the probe, and the repeated request
		want     connectors.Class
	}{
		{"bad credentials", []int{401, 401}, connectors.ClassUnauthenticated},
		{"probe fails", []int{401, 503}, connectors.ClassUnauthenticated},
		{"missing scope", []int{401, 200, 401}, connectors.ClassDenied},
		{"recovered", []int{401, 200, 201}, ""},
		{"recovered, then failed", []int{401, 200, 502}, connectors.ClassAmbiguous},
	} {
		var calls atomic.Int64
		s := serve(t, func(w http.ResponseWriter, r *http.Request) {
			i := int(calls.Add(1)) - 1
			if (r.URL.Path == "/me") != (i == 1) {
				t.Errorf("%s: call %d is for %s", tc.name, i, r.URL.Path)
			}
			w.WriteHeader(tc.statuses[min(i, len(tc.statuses)-1)])
			fmt.Fprint(w, "{}")
		})
		c := newClient(t, s.URL, newFakeClock(), func(cfg *Config) { cfg.Probe = Request{Op: "probe", Path: "me"} })
		if _, err := c.Do(t.Context(), create); connectors.ClassOf(err) != tc.want || int(calls.Load()) != len(tc.statuses) {
			t.Errorf("%s: got %v after %d calls, want %q after %d", tc.name, err, calls.Load(), tc.want, len(tc.statuses))
		}
	}
}
