// Package tenant keeps a connection to the tenant that it has reached first.
//
// Many products have one address for all their customers, so that only the secret selects the records. With the secret of another
// tenant, the agent would copy that tenant's records to the other side, and write the other side's records into that tenant.
//
// Within connectors, it may import connectors and cache.
package tenant

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
)

const (
	// StateKey is the key in connectors.Env.State that has the connection's tenant.
	StateKey = "tenant"
	// Setting is the key of connectors.Env.Tenant in the agent's file. It is the Field of the error for another tenant.
	Setting = "tenant"
)

// recheckInterval is how long a check of unchanged credentials holds. Their address may come to lead elsewhere.
const recheckInterval = time.Hour

// Stored returns the tenant that a connection has reached, or a zero Tenant.
func Stored(state connectors.State) (t connectors.Tenant, err error) {
	text, err := state.Get(StateKey)
	if err != nil || text == nil {
		return t, err
	}
	return t, json.Unmarshal(text, &t)
}

// Open is spec.Open. If the connection is a [connectors.TenantReader], its calls fail with ClassUnauthenticated while its credentials
// lead to another tenant than the stored one. The first tenant is stored, and so is the one that env.Tenant names.
func Open(spec connectors.Spec, env connectors.Env) (connectors.Connection, error) {
	g := &guard{env: env.WithDefaults(), title: spec.Title}
	g.checked.TTL, g.checked.Now, g.checked.Max = recheckInterval, g.env.Now, 8
	env.Admit = g.admit
	conn, err := spec.Open(env)
	g.reader, _ = conn.(connectors.TenantReader)
	return conn, err
}

type guard struct {
	env    connectors.Env
	title  string
	reader connectors.TenantReader // nil if the system has no tenants
	// checked has the hashes of the credentials that have passed.
	checked cache.Map[[sha256.Size]byte, struct{}]
}

// checkKey marks the context of the check's own requests.
type checkKey struct{}

// admit is connectors.Env.Admit.
func (g *guard) admit(ctx context.Context, credential string) error {
	if g.reader == nil || ctx.Value(checkKey{}) != nil {
		return nil
	}
	_, err := g.checked.Get(ctx, sha256.Sum256([]byte(credential)), func(ctx context.Context) (struct{}, error) {
		return struct{}{}, g.check(context.WithValue(ctx, checkKey{}, true))
	})
	return err
}

// check compares the tenant of the present credentials with the stored one.
func (g *guard) check(ctx context.Context) error {
	found, err := g.reader.Tenant(ctx)
	// An account may lack the permission to ask for its tenant.
	unanswered := []connectors.Class{connectors.ClassDenied, connectors.ClassNotFound, connectors.ClassInvalid}
	if err != nil && !slices.Contains(unanswered, connectors.ClassOf(err)) {
		return connectors.NotWritten(err)
	}
	known, err := Stored(g.env.State)
	if err != nil {
		return g.stateError(err)
	}
	switch {
	case found.ID == "" && (known.ID == "" || known.ID == g.env.Tenant), found == known:
		return nil
	case found.ID == "":
		return g.refusal("the records come from the %s account %s, and these credentials may not read which account they belong to; "+
			"give them that permission, or confirm the account by setting %s to %s", g.title, known, Setting, known.ID)
	case known.ID != "" && found.ID != known.ID && found.ID != g.env.Tenant:
		return g.refusal("these credentials belong to the %s account %s, but the records come from %s; use credentials of that account, "+
			"or connect the other one as a new system. Only if the records have moved and kept their IDs, set %s to %s",
			g.title, found, known, Setting, found.ID)
	}
	return g.stateError(connectors.StoreJSON(g.env.State, StateKey, found))
}

func (g *guard) refusal(format string, args ...any) error {
	return &connectors.Error{
		Class: connectors.ClassUnauthenticated, System: g.env.Name, Op: "check the account", Field: Setting, Message: fmt.Sprintf(format, args...),
	}
}

func (g *guard) stateError(err error) error {
	if err == nil {
		return nil
	}
	return &connectors.Error{Class: connectors.ClassUnavailable, System: g.env.Name, Op: "access the tenant in the connection's directory", Err: err}
}
