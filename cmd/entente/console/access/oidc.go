package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/entente-sync/entente/proto/platform/configfile"
)

// issuerTimeout limits each request to the identity provider.
const issuerTimeout = 10 * time.Second

// relyingParty is the client of one identity provider. It is safe for concurrent use.
type relyingParty struct {
	configfile.OIDC
	redirectURL func() string
	provider    atomic.Pointer[oidc.Provider] // nil until discovery has succeeded
}

// stamp changes with the settings that decide who has which role.
func (p *relyingParty) stamp() string {
	return fmt.Sprintf("%q %q %q %q %q", p.Issuer, p.ClientID, p.GroupsClaim, p.Admins, p.Viewers)
}

// attempt is a login in progress. The browser keeps it in a cookie, so that anonymous requests use
// no memory.
type attempt struct{ state, nonce, verifier, next string }

func newAttempt(next string) attempt {
	return attempt{rand.Text(), rand.Text(), oauth2.GenerateVerifier(), next}
}

func (a attempt) encode() string {
	return url.Values{"s": {a.state}, "n": {a.nonce}, "v": {a.verifier}, "p": {a.next}}.Encode()
}

func decodeAttempt(text string) (a attempt, ok bool) {
	v, err := url.ParseQuery(text)
	a = attempt{v.Get("s"), v.Get("n"), v.Get("v"), v.Get("p")}
	return a, err == nil && a.state != "" && a.nonce != "" && a.verifier != ""
}

func issuerContext(ctx context.Context) context.Context {
	return oidc.ClientContext(ctx, &http.Client{Timeout: issuerTimeout})
}

// discover returns the provider and the client's settings for it.
func (p *relyingParty) discover(ctx context.Context) (_ *oidc.Provider, _ *oauth2.Config, err error) {
	provider := p.provider.Load()
	if provider == nil {
		if provider, err = oidc.NewProvider(issuerContext(ctx), p.Issuer); err != nil {
			return nil, nil, err
		}
		p.provider.Store(provider)
	}
	var supported struct {
		Scopes []string `json:"scopes_supported"`
	}
	if err := provider.Claims(&supported); err != nil {
		return nil, nil, err
	}
	config := &oauth2.Config{
		ClientID: p.ClientID, Endpoint: provider.Endpoint(), RedirectURL: p.redirectURL(), Scopes: []string{oidc.ScopeOpenID, "email", "profile"},
	}
	// The scope is not standard: some providers need it, and others reject it.
	if slices.Contains(supported.Scopes, "groups") {
		config.Scopes = append(config.Scopes, "groups")
	}
	if p.ClientSecret != nil {
		config.ClientSecret = p.ClientSecret()
	}
	return provider, config, nil
}

// authURL returns the provider's page on which the user signs in.
func (p *relyingParty) authURL(ctx context.Context, a attempt) (string, error) {
	_, config, err := p.discover(ctx)
	if err != nil {
		return "", err
	}
	return config.AuthCodeURL(a.state, oidc.Nonce(a.nonce), oauth2.S256ChallengeOption(a.verifier)), nil
}

// identify redeems an authorization code and returns the user's verified claims. Its errors contain
// no tokens.
func (p *relyingParty) identify(ctx context.Context, a attempt, code string) (claims, error) {
	provider, config, err := p.discover(ctx)
	if err != nil {
		return nil, err
	}
	ctx = issuerContext(ctx)
	token, err := config.Exchange(ctx, code, oauth2.VerifierOption(a.verifier))
	if e, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its description may quote the client secret
		return nil, fmt.Errorf("the token endpoint answered HTTP %d %q", e.Response.StatusCode, e.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	raw, _ := token.Extra("id_token").(string) // Verify rejects ""
	id, err := provider.Verifier(&oidc.Config{ClientID: p.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	if id.Nonce != a.nonce {
		return nil, errors.New("the ID token has the nonce of another login")
	}
	var c claims
	if err := id.Claims(&c); err != nil {
		return nil, err
	}
	if c["email_verified"] == nil || c[p.GroupsClaim] == nil {
		// A provider may return these claims only from its UserInfo endpoint (section 5.4). If that
		// fails, the user has the role that the ID token alone proves.
		var more claims
		if info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token)); err == nil && info.Subject == id.Subject && info.Claims(&more) == nil {
			c.complete(more, p.GroupsClaim)
		}
	}
	return c, nil
}

// grantFor returns the session of a user, and whether the user has a role.
func (p *relyingParty) grantFor(c claims) (grant, bool) {
	email, groups := c.verifiedEmail(), c.list(p.GroupsClaim)
	matches := func(entry string) bool {
		if group, ok := strings.CutPrefix(entry, configfile.GroupPrefix); ok {
			return slices.Contains(groups, group)
		}
		// Equal lengths exclude Unicode folding, by which the Kelvin sign equals k.
		return email != "" && len(entry) == len(email) && strings.EqualFold(entry, email)
	}
	g := grant{user: cmp.Or(email, c.text("preferred_username"), c.text("sub")), via: viaOIDC, stamp: p.stamp(), admin: slices.ContainsFunc(p.Admins, matches)}
	return g, g.admin || slices.ContainsFunc(p.Viewers, matches)
}

// claims are the decoded JSON claims of a user.
type claims map[string]any

// complete adds the missing claims from more. An address and its verification stay together.
func (c claims) complete(more claims, groupsClaim string) {
	if c["email_verified"] == nil {
		c["email"], c["email_verified"] = more["email"], more["email_verified"]
	}
	if c[groupsClaim] == nil {
		c[groupsClaim] = more[groupsClaim]
	}
}

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
}

func (c claims) list(name string) (texts []string) {
	items, ok := c[name].([]any)
	if !ok {
		items = []any{c[name]}
	}
	for _, item := range items {
		if text, ok := item.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

func (c claims) verifiedEmail() string {
	if verified, _ := c["email_verified"].(bool); verified || c.text("email_verified") == "true" { // Amazon Cognito sends a string
		return c.text("email")
	}
	return ""
}
