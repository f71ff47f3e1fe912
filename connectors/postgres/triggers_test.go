//go:build servers

package postgres_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/crdt/value"
)

func TestSwapsTriggersAndCycles(t *testing.T) {
	f := newFixture(t, 15, itemsSchema+";"+sqltest.WritesSchema+`ALTER TABLE store ADD FOREIGN KEY (manager_id) REFERENCES staff;
		CREATE FUNCTION sell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku; RETURN NULL; END $$;
		CREATE TRIGGER sell AFTER INSERT ON sale FOR EACH ROW WHEN (NEW.note IS DISTINCT FROM 'it''s free') EXECUTE FUNCTION sell()`)
	f.exec("GRANT SELECT, INSERT, UPDATE, DELETE ON seat, stock, sale, card, store, staff TO $ROLE")
	sqltest.RunWrites(func(table, triggers string) *sqltest.Table {
		if table == "store" { // only the cycle needs it; the trigger gets a guard
			f.exec("GRANT SET ON PARAMETER session_replication_role TO $ROLE")
		}
		f.env.Options, f.env.State = postgres.Options{Mode: postgres.ModePoll}, &connectors.MemoryState{}
		conn, err := postgres.Spec().Open(f.env)
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		o, err := conn.Object(connectors.ObjectConfig{Name: table, Scope: postgres.Scope{Table: table, Triggers: triggers}})
		must(t, err)
		return &sqltest.Table{T: t, Object: o.(sqltest.Object), Exec: f.exec}
	})
}

// logWrites defines a trigger function that adds the name of its trigger to the table log.
const logWrites = `CREATE TABLE log (name text);
	CREATE FUNCTION log() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (TG_NAME); RETURN NULL; END $$;`

// skipTriggers applies the default of scope.triggers for a role that may turn triggers off, runs the statements that it needs, and returns them.
func (f *fixture) skipTriggers() string {
	f.Helper()
	f.exec("GRANT SET ON PARAMETER session_replication_role TO $ROLE")
	f.scope.Triggers, f.env.Options = "", postgres.Options{Mode: postgres.ModePoll}
	f.reopen()
	l, err := f.object.(sqlkit.Describer).Describe(f.Context())
	must(f.T, err)
	setup := strings.Join(l.TriggerSetup(), ";\n")
	f.exec(setup)
	_, errWrites := f.CheckWrites(f.Context(), connectors.Needs{Deletes: true})
	must(f.T, errWrites)
	return setup
}

func remove(key connectors.Key) connectors.Write {
	return connectors.Write{Kind: connectors.WriteDelete, Key: key}
}

func TestForeignKeysHoldWhileTriggersAreOff(t *testing.T) {
	const schema = logWrites + `CREATE TABLE shelf (room int, n int, PRIMARY KEY (room, n)); INSERT INTO shelf VALUES (1, 1);
		CREATE TABLE items (id int PRIMARY KEY, parent int REFERENCES items, room int, n int) PARTITION BY RANGE (id);
		CREATE TABLE low PARTITION OF items FOR VALUES FROM (0) TO (100); CREATE TABLE high PARTITION OF items DEFAULT;
		ALTER TABLE low ADD FOREIGN KEY (room, n) REFERENCES shelf;
		CREATE TABLE loan (item int REFERENCES items);
		CREATE TRIGGER skipped AFTER INSERT OR UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION log();
		CREATE TRIGGER kept AFTER DELETE ON items FOR EACH ROW EXECUTE FUNCTION log(); ALTER TABLE items ENABLE ALWAYS TRIGGER kept`
	onEachVersion(t, schema, func(f *fixture) {
		if setup := f.skipTriggers(); strings.Contains(setup, "TRIGGER") {
			f.Fatalf("the setup changes a trigger: %s", setup)
		}
		row := func(id, parent string, n int64) connectors.Write {
			return f.create(fields{"id": value.Text(id), "parent": value.Text(parent), "room": value.Int(1), "n": value.Int(n)})
		}
		wantViolations := func(ws []connectors.Write, want ...int) {
			f.Helper()
			for i, r := range f.Write(f.Context(), ws) {
				if e, _ := errors.AsType[*connectors.Error](r.Err); (e != nil) != slices.Contains(want, i) || e != nil && !e.ForeignKey {
					f.Errorf("write %d: %v", i, r.Err)
				}
			}
		}
		wantViolations([]connectors.Write{row("2", "1", 1), row("1", "1", 1), row("3", "9", 1), row("4", "1", 9), row("100", "100", 9), row("5", "5", 1)}, 2, 3)
		f.exec("INSERT INTO loan VALUES (5)")
		wantViolations([]connectors.Write{update("2", fields{"n": value.Int(9)}), remove("1"), remove("5"), remove("100")}, 0, 1, 2)
		f.want("SELECT array_agg(id ORDER BY id) FROM items", "{1,2,5}")
		f.want("SELECT array_agg(name) FROM log", "{kept}")
	})
}

func TestCascadeRunsBesideSkippedTriggers(t *testing.T) {
	const schema = logWrites + itemsSchema + `; INSERT INTO items VALUES (1), (2), (3), (4);
		CREATE TABLE part (item bigint REFERENCES items ON DELETE CASCADE); INSERT INTO part VALUES (1), (2);`
	for name, c := range map[string]struct {
		change  string
		guarded bool
	}{
		"update trigger":     {"CREATE TRIGGER log AFTER UPDATE ON items FOR EACH ROW EXECUTE FUNCTION log()", false},
		"delete trigger":     {"CREATE TRIGGER log AFTER UPDATE OR DELETE ON items FOR EACH ROW WHEN (OLD.id > 0) EXECUTE FUNCTION log()", true},
		"constraint trigger": {"CREATE CONSTRAINT TRIGGER log AFTER UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION log()", true},
		"deferrable index":   {"ALTER TABLE items ADD UNIQUE (name) DEFERRABLE; CREATE TRIGGER log AFTER UPDATE ON items EXECUTE FUNCTION log()", true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 17, schema+c.change)
			f.scope.Cascades = []string{"part.item"}
			if setup := f.skipTriggers(); strings.Contains(setup, "entente.agent") != c.guarded {
				t.Fatalf("the setup is %s", setup)
			}
			for _, r := range f.Write(t.Context(), []connectors.Write{remove("1"), update("3", named("a")), remove("2"), update("4", named("b"))}) {
				must(t, r.Err)
			}
			f.want("SELECT (SELECT count(*) FROM part) + count(*) FROM log", "0")
			f.exec("UPDATE items SET qty = 1 WHERE id = 3")
			f.want("SELECT count(*) FROM log", "1")
		})
	}
}

func TestSwapInAnExpressionIndex(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+`; ALTER TABLE items ALTER name SET NOT NULL; CREATE UNIQUE INDEX ON items (lower(name)) WHERE qty >= 0;
		INSERT INTO items VALUES (1, 'Ann', 0), (2, 'Bob', 0)`)
	ws := []connectors.Write{update("1", named("bob")), update("2", named("ann"))}
	ws[0].Fields["qty"] = value.Int(1)
	for _, r := range f.Write(t.Context(), ws) {
		must(t, r.Err)
	}
	f.want("SELECT array_agg(name ORDER BY id) FROM items", "{bob,ann}")
}
