package caldav

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/caldav/event"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// isDeclined reports whether the calendar's owner has declined an event, which then blocks no time.
func (c *calendar) isDeclined(ctx context.Context, e *event.Event) (bool, error) {
	decliners := e.Decliners()
	if len(decliners) == 0 {
		return false, nil
	}
	own, err := c.owner.Get(ctx, c.loadOwner)
	return slices.ContainsFunc(own, func(address string) bool { return slices.Contains(decliners, address) }), err
}

// loadOwner returns the e-mail addresses of the calendar's owner (RFC 3744, section 5.1, and RFC 6638, section 2.4.1), in lower
// case. It returns none if the server does not tell them.
func (c *calendar) loadOwner(ctx context.Context) (addresses []string, err error) {
	path, err := c.path.Get(ctx, c.locate)
	if err != nil {
		return nil, err
	}
	found, err := c.propfind(ctx, path, "<owner/>")
	if principal, invalid := url.Parse(strings.TrimSpace(found.Owner)); err == nil && invalid == nil && principal.Path != "" {
		found, err = c.propfind(ctx, principal.Path, `<calendar-user-address-set xmlns="urn:ietf:params:xml:ns:caldav"/>`)
	}
	if err != nil && !httpx.IsRefusal(err) {
		return nil, err
	}
	for _, uri := range found.Addresses {
		if address, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(uri)), "mailto:"); ok {
			addresses = append(addresses, address)
		}
	}
	return addresses, nil
}
