//go:build servers && long

package data_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
)

func (s *site) number(format string, args ...any) int {
	s.t.Helper()
	row := s.query(format, args...)[0]
	n, err := strconv.Atoi(*row[len(row)-1])
	must(s.t, err)
	return n
}

// statements returns a counter of the work that clients have asked of the site's server.
func (s *site) statements() int {
	if s.kind == mysql {
		return s.number("SHOW GLOBAL STATUS LIKE 'Questions'")
	}
	return s.number("SELECT sum(xact_commit + xact_rollback) FROM pg_stat_database")
}

// awaitCount waits until a query of the site counts n rows. Asking the agent would cost it CPU time.
func (s *site) awaitCount(n int, from string) {
	s.t.Helper()
	for last, progress := -1, time.Now(); last != n; time.Sleep(250 * time.Millisecond) {
		if now := s.number("SELECT count(*) FROM %s", from); now != last {
			last, progress = now, time.Now()
		} else if time.Since(progress) > patience {
			s.t.Fatalf("%s has %d of %d rows\n%.6000s", from, last, n, s.reportHolds()+s.report("status", "--details"))
		}
	}
}

// copySmallTables syncs the tables t0, t1 and so on, each of which has two rows and a foreign key.
func copySmallTables(source, target *site, n int) {
	var schema strings.Builder
	for i := range n {
		fmt.Fprintf(&schema, "CREATE TABLE t%d (id integer PRIMARY KEY, parent integer, name varchar(60), FOREIGN KEY (parent) REFERENCES t%d (id));\n", i, i/10)
		fmt.Fprintf(&schema, "INSERT INTO t%d VALUES (1, NULL, 'first'), (2, 1, 'second');\n", i)
	}
	source.administer(schema.String())
	onOneAgent(source, target, "")
	for i := range n {
		target.awaitCount(2, fmt.Sprint("t", i))
	}
}

// Tables that do not change are not queried one by one. A new column or row is still noticed.
func TestIdleTablesAreCheckedTogether(t *testing.T) {
	t.Parallel()
	const tables, window = 20, 12 * time.Second // a poll takes at least four statements, and a check of all tables at most three
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			source, target := newSite(t, "shop", kind), newSite(t, "reports", sqlite)
			copySmallTables(source, target, tables)
			// The checks that follow a first load end by themselves. The window is longer than the delay of PostgreSQL's statistics.
			quiet := 0
			source.await("statements in two consecutive windows", "fewer than tables", func() string {
				before := source.statements()
				time.Sleep(window)
				n := source.statements() - before
				if quiet++; n >= tables {
					quiet = 0
				}
				if quiet < 2 {
					return strconv.Itoa(n)
				}
				return "fewer than tables"
			})
			source.administer("ALTER TABLE t7 ADD COLUMN extra_column integer;")
			source.awaitOutput("extra_column", 1, "status", "--details")
			source.exec("INSERT INTO t3 VALUES (3, 1, 'third')")
			target.awaitCount(3, "t3")
		})
	}
}
