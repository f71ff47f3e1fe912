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
	if c.verification() == nil || c[p.GroupsClaim] == nil {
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
	if c.verification() == nil && more["email_verified"] != nil {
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

// verification returns the claim that says whether the address is verified, or nil. Microsoft Entra ID does not send
// the standard one. Its optional claim xms_edov says that the owner of the address's domain is verified
// (https://learn.microsoft.com/entra/identity-platform/optional-claims-reference).
func (c claims) verification() any {
	if standard := c["email_verified"]; standard != nil {
		return standard
	}
	return c["xms_edov"]
}

func (c claims) verifiedEmail() string {
	switch c.verification() {
	case true, "true", "1": // Amazon Cognito sends a string, and Entra ID is reported to do so at times
		return c.text("email")
	}
	return ""
}

// explainRefusal returns why a user has no role, for the audit log and for that user. Neither text says whether an
// unverified address is listed.
func (c claims) explainRefusal(user string) (reason, message string) {
	const advice = " Ask the person who runs Entente to add your group, or to have the provider send a verified address. " +
		"In Microsoft Entra ID, that takes the optional claims email and xms_edov."
	switch email := c.text("email"); {
	case email == "":
		return "no group is listed in admins or viewers, and the provider has sent no e-mail address",
			"Your identity provider has sent no e-mail address for " + user + ", and none of your groups has access." + advice
	case c.verifiedEmail() == "":
		return "no group is listed in admins or viewers, and the provider has not verified the e-mail address",
			"Your identity provider has not confirmed that " + email + " is your address, and none of your groups has access." + advice
	}
	return "neither the e-mail address nor a group is listed in admins or viewers",
		"The account " + user + " has no access to this console. Ask the person who runs Entente to add it."
}

// CheckIssuer fetches the discovery document of an identity provider. Its error is meant for an administrator, and does
// not quote the response, because the address may be that of any server in the network.
func (s *Server) CheckIssuer(ctx context.Context, issuer string) error {
	_, err := oidc.NewProvider(issuerContext(ctx), issuer)
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return fmt.Errorf("the provider gives its issuer URL as %.200q; enter exactly that, with your tenant's ID in place of any placeholder", e.Discovered)
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Errorf("the provider cannot be reached: %w", e.Err)
	}
	return fmt.Errorf("%s/.well-known/openid-configuration is not the description of an OpenID Connect provider; check the issuer URL", strings.TrimSuffix(issuer, "/"))
}
