package github

import (
	"context"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// maxRepositories limits the repositories that ListScopes examines.
const maxRepositories = 1000

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the full names of the repositories that have issues and are not archived, as keys. It
// examines the first 1000 of the account or the app's installation. It returns none if GitHub accepts the
// credentials but denies the list.
//
//   - https://docs.github.com/rest/repos/repos#list-repositories-for-the-authenticated-user
//   - https://docs.github.com/rest/apps/installations#list-repositories-accessible-to-the-app-installation
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	if _, err := c.self(ctx); err != nil {
		return nil, err
	}
	r := httpx.Get("list repositories", "user/repos", perPage(maxPageSize))
	fetchRepositories := fetchPage[repository]
	if c.env.Auth.Method == connectors.AuthApp {
		r.Path, fetchRepositories = "installation/repositories", fetchInstalledRepositories
	}
	names := map[string]string{}
	for range maxRepositories / maxPageSize {
		p, err := fetchRepositories(ctx, c, r)
		if httpx.IsDenied(err) {
			break
		}
		if err != nil {
			return nil, err
		}
		for _, repo := range p.items {
			if repo.HasIssues && !repo.Archived {
				names[repo.FullName] = ""
			}
		}
		if p.next == "" {
			break
		}
		r = httpx.Get(r.Op, p.next, nil)
	}
	return names, nil
}

// fetchInstalledRepositories is fetchPage for the list of an installation, which is wrapped in an object.
func fetchInstalledRepositories(ctx context.Context, c *connection, r httpx.Request) (page[repository], error) {
	var body struct{ Repositories []repository }
	resp, err := c.JSON(ctx, r, &body)
	if err != nil {
		return page[repository]{}, err
	}
	if body.Repositories == nil {
		return page[repository]{}, c.malformed(r)
	}
	return page[repository]{items: body.Repositories, next: httpx.NextLink(resp.Header)}, nil
}
