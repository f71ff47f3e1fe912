package sqlite

import (
	"context"

	"github.com/entente-sync/entente/connectors"
)

var _ connectors.ScopeLister = connection{}

// ListScopes returns the tables, as keys.
func (c connection) ListScopes(ctx context.Context) (map[string]string, error) {
	return c.TableNames(ctx, `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB 'entente_*'`)
}
