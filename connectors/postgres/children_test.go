//go:build servers

package postgres_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/postgres"
)

func TestRelatedTables(t *testing.T) {
	for _, mode := range []string{postgres.ModeLogical, postgres.ModePoll} {
		t.Run(mode, func(t *testing.T) {
			f := newFixture(t, 17, strings.Join(sqltest.Schema("bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY"), ";"))
			f.env.Options, f.scope.Children, f.scope.Counters = postgres.Options{Mode: mode}, sqltest.Children(), []string{"stock"}
			f.reopen()
			f.wantError(f.Check(t.Context()), connectors.ClassDenied, `GRANT SELECT ON "public"."item_lines"`)
			f.exec("GRANT SELECT, INSERT, UPDATE, DELETE ON item_lines TO $ROLE; ALTER PUBLICATION entente ADD TABLE item_lines")
			if mode == postgres.ModeLogical {
				f.wantError(f.Check(t.Context()), connectors.ClassUnavailable, "ALTER TABLE item_lines REPLICA IDENTITY FULL")
				f.exec("ALTER TABLE item_lines REPLICA IDENTITY FULL")
			}
			table := &sqltest.Table{T: t, Object: f.object, Exec: f.exec}
			sqltest.Run(table)

			key := connectors.Key(f.text("SELECT item_id FROM item_lines"))
			before := f.read(key).KeySpace
			f.exec("TRUNCATE item_lines")
			r, err := connectors.ReadOne(t.Context(), f, key, connectors.Selection{Fields: []string{"lines"}})
			must(t, err)
			if r.KeySpace == before {
				t.Error("the key space survived a TRUNCATE of the child table")
			}
		})
	}
}
