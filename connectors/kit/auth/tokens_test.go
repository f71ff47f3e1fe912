package auth

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/authtest"
)

const clientSecret = "s3cr3t +/&"

type fixture struct {
	*authtest.Server
	env     connectors.Env
	state   flakyState
	elapsed atomic.Int64 // added to the connection's clock
	// intercept, if set, handles requests instead of the Server.
	intercept atomic.Pointer[http.HandlerFunc]
}

type flakyState struct {
	connectors.MemoryState
	full atomic.Bool
}

func (s *flakyState) Set(key string, value []byte) error {
	if s.full.Load() {
		return errors.New("disk full")
	}
	return s.MemoryState.Set(key, value)
}

func newFixture(t *testing.T, method connectors.AuthMethod) *fixture {
	f := &fixture{Server: authtest.New("entente", clientSecret)}
	f.Scope = "read write"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h := f.intercept.Load(); h != nil {
			(*h)(w, r)
			return
		}
		f.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	f.env = connectors.Env{
		Name: "desk", URL: server.URL, State: &f.state,
		Now: func() time.Time { return time.Now().Add(time.Duration(f.elapsed.Load())) },
		Auth: connectors.Auth{
			Method: method, ClientID: "entente", Secret: connectors.NewSecret(clientSecret),
			OAuth: connectors.OAuthEndpoint{AuthURL: "/authorize", TokenURL: "/token", Scopes: []string{"read", "write"}},
		},
	}
	return f
}

func (f *fixture) handle(h http.HandlerFunc) { f.intercept.Store(&h) }

// source returns a new TokenSource, as after a restart of the agent.
func (f *fixture) source(t *testing.T) *TokenSource {
	t.Helper()
	s, err := NewTokenSource(f.env, nil)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func token(t *testing.T, s *TokenSource) string {
	t.Helper()
	text, err := s.Token(t.Context())
	must(t, err)
	return text
}

func wantError(t *testing.T, s *TokenSource, class connectors.Class, text string) {
	t.Helper()
	_, err := s.Token(t.Context())
	if connectors.ClassOf(err) != class || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want class %s and %q", err, class, text)
	}
	for _, secret := range []string{"s3cr3t", "refresh-", "access-", "eyJ"} {
		if strings.Contains(err.Error(), secret) {
			t.Errorf("the error contains a secret: %v", err)
		}
	}
}

func TestClientCredentials(t *testing.T) {
	for _, inBody := range []bool{false, true} {
		f := newFixture(t, connectors.AuthClientCredentials)
		f.SecretInBody = inBody
		secret := "wrong"
		f.env.Auth.Secret = connectors.SecretFunc(func() string { return secret })
		s := f.source(t)
		wantError(t, s, connectors.ClassUnauthenticated, "(invalid_client); check the client ID")
		secret = clientSecret
		first := token(t, s)
		f.elapsed.Add(int64(50 * time.Minute))
		if token(t, s) != first {
			t.Error("a valid token was replaced")
		}
		f.elapsed.Add(int64(9*time.Minute + 30*time.Second))
		if token(t, s) == first {
			t.Error("a token that is about to expire was reused")
		}
		secret = "changed"
		wantError(t, s, connectors.ClassUnauthenticated, "invalid_client")
	}
}

