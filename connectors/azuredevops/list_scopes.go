package azuredevops

import (
	"context"
	"errors"
	"strconv"

	"github.com/entente-sync/entente/connectors"
)

// Check implements connectors.Checker. It verifies the address and the credentials, which need no scope for that.
func (c *connection) Check(ctx context.Context) error {
	c.self.Invalidate()
	_, err := c.selfID(ctx)
	return err
}

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the names of the first 1000 projects that the account can see, as keys. Microsoft
// documents that a personal access token needs the scope vso.project, which syncing does not need.
// https://learn.microsoft.com/rest/api/azure/devops/core/projects/list
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	const top, limit = 100, 1000
	names := map[string]string{}
	for skip := 0; skip < limit; skip += top {
		r := c.getRequest("list projects", "_apis/projects", "$top", strconv.Itoa(top), "$skip", strconv.Itoa(skip))
		projects, err := list[struct{ Name string }](ctx, c, r)
		if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class == connectors.ClassDenied {
			e.Hint = "to choose from a list, give the token the scope Project and Team: Read"
		}
		if err != nil {
			return nil, err
		}
		for _, p := range projects {
			names[p.Name] = ""
		}
		if len(projects) < top {
			break
		}
	}
	return names, nil
}
