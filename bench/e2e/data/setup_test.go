//go:build servers

package data_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/bench/rig"
)

// forEachPair runs f for pairs of empty databases on one agent. The short pass has only the first.
func forEachPair(t *testing.T, pairs [][2]string, f func(t *testing.T, a, b *site)) {
	t.Helper()
	if testing.Short() {
		pairs = pairs[:1]
	}
	for _, kinds := range pairs {
		t.Run(kinds[0]+"-to-"+kinds[1], func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", kinds[0]), newSite(t, "globex", kinds[1])
			a.install(b)
			f(t, a, b)
		})
	}
}

// generatedKey has the definition of a primary key with a sequence.
var generatedKey = map[string]string{postgres: "serial PRIMARY KEY", mysql: "int AUTO_INCREMENT PRIMARY KEY", sqlite: "INTEGER PRIMARY KEY"}

// awaitRow waits until a table has exactly one row that fits: from is what follows FROM.
func (s *site) awaitRow(from string) {
	s.t.Helper()
	s.await(from, "1", func() string { return *s.query("SELECT count(*) FROM %s", from)[0][0] })
}

func wantText(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func wantNoText(t *testing.T, got string, unwanted ...string) {
	t.Helper()
	for _, text := range unwanted {
		if strings.Contains(got, text) {
			t.Errorf("%q should not be in:\n%s", text, got)
		}
	}
}

func TestSourceOfACopyIsOnlyRead(t *testing.T) {
	t.Parallel()
	triggers := map[string]string{
		postgres: "CREATE TRIGGER quiet BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger(); " +
			"CREATE SCHEMA entente; CREATE TABLE entente.correlations (); ALTER ROLE entente SET default_transaction_read_only = on",
		mysql: "CREATE TRIGGER quiet BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = NEW.v; REVOKE TRIGGER ON shop.* FROM entente; " +
			"CREATE TABLE entente_correlations (owner varbinary(128), row_key varbinary(128), correlation varbinary(128))",
		sqlite: "CREATE TRIGGER quiet AFTER UPDATE ON t BEGIN SELECT 1; END",
	}
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, mysql}, {mysql, postgres}, {sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		// The correlations table is that of another sync.
		a.administer("CREATE TABLE t (id " + generatedKey[a.kind] + ", v text); INSERT INTO t (v) VALUES ('a'), ('b'), ('c'); " + triggers[a.kind])
		statements, output := createSync(a, b, a.name, b.name, "--template", "copy")
		wantNoText(t, statements[a.name], "INSERT", "UPDATE", "DELETE", "TRIGGER", "SEQUENCE", "AUTO_INCREMENT", "session_replication_role", "CREATE SCHEMA")
		wantNoText(t, statements[a.name]+statements[b.name]+output, "auto_increment_increment", tables.Inseparable, "quiet")
		b.awaitRow("t WHERE id = 3")
		b.exec("INSERT INTO t (v) VALUES ('local')")
		a.exec("INSERT INTO t (v) VALUES ('d'); UPDATE t SET v = 'e' WHERE id = 1; DELETE FROM t WHERE id = 2")
		b.awaitRow("(SELECT count(*) n FROM t WHERE (id, v) IN ((1, 'e'), (3, 'c'), (4, 'd'))) x WHERE n = 3 AND (SELECT count(*) FROM t) = 4")
		wantText(t, a.entente("doctor"), " 0 warnings")
		wantNoText(t, a.report("status", "--details"), "warning")
		for _, s := range []*site{a, b} {
			if script := s.entente("config", "prepare", "--from", s.name, "--pact", "shop"); script != "" {
				t.Errorf("config prepare wants more of %s:\n%s", s.name, script)
			}
		}
	})
}

func TestSecondSetupStartsTheSyncOfABusySource(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, postgres}, {mysql, mysql}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE t (id " + generatedKey[a.kind] + ", v text); CREATE TABLE restored (id " + generatedKey[a.kind] + "); INSERT INTO restored VALUES (7); " +
			map[string]string{postgres: "SELECT setval('restored_id_seq', 8, false)", mysql: "ALTER TABLE restored AUTO_INCREMENT = 900000000"}[a.kind])
		tables := a.tables() // before the connector adds its own
		ctx, stop := context.WithCancel(t.Context())
		var application sync.WaitGroup
		application.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				_, _ = a.db.ExecContext(t.Context(), "INSERT INTO t (v) VALUES ('busy')") // the rows that it has are compared
			}
		})
		defer application.Wait()
		defer stop()
		statements, _ := createSync(a, b, a.name, b.name)
		stop()
		application.Wait()
		wantNoText(t, statements[a.name], "setval")
		if b.kind != mysql {
			wantNoText(t, statements[a.name], "auto_increment_increment")
		}
		awaitEqual(t, "first load", tables, a, b)
		a.exec("INSERT INTO t (v) VALUES ('one')")
		b.exec("INSERT INTO t (v) VALUES ('other')")
		awaitEqual(t, "inserts on both sides", tables, a, b)
		if n := a.count("t WHERE id > 1500100000"); n > 0 {
			t.Errorf("%d ids are above the first range", n)
		}
		wantNoText(t, a.entente("doctor"), "the ids")

		a.entente("sync", "remove", "shop", "--yes")
		wantNoText(t, a.agent.Entente("sync", "create", a.name, b.name), "needs these statements")
	})
}

