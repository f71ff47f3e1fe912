package sqltest

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/crdt/value"
)

// Users returns users for the conformance suite who edit the table items with plain SQL. Its key is the
// generated column id.
func Users(db *sql.DB) conformance.Users {
	split := func(values Fields) (names []string, args []any) {
		for name, v := range values {
			var arg any
			switch v.Kind() {
			case value.KindNull:
			case value.KindList:
				arg = strings.Join(connectors.Elements(v), ",")
			case value.KindInt:
				arg = v.AsInt()
			default:
				arg = v.AsText()
			}
			names, args = append(names, name), append(args, arg)
		}
		return names, args
	}
	exec := func(ctx context.Context, statement string, args ...any) error {
		_, err := db.ExecContext(ctx, statement, args...)
		return err
	}
	return conformance.Users{
		Create: func(ctx context.Context, values Fields) (connectors.Key, error) {
			names, args := split(values)
			statement := fmt.Sprintf("INSERT INTO items (%s) VALUES (?%s)", strings.Join(names, ", "), strings.Repeat(", ?", len(names)-1)) //nolint:gosec // names of the test
			result, err := db.ExecContext(ctx, statement, args...)
			if err != nil {
				return "", err
			}
			id, err := result.LastInsertId()
			return connectors.Key(strconv.FormatInt(id, 10)), err
		},
		Edit: func(ctx context.Context, key connectors.Key, values Fields) error {
			names, args := split(values)
			return exec(ctx, "UPDATE items SET "+strings.Join(names, " = ?, ")+" = ? WHERE id = "+string(key), args...)
		},
		Delete: func(ctx context.Context, key connectors.Key) error {
			return exec(ctx, "DELETE FROM items WHERE id = "+string(key))
		},
	}
}
