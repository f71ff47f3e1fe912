package sqlite_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/sqlite"
)

func TestReferrers(t *testing.T) {
	db, env := newDatabase(t, sqltest.ReferrersSchema("INTEGER PRIMARY KEY AUTOINCREMENT"))
	sqltest.RunReferrers(func(s sqltest.ReferrersScope) *sqltest.Table {
		env.State = &connectors.MemoryState{}
		return openTable(t, db, env, sqlite.Scope{Table: s.Table, Cascades: s.Cascades, Children: s.Children})
	})
}

func TestReferrerWithOtherSpellings(t *testing.T) {
	table := newTable(t, `CREATE TABLE items (code text COLLATE NOCASE PRIMARY KEY); INSERT INTO items VALUES ('mug');
		CREATE TABLE "my parts" (item text DEFAULT 'cup' REFERENCES ITEMS ON DELETE SET DEFAULT); INSERT INTO "my parts" VALUES ('MUG')`, sqlite.Scope{})
	table.WantReferrer(table.Do(sqltest.Delete("mug")).Err, connectors.Referrer{Name: "my parts.item", Cascades: true})
}
