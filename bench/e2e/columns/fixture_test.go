//go:build servers && long

package columns_test

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "modernc.org/sqlite"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/mysql"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/connectors/sqlite"
)

// The servers are shared by all tests, which run one after another.
var (
	postgresServer *pgtest.Server
	mysqlServers   = map[mysqltest.Flavor]*mysqltest.Server{}
)

func TestMain(m *testing.M) {
	// A failure names its column and both values, so it needs no shrinking, which would be slow.
	if err := errors.Join(flag.Set("rapid.checks", "2"), flag.Set("rapid.shrinktime", "1ns"), flag.Set("rapid.nofailfile", "true")); err != nil {
		panic(err)
	}
	code := m.Run()
	if postgresServer != nil {
		postgresServer.Close()
	}
	for _, s := range mysqlServers {
		s.Close()
	}
	os.Exit(code)
}

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func must(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func mustStart(t *testing.T, err error) {
	t.Helper()
	if errors.Is(err, pgtest.ErrNotInstalled) || errors.Is(err, mysqltest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
}

// database has the table t.
type database struct {
	dialect sqlkit.Dialect
	db      *sql.DB // the application's
	system  rig.System
	scope   string // of its binding
}

// newDatabase runs schema in a new database. kind is postgres, mysql, mariadb or sqlite. MySQL's default zone
// is +08:00, and that of the others is UTC.
func newDatabase(t *testing.T, kind, schema string) *database {
	t.Helper()
	d := &database{dialect: dialectOf(kind), scope: "{table: t}"}
	var env connectors.Env
	var err error
	switch d.dialect {
	case sqlkit.Postgres:
		if postgresServer == nil {
			postgresServer, err = pgtest.Start(17, "timezone=UTC")
			mustStart(t, err)
		}
		created, createErr := postgresServer.NewDatabase(t.Context(), schema, "t")
		must(t, createErr)
		created.Close()
		env = created.Env()
		d.db, err = sql.Open("pgx", "postgres://postgres@"+postgresServer.Addr+"/"+created.Name+"?sslmode=disable&default_query_exec_mode=simple_protocol")
	case sqlkit.MySQL:
		flavor := mysqltest.Flavor(kind)
		if mysqlServers[flavor] == nil {
			server, err := mysqltest.Start(flavor, "default-time-zone=+08:00", "sql-mode=STRICT_ALL_TABLES", "character-set-server=utf8mb4")
			mustStart(t, err)
			mysqlServers[flavor] = server
		}
		created, err := mysqlServers[flavor].NewDatabase(t.Context(), schema, "t")
		must(t, err)
		env, d.db = created.Env(), created.Admin
	case sqlkit.SQLite:
		env.URL = "file://" + filepath.Join(t.TempDir(), "db")
		d.db, err = sql.Open("sqlite", env.URL+"?_pragma=busy_timeout(30000)&_pragma=journal_mode(wal)")
		must(t, err)
		d.exec(t, schema)
	}
	must(t, err)
	t.Cleanup(func() { _ = d.db.Close() })
	d.system = rig.System{Connector: string(d.dialect), URL: env.URL, Auth: env.Auth, Options: map[string]string{}, Poll: 100 * time.Millisecond}
	return d
}

func dialectOf(kind string) sqlkit.Dialect {
	if kind == "mariadb" {
		return sqlkit.MySQL
	}
	return sqlkit.Dialect(kind)
}

func (d *database) exec(t failer, statement string) {
	t.Helper()
	if _, err := d.db.ExecContext(context.Background(), statement); err != nil {
		t.Fatalf("%s: %v: %.3000s", d.dialect, err, statement)
	}
}

// rows returns the texts of a query's result. NULL is <null>.
func (d *database) rows(t failer, query string) (all [][]string) {
	t.Helper()
	rows, err := d.db.QueryContext(context.Background(), query)
	must(t, err)
	defer rows.Close()
	names, err := rows.Columns()
	must(t, err)
	for rows.Next() {
		cells, targets, texts := make([]sql.NullString, len(names)), make([]any, len(names)), make([]string, len(names))
		for i := range cells {
			targets[i] = &cells[i]
		}
		must(t, rows.Scan(targets...))
		for i, cell := range cells {
			if texts[i] = cell.String; !cell.Valid {
				texts[i] = "<null>"
			}
		}
		all = append(all, texts)
	}
	must(t, rows.Err())
	return all
}

// text returns a query's result with | between the columns and ; between the rows.
func (d *database) text(t failer, query string) string {
	t.Helper()
	var lines []string
	for _, row := range d.rows(t, query) {
		lines = append(lines, strings.Join(row, "|"))
	}
	return strings.Join(lines, ";")
}

// returns reports an error unless a query has the wanted text.
func (d *database) returns(t failer, query, want string) error {
	t.Helper()
	if got := d.text(t, query); got != want {
		return fmt.Errorf("%s: %s returns %q, want %q", d.dialect, query, got, want)
	}
	return nil
}

// columns returns the columns of the table as its connector describes them.
func (d *database) columns(t *testing.T) []*sqlkit.Column {
	t.Helper()
	spec := map[sqlkit.Dialect]connectors.Spec{sqlkit.Postgres: postgres.Spec(), sqlkit.MySQL: mysql.Spec(), sqlkit.SQLite: sqlite.Spec()}[d.dialect]
	settings, problems := options.Parse(spec.Options, d.system.Options)
	scope, scopeProblems := options.Parse(spec.Scope, map[string]string{"table": "t"})
	if len(problems)+len(scopeProblems) > 0 {
		t.Fatal(problems, scopeProblems)
	}
	conn, err := spec.Open(connectors.Env{Name: "db", URL: d.system.URL, Auth: d.system.Auth, Options: settings})
	must(t, err)
	defer conn.Close()
	object, err := conn.Object(connectors.ObjectConfig{Name: "t", Scope: scope})
	must(t, err)
	layout, err := object.(sqlkit.Describer).Describe(t.Context())
	must(t, err)
	return layout.Columns
}

// generatedFields returns the fields of the pact that shares all columns of d.
func (d *database) generatedFields(t *testing.T) map[string]string {
	t.Helper()
	fields := map[string]string{}
	for _, c := range d.columns(t) {
		if fields[c.Name] = c.ColumnType().Field(); c.NotNull && !c.HasDefault {
			fields[c.Name] += ", required: true"
		}
	}
	return fields
}

// pair is two databases whose agents run.
type pair struct {
	*rig.Rig
	a, b  *database
	stuck error // of the first wait that failed, after which rapid repeats the case
}

// connect starts the agents, with a pact that has the fields and the primary key id.
func connect(t *testing.T, a, b *database, fields map[string]string) *pair {
	t.Helper()
	text := "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: copy, version: 1}\nmembers: [a, b]\nrecord: row\nprimary_key: [id]\nfields:\n"
	body := "fields:\n"
	for name, definition := range fields {
		text, body = fmt.Sprintf("%s  %s: {%s}\n", text, name, definition), fmt.Sprintf("%s  %s: %[2]s\n", body, name)
	}
	p, findings := pactfile.Load("pact.yaml", []byte(text))
	if p == nil {
		t.Fatal(findings)
	}
	systems := []rig.System{a.system, b.system}
	for i, d := range []*database{a, b} {
		systems[i].BindingFile = fmt.Sprintf("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: t}\npact: copy@1\nsystem: {name: t, connection: %s, scope: %s}\n%s",
			systems[i].Connector, d.scope, body)
	}
	r, err := rig.StartPact(t.Context(), t.TempDir(), slog.New(slog.DiscardHandler), p, systems)
	must(t, err)
	t.Cleanup(func() { must(t, r.Close()) })
	return &pair{Rig: r, a: a, b: b}
}

// await waits until a query has the wanted result, and then until the agents have no work and no holds.
func (p *pair) await(t failer, d *database, query, want string) {
	t.Helper()
	p.eventually(t, func() error { return errors.Join(d.returns(t, query, want), p.CheckIdle()) })
}

func (p *pair) eventually(t failer, check func() error) {
	t.Helper()
	if p.stuck == nil {
		ctx, cancel := context.WithTimeout(context.Background(), 40*time.Second)
		defer cancel()
		p.stuck = rig.Await(ctx, check)
	}
	must(t, p.stuck)
}
