package redmine

import (
	"context"
	"net/url"
	"strconv"

	"github.com/entente-sync/entente/connectors"
)

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the names of the first 1000 projects that the account can see, by identifier.
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	const pageSize, limit = 100, 1000
	names := map[string]string{}
	for offset := 0; offset < limit; offset += pageSize {
		var page struct {
			Projects []struct{ Identifier, Name string }
		}
		query := url.Values{"offset": {strconv.Itoa(offset)}, "limit": {strconv.Itoa(pageSize)}}
		if err := c.Get(ctx, "list projects", "projects.json", query, &page); err != nil {
			return nil, err
		}
		for _, p := range page.Projects {
			names[p.Identifier] = p.Name
		}
		if len(page.Projects) < pageSize {
			break
		}
	}
	return names, nil
}
