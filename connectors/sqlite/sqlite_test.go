package sqlite_test

import (
	"cmp"
	"context"
	"database/sql"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/sqlite"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

type fields = sqltest.Fields

// newDatabase returns another program's connection to a new database, and the connector's settings.
func newDatabase(t *testing.T, schema string) (*sql.DB, connectors.Env) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "my shop.db")
	db, err := sql.Open("sqlite", path+"?_pragma=busy_timeout(60000)&_pragma=synchronous(0)")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	if _, err := db.ExecContext(t.Context(), "PRAGMA journal_mode = WAL;"+schema); err != nil {
		t.Fatal(err)
	}
	address := url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(path), "/")}
	return db, connectors.Env{Name: "db", URL: address.String(), State: &connectors.MemoryState{}}
}

func openTable(t *testing.T, db *sql.DB, env connectors.Env, scope sqlite.Scope) *sqltest.Table {
	t.Helper()
	table := &sqltest.Table{T: t}
	table.Exec = func(statement string) {
		t.Helper()
		_, err := db.ExecContext(t.Context(), statement)
		table.Must(err)
	}
	conn, err := sqlite.Spec().Open(env)
	table.Must(err)
	t.Cleanup(func() { _ = conn.Close() })
	scope.Table = cmp.Or(scope.Table, "items")
	o, err := conn.Object(connectors.ObjectConfig{Name: "items", Scope: scope})
	table.Must(err)
	table.Object = o.(sqltest.Object)
	return table
}

func newTable(t *testing.T, schema string, scope sqlite.Scope) *sqltest.Table {
	t.Helper()
	db, env := newDatabase(t, schema)
	return openTable(t, db, env, scope)
}

func TestConformance(t *testing.T) {
	const columns = " (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT NOT NULL, body TEXT, stock INT, tenant TEXT NOT NULL DEFAULT 'ours');"
	db, env := newDatabase(t, "CREATE TABLE items"+columns+"CREATE TABLE others"+columns+"INSERT INTO sqlite_sequence VALUES ('others', 1000000)")
	users := sqltest.Users(db)
	conformance.Run(t, conformance.Driver{
		Spec: sqlite.Spec(), Fields: conformance.Fields{Text: "title", Long: "body", Number: "stock"},
		Scope: conformance.Scope{
			Env: env, Users: users,
			Object: connectors.ObjectConfig{Name: "items", Scope: sqlite.Scope{Table: "items", Filter: "tenant = 'ours'", Counters: []string{"stock"}}},
			Other:  &connectors.ObjectConfig{Name: "others", Scope: sqlite.Scope{Table: "others"}},
			Outside: func(ctx context.Context) (connectors.Key, error) {
				return users.Create(ctx, fields{"title": value.Text("outside"), "tenant": value.Text("theirs")})
			},
		},
	})
}

func TestRelatedTables(t *testing.T) {
	schema := strings.Join(sqltest.Schema("INTEGER PRIMARY KEY AUTOINCREMENT"), ";")
	sqltest.Run(newTable(t, schema, sqlite.Scope{Children: sqltest.Children(), Counters: []string{"stock"}}))
}

// The write of a trial may begin before one of the agent, wait for the lock, and commit after it.
func TestWriteOfATrialIsNoRestore(t *testing.T) {
	db, env := newDatabase(t, "CREATE TABLE items (id INTEGER PRIMARY KEY, title TEXT)")
	agent := openTable(t, db, env, sqlite.Scope{})
	env.State, env.Now = &connectors.MemoryState{}, func() time.Time { return time.Now().Add(-time.Minute) }
	trial := openTable(t, db, env, sqlite.Scope{})
	w := connectors.Write{Kind: connectors.WriteCreate, Fields: fields{"title": value.Text("new")}}
	agent.Must(connectors.WriteOne(t.Context(), agent, w).Err)
	w.Trial = true
	trial.Must(connectors.WriteOne(t.Context(), trial, w).Err)
	if restored, err := agent.Object.(*sqltable.Table).FindRollback(t.Context(), false); restored != nil || err != nil {
		t.Errorf("FindRollback returns %v, %v", restored, err)
	}
}

