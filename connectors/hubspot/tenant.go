package hubspot

import (
	"context"
	"encoding/json"

	"github.com/entente-sync/entente/connectors"
)

// Tenant implements connectors.TenantReader. Not every version of the API has the account's name.
// https://developers.hubspot.com/docs/api-reference/latest/account/account-information/guide
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	var account struct {
		PortalID   json.Number
		PortalName string
	}
	err := c.Get(ctx, "read the account", "account-info/"+apiVersion+"/details", nil, &account)
	return connectors.Tenant{ID: account.PortalID.String(), Name: account.PortalName}, err
}
