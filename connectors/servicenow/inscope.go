package servicenow

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
)

// InScope implements connectors.ScopeChecker.
func (o *object) InScope(ctx context.Context, keys []connectors.Key) (found []connectors.Key, err error) {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key connectors.Key) bool { return !isID(key) })
	if len(keys) == 0 {
		return nil, nil
	}
	rows, err := o.getScoped(ctx, in(fieldID, keys...))
	for _, r := range rows {
		found = append(found, connectors.Key(r.id()))
	}
	return found, err
}

// explainMissing returns the errors for records that a query of the scope did not return. If there is a
// scope.query, it costs a call to find out which of them are elsewhere in the table.
func (o *object) explainMissing(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
	results := batch.Records{}
	for _, key := range keys {
		results[key] = connectors.ReadResult{Err: o.notFound()}
	}
	if len(keys) == 0 || o.filter.text == "" {
		return results, nil
	}
	elsewhere, err := o.getAll(ctx, query{table: o.name, where: []string{in(fieldID, keys...)}})
	if err != nil {
		return nil, err
	}
	for _, r := range elsewhere[0].rows {
		results[connectors.Key(r.id())] = connectors.ReadResult{Err: connectors.MovedOut(o.env.Name, "read "+o.name, "outside the query")}
	}
	return results, nil
}
