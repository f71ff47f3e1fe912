package azuredevops

import (
	"context"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// InScope implements connectors.ScopeChecker.
func (o *object) InScope(ctx context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	ids := batch.IDs(keys, schema.IsID)
	if len(ids) == 0 {
		return nil, nil
	}
	matches, err := o.queryScope(ctx, " AND [System.Id] IN ("+strings.Join(ids, ", ")+")", 0, len(ids))
	return lists.Map(matches, keyOf), err
}
