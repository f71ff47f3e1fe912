package mysql

import (
	"context"

	"github.com/entente-sync/entente/connectors"
)

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the tables of the database, as keys.
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	return c.TableNames(ctx, `SELECT table_name FROM information_schema.tables
		WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE' AND LEFT(table_name, 8) <> 'entente_'`)
}
