//go:build servers

package data_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// toCents has the migration of each kind of database that turns the column price into cents.
var toCents = map[string]string{
	postgres: "ALTER TABLE %[1]s ALTER price TYPE bigint USING price * 100",
	mysql:    "UPDATE %[1]s SET price = price * 100; ALTER TABLE %[1]s MODIFY price bigint",
	sqlite: `BEGIN; CREATE TABLE next (id INT NOT NULL PRIMARY KEY, price BIGINT, name VARCHAR(20), n INT);
		INSERT INTO next SELECT id, round(price * 100), name, n FROM %[1]s; DROP TABLE %[1]s; ALTER TABLE next RENAME TO %[1]s; COMMIT`,
}

const swapColumn = `ALTER TABLE %[1]s ADD cents bigint; UPDATE %[1]s SET cents = round(price * 100);
	ALTER TABLE %[1]s DROP COLUMN price; ALTER TABLE %[1]s RENAME COLUMN cents TO price`

// createPrices creates tables of 30 rows, in which row 1 has the price 1.50.
func (s *site) createPrices(tables ...string) {
	var rows []string
	for id := 1; id <= 30; id++ {
		rows = append(rows, fmt.Sprintf("(%d, %d.50, 'a', %d)", id, id, id))
	}
	for _, name := range tables {
		s.administer("CREATE TABLE " + name + " (id int PRIMARY KEY, price numeric(10,2), name varchar(20), n int); INSERT INTO " + name + " VALUES " + strings.Join(rows, ", "))
	}
}

// awaitItems waits until the inbox has exactly the given items, each as its code and its number of rows.
func (s *site) awaitItems(want ...string) {
	s.t.Helper()
	s.await("the inbox", strings.Join(want, ", "), func() string {
		var items []struct {
			Code    string
			Records int
		}
		must(s.t, json.Unmarshal([]byte(s.entente("inbox", "--json", "--all", "--kind=change,approval,conflict")), &items))
		var got []string
		for _, item := range items {
			got = append(got, fmt.Sprint(item.Code, " ", item.Records))
		}
		return strings.Join(slices.Sorted(slices.Values(got)), ", ")
	})
}

func (s *site) wantCount(from string, want int) {
	s.t.Helper()
	if got := s.count(from); got != want {
		s.t.Fatalf("site %s has %d rows in %s, want %d\n%s", s.name, got, from, want, s.reportHolds())
	}
}

func TestMigrationIsSafeInAnyOrder(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		a, b  string
		setUp setup
	}{
		"sqlite": {sqlite, sqlite, onOneAgent}, "mixed": {postgres, mysql, onOneAgent}, "partners": {postgres, postgres, asPartners},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", c.a), newSite(t, "globex", c.b)
			tables := []string{"t", "reversed", "swapped", "stopped", "widened"}
			a.createPrices(tables...)
			c.setUp(a, b, "")
			for _, table := range tables {
				b.awaitRow(table + " WHERE id = 30 AND (SELECT count(*) FROM " + table + ") = 30")
			}
			since := time.Now().UTC().Format(time.RFC3339Nano)
			migrateInBothOrders(a, b)
			// An undo must not write the former unit into the migrated column.
			wantText(t, a.entente("record", "undo", "--since", since, "--json"), `"undo.migrated"`)
			migrateWhileStopped(a, b)
			for _, s := range agentsOf(a, b) {
				s.awaitItems()
			}
			a.agent.CheckInSync()
		})
	}
}

func migrateInBothOrders(a, b *site) {
	a.exec(fmt.Sprintf(toCents[a.kind], "t"))
	a.exec(fmt.Sprintf(swapColumn, "swapped"))
	b.exec(fmt.Sprintf(toCents[b.kind], "reversed"))
	if a.kind != sqlite {
		a.exec("ALTER TABLE widened ALTER n TYPE bigint, ALTER name TYPE text, ALTER price TYPE numeric(16,4)")
	}
	a.exec("UPDATE widened SET n = 77, name = 'b', price = 7.25 WHERE id = 1; UPDATE t SET name = 'b' WHERE id = 1; INSERT INTO t VALUES (31, 3150, 'a', 0)")
	b.exec("INSERT INTO t VALUES (32, 32.50, 'a', 0); INSERT INTO t VALUES (33, 33, 'a', 0); UPDATE t SET price = 9 WHERE id = 2")
	b.awaitRow("widened WHERE n = 77 AND name = 'b' AND price = 7.25")
	b.awaitRow("t WHERE name = 'b'")
	if a.agent == b.agent {
		a.awaitItems("migration.waiting 30", "migration.waiting 30", "migration.waiting 33")
	} else {
		a.awaitItems("migration.waiting 30", "migration.waiting 33")
		b.awaitItems("migration.waiting 30")
	}
	a.wantCount("t WHERE price = 100 * id + 50", 31)
	a.wantCount("t", 31)
	b.wantCount("t WHERE price < 100", 32)
	b.wantCount("t", 32)
	b.wantCount("swapped WHERE price = id + 0.5", 30)
	a.wantCount("reversed WHERE price = id + 0.5", 30)

	b.exec(fmt.Sprintf(toCents[b.kind], "t"))
	b.exec(fmt.Sprintf(swapColumn, "swapped"))
	a.exec(fmt.Sprintf(toCents[a.kind], "reversed"))
	a.awaitItems("migration.differs 1")
	a.wantCount("t WHERE id = 2 AND price = 250", 1)
	a.entente("inbox", "resolve", "migration.differs", "theirs")
	for _, s := range []*site{a, b} {
		s.awaitRow("t WHERE id = 2 AND price = 900 AND (SELECT count(*) FROM t WHERE price = 100 * id + 50 OR id = 33 AND price = 3300) = 32")
		s.wantCount("swapped WHERE price = 100 * id + 50", 30)
		s.wantCount("reversed WHERE price = 100 * id + 50", 30)
	}
	a.awaitItems("overwritten.discarded 1")
	a.entente("inbox", "resolve", "overwritten.discarded", "keep", "--all")
}

