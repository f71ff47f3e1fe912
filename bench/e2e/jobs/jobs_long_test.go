//go:build long

package jobs

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

const password = "choose-one"

func init() {
	for product, start := range map[string]func(*testing.T) *day.Company{"redmine": day.RealRedmine, "gitea": day.RealGitea} {
		starters[product] = func(t *testing.T, agent *rig.Server, name string) *side {
			return connectCompany(t, agent, name, start(t))
		}
	}
	starters["postgres"], starters["mysql"], starters["caldav"] = startPostgres, startMySQL, startCalendar
}

func TestEveryJob(t *testing.T) {
	for _, c := range allCases() {
		t.Run(c.String(), c.run)
	}
}

func connectServer(t *testing.T, agent *rig.Server, name, connector, url, username, secret string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "secret")
	rig.WriteFile(t, file, secret)
	agent.Entente("sync", "connect", name, "--connector", connector, "--url", url, "--username", username, "--secret-file", file)
}

func startPostgres(t *testing.T, agent *rig.Server, name string) *side {
	t.Helper()
	server, err := pgtest.Start(15, "max_slot_wal_keep_size=20GB")
	rig.Must(t, err)
	t.Cleanup(server.Close)
	rig.Must(t, server.Exec(t.Context(), "CREATE ROLE entente LOGIN REPLICATION PASSWORD '"+password+"'", "CREATE DATABASE app OWNER entente",
		"ALTER ROLE entente SET search_path = public"))
	address := server.Addr + "/app?sslmode=disable"
	connectServer(t, agent, name, "postgres", "postgres://"+address, "entente", password)
	d := openDatabase(t, "pgx", "postgres://entente:"+password+"@"+address+"&default_query_exec_mode=simple_protocol")
	d.listTables = `SELECT tablename FROM pg_tables WHERE schemaname = 'public' AND tablename NOT LIKE '%entente%'`
	return &side{system: d, name: name}
}

func startMySQL(t *testing.T, agent *rig.Server, name string) *side {
	t.Helper()
	server, err := mysqltest.Start(mysqltest.MySQL)
	rig.Must(t, err)
	t.Cleanup(server.Close)
	rig.Must(t, server.Exec(t.Context(), "CREATE DATABASE app; CREATE USER entente IDENTIFIED BY '"+password+"'; GRANT ALL ON *.* TO entente WITH GRANT OPTION"))
	connectServer(t, agent, name, "mysql", "mysql://"+server.Addr+"/app?sslmode=disable", "entente", password)
	d := openDatabase(t, "mysql", "root@tcp("+server.Addr+")/app?sql_mode='ANSI_QUOTES,TRADITIONAL'")
	d.listTables = `SELECT table_name FROM information_schema.tables WHERE table_schema = 'app' AND table_name NOT LIKE '%entente%'`
	return &side{system: d, name: name}
}

type calendar struct{ *caldavtest.Calendar }

func startCalendar(t *testing.T, agent *rig.Server, name string) *side {
	t.Helper()
	c := caldavtest.Radicale(t).NewCalendar("office")
	connectServer(t, agent, name, "caldav", c.URL, c.Username, c.Password)
	return &side{system: calendar{c}, name: name}
}

func (c calendar) add(_, mark string) {
	uid := fmt.Sprintf("%x", mark) // only the title has the mark
	c.Put(uid+".ics", caldavtest.Event(uid, "SUMMARY:"+mark, "DTEND:20270104T100000Z"))
}

func (c calendar) contents(string) string { return fmt.Sprint(slices.Sorted(maps.Values(c.Entries()))) }
