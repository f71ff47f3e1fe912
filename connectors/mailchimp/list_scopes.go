package mailchimp

import (
	"context"

	"github.com/entente-sync/entente/connectors"
)

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the names of the first 1000 audiences, which are one page, by id.
// https://mailchimp.com/developer/marketing/api/lists/get-lists-info/
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	lists := collection{op: "list audiences", array: "lists", path: apiPath("lists"), fields: []string{"id", "name"}}
	audiences, _, err := getPage[struct{ ID, Name string }](ctx, c, lists, nil, 0, maxCount)
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	for _, a := range audiences {
		names[a.ID] = a.Name
	}
	return names, nil
}
