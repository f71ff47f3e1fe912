package systemio

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/tenant"
)

// While the gate is closed, one call is let through as a probe at intervals that
// double from minProbeDelay to maxProbeDelay.
const (
	minProbeDelay = time.Second
	maxProbeDelay = time.Minute
	// gateInterval is how often a waiting call looks for a changed secret.
	gateInterval = 250 * time.Millisecond
)

// AuthGate is open until a call fails with ClassUnauthenticated. It is safe for
// concurrent use. A nil Gate is always open.
type AuthGate struct {
	secret connectors.Secret

	mu           sync.Mutex
	failure      *AuthFailure  // nil while the gate is open
	opened       chan struct{} // closed when the gate opens
	delay        time.Duration
	nextProbe    time.Time
	probedSecret string // the secret when the gate closed or the last probe started
}

// AuthFailure describes why a gate is closed.
type AuthFailure struct {
	Since time.Time
	// Status is the HTTP status, or 0. Message is the connector's explanation.
	Status  int
	Message string
	// OtherTenant means that the credentials work, but may lead to another tenant's records.
	OtherTenant bool
}

// NewAuthGate returns an open gate. A change of secret causes a probe at once.
func NewAuthGate(secret connectors.Secret) *AuthGate { return &AuthGate{secret: secret} }

// Wait blocks until the gate is open, the caller is chosen as a probe, or ctx
// ends. It reports whether it had to block. Pass the call's result to Report.
func (g *AuthGate) Wait(ctx context.Context) (waited bool) {
	if g == nil {
		return false
	}
	for ; ctx.Err() == nil; waited = true {
		opened := g.blocked()
		if opened == nil {
			break
		}
		select {
		case <-opened:
		case <-time.After(gateInterval):
		case <-ctx.Done():
		}
	}
	return waited
}

// blocked returns nil if the caller may proceed, and otherwise a channel that is
// closed when the gate opens.
func (g *AuthGate) blocked() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure == nil {
		return nil
	}
	secret := g.secret.Reveal()
	if secret == g.probedSecret && time.Now().Before(g.nextProbe) {
		return g.opened
	}
	g.delay = min(2*g.delay, maxProbeDelay)
	g.probedSecret, g.nextProbe = secret, time.Now().Add(g.delay)
	return nil
}

// Report closes the gate if err is ClassUnauthenticated, and opens it if the call
// succeeded or was refused for a reason that only an authenticated caller gets.
func (g *AuthGate) Report(err error) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch connectors.ClassOf(err) {
	case connectors.ClassUnauthenticated:
		g.close(err)
	case "", connectors.ClassNotFound, connectors.ClassDenied, connectors.ClassConflict:
		if g.failure != nil {
			g.failure = nil
			close(g.opened)
		}
	}
}

func (g *AuthGate) close(err error) {
	failure := AuthFailure{Since: time.Now()}
	if e := (*connectors.Error)(nil); errors.As(err, &e) {
		failure.Status, failure.Message, failure.OtherTenant = e.Status, e.Message, e.Field == tenant.Setting
	}
	if g.failure == nil {
		g.opened, g.delay = make(chan struct{}), minProbeDelay
		g.probedSecret, g.nextProbe = g.secret.Reveal(), time.Now().Add(g.delay)
	} else {
		failure.Since = g.failure.Since
	}
	g.failure = &failure
}

// ProbeNow lets the next call through as a probe, for example on an operator's request.
func (g *AuthGate) ProbeNow() {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.nextProbe = time.Time{}
}

// Failure returns why the gate is closed, or nil if it is open.
func (g *AuthGate) Failure() *AuthFailure {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.failure
}
