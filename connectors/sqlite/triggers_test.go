package sqlite_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/sqlite"
	"github.com/entente-sync/entente/crdt/value"
)

func TestSwapsTriggersAndCycles(t *testing.T) {
	db, env := newDatabase(t, strings.Replace(sqltest.WritesSchema, "/* store */", "REFERENCES staff", 1)+`
		CREATE TRIGGER "sell" /* when it begins */ AFTER INSERT ON sale WHEN NEW.note IS NULL OR NEW.note <> 'it''s free' -- BEGIN
		BEGIN UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku; END`)
	sqltest.RunWrites(func(table, triggers string) *sqltest.Table {
		env.State = &connectors.MemoryState{}
		return openTable(t, db, env, sqlite.Scope{Table: table, Triggers: triggers})
	})
}

func TestGuardLeavesTheFullTextIndexAlone(t *testing.T) {
	table := newTable(t, `CREATE TABLE items (id int PRIMARY KEY, name text, n int); CREATE VIRTUAL TABLE words USING fts5(name);
		CREATE TRIGGER count AFTER INSERT ON items BEGIN UPDATE items SET n = 1; END;
		CREATE TRIGGER fill AFTER INSERT ON items BEGIN INSERT INTO words VALUES (NEW.name); END`, sqlite.Scope{})
	l, err := table.Object.(sqlkit.Describer).Describe(t.Context())
	table.Must(err)
	table.Exec(strings.Join(l.TriggerSetup(), ";"))
	_, errWrites := table.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"name"}, Deletes: true})
	table.Must(errWrites)
	table.Must(table.Do(sqltest.Create(fields{"id": value.Int(1), "name": value.Text("tea")})).Err)
	table.Exec("UPDATE items SET name = 'indexed' WHERE EXISTS (SELECT 1 FROM words('tea'))")
	if r := table.Get("1"); r.Fields["name"].AsText() != "indexed" || !r.Fields["n"].IsNull() {
		t.Errorf("the row is %v", r.Fields)
	}
}
