//go:build servers

package data_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// newManagedSite returns a PostgreSQL database as a provider offers it. Its administrator owns the database but is no superuser, the
// agent's role has REPLICATION, and the WAL of a slot is unlimited.
func newManagedSite(t *testing.T, name string) *site {
	s := newSite(t, name, postgres, "max_slot_wal_keep_size=-1")
	s.exec("CREATE ROLE owner LOGIN PASSWORD '" + password + "'; ALTER DATABASE shop OWNER TO owner; ALTER ROLE entente REPLICATION; GRANT entente TO owner")
	address := &s.client[len(s.client)-1]
	*address = strings.Replace(*address, "postgres@", "owner:"+password+"@", 1)
	return s
}

// fail runs a command that must fail, and returns its output.
func (s *site) fail(args ...string) string {
	s.t.Helper()
	output, err := s.agent.Try(args...)
	if err == nil {
		s.t.Fatalf("entente %s has succeeded:\n%s", strings.Join(args, " "), output)
	}
	if *transcript {
		s.t.Logf("%s$ entente %s\n%s", s.name, strings.Join(args, " "), output)
	}
	return output
}

func TestManagedDatabaseNeedsNoSuperuser(t *testing.T) {
	t.Parallel()
	a, b := newManagedSite(t, "acme"), newManagedSite(t, "globex")
	const stamped = `CREATE TABLE stamped (id serial PRIMARY KEY, v text, updated_at timestamptz NOT NULL DEFAULT now());
		CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.updated_at = clock_timestamp(); RETURN NEW; END';
		CREATE TRIGGER touch BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION touch();`
	a.administer(stamped + `INSERT INTO stamped (v) VALUES ('a'), ('b'); CREATE EXTENSION "uuid-ossp";
		CREATE FUNCTION next_code() RETURNS text LANGUAGE sql AS 'SELECT ''x''';
		CREATE TABLE plain (id uuid PRIMARY KEY DEFAULT uuid_generate_v1(), due date NOT NULL DEFAULT current_date + 30, code text DEFAULT next_code());
		INSERT INTO plain DEFAULT VALUES`)
	b.administer(stamped)
	a.install(b)
	tables := a.tables()
	statements, output := createSync(a, b, a.name, b.name)
	if *transcript {
		t.Log(output)
	}
	wantNoText(t, statements[a.name]+statements[b.name], "session_replication_role", "ALTER SYSTEM")
	wantText(t, output, "max_slot_wal_keep_size is unlimited", "parameter group", "database flags", "Mode to poll",
		"globex: plain.code: ", "pg_dump --schema-only")
	awaitEqual(t, "first load", tables, a, b)

	a.exec("UPDATE stamped SET v = 'c' WHERE id = 1")
	b.exec("UPDATE stamped SET v = 'd' WHERE id = 2; INSERT INTO plain DEFAULT VALUES")
	awaitEqual(t, "edits on both sides", tables, a, b)
	if n := a.count("stamped WHERE updated_at > (SELECT updated_at FROM stamped WHERE id = 1)"); n != 1 || a.count("plain WHERE due > current_date + 28") != 2 {
		t.Errorf("the trigger has not run for the application, or a default is lost: %v", a.cells(tables[1], false))
	}
	a.agent.CheckInSync()
	wantText(t, a.entente("doctor"), "max_slot_wal_keep_size is unlimited", " 0 failed")
}

func TestStatementThatNobodyMayRunCanBeSkipped(t *testing.T) {
	t.Parallel()
	a, b := newManagedSite(t, "acme"), newSite(t, "globex", sqlite)
	a.administer(`CREATE TABLE store (id int PRIMARY KEY, manager int NOT NULL); CREATE TABLE staff (id int PRIMARY KEY, store int NOT NULL REFERENCES store);
		ALTER TABLE store ADD FOREIGN KEY (manager) REFERENCES staff DEFERRABLE`)
	a.install(b)
	create := []string{"sync", "create", a.name, b.name}
	output := a.fail(create...)
	wantNoText(t, output, "--skip-statements")
	const grant = `GRANT SET ON PARAMETER session_replication_role TO "entente";`
	for _, m := range neededStatements.FindAllStringSubmatch(output, -1) {
		map[string]*site{a.name: a, b.name: b}[m[1]].administer(strings.Replace(m[2], grant, "", 1))
	}
	wantText(t, a.fail(create...), grant, "cycle of NOT NULL foreign keys", "--skip-statements")
	wantText(t, a.fail(append(create, "--yes")...), "permission denied", "--skip-statements")
	wantText(t, a.entente(append(create, "--skip-statements")...), "started")
}