// The newest table gets its place in the schema again, and the dump spells its name without the quotes of the rename.
func TestDumpReplacesAMigratedTable(t *testing.T) {
	const columns = " (id INTEGER PRIMARY KEY, title TEXT, cents BIGINT);"
	items := newTable(t, "CREATE TABLE items (id INTEGER PRIMARY KEY, title TEXT); CREATE TABLE others (id)", sqlite.Scope{})
	items.Must(connectors.WriteOne(t.Context(), items, connectors.Write{Kind: connectors.WriteCreate, Fields: fields{"title": value.Text("new")}}).Err)
	isReplacedBy := func(statements string) bool {
		items.Exec(statements)
		table := items.Object.(*sqltable.Table)
		_, err := table.Reload(t.Context())
		items.Must(err)
		r, err := table.FindRollback(t.Context(), false)
		items.Must(err)
		return r != nil && r.Replaced
	}
	if isReplacedBy("SELECT 1") || isReplacedBy("CREATE TABLE next"+columns+"DROP TABLE items; ALTER TABLE next RENAME TO items") {
		t.Error("the migration counts as a replacement")
	}
	if isReplacedBy("ALTER TABLE others ADD note TEXT") {
		t.Error("the migration of another table counts as a replacement")
	}
	if !isReplacedBy("DROP TABLE items; CREATE TABLE items" + columns) {
		t.Error("the dump does not count as a replacement")
	}
}

func TestColumnTypes(t *testing.T) {
	f := newTable(t, `CREATE TABLE items (id TEXT PRIMARY KEY, b BOOLEAN, d DATE, at DATETIME, j JSON, raw BLOB, price DECIMAL(10,2), exact DECIMAL_TEXT, n INT);
		INSERT INTO items VALUES ('a', 1, '2026-03-01', '2026-03-01T12:00:00.5+02:00', '{"a": [1]}', x'00ff', 19.99, '12345678901234567890.123', 7),
			(NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL)`, sqlite.Scope{})
	price, _ := value.ParseDecimal("19.99")
	exact, _ := value.ParseDecimal("12345678901234567890.123")
	at := time.Date(2026, 3, 1, 10, 0, 0, 5e8, time.UTC)
	want := fields{
		"id": value.Text("a"), "b": value.Bool(true), "d": value.Date(at),
		"at": literal.New(literal.Instant, "2026-03-01T12:00:00.5+02:00"), "j": literal.New(literal.JSON, `{"a": [1]}`),
		"raw": value.Bytes([]byte{0, 255}), "price": price, "exact": exact, "n": value.Int(7),
	}
	if items, _ := f.AwaitRow("a"); len(items) != 1 || !value.Map(items[0].Record.Fields).Equal(value.Map(want)) {
		t.Errorf("listed %d rows, the first with %v", len(items), items[0].Record.Fields)
	}
	want["id"] = value.Text("b")
	f.Must(f.Do(sqltest.Create(want)).Err)
	if got := f.Get("b").Fields; !value.Map(got).Equal(value.Map(want)) {
		t.Errorf("the copy is %v", got)
	}
	f.WantError(f.Do(sqltest.Update("a", fields{"price": exact})).Err, connectors.ClassInvalid, "price", "would round")
	f.WantError(f.Do(sqltest.Update("a", fields{"n": value.Text("SECRET")})).Err, connectors.ClassInvalid, "n", "not valid")
	f.WantError(f.Do(sqltest.Update("a", fields{"id": value.Text("c")})).Err, connectors.ClassInvalid, "id", "cannot be changed")
}

func TestDeferredForeignKey(t *testing.T) {
	f := newTable(t, `CREATE TABLE items (id INT PRIMARY KEY, parent INT REFERENCES items DEFERRABLE INITIALLY DEFERRED)`, sqlite.Scope{})
	results := f.Write(t.Context(), []connectors.Write{
		sqltest.Create(fields{"id": value.Int(1)}), sqltest.Create(fields{"id": value.Int(2), "parent": value.Text("9")}),
	})
	f.Must(results[0].Err)
	f.WantError(results[1].Err, connectors.ClassInvalid, "parent", "foreign key")
}