func TestNoValueIsRoundedOrCut(t *testing.T) {
	t.Parallel()
	alter := func(s *site, types ...string) {
		for _, definition := range types {
			name, columnType, _ := strings.Cut(definition, " ")
			if s.kind == mysql {
				s.exec("ALTER TABLE t MODIFY " + name + " " + strings.NewReplacer("timestamp", "datetime").Replace(columnType))
			} else {
				s.exec("ALTER TABLE t ALTER " + name + " TYPE " + columnType)
			}
		}
	}
	narrow := []string{"total numeric(10,2)", "code varchar(5)", "seen timestamp(0)", "ratio float4", "n smallint", "tag char(5)", "day date", "opens time(0)", "qty int"}
	wide := []string{"total numeric(16,4)", "code varchar(50)", "seen timestamp(6)", "ratio float8", "n bigint", "tag varchar(5)", "day timestamp(0)", "opens time(3)", "qty numeric(9,1)"}
	values := []string{
		"total = 1.2345", "code = 'more than five'", "seen = '2026-03-01 10:00:00.123456'", "ratio = 0.1234567890123", "n = 40000", "concat(tag, '|') = 'a |'",
		"day = '2026-03-01 10:30:00'", "opens = '10:00:00.125'", "qty = 1.5",
	}
	forEachPair(t, [][2]string{{postgres, postgres}, {postgres, mysql}, {mysql, mysql}}, func(t *testing.T, a, b *site) {
		definitions := strings.Join(narrow, ", ")
		a.administer("CREATE TABLE t (id int PRIMARY KEY, " + strings.ReplaceAll(definitions, "timestamp", map[string]string{postgres: "timestamp", mysql: "datetime"}[a.kind]) +
			"); INSERT INTO t (id, total) VALUES (0, 1)")
		createSync(a, b, a.name, b.name)
		b.awaitRow("t")
		insert := func(first int) {
			for i, condition := range values {
				name, literal, _ := strings.Cut(strings.NewReplacer("concat(tag, '|')", "tag", "|'", "'").Replace(condition), " = ")
				a.exec(fmt.Sprintf("INSERT INTO t (id, %s) VALUES (%d, %s)", name, first+i, literal))
			}
		}
		alter(b, narrow...) // another dialect may have got wider types
		alter(a, wide...)
		insert(10)
		a.exec("UPDATE t SET total = 9.8765 WHERE id = 0")
		a.await("held rows", strconv.Itoa(len(values)+1), func() string {
			return strconv.Itoa(len(slices.DeleteFunc(a.agent.Verify().Differences, func(d rig.Difference) bool { return d.Reason != "held" })))
		})
		if b.count("t") != 1 || b.count("t WHERE total = 1") != 1 {
			t.Fatalf("the narrow columns have got values: %v", b.query("SELECT id FROM t"))
		}
		wantText(t, a.reportHolds(), "widen the column")

		alter(b, wide...)
		insert(20)
		b.awaitRow("t WHERE total = 9.8765")
		for _, condition := range values {
			b.awaitRow("t WHERE id >= 20 AND " + condition)
			b.awaitRow("t WHERE id < 20 AND " + condition)
		}
		a.agent.CheckInSync()
	})
}

func TestVerifyNamesWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}, {postgres, mysql}}, func(t *testing.T, a, b *site) {
		a.administer(`CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3); CREATE TABLE log (line text);
			CREATE TABLE schema_migrations (version varchar(20) PRIMARY KEY); CREATE TABLE migrations (id int PRIMARY KEY, bird text, km int)`)
		statements, output := createSync(a, b, a.name, b.name)
		wantText(t, output, "schema_migrations: not shared: ")
		wantNoText(t, statements[b.name], "schema_migrations")
		b.awaitRow("t WHERE id = 3 AND NOT EXISTS (SELECT 1 FROM migrations)")
		a.exec("ALTER TABLE t ADD city text; CREATE TABLE notes (id int PRIMARY KEY)")
		verify := func(exitCode int, wants ...string) {
			t.Helper()
			a.await("verify", fmt.Sprint(exitCode, true), func() string {
				v := a.agent.Verify()
				return fmt.Sprint(v.ExitCode, strings.HasPrefix(v.Summary, "3 rows in sync."))
			})
			wantText(t, a.agent.Verify().Summary, wants...)
		}
		verify(3, "Not compared", "log (no key", "notes (new)", "t.city (new)", "schema_migrations", "entente sync edit shop --follow")
		a.entente("sync", "edit", "shop", "--follow", "--ignore", "*", "--yes")
		verify(0, "Left out", "log", "notes", "t.city", "schema_migrations")
	})
}
