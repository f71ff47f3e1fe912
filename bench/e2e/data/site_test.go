//go:build servers

package data_test

import (
	"bytes"
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "modernc.org/sqlite"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// The kinds of databases, which are also the names of their connectors.
const (
	postgres = "postgres"
	mysql    = "mysql"
	sqlite   = "sqlite"
)

// postgres17 makes newSite start a site of the kind postgres with that version, instead of 15.
const postgres17 = "postgres17"

const password = "choose-one"

// site is a database or a CRM, with its agent. Its name is also that of its connection.
type site struct {
	t            testing.TB
	name, kind   string
	db           *sql.DB  // the application's, in which names are quoted with "
	flags        []string // of sync connect
	secret       string
	postgres     *pgtest.Server
	mysql        *mysqltest.Server
	file         string      // of SQLite
	hasBothSides bool        // its agent also has the other site
	client       []string    // the administrator's command, which reads SQL; nil for SQLite
	agent        *rig.Server // of "entente up"; two sites of one company have the same
}

func must(t testing.TB, err error) {
	t.Helper()
	if errors.Is(err, pgtest.ErrNotInstalled) || errors.Is(err, mysqltest.ErrNotInstalled) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// newSite starts a server with an empty database, and an account for the agent that has only what
// bench/e2e/legacy/testdata/share-a-database.md gives it.
func newSite(t testing.TB, name, kind string, postgresSettings ...string) *site {
	t.Helper()
	s := &site{t: t, name: name, kind: kind, secret: password}
	var err error
	switch kind {
	case postgres, postgres17:
		s.kind = postgres
		server, startErr := pgtest.Start(map[string]int{postgres: 15, postgres17: 17}[kind], append(postgresSettings, "max_replication_slots=10", "max_wal_senders=10")...) // the server's defaults
		must(t, startErr)
		s.postgres = server
		t.Cleanup(server.Close)
		must(t, server.Exec(t.Context(), "CREATE DATABASE shop", "CREATE ROLE entente LOGIN PASSWORD '"+password+"'"))
		admin := "postgres://postgres@" + server.Addr + "/shop?sslmode=disable"
		s.flags = []string{"--url", "postgres://" + server.Addr + "/shop?sslmode=disable", "--username", "entente"}
		s.client = []string{server.Program("psql"), "-q", "-v", "ON_ERROR_STOP=1", admin}
		s.db, err = sql.Open("pgx", admin+"&timezone=UTC&default_query_exec_mode=simple_protocol")
	case mysql:
		server, startErr := mysqltest.Start(mysqltest.MySQL)
		must(t, startErr)
		s.mysql = server
		t.Cleanup(server.Close)
		must(t, server.Exec(t.Context(), "CREATE DATABASE shop; CREATE USER entente IDENTIFIED BY '"+password+"'; GRANT SELECT, TRIGGER ON shop.* TO entente"))
		host, port, _ := net.SplitHostPort(server.Addr)
		s.flags = []string{"--url", "mysql://" + server.Addr + "/shop?sslmode=disable", "--username", "entente"}
		s.client = []string{
			filepath.Join(rig.ToolsDir(), "..", "servers", "mysql", "bin", "mysql"),
			"--no-defaults", "--default-character-set=utf8mb4", "-h", host, "-P", port, "-u", "root", "shop",
		}
		s.db, err = sql.Open("mysql", "root@tcp("+server.Addr+")/shop?multiStatements=true&interpolateParams=true&sql_mode='ANSI_QUOTES,TRADITIONAL'&time_zone='%2B00:00'")
	case sqlite:
		s.file = filepath.Join(t.TempDir(), name+".db")
		s.db, err = sql.Open("sqlite", "file://"+s.file+"?_pragma=busy_timeout(30000)&_pragma=foreign_keys(1)&_pragma=journal_mode(wal)&_txlock=immediate")
	}
	must(t, err)
	must(t, s.db.PingContext(t.Context()))
	s.db.SetMaxIdleConns(0) // like an application that was restarted after the setup
	t.Cleanup(func() { _ = s.db.Close() })
	return s
}

// administer runs a script as the database's administrator.
func (s *site) administer(script string) {
	s.t.Helper()
	if s.client == nil {
		s.exec(script)
		return
	}
	cmd := exec.CommandContext(s.t.Context(), s.client[0], s.client[1:]...)
	cmd.Stdin = strings.NewReader(script)
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("site %s: %v: %s\n%.20000s", s.name, err, out, script)
	}
}

func (s *site) exec(statements string) {
	s.t.Helper()
	if _, err := s.db.ExecContext(s.t.Context(), statements); err != nil {
		s.t.Fatalf("site %s: %.300s: %v", s.name, statements, err)
	}
}

// entente runs a command in the agent's directory, logs what it reports, and returns its standard output.
func (s *site) entente(args ...string) string {
	s.t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(s.t.Context(), s.agent.Command[0], args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.agent.Dir, &stdout, &stderr
	err := cmd.Run()
	if err != nil || *transcript {
		s.t.Logf("%s$ entente %s\n%s%s", s.name, strings.Join(args, " "), &stderr, &stdout)
	}
	must(s.t, err)
	return stdout.String()
}

// report returns the output of a command whose exit code depends on the agent's health.
func (s *site) report(args ...string) string {
	out, _ := s.agent.Try(args...)
	return out
}

// install runs "entente up" for the first time, and connects the systems of s and of the company's other sites.
func (s *site) install(others ...*site) {
	s.t.Helper()
	s.agent = rig.Up(s.t, rig.Binary(s.t), "--site", s.name)
	for _, one := range append([]*site{s}, others...) {
		if one.agent = s.agent; one.kind == sqlite {
			s.entente("sync", "connect", one.file)
			continue
		}
		secret := filepath.Join(s.t.TempDir(), "secret")
		rig.WriteFile(s.t, secret, one.secret)
		s.entente(append([]string{"sync", "connect", one.name, "--connector", one.kind, "--secret-file", secret}, one.flags...)...)
	}
}

// setup copies the tables or objects in scope, such as ":orders" or "" for all, from a to b.
type setup func(a, b *site, scope string)

// asPartners is the setup of bench/e2e/legacy/testdata/share-a-database.md.
func asPartners(a, b *site, scope string) {
	a.t.Helper()
	a.install()
	b.install()
	a.entente("config", "init", "--from", a.name+scope, "--new-pact", "shop.yaml", "--partner", b.name)
	if a.db != nil {
		a.administer(a.entente("config", "prepare", "--from", a.name, "--pact", "shop.yaml"))
	}
	b.entente("sync", "accept", rig.InvitationCode(a.entente("sync", "invite", b.name, "--pact", "shop.yaml")), "--yes")
	b.administer(b.entente("config", "prepare", "--from", b.name, "--pact", "shop"))
	b.entente("config", "init", "--from", b.name, "--pact", "shop")
}

// onOneAgent is the setup of docs/manual/05-databases.md for production.
func onOneAgent(a, b *site, scope string) {
	a.t.Helper()
	a.install(b)
	a.hasBothSides = true
	if a.db == nil { // a CRM would otherwise sync its tickets
		createSync(a, b, a.name+scope, b.name, "--kind", "fields", "--existing", "copy")
		return
	}
	createSync(a, b, a.name+scope, b.name)
}

var neededStatements = regexp.MustCompile(`(?s)-- (\w+) needs these statements:\n(.*?;\n)\n`)

// createSync runs "entente sync create", lets the administrators run the statements that it prints, and runs it again,
// which must start the sync. It returns the statements by site, and the output of both runs.
func createSync(a, b *site, args ...string) (statements map[string]string, output string) {
	a.t.Helper()
	args, statements = append([]string{"sync", "create", "--name", "shop"}, args...), map[string]string{}
	output, err := a.agent.Try(args...)
	if err == nil {
		return statements, output
	}
	for _, m := range neededStatements.FindAllStringSubmatch(output, -1) {
		statements[m[1]] = m[2]
		map[string]*site{a.name: a, b.name: b}[m[1]].administer(m[2])
	}
	return statements, output + a.agent.Entente(args...)
}

// agentsOf returns one site for each agent of a and b.
func agentsOf(a, b *site) []*site {
	if a.agent == b.agent {
		return []*site{a}
	}
	return []*site{a, b}
}

var linkedCount = regexp.MustCompile(`"linked": *(\d+)`)

// awaitLinked waits until the agent has linked the given number of rows.
func (s *site) awaitLinked(rows int) {
	s.t.Helper()
	began := time.Now()
	for linked, progress := 0, began; linked != rows; time.Sleep(time.Second) {
		now := 0
		for _, match := range linkedCount.FindAllStringSubmatch(s.report("status", "--json"), -1) {
			n, _ := strconv.Atoi(match[1])
			now += n
		}
		if now != linked {
			linked, progress = now, time.Now()
		}
		if time.Since(progress) > patience {
			s.t.Fatalf("site %s has linked %d of %d rows\n%.6000s", s.name, linked, rows, s.reportHolds()+s.report("status", "--details"))
		}
	}
	s.t.Logf("site %s has linked %d rows, after %.0f s", s.name, rows, time.Since(began).Seconds())
}

// query returns the result of a statement. A nil cell is NULL.
func (s *site) query(format string, args ...any) (all [][]*string) {
	s.t.Helper()
	statement := fmt.Sprintf(format, args...)
	rows, err := s.db.QueryContext(s.t.Context(), statement)
	if err != nil {
		s.t.Fatalf("site %s: %s: %v", s.name, statement, err)
	}
	defer rows.Close()
	columns, err := rows.Columns()
	for err == nil && rows.Next() {
		row, targets := make([]*string, len(columns)), make([]any, len(columns))
		for i := range row {
			targets[i] = &row[i]
		}
		err, all = rows.Scan(targets...), append(all, row)
	}
	must(s.t, cmp.Or(err, rows.Err()))
	return all
}

// reportHolds returns the changes that wait in the inbox, including those that need no action yet.
func (s *site) reportHolds() string {
	return s.report("inbox", "--all", "--kind=change,approval", "-o=wide")
}
