package salesforce

import (
	"context"

	"github.com/entente-sync/entente/connectors"
)

// maxListedObjects limits the objects that ListScopes returns.
const maxListedObjects = 1000

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the labels of the first 1000 objects that the user can query, create and update, by API
// name. It omits those without a page layout, such as AccountShare and ApexClass, of which an org has hundreds.
// The resource has no pagination.
// https://developer.salesforce.com/docs/atlas.en-us.api_rest.meta/api_rest/resources_describeGlobal.htm
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	const op = "list objects"
	var body struct {
		SObjects []struct {
			Name, Label                                   string
			Queryable, Createable, Updateable, Layoutable bool
		}
	}
	if err := c.Get(ctx, op, apiPath+"sobjects", nil, &body); err != nil {
		return nil, err
	}
	if body.SObjects == nil {
		return nil, c.Missing(op, "sobjects")
	}
	labels := map[string]string{}
	for _, s := range body.SObjects {
		if s.Queryable && s.Createable && s.Updateable && s.Layoutable && len(labels) < maxListedObjects {
			labels[s.Name] = s.Label
		}
	}
	return labels, nil
}
