package hubspot

import (
	"context"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// maxPipelines limits the pipelines that ListScopes returns.
const maxPipelines = 1000

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the labels of up to 1000 pipelines by id, such as "Tickets: Support Pipeline". It omits
// those of a type for which the token has no scope, so an app that syncs only contacts gets none. The API
// has no pagination.
// https://developers.hubspot.com/docs/api-reference/crm-pipelines-v3/guide
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	labels := map[string]string{}
	for _, t := range []struct{ plural, title string }{{"tickets", "Tickets"}, {"deals", "Deals"}} {
		l, err := c.listPipelines(ctx, t.plural)
		if httpx.IsDenied(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, p := range l.Results[:min(len(l.Results), maxPipelines-len(labels))] {
			labels[p.ID] = t.title + ": " + p.Label
		}
	}
	return labels, nil
}
