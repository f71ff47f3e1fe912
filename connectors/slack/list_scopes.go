package slack

import (
	"context"
	"net/url"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const (
	// maxChannels limits the channels that ListScopes returns.
	maxChannels = 1000
	// maxChannelPages limits the calls for one type of channel, because any page may be short.
	maxChannelPages = 5
)

// Check implements connectors.Checker. It verifies the address and the token, which needs no scope for that.
// https://docs.slack.dev/reference/methods/auth.test
func (c *connection) Check(ctx context.Context) error {
	_, err := c.call(ctx, httpx.Get(methodAuthTest, "api/"+methodAuthTest, nil))
	return err
}

// Tenant implements connectors.TenantReader.
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	resp, err := c.call(ctx, httpx.Get(methodAuthTest, "api/"+methodAuthTest, nil))
	if err != nil {
		return connectors.Tenant{}, err
	}
	return connectors.Tenant{ID: resp.TeamID, Name: resp.Team}, nil
}

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the names of up to 1000 channels that the app is a member of, by ID. Public channels need
// the scope channels:read and private ones groups:read, neither of which posting needs. A denial is an error
// only if no channel was found.
// https://docs.slack.dev/reference/methods/users.conversations
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	names := map[string]string{}
	var denial error
	// One call for both types would need both scopes.
	for _, channelType := range []string{"private_channel", "public_channel"} {
		channels, err := c.listChannels(ctx, channelType)
		if httpx.IsDenied(err) {
			denial = err
		} else if err != nil {
			return nil, err
		}
		for _, ch := range channels[:min(len(channels), maxChannels-len(names))] {
			names[ch.ID] = "#" + ch.Name
		}
	}
	if len(names) == 0 {
		return nil, denial
	}
	return names, nil
}

func (c *connection) listChannels(ctx context.Context, channelType string) ([]conversation, error) {
	var all []conversation
	query := url.Values{"types": {channelType}, "exclude_archived": {"true"}, "limit": {pageSize}}
	for range maxChannelPages {
		page, err := c.call(ctx, httpx.Get(methodChannels, "api/"+methodChannels, query))
		if err != nil {
			return nil, err
		}
		all = append(all, page.Channels...)
		if page.Metadata.NextCursor == "" || len(all) >= maxChannels {
			break
		}
		query.Set("cursor", page.Metadata.NextCursor)
	}
	return all, nil
}
