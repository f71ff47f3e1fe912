package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// renewMargin is how long before its expiry an access token is replaced.
const renewMargin = time.Minute

// AppTokenFunc obtains an access token for connectors.AuthApp. A zero expiry means
// that the token is valid until the system rejects it.
type AppTokenFunc func(context.Context) (token string, expires time.Time, err error)

// accessToken is a bearer token. expires is on the clock of Env.Now, or zero.
type accessToken struct {
	text    string
	expires time.Time
}

// TokenSource obtains and caches the access tokens of one connection. It runs
// one token request at a time and is safe for concurrent use.
type TokenSource struct {
	env       connectors.Env
	fetch     func(context.Context) (accessToken, error)
	server    *server    // nil for connectors.AuthApp
	refresher *refresher // nil except for connectors.AuthAuthorizationCode

	mu       sync.Mutex
	current  string
	previous string // kept for redaction
	renewAt  time.Time
	version  credentialVersion // of the credentials that current was issued for
	inFlight *tokenRequest
}

// credentialVersion changes when the secret or the stored login does.
type credentialVersion struct {
	secret  [sha256.Size]byte
	loginID string
}

type tokenRequest struct {
	done  chan struct{}
	token string
	err   error
}

// NewTokenSource returns the token source for env.Auth.Method, or nil if the method
// uses no access tokens. app is used for connectors.AuthApp. NewTokenSource does no
// I/O, and reports a bad setting with connectors.BadSetting.
func NewTokenSource(env connectors.Env, app AppTokenFunc) (*TokenSource, error) {
	s := &TokenSource{env: env.WithDefaults()}
	switch env.Auth.Method {
	case connectors.AuthNone, connectors.AuthToken, connectors.AuthBasic:
		return nil, nil
	case connectors.AuthApp:
		s.fetch = func(ctx context.Context) (accessToken, error) { return fetchAppToken(ctx, s.env, app) }
		return s, nil
	}
	var err error
	if s.server, err = newServer(s.env); err != nil {
		return nil, err
	}
	switch env.Auth.Method {
	case connectors.AuthClientCredentials:
		s.fetch = s.server.clientCredentials
	case connectors.AuthJWTBearer:
		s.fetch = s.server.jwtBearer
	case connectors.AuthAuthorizationCode:
		s.refresher = &refresher{server: s.server}
		s.fetch = s.refresher.fetch
	default:
		return nil, env.BadSetting("auth.method", "unknown authentication method %q", env.Auth.Method)
	}
	return s, nil
}

func fetchAppToken(ctx context.Context, env connectors.Env, app AppTokenFunc) (accessToken, error) {
	if app == nil {
		return accessToken{}, newError(env, connectors.ClassUnauthenticated, "auth.method", "this connector does not support app authentication")
	}
	text, expires, err := app(ctx)
	if err == nil {
		return accessToken{text, expires}, nil
	}
	// The class applies to the call that needed the token. ClassNotFound, for
	// example, would be taken as a statement about that call's record.
	e := connectors.Error{Class: connectors.ClassUnavailable, System: env.Name, Op: opToken, Err: err}
	if cause := (*connectors.Error)(nil); errors.As(err, &cause) {
		e = *cause
	}
	switch e.Class {
	case connectors.ClassThrottled, connectors.ClassUnauthenticated:
	case connectors.ClassDenied, connectors.ClassNotFound, connectors.ClassInvalid:
		e.Class = connectors.ClassUnauthenticated
	default:
		e.Class = connectors.ClassUnavailable
	}
	return accessToken{}, &e
}

// Token returns an access token. It requests a new one if the cached token is about
// to expire, or if the secret or the stored login has changed.
//
// Errors are *connectors.Error values of ClassUnauthenticated, ClassUnavailable or
// ClassThrottled. Canceling ctx ends the wait but not the token request, whose
// response may contain the only copy of a rotated refresh token.
func (s *TokenSource) Token(ctx context.Context) (string, error) {
	version, err := s.credentialVersion()
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	if s.current != "" && version == s.version && (s.renewAt.IsZero() || s.env.Now().Before(s.renewAt)) {
		defer s.mu.Unlock()
		return s.current, nil
	}
	request := s.inFlight
	if request == nil {
		request = &tokenRequest{done: make(chan struct{})}
		s.inFlight = request
		go s.renew(request, version) //nolint:contextcheck // shared by all callers, and outlives them
	}
	s.mu.Unlock()
	select {
	case <-request.done:
		return request.token, request.err
	case <-ctx.Done():
		return "", &connectors.Error{Class: connectors.ClassUnavailable, System: s.env.Name, Op: opToken, Err: ctx.Err()}
	}
}

func (s *TokenSource) credentialVersion() (credentialVersion, error) {
	version := credentialVersion{secret: sha256.Sum256([]byte(s.env.Auth.Secret.Reveal()))}
	if s.env.Auth.Method != connectors.AuthAuthorizationCode {
		return version, nil
	}
	login, err := loadGrant(s.env, loginKey)
	version.loginID = login.LoginID
	return version, err
}

func (s *TokenSource) renew(request *tokenRequest, version credentialVersion) {
	// A fetch makes up to two calls.
	ctx, cancel := context.WithTimeout(context.Background(), 2*s.env.Timeout)
	defer cancel()
	token, err := s.fetch(ctx)

	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		if s.current != "" {
			s.previous = s.current
		}
		s.current, s.version, s.renewAt = token.text, version, renewalTime(s.env.Now(), token.expires)
	}
	request.token, request.err, s.inFlight = token.text, err, nil
	close(request.done)
}

func renewalTime(now, expires time.Time) time.Time {
	switch {
	case expires.IsZero():
		return time.Time{}
	case !expires.After(now): // the issuer's clock is behind; do not request a token for every call
		return now.Add(renewMargin)
	}
	return expires.Add(-min(renewMargin, expires.Sub(now)/2))
}

// Invalidate drops token from the cache after the system rejected it. It does
// nothing if token was already replaced, so concurrent callers cause one renewal.
func (s *TokenSource) Invalidate(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if token != "" && token == s.current {
		s.current, s.previous = "", token
	}
}

// Recent returns the last two access tokens, for redacting them from errors.
// Either may be empty.
func (s *TokenSource) Recent() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return []string{s.current, s.previous}
}

// Close waits for a refresh in progress, makes a last attempt to store a refresh token
// that could not be stored before, and closes idle connections. The TokenSource stays
// usable.
func (s *TokenSource) Close() error {
	if s.server != nil {
		defer s.server.client.CloseIdleConnections()
	}
	if s.refresher == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.inFlight != nil {
		done := s.inFlight.done
		s.mu.Unlock()
		<-done
		s.mu.Lock()
	}
	if s.refresher.unsaved == nil {
		return nil
	}
	_, err := s.refresher.save()
	return err
}

const opToken = "get access token"

func newError(env connectors.Env, class connectors.Class, key, message string) *connectors.Error {
	return &connectors.Error{Class: class, System: env.Name, Op: opToken, Field: key, Message: message}
}
