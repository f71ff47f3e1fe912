package httpx

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/connectors"
)

// urgentKey marks the context of a precondition's reads. They count against the rate limit
// without waiting for it, because the write that follows has already waited.
type urgentKey struct{}

// withPrecondition returns send, preceded for a write by the connectors.Precondition of ctx.
func (c *Client) withPrecondition(ctx context.Context, r Request, send func(credential string) *connectors.Error) func(string) *connectors.Error {
	p := connectors.PreconditionOf(ctx)
	if p == nil || r.isRead() || r.NoAuth { // NoAuth may be the request for the token that the check needs
		return send
	}
	return func(credential string) *connectors.Error {
		if err := p.Check(context.WithValue(ctx, urgentKey{}, true)); err != nil {
			e := c.newError(r, connectors.ClassUnavailable)
			if cause, ok := errors.AsType[*connectors.Error](connectors.NotWritten(err)); ok {
				*e = *cause
			} else {
				e.Err = err
			}
			return e
		}
		e := send(credential)
		if e == nil || e.Class == connectors.ClassAmbiguous {
			p.MarkWritten()
		}
		return e
	}
}
