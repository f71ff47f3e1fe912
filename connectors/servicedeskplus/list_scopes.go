package servicedeskplus

import (
	"context"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the names of the first 1000 support groups, as keys. It returns none if the technician may
// not list them. It reads the allowed values of a request's field, because the list of the setup module would
// need another role and OAuth scope.
// https://www.manageengine.com/products/service-desk/sdpod-v3-api/requests/request.html
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	groups, _, err := c.listChoices(ctx, requests.plural+"/group", "group")
	if err != nil && !httpx.IsDenied(err) {
		return nil, err
	}
	names := map[string]string{}
	for _, g := range groups {
		names[g.Value] = ""
	}
	return names, nil
}
