package postgres

import (
	"context"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

var _ connectors.ScopeLister = (*connection)(nil)

// ListScopes returns the tables that the user can read, as keys.
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	rows, err := c.query(ctx, `SELECT table_schema, table_name FROM information_schema.tables
		WHERE table_type = 'BASE TABLE' AND table_schema NOT IN ('pg_catalog', 'information_schema', $1)`, c.options.Schema)
	if err != nil {
		return nil, classify(err)
	}
	tables := map[string]string{}
	for _, r := range rows {
		tables[strings.TrimPrefix(r.Text(0)+"."+r.Text(1), "public.")] = ""
	}
	return tables, nil
}
