package salesforce

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
)

// InScope implements connectors.ScopeChecker. Deleted records count as in scope, because Changes lists those.
func (o *object) InScope(ctx context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	return withMetadata(ctx, o, func(m *metadata) (found []connectors.Key, err error) {
		keys := slices.DeleteFunc(slices.Clone(keys), func(key connectors.Key) bool { return !isID(string(key), m.KeyPrefix) })
		if len(keys) == 0 {
			return nil, nil
		}
		rows, err := o.queryRows(ctx, "check the scope of "+m.Name, o.selectInScope([]string{"Id"}, idIn(keys)))
		for _, row := range rows {
			found = append(found, connectors.Key(row.id()))
		}
		return found, err
	})
}

// addMoved adds an error to results for each key that it lacks only because of scope.where.
func (r reader) addMoved(ctx context.Context, keys []connectors.Key, results batch.Records) error {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key connectors.Key) bool {
		_, found := results[key]
		return found
	})
	if len(keys) == 0 || r.scope.Where == "" {
		return nil
	}
	op := "read " + r.m.Name
	rows, err := r.queryRows(ctx, op, selectFrom([]string{"Id"}, r.scope.SObject, idIn(keys)))
	for _, row := range rows {
		results[connectors.Key(row.id())] = connectors.ReadResult{Err: connectors.MovedOut(r.env.Name, op, "outside scope.where")}
	}
	return err
}