func TestRejectionHasTheReasonWithoutSecrets(t *testing.T) {
	f := newFixture(t, connectors.AuthClientCredentials)
	f.handle(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"error":"invalid_grant","error_description":"request not\nsupported on this domain for `+clientSecret+`"}`)
	})
	wantError(t, f.source(t), connectors.ClassUnauthenticated, "(invalid_grant: request not supported on this domain for ***); if that does not explain it")
}

func TestJWTBearer(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	must(t, err)
	otherKey, err := rsa.GenerateKey(rand.Reader, 1024)
	must(t, err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	f := newFixture(t, connectors.AuthJWTBearer)
	f.PublicKey, f.Subject, f.Audience, f.env.Auth.Username = &key.PublicKey, "sync", f.env.URL+"/token", "sync"
	use := func(der []byte) *TokenSource {
		f.env.Auth.Secret = connectors.NewSecret(string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
		return f.source(t)
	}
	token(t, use(x509.MarshalPKCS1PrivateKey(key)))
	token(t, use(pkcs8))
	wantError(t, use(x509.MarshalPKCS1PrivateKey(otherKey)), connectors.ClassUnauthenticated, "invalid_grant")
	wantError(t, use([]byte("garbage")), connectors.ClassUnauthenticated, "RSA private key")
	f.env.Auth.OAuth.Audience = "https://login.example.com"
	wantError(t, use(pkcs8), connectors.ClassUnauthenticated, "the audience")
	f.Audience = f.env.Auth.OAuth.Audience
	token(t, use(pkcs8))
}

func TestFailingTokenEndpointIsUnavailable(t *testing.T) {
	respond := func(status int, contentType, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", contentType)
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}
	}
	for name, h := range map[string]http.HandlerFunc{
		"503":        respond(503, "application/json", `{"error":"invalid_grant"}`),
		"429":        respond(429, "application/json", `{"error":"slow_down"}`),
		"temporary":  respond(400, "application/json", `{"error":"temporarily_unavailable"}`),
		"login page": respond(200, "text/html", "<html>s3cr3t</html>"),
		"not found":  respond(404, "text/html", "<html>s3cr3t</html>"),
		"redirect":   respond(307, "text/html", ""),
		"dropped":    func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, connectors.AuthAuthorizationCode)
			f.login(t)
			var calls atomic.Int32
			f.handle(func(w http.ResponseWriter, r *http.Request) { calls.Add(1); h(w, r) })
			s := f.source(t)
			wantError(t, s, connectors.ClassUnavailable, "token endpoint")
			if calls.Load() != 1 {
				t.Errorf("the refresh token was sent %d times", calls.Load())
			}
			f.intercept.Store(nil)
			token(t, s)
		})
	}
}

func TestRotationSurvivesConcurrencyAndRestarts(t *testing.T) {
	f := newFixture(t, connectors.AuthAuthorizationCode)
	f.login(t)
	for range 3 {
		s := f.source(t)
		rejected := token(t, s)
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				s.Invalidate(rejected)
				if text, err := s.Token(t.Context()); err != nil || text == rejected {
					t.Errorf("got the rejected token or an error: %v", err)
				}
			})
		}
		wg.Wait()
	}
	if got := f.Issued(); got != 1+3*2 {
		t.Errorf("%d tokens issued, want 7", got)
	}
}

func TestRotatedTokenIsStoredBeforeUse(t *testing.T) {
	f := newFixture(t, connectors.AuthAuthorizationCode)
	f.login(t)
	s := f.source(t)
	f.state.full.Store(true)
	wantError(t, s, connectors.ClassUnavailable, "disk full")
	wantError(t, s, connectors.ClassUnavailable, "disk full")
	f.state.full.Store(false)
	token(t, s)
	if got := f.Issued(); got != 2 {
		t.Errorf("%d tokens issued, want one for the login and one for the refresh", got)
	}
	token(t, f.source(t))
}

func TestCloseStoresUnsavedToken(t *testing.T) {
	f := newFixture(t, connectors.AuthAuthorizationCode)
	f.login(t)
	s := f.source(t)
	f.state.full.Store(true)
	wantError(t, s, connectors.ClassUnavailable, "disk full")
	if s.Close() == nil {
		t.Error("Close did not report the unsaved token")
	}
	f.state.full.Store(false)
	must(t, s.Close())
	token(t, f.source(t))
}

func TestCanceledCallerDoesNotLoseRotatedToken(t *testing.T) {
	f := newFixture(t, connectors.AuthAuthorizationCode)
	f.login(t)
	ctx, cancel := context.WithCancel(t.Context())
	release := make(chan struct{})
	f.handle(func(w http.ResponseWriter, r *http.Request) {
		f.ServeHTTP(w, r) // spends the refresh token; the response is still buffered
		cancel()
		<-release
	})
	s := f.source(t)
	if _, err := s.Token(ctx); connectors.ClassOf(err) != connectors.ClassUnavailable || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	close(release)
	must(t, s.Close())
	token(t, f.source(t))
}

func TestNewLoginIsPickedUp(t *testing.T) {
	f := newFixture(t, connectors.AuthAuthorizationCode)
	s := f.source(t)
	wantError(t, s, connectors.ClassUnauthenticated, "not logged in; run `entente agent login desk`")
	f.login(t)
	first := token(t, s)
	f.login(t)
	second := token(t, s)
	if second == first {
		t.Error("the token of the previous login is still in use")
	}
	f.RevokeRefreshTokens()
	s.Invalidate(second)
	wantError(t, s, connectors.ClassUnauthenticated, "(invalid_grant); run `entente agent login desk`")
	f.login(t)
	token(t, s)
}

func TestRefreshDoesNotOverwriteNewLogin(t *testing.T) {
	f := newFixture(t, connectors.AuthAuthorizationCode)
	f.login(t)
	f.handle(func(w http.ResponseWriter, r *http.Request) {
		f.intercept.Store(nil)
		f.ServeHTTP(w, r)
		f.RevokeRefreshTokens() // including the one in this response
		f.login(t)
	})
	token(t, f.source(t))
	token(t, f.source(t))
}

func TestAppTokenErrorsConcernTheConnection(t *testing.T) {
	for from, want := range map[connectors.Class]connectors.Class{
		connectors.ClassNotFound:  connectors.ClassUnauthenticated,
		connectors.ClassDenied:    connectors.ClassUnauthenticated,
		connectors.ClassAmbiguous: connectors.ClassUnavailable,
		connectors.ClassThrottled: connectors.ClassThrottled,
	} {
		s, err := NewTokenSource(connectors.Env{Auth: connectors.Auth{Method: connectors.AuthApp}}, func(context.Context) (string, time.Time, error) {
			return "", time.Time{}, &connectors.Error{Class: from, Message: "cause"}
		})
		must(t, err)
		wantError(t, s, want, "cause")
	}
}

func TestBadSettings(t *testing.T) {
	for key, a := range map[string]connectors.Auth{
		"auth.token_url": {Method: connectors.AuthClientCredentials, ClientID: "x", OAuth: connectors.OAuthEndpoint{TokenURL: "token"}},
		"auth.client_id": {Method: connectors.AuthJWTBearer, OAuth: connectors.OAuthEndpoint{TokenURL: "/token"}},
	} {
		_, err := NewTokenSource(connectors.Env{URL: "https://example.com", Auth: a}, nil)
		if e := (*connectors.Error)(nil); !errors.As(err, &e) || e.Field != key {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestRejectionHasTheTitleOfAPage(t *testing.T) {
	f := newFixture(t, connectors.AuthClientCredentials)
	f.handle(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, "<!DOCTYPE html><html><head><TITLE lang=en>400 &ndash; Oauth error\n shop_not_permitted "+clientSecret+"</TITLE></head><body>Oops")
	})
	wantError(t, f.source(t), connectors.ClassUnauthenticated, "(400 – Oauth error shop_not_permitted ***); if that does not explain it")
}