// migrateWhileStopped also lets the other database insert a row that would fit the migrated column.
func migrateWhileStopped(a, b *site) {
	must(a.t, a.agent.Stop(time.Minute))
	a.exec(fmt.Sprintf(toCents[a.kind], "stopped"))
	b.exec("INSERT INTO stopped VALUES (31, 31, 'a', 0)")
	a.agent.Up()
	a.awaitItems("migration.waiting 31")
	if out, err := a.agent.Try("inbox", "resolve", "migration.waiting", "theirs"); err == nil {
		a.t.Errorf("prices with fractions were put back into an integer column: %s", out)
	}
	a.wantCount("stopped", 30)
	b.wantCount("stopped WHERE price < 100", 31)
	b.exec(fmt.Sprintf(toCents[b.kind], "stopped"))
	a.awaitRow("stopped WHERE id = 31 AND price = 3100")
	a.awaitItems()
	a.exec("UPDATE stopped SET price = 1 WHERE id = 1")
	b.awaitRow("stopped WHERE price = 1 AND (SELECT count(*) FROM stopped WHERE price = 100 * id + 50) = 29")
}

func TestMigrationOfRowsPausesAndCompares(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, sqlite}, {mysql, postgres}}, func(t *testing.T, a, b *site) {
		a.createPrices("t", "u")
		createSync(a, b, a.name, b.name, "--counter", "t.n")
		b.awaitRow("u WHERE id = 30 AND (SELECT count(*) FROM t) + (SELECT count(*) FROM u) = 60")

		a.exec("UPDATE t SET price = 0.50 WHERE id = 1")
		a.entente("sync", "edit", "shop", "--follow", "--pause")
		b.wantCount("t WHERE price = 0.5", 1)
		for _, s := range []*site{a, b} {
			s.exec("UPDATE t SET price = price * 100, n = n * 10; DELETE FROM t WHERE id = 30; INSERT INTO t VALUES (40, 1, 'seed', 4)")
			s.exec(fmt.Sprintf(toCents[s.kind], "u"))
		}
		must(t, a.agent.Stop(time.Minute))
		a.agent.Up()
		a.entente("sync", "edit", "shop", "--follow", "--yes")
		a.awaitItems()
		a.exec("UPDATE t SET n = n + 1 WHERE id = 2")
		for _, s := range []*site{a, b} {
			s.awaitRow("t WHERE id = 2 AND n = 21")
			s.wantCount("t WHERE price = 100 * id + 50 AND n = 10 * id", 27)
			s.wantCount("t", 30)
			s.wantCount("u WHERE price = 100 * id + 50", 30)
		}

		a.entente("sync", "edit", "shop", "--follow", "--pause")
		a.exec("UPDATE t SET name = 'b' WHERE id < 4; DELETE FROM t WHERE id = 29")
		b.exec("INSERT INTO t VALUES (41, 1, 'late', 0); DELETE FROM t WHERE id = 28")
		out, err := a.agent.Try("sync", "edit", "shop", "--follow", "--yes")
		if t.Log(out); err == nil || !strings.Contains(out, "migration.review") {
			t.Fatalf("the differences were not reported: %v", err)
		}
		a.awaitItems("migration.review 6")
		a.entente("inbox", "resolve", "migration.review", "mine")
		for _, s := range []*site{a, b} {
			s.awaitRow("t WHERE id = 41 AND (SELECT count(*) FROM t WHERE name = 'b') = 3 AND (SELECT count(*) FROM t) = 29")
		}
		a.awaitItems()
		a.agent.CheckInSync()
	})
}

var applyButton = regexp.MustCompile(`name="apply" value="(\w+)"`)

func TestMigrationInTheConsole(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		a.createPrices("t")
		createSync(a, b, a.name, b.name)
		b.awaitRow("t WHERE id = 30 AND (SELECT count(*) FROM t) = 30")
		console, err := rig.SignIn(nil, a.agent.Entente("console"))
		must(t, err)
		defer console.CloseIdleConnections()
		read := func(resp *http.Response, err error) string {
			must(t, err)
			defer resp.Body.Close()
			page, err := io.ReadAll(resp.Body)
			if must(t, err); resp.StatusCode != http.StatusOK {
				t.Fatalf("%s: %s", resp.Status, page)
			}
			return string(page)
		}
		address := console.URL + "/syncs/shop/follow"
		wantText(t, read(console.Get(address)), `name="migration" value="pause"`)
		read(console.PostForm(address, url.Values{"migration": {"pause"}}))

		const migration = "UPDATE t SET n = n * 100"
		a.exec(migration)
		shown := applyButton.FindStringSubmatch(read(console.Get(address)))
		if shown == nil {
			t.Fatal("the page does not offer to resume")
		}
		read(console.PostForm(address, url.Values{"apply": {shown[1]}}))
		a.awaitItems("migration.review 30")
		a.await("the link to the differences", "true", func() string {
			return fmt.Sprint(strings.Contains(read(console.Get(address+"?compared=1")), `<li><a href="/inbox/`))
		})
		b.wantCount("t WHERE n = id", 30)
		b.exec(migration)
		a.awaitItems()
		a.wantCount("t WHERE n = 100 * id", 30)
		b.wantCount("t WHERE n = 100 * id", 30)
		a.agent.CheckInSync()
	})
}