func TestPolling(t *testing.T) {
	f := newTable(t, `CREATE TABLE items (a INT, b TEXT, name TEXT, PRIMARY KEY (a, b));
		WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 1099) INSERT INTO items SELECT i / 7, i % 7, 'old' FROM n`, sqlite.Scope{})
	if items, _ := f.AwaitRow("0,0"); len(items) != 1100 {
		t.Errorf("the first pass listed %d of 1100 rows", len(items))
	}
	// The row returns to the state that the last pass saw, but the agent knows another.
	f.Must(f.Do(sqltest.Update("150,3", fields{"name": value.Text("new")})).Err)
	f.Exec("UPDATE items SET name = 'old'")
	if items, _ := f.AwaitRow("150,3"); len(items) != 1 {
		t.Errorf("listed %d rows for one change", len(items))
	}

	f.Exec("DELETE FROM items; INSERT INTO items VALUES (999, 'x', 'only')")
	if items, _ := f.AwaitRow("999,x"); len(items) != 1 {
		t.Errorf("an emptied table yielded %d items", len(items))
	}
	f.Exec("ALTER TABLE items ADD color TEXT DEFAULT 'red'")
	if items, _ := f.AwaitRow("999,x"); items[0].Record.Fields["color"].AsText() != "red" {
		t.Errorf("after ADD COLUMN: %+v", items[0].Record)
	}
}

func TestCheck(t *testing.T) {
	db, env := newDatabase(t, "CREATE TABLE items (id INTEGER PRIMARY KEY, sku TEXT NOT NULL UNIQUE); INSERT INTO items VALUES (1, 'a')")
	f := openTable(t, db, env, sqlite.Scope{})
	f.WantError(f.Check(t.Context()), connectors.ClassUnavailable, "", "AUTOINCREMENT")
	f = openTable(t, db, env, sqlite.Scope{Key: []string{"sku"}, Filter: "color = 1"})
	f.WantError(f.Check(t.Context()), connectors.ClassInvalid, "scope.filter", "no such column")

	f = openTable(t, db, env, sqlite.Scope{Key: []string{"sku"}})
	f.Must(f.Check(t.Context()))
	f.Exec("ALTER TABLE items RENAME sku TO code")
	openTable(t, db, env, sqlite.Scope{Key: []string{"code"}}).AwaitRow("a")
	f = openTable(t, db, env, sqlite.Scope{StableKeys: true})
	f.WantError(f.Check(t.Context()), connectors.ClassUnavailable, "", "the key changed from (code) to (id)")

	env.URL += ".missing"
	f = openTable(t, db, env, sqlite.Scope{})
	f.WantError(f.Check(t.Context()), connectors.ClassUnavailable, "", "check the system's address")
}

func TestPollLeavesDeletesToAbsent(t *testing.T) {
	table := newTable(t, "CREATE TABLE items (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO items VALUES (1), (2)", sqlite.Scope{})
	table.AwaitRow("1")
	table.Exec("DELETE FROM items WHERE id = 1")
	page, err := table.Changes(t.Context(), connectors.Query{Cursor: table.Cursor})
	table.Must(err)
	if len(page.Items) > 0 || !page.UnlistedDeletes {
		t.Errorf("listed %+v, want only UnlistedDeletes", page)
	}
}

// A page keeps every other call waiting for the only connection, including the transfer of its own large values.
func TestPagesOfLargeRowsAreShort(t *testing.T) {
	const rows = 7
	f := newTable(t, `CREATE TABLE items (id INTEGER PRIMARY KEY AUTOINCREMENT, data BLOB);
		INSERT INTO items (data) SELECT zeroblob(1000000) FROM json_each('[1, 2, 3, 4, 5, 6, 7]')`, sqlite.Scope{})
	listed := 0
	for page := (connectors.Page{More: true}); page.More; listed += len(page.Items) {
		var err error
		page, err = f.Changes(t.Context(), connectors.Query{Cursor: page.Next, KeysOnly: true})
		f.Must(err)
		if len(page.Items) > rows/2 {
			t.Errorf("a page has %d rows of 1 MB", len(page.Items))
		}
	}
	if listed != rows {
		t.Errorf("listed %d rows, want %d", listed, rows)
	}
}
