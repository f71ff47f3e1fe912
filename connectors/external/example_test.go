//go:build servers

package external_test

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/external"
	"github.com/entente-sync/entente/connectors/external/externaltest"
	"github.com/entente-sync/entente/crdt/value"
)

// TestConformance tests the example in Python. Its users write to the database directly.
func TestConformance(t *testing.T) {
	e := externaltest.NewExample(t, "../..")
	columns := func(fields map[string]value.Value) (names []string, values []any) {
		names = slices.Sorted(maps.Keys(fields))
		for _, name := range names {
			values = append(values, fields[name].AsText())
		}
		return names, values
	}
	conformance.Run(t, conformance.Driver{Spec: external.Spec(), Scope: conformance.Scope{
		Env:    connectors.Env{URL: e.URL, Dir: e.Dir, Options: external.Options{Command: e.Python, Args: []string{"connector.py"}}},
		Object: connectors.ObjectConfig{Scope: external.Scope{Name: "support"}},
		Other:  &connectors.ObjectConfig{Scope: external.Scope{Name: "sales"}},
		Users: conformance.Users{
			Create: func(ctx context.Context, fields map[string]value.Value) (connectors.Key, error) {
				names, values := columns(fields)
				var id int
				err := e.DB.QueryRowContext(ctx, "INSERT INTO tickets (queue, "+strings.Join(names, ", ")+") VALUES ('support'"+
					strings.Repeat(", ?", len(names))+") RETURNING id", values...).Scan(&id)
				return connectors.Key(strconv.Itoa(id)), err
			},
			Edit: func(ctx context.Context, key connectors.Key, fields map[string]value.Value) error {
				names, values := columns(fields)
				_, err := e.DB.ExecContext(ctx, "UPDATE tickets SET "+strings.Join(names, " = ?, ")+" = ? WHERE id = ?", append(values, string(key))...)
				return err
			},
			Delete: func(ctx context.Context, key connectors.Key) error {
				_, err := e.DB.ExecContext(ctx, "UPDATE tickets SET deleted = 1 WHERE id = ?", string(key))
				return err
			},
		},
	}})
}
