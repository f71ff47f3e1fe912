package httpx

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/entente-sync/entente/connectors"
)

// credential returns the secret or access token to send with r, or "" for none. It has passed connectors.Env.Admit.
func (c *Client) credential(ctx context.Context, r Request) (string, *connectors.Error) {
	if r.NoAuth {
		return "", nil
	}
	credential, e := c.currentCredential(ctx, r)
	if e != nil || c.cfg.Env.Admit == nil {
		return credential, e
	}
	if err := c.cfg.Env.Admit(ctx, credential); err != nil {
		return "", c.copyError(r, err)
	}
	// The check makes a request of its own, which has used the new secret if that was replaced meanwhile.
	if c.tokens == nil && credential != c.cfg.Env.Auth.Secret.Reveal() {
		return c.credential(ctx, r)
	}
	return credential, nil
}

func (c *Client) currentCredential(ctx context.Context, r Request) (string, *connectors.Error) {
	if c.tokens == nil {
		return c.cfg.Env.Auth.Secret.Reveal(), nil
	}
	token, err := c.tokens.Token(ctx)
	if err != nil {
		e := c.newError(r, connectors.ClassUnavailable) // without the cause, which is not redacted
		if shared, ok := errors.AsType[*connectors.Error](err); ok {
			*e = *shared // concurrent callers get the same error
		}
		return "", e
	}
	return token, nil
}

// authorize adds credential to req in the form that the connection's method uses.
func (c *Client) authorize(req *http.Request, credential string) {
	switch auth := c.cfg.Env.Auth; {
	case auth.Method == connectors.AuthNone:
	case auth.Method == connectors.AuthBasic && c.cfg.SecretParameter != "":
		query := req.URL.Query()
		query.Set(c.cfg.UsernameParameter, auth.Username)
		query.Set(c.cfg.SecretParameter, credential)
		req.URL.RawQuery = query.Encode()
	case auth.Method == connectors.AuthBasic:
		req.SetBasicAuth(auth.Username, credential)
	case (auth.Method == connectors.AuthToken || c.cfg.AccessTokenInHeader) && c.cfg.TokenHeader != "":
		req.Header.Set(c.cfg.TokenHeader, c.cfg.TokenPrefix+credential)
	default:
		req.Header.Set("Authorization", cmp.Or(c.cfg.BearerScheme, "Bearer")+" "+credential)
	}
}

// sendFunc makes one attempt with a credential.
type sendFunc func(credential string) *connectors.Error

// authenticated calls send with the connection's credential once the budget allows
// it. If the system rejects the credential and a different one is available, it
// calls send once more. That is safe for writes, since a rejected call has no effect.
//
// retry is false if the error arose before send, where waiting has been done already.
func (c *Client) authenticated(ctx context.Context, r Request, send sendFunc) (e *connectors.Error, retry bool) {
	credential, e := c.credential(ctx, r)
	if e != nil {
		return e, false
	}
	if e := c.admit(ctx, r); e != nil {
		return e, false
	}
	send = c.withPrecondition(ctx, r, send)
	rejection := send(credential)
	if rejection == nil || rejection.Class != connectors.ClassUnauthenticated || r.NoAuth {
		return rejection, true
	}
	if c.tokens != nil {
		c.tokens.Invalidate(credential)
	}
	renewed, e := c.credential(ctx, r)
	switch {
	case e != nil:
		return e, false
	case renewed == credential:
		return c.confirmRejection(ctx, r, rejection, credential, send), false
	case r.Content != nil:
		return c.Fail(r, connectors.ClassUnavailable, "", "the credentials were renewed during the upload, which must be repeated"), false
	}
	if e := c.admit(ctx, r); e != nil {
		return e, false
	}
	if e = send(renewed); e != nil && e.Class == connectors.ClassUnauthenticated {
		e = c.confirmRejection(ctx, r, e, renewed, send)
	}
	return e, true
}

// confirmRejection uses Config.Probe to tell bad credentials from an API that they may not use. If
// the probe succeeds, r is sent again, since the system may have recovered in between.
func (c *Client) confirmRejection(ctx context.Context, r Request, rejection *connectors.Error, credential string, send sendFunc) *connectors.Error {
	probe := c.cfg.Probe
	if probe.Path == "" || probe.Path == r.Path && r.isRead() {
		return rejection
	}
	out, err := c.prepare(probe)
	if err != nil {
		return rejection
	}
	if e := c.admit(ctx, r); e != nil {
		return e
	}
	out.credential = credential
	start := c.cfg.Env.Now()
	_, e := c.send(ctx, probe, out)
	if c.metrics.countRequest(probe, e, c.cfg.Env.Now().Sub(start)); e != nil {
		return rejection
	}
	if r.Content == nil {
		if e := c.admit(ctx, r); e != nil {
			return e
		}
		if rejection = send(credential); rejection == nil || rejection.Class != connectors.ClassUnauthenticated {
			return rejection
		}
	}
	rejection.Class = connectors.ClassDenied
	rejection.Hint = "The credentials are valid, but not for this API. Add it to the token's OAuth scopes or to the account's API access policy."
	return rejection
}
