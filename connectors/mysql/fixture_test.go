//go:build servers

package mysql_test

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/mysql"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/crdt/value"
)

// servers are shared by the tests, which run one at a time.
var servers = map[mysqltest.Flavor]*mysqltest.Server{}

func TestMain(m *testing.M) {
	code := m.Run()
	for _, s := range servers {
		s.Close()
	}
	os.Exit(code)
}

// server returns a server whose defaults differ from what the connector needs.
func server(t *testing.T, flavor mysqltest.Flavor) *mysqltest.Server {
	t.Helper()
	if servers[flavor] == nil {
		s, err := mysqltest.Start(flavor, "default-time-zone=+05:30", "sql-mode=", "log-slave-updates=0")
		if errors.Is(err, mysqltest.ErrNotInstalled) {
			t.Skip(err)
		}
		if err != nil {
			t.Fatal(err)
		}
		servers[flavor] = s
	}
	return servers[flavor]
}

type fields = sqltest.Fields

const itemsSchema = "CREATE TABLE items (id bigint AUTO_INCREMENT PRIMARY KEY, name varchar(20), qty int)"

// fixture is a database with a table named items, and an object for that table.
type fixture struct {
	*sqltest.Table
	db    *mysqltest.Database
	mode  string
	env   connectors.Env
	scope mysql.Scope
	conn  connectors.Connection
}

var (
	bothModes  = []string{mysql.ModeBinlog, mysql.ModePoll}
	binlogMode = []string{mysql.ModeBinlog}
)

// onEachServer runs test in each mode on MySQL and MariaDB. The user may write all tables of the schema.
func onEachServer(t *testing.T, modes []string, schema string, test func(*fixture)) {
	var tables []string
	for _, m := range regexp.MustCompile("CREATE TABLE `?([^` ]+)").FindAllStringSubmatch(schema, -1) {
		tables = append(tables, m[1])
	}
	for _, flavor := range []mysqltest.Flavor{mysqltest.MySQL, mysqltest.MariaDB} {
		for _, mode := range modes {
			t.Run(string(flavor)+"-"+mode, func(t *testing.T) {
				f := &fixture{Table: &sqltest.Table{T: t}, mode: mode, scope: mysql.Scope{Table: tables[0]}}
				var err error
				f.db, err = server(t, flavor).NewDatabase(t.Context(), schema, tables...)
				f.Must(err)
				f.env = f.db.Env()
				f.env.Options, f.env.State = mysql.Options{Mode: mode}, &connectors.MemoryState{}
				f.Exec = func(statements string) {
					t.Helper()
					_, err := f.db.Admin.ExecContext(t.Context(), strings.ReplaceAll(statements, "$USER", f.db.Name))
					f.Must(err)
				}
				if mode == mysql.ModePoll {
					f.Exec("REVOKE REPLICATION SLAVE, REPLICATION CLIENT ON *.* FROM $USER")
				}
				f.reopen()
				t.Cleanup(func() {
					_ = f.conn.Close()
					f.db.Close()
				})
				test(f)
			})
		}
	}
}

// reopen applies f.env and f.scope, as a restart of the agent does.
func (f *fixture) reopen() {
	f.Helper()
	if f.conn != nil {
		f.Must(f.conn.Close())
	}
	var err error
	f.conn, err = mysql.Spec().Open(f.env)
	f.Must(err)
	o, err := f.conn.Object(connectors.ObjectConfig{Name: "items", Scope: f.scope})
	f.Must(err)
	f.Object = o.(sqltest.Object)
}

func (f *fixture) isMySQL() bool { return f.db.Server.Flavor == mysqltest.MySQL }

// want checks the result of a query with one value.
func (f *fixture) want(query, want string) {
	f.Helper()
	var got string
	f.Must(f.db.Admin.QueryRowContext(f.Context(), "SELECT coalesce(("+query+"), 'NULL')").Scan(&got))
	if got != want {
		f.Errorf("%s = %s, want %s", query, got, want)
	}
}

// awaitStreams waits until the server has the given number of sessions that send the user its binary log.
func (f *fixture) awaitStreams(want int) {
	f.Helper()
	const streams = "SELECT count(*) FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%' AND USER = DATABASE()"
	for n, deadline := -1, time.Now().Add(time.Minute); n != want; time.Sleep(10 * time.Millisecond) {
		if f.Must(f.db.Admin.QueryRowContext(f.Context(), streams).Scan(&n)); time.Now().After(deadline) {
			f.Fatalf("%d streams, want %d", n, want)
		}
	}
}

// tombstones returns the keys that are listed as deleted.
func tombstones(items []connectors.Item) (keys []connectors.Key) {
	for _, item := range items {
		if item.Deleted != nil {
			keys = append(keys, item.Key)
		}
	}
	return keys
}

func named(name string) fields { return fields{"name": value.Text(name)} }