func TestPoolerIsFoundByTheSetup(t *testing.T) {
	t.Parallel()
	const noStream, sharedSessions = "logical replication", "session mode"
	for name, c := range map[string]struct {
		settings []string
		refusal  string
	}{
		"session":           {[]string{"pool_mode=session"}, noStream},
		"ignored parameter": {[]string{"pool_mode=session", "ignore_startup_parameters=replication"}, noStream},
		"transaction":       {[]string{"pool_mode=transaction"}, sharedSessions},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", postgres), newSite(t, "globex", sqlite)
			a.administer("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'); ALTER ROLE entente REPLICATION")
			address, err := url.Parse(a.flags[1])
			must(t, err)
			pooler, err := pgtest.StartPooler(address.Host, "entente", password, c.settings...)
			must(t, err)
			t.Cleanup(pooler.Close)
			address.Host = pooler.Addr
			b.install()
			a.agent = b.agent
			a.agent.Write("secret", password)
			connect := []string{"sync", "connect", a.name, "--connector", postgres, "--url", address.String(), "--username", "entente", "--secret-file", "secret"}
			poll := append(connect, "--set", "options.mode=poll")
			wantText(t, a.fail(connect...), c.refusal, "connect directly", "options.mode=poll")
			if c.refusal == sharedSessions {
				wantText(t, a.fail(poll...), c.refusal, "connect directly")
				return
			}
			a.entente(poll...)
			tables := a.tables()
			createSync(a, b, a.name, b.name)
			b.awaitRow("t")
			a.exec("INSERT INTO t VALUES (2, 'b')")
			b.exec("UPDATE t SET v = 'c' WHERE id = 1")
			awaitEqual(t, "polling through the pooler", tables, a, b)
		})
	}
}

func TestStagingTableReplacesATable(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT n, 'old' FROM generate_series(1, 10) n")
		tables := a.tables()
		createSync(a, b, a.name, b.name)
		awaitEqual(t, "first load", tables, a, b)
		a.administer(`BEGIN; CREATE TABLE staging (LIKE t INCLUDING ALL); INSERT INTO staging TABLE t; UPDATE staging SET v = 'new' WHERE id = 1;
			DROP TABLE t; ALTER TABLE staging RENAME TO t; COMMIT`)
		a.awaitOutput("ALTER PUBLICATION", 1, "status", "--details")
		status := a.report("status", "--details")
		if *transcript {
			t.Log(status)
		}
		wantText(t, status, `ALTER PUBLICATION "entente" ADD TABLE ONLY "public"."t"`, `GRANT SELECT ON "public"."t"`, `GRANT INSERT, UPDATE, DELETE ON "public"."t"`)

		output := a.fail("sync", "edit", "shop", "--follow")
		wantText(t, output, `ALTER PUBLICATION "entente" ADD TABLE ONLY "public"."t"`, `GRANT SELECT, INSERT, UPDATE, DELETE ON "public"."t"`)
		for line := range strings.Lines(output) {
			if strings.HasSuffix(line, ";\n") {
				a.administer(line)
			}
		}
		wantText(t, a.entente("sync", "edit", "shop", "--follow"), "needs no change")
		a.awaitOutput(`"brake.restored"`, 1, "inbox", "--json", "--kind=approval")
		a.entente("inbox", "resolve", "brake.restored", "approve")
		b.exec("UPDATE t SET v = 'theirs' WHERE id = 2")
		awaitEqual(t, "after the statements", tables, a, b)
		a.awaitRow("t WHERE v = 'new'")
	})
}

func TestKeptWALIsReported(t *testing.T) {
	t.Parallel()
	a, b := newSite(t, "acme", postgres, "max_slot_wal_keep_size=96MB"), newSite(t, "globex", sqlite)
	a.administer("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
	a.install(b)
	createSync(a, b, a.name, b.name)
	b.awaitRow("t")
	must(t, a.agent.Kill())
	a.agent.AppendConfig("metrics: " + a.agent.Metrics)
	a.agent.Up()

	// A pause does not hold the slot back.
	a.entente("sync", "pause", "shop")
	a.exec("INSERT INTO t VALUES (2)")
	a.awaitRow("pg_replication_slots WHERE confirmed_flush_lsn >= '" + *a.query("SELECT pg_current_wal_lsn()")[0][0] + "'")
	a.entente("sync", "resume", "shop")
	b.awaitRow("t WHERE id = 2")
	const warning = "at 96 MB" // the limit of the slot
	wantNoText(t, a.report("status", "--details"), warning)

	// An open transaction does.
	tx, err := a.db.BeginTx(t.Context(), nil)
	must(t, err)
	defer func() { _ = tx.Rollback() }() // the server is discarded
	_, err = tx.ExecContext(t.Context(), "INSERT INTO t VALUES (3)")
	must(t, err)
	for range 4 { // each ends a segment of 16 MB
		a.exec("SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal()")
	}
	a.awaitOutput(warning, 1, "status", "--details")
	text, err := rig.Get("http://" + a.agent.Metrics + "/metrics")
	must(t, err)
	metrics, err := rig.ParseMetrics(text)
	must(t, err)
	if kept := metrics[`entente_agent_connection_kept_wal_bytes{connection="acme"}`]; kept <= 48<<20 {
		t.Errorf("the metric is %.0f, want over 48 MB", kept)
	}
}
