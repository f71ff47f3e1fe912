//go:build servers && long

package data_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
)

// standby is an asynchronous copy of a site's server.
type standby struct {
	// catchUp waits until the standby has all that is committed. fallBehind then makes it miss everything else.
	catchUp, fallBehind func()
	// takeOver kills the primary, and promotes the standby at the same address.
	takeOver func()
	// switchOver is like takeOver, but shuts the primary down first. It and standbyLog are set only for PostgreSQL.
	switchOver func()
	standbyLog func() string
}

func (s *site) startStandby(postgresSettings ...string) standby {
	s.t.Helper()
	t, ctx := s.t, s.t.Context()
	if s.kind == postgres {
		server, err := s.postgres.StartStandby(postgresSettings...)
		must(t, err)
		t.Cleanup(server.Close)
		return standby{
			catchUp: func() {
				end := *s.query("SELECT pg_current_wal_flush_lsn()::text")[0][0]
				s.await("the standby", "1", func() string {
					return *s.query("SELECT count(*) FROM pg_stat_replication WHERE application_name = 'walreceiver' AND flush_lsn >= '%s'", end)[0][0]
				})
			},
			fallBehind: func() { must(t, server.Stop(server.Shutdown)) },
			takeOver: func() {
				must(t, s.postgres.Stop(s.postgres.Kill))
				must(t, server.TakeOver(ctx, s.postgres))
			},
			switchOver: func() {
				must(t, s.postgres.Stop(s.postgres.Shutdown))
				must(t, server.Stop(server.Shutdown))
				must(t, server.TakeOver(ctx, s.postgres))
			},
			standbyLog: func() string {
				text, err := os.ReadFile(filepath.Join(server.Dir, "log"))
				must(t, err)
				return string(text)
			},
		}
	}
	server, err := mysqltest.Start(mysqltest.MySQL, "server-id=2", "skip-replica-start", "relay-log=relay")
	must(t, err)
	t.Cleanup(server.Close)
	host, port, _ := net.SplitHostPort(s.mysql.Addr)
	must(t, server.Exec(ctx, fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST = '%s', SOURCE_PORT = %s, SOURCE_USER = 'root'; START REPLICA", host, port)))
	return standby{
		catchUp: func() {
			end := s.query("SHOW BINARY LOG STATUS")[0]
			ctx, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			must(t, server.Exec(ctx, fmt.Sprintf("DO SOURCE_POS_WAIT('%s', %s)", *end[0], *end[1])))
		},
		fallBehind: func() { must(t, server.Exec(ctx, "STOP REPLICA; RESET REPLICA ALL")) },
		takeOver: func() {
			must(t, s.mysql.Stop(s.mysql.Kill))
			must(t, server.TakeOver(s.mysql))
		},
	}
}

// failover is a sync with the defaults whose database a has a standby.
type failover struct {
	t      *testing.T
	a, b   *site
	tables []*table
	standby
}

// forEachFailover runs f for each kind of server, once the standby and the other database have a table of 200 orders.
func forEachFailover(t *testing.T, join setup, f func(*failover)) {
	t.Helper()
	t.Parallel()
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			f(newFailover(t, kind, join))
		})
	}
}

func newFailover(t *testing.T, kind string, join setup, standbySettings ...string) *failover {
	t.Helper()
	f := &failover{t: t, a: newSite(t, "acme", kind), b: newSite(t, "globex", postgres)}
	f.standby = f.a.startStandby(standbySettings...)
	id := map[string]string{postgres: "serial", mysql: "integer AUTO_INCREMENT"}[f.a.kind]
	f.a.administer("CREATE TABLE orders (id " + id + " PRIMARY KEY, here varchar(40), there varchar(40));" + insertOrders(200, "first"))
	f.tables = []*table{{name: "orders", columns: []column{{name: "id", isKey: true}, {name: "here"}, {name: "there"}}}}
	join(f.a, f.b, "")
	awaitEqual(t, "first load", f.tables, f.a, f.b)
	f.catchUp()
	return f
}

func insertOrders(n int, text string) string {
	return "INSERT INTO orders (here, there) VALUES " + strings.Repeat("('"+text+"', 'first'), ", n-1) + "('" + text + "', 'first');"
}

// miss makes the standby miss changes that have synced.
func (f *failover) miss(atA, atB string) {
	f.t.Helper()
	f.fallBehind()
	f.a.exec(atA)
	f.b.exec(atB)
	awaitEqual(f.t, "before the failover", f.tables, f.a, f.b)
	f.takeOver()
}

func (s *site) awaitOrders(want int, condition string) {
	s.t.Helper()
	s.await("orders with "+condition, fmt.Sprint(want), func() string { return *s.query("SELECT count(*) FROM orders WHERE %s", condition)[0][0] })
}

func (f *failover) awaitCounts(want map[string]int) {
	f.t.Helper()
	for condition, n := range want {
		f.a.awaitOrders(n, condition)
		f.b.awaitOrders(n, condition)
	}
}

// wantInSync waits until the databases are equal, and nothing needs a person.
func (f *failover) wantInSync() {
	f.t.Helper()
	awaitEqual(f.t, "after the failover", f.tables, f.a, f.b)
	for _, s := range agentsOf(f.a, f.b) {
		s.agent.CheckInSync()
	}
}

// A writer is an application that writes to one column of the orders that it finds in its own database, and keeps a ledger of its commits.
type writer struct {
	site   *site
	column string
	// ledger has the last committed value of the column by id, or "" for a row that the application has deleted.
	ledger map[int]string
}

// run writes about ten times a second until stop is closed. It deletes only the rows in deletable, and writes nothing
// while the test holds the lock failing.
func (app *writer) run(failing *sync.RWMutex, deletable *[]int, stop <-chan struct{}) {
	random := rand.New(rand.NewPCG(1, uint64(len(app.column))))
	for n := 1; ; n++ {
		select {
		case <-stop:
			return
		case <-time.After(100 * time.Millisecond):
		}
		failing.RLock()
		id, text := 1+random.IntN(150), fmt.Sprint(app.column, n)
		statement := fmt.Sprintf("UPDATE orders SET %s = '%s' WHERE id = %d", app.column, text, id)
		switch {
		case n%5 == 0:
			id = 100_000*len(app.column) + n
			statement = fmt.Sprintf("INSERT INTO orders (id, %s) VALUES (%d, '%s')", app.column, id, text)
		case n%7 == 0 && len(*deletable) > 0:
			id, text, *deletable = (*deletable)[0], "", (*deletable)[1:]
			statement = fmt.Sprintf("DELETE FROM orders WHERE id = %d", id)
		}
		if _, err := app.site.db.ExecContext(app.site.t.Context(), statement); err != nil {
			app.site.t.Errorf("site %s: %s: %v", app.site.name, statement, err)
		}
		app.ledger[id] = text
		failing.RUnlock()
	}
}

// undone lists the commits in the ledger that a database lacks.
func (app *writer) undone(at *site) (list []string) {
	found := map[string]string{}
	for _, row := range at.query("SELECT id, coalesce(%s, 'NULL') FROM orders", app.column) {
		found[*row[0]] = *row[1]
	}
	for _, id := range slices.Sorted(maps.Keys(app.ledger)) {
		if got := found[fmt.Sprint(id)]; got != app.ledger[id] {
			list = append(list, fmt.Sprintf("%s of row %d is %q at %s, want %q", app.column, id, got, at.name, app.ledger[id]))
		}
	}
	return list
}

// awaitLedgers waits until both databases have every commit of the applications.
func (f *failover) awaitLedgers(apps []*writer) {
	f.t.Helper()
	for _, app := range apps {
		for _, s := range []*site{f.a, f.b} {
			s.await("undone writes", "", func() string { return strings.Join(app.undone(s), "\n") })
		}
	}
}

func TestFailoverWhileBothSidesKeepWriting(t *testing.T) {
	for name, join := range map[string]setup{"one company": onOneAgent, "partners": asPartners} {
		t.Run(name, func(t *testing.T) {
			forEachFailover(t, join, func(f *failover) {
				var failing sync.RWMutex
				var running sync.WaitGroup
				stop, deletable := make(chan struct{}), make([][]int, 2)
				apps := []*writer{{f.a, "here", map[int]string{}}, {f.b, "there", map[int]string{}}}
				for i, app := range apps {
					running.Go(func() { app.run(&failing, &deletable[i], stop) })
				}
				time.Sleep(5 * time.Second)
				f.fallBehind()
				time.Sleep(8 * time.Second)

				// A commit that neither the standby nor the agent has seen is lost with the primary, so the ledger must have none.
				failing.Lock()
				f.awaitLedgers(apps)
				f.takeOver()
				for id := 151; id <= 180; id++ {
					deletable[id%2] = append(deletable[id%2], id)
				}
				failing.Unlock()

				time.Sleep(25 * time.Second)
				close(stop)
				running.Wait()
				f.awaitLedgers(apps)
				awaitEqual(f.t, "after the failover", f.tables, f.a, f.b)
				for _, s := range agentsOf(f.a, f.b) {
					s.awaitBrakes()
				}
				f.t.Logf("the ledgers have %d and %d rows, and no write is undone", len(apps[0].ledger), len(apps[1].ledger))
			})
		})
	}
}

func TestShortFailoverNeedsNoPerson(t *testing.T) {
	forEachFailover(t, onOneAgent, func(f *failover) {
		f.miss(insertOrders(50, "before")+`UPDATE orders SET here = 'missed' WHERE id IN (3, 4)`, `UPDATE orders SET there = 'missed' WHERE id IN (1, 5)`)
		f.a.exec(`UPDATE orders SET here = 'later' WHERE id = 1; DELETE FROM orders WHERE id IN (2, 4)`)
		f.awaitCounts(map[string]int{
			"here = 'before'": 50, "id IN (2, 4)": 0, "id = 1 AND here = 'later'": 1, "id = 3 AND here = 'missed'": 1, "there = 'missed'": 2,
		})
		f.a.exec(insertOrders(5, "after")) // the sequence has moved past the rows that were written again
		f.wantInSync()
	})
}

func TestFailoverAsksOnlyAboutMissedDeletes(t *testing.T) {
	for answer, rows := range map[string]int{"reject": 0, "approve": 1} {
		t.Run(answer, func(t *testing.T) {
			forEachFailover(t, onOneAgent, func(f *failover) {
				f.miss(`DELETE FROM orders WHERE id IN (1, 2); UPDATE orders SET here = 'missed' WHERE id = 5`, `DELETE FROM orders WHERE id IN (3, 4)`)
				f.a.exec(`UPDATE orders SET here = 'later' WHERE id IN (2, 6)`)
				f.a.awaitOutput("lacks 3 synced changes", 1, "status", "--details")
				f.a.exec(`UPDATE orders SET here = 'later' WHERE id = 4`)
				f.awaitCounts(map[string]int{"here = 'later'": 3, "here = 'missed'": 1})
				f.a.awaitOutput("lacks 2 synced changes", 1, "status", "--details")
				f.a.entente("inbox", "resolve", "brake.restored", answer)
				f.awaitCounts(map[string]int{"id = 1": rows, "id = 3": rows})
				f.wantInSync()
				f.awaitCounts(map[string]int{"here = 'later'": 3, "here = 'missed'": 1})
			})
		})
	}
}

func TestNoAnswerAboutAMassChangeUndoesLaterWrites(t *testing.T) {
	for answer, missed := range map[string]int{"reject": 196, "approve": 0} {
		t.Run(answer, func(t *testing.T) {
			forEachFailover(t, onOneAgent, func(f *failover) {
				f.miss(`UPDATE orders SET here = 'missed'`, `SELECT`)
				f.a.exec(`UPDATE orders SET here = 'later' WHERE id = 1; UPDATE orders SET there = 'later' WHERE id = 5`)
				f.a.awaitOutput("lacks 199 synced changes", 1, "status", "--details")
				f.a.exec(`UPDATE orders SET here = 'later' WHERE id = 2; DELETE FROM orders WHERE id = 4`)
				f.b.exec(`UPDATE orders SET here = 'later' WHERE id = 3; UPDATE orders SET there = 'later' WHERE id = 6`)
				later := map[string]int{"here = 'later'": 3, "there = 'later'": 2, "id = 4": 0}
				f.awaitCounts(later)
				f.a.awaitOutput("lacks 196 synced changes", 1, "status", "--details")
				f.a.entente("inbox", "resolve", "brake.restored", answer)
				f.awaitCounts(map[string]int{"here = 'missed'": missed})
				awaitEqual(f.t, "after the answer", f.tables, f.a, f.b)
				f.awaitCounts(later)
			})
		})
	}
}

func TestTableThatIsEmptiedAfterAFailoverIsGuarded(t *testing.T) {
	t.Parallel()
	f := newFailover(t, postgres, onOneAgent)
	f.miss(`UPDATE orders SET here = 'missed' WHERE id = 1`, `SELECT`)
	f.a.exec(`DELETE FROM orders`)
	f.a.awaitOutput("200 rows were deleted", 1, "inbox", "--kind=approval")
	f.b.awaitOrders(200, "true")
}

func TestCountersAddUpAfterAFailover(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			f := &failover{t: t, a: newSite(t, "acme", kind), b: newSite(t, "globex", postgres)}
			f.standby = f.a.startStandby()
			f.a.administer("CREATE TABLE orders (id integer PRIMARY KEY, paid integer); INSERT INTO orders VALUES (1, 100), (2, 100), (3, 100), (4, 100)")
			f.tables = []*table{{name: "orders", columns: []column{{name: "id", isKey: true}, {name: "paid"}}}}
			f.a.install(f.b)
			createSync(f.a, f.b, f.a.name, f.b.name, "--counter", "orders.paid")
			awaitEqual(t, "first load", f.tables, f.a, f.b)
			time.Sleep(10 * time.Second) // right after a change, it is unknown whether the standby has the next delta
			f.catchUp()
			f.miss(`UPDATE orders SET paid = paid + 10 WHERE id IN (1, 2, 3)`, `UPDATE orders SET paid = paid + 7 WHERE id = 4`)
			f.a.exec(`UPDATE orders SET paid = paid + 1 WHERE id IN (2, 4); UPDATE orders SET paid = paid + 10 WHERE id = 3`)
			f.awaitCounts(map[string]int{"(id, paid) IN ((1, 110), (2, 111), (3, 120), (4, 108))": 4})
			f.wantInSync()
		})
	}
}

func TestIDsThatAFailoverUsesTwiceKeepBothRows(t *testing.T) {
	forEachFailover(t, onOneAgent, func(f *failover) {
		f.fallBehind()
		f.a.exec(insertOrders(50, "before"))
		awaitEqual(f.t, "before the failover", f.tables, f.a, f.b)
		must(f.t, f.a.agent.Stop(time.Minute)) // so that the application is faster
		f.takeOver()
		f.a.exec(insertOrders(50, "after"))
		var reused []string
		for _, row := range f.b.query("SELECT id FROM orders WHERE here = 'before'") {
			if len(f.a.query("SELECT id FROM orders WHERE id = %s", *row[0])) > 0 {
				reused = append(reused, *row[0])
			}
		}
		if len(reused) == 0 {
			f.t.Fatal("the server has used no id twice")
		}
		f.a.agent.Up()
		f.a.awaitReusedIDs(len(reused))
		f.a.awaitOrders(50-len(reused), "here = 'before'")
		f.a.awaitOrders(50, "here = 'after'")
		f.b.awaitOrders(50, "here = 'before'")

		newID := map[string]string{postgres: "DEFAULT", mysql: "id + 1000"}[f.a.kind]
		f.a.exec("UPDATE orders SET id = " + newID + " WHERE id IN (" + strings.Join(reused, ", ") + ")")
		f.awaitCounts(map[string]int{"here = 'before'": 50, "here = 'after'": 50})
		f.wantInSync()
	})
}

// awaitReusedIDs waits until n rows are held because their ids were used twice. Only that kind of collision names TRUNCATE as a cause.
func (s *site) awaitReusedIDs(n int) {
	s.t.Helper()
	s.await("the holds of reused ids", strconv.Itoa(n), func() string {
		held := 0
		for _, p := range s.status().Problems {
			if p.Code == model.CodeKeyCollision && strings.Contains(p.Detail, "TRUNCATE") {
				held += int(p.Count)
			}
		}
		return strconv.Itoa(held)
	})
}

func TestSwitchoverKeepsTheSlotOnPostgreSQL17(t *testing.T) {
	t.Parallel()
	f := newFailover(t, postgres17, onOneAgent, "sync_replication_slots=on", "hot_standby_feedback=on")
	// The standby keeps its copy of the slot once the slot has moved past the position at which the copy began.
	for n := 0; !strings.Contains(f.standbyLog(), "is sync-ready now"); n++ {
		if n == 120 {
			t.Fatalf("the standby has no copy of the slot:\n%s", f.standbyLog())
		}
		f.a.exec(fmt.Sprintf("UPDATE orders SET here = 'warm %d' WHERE id = 1; SELECT pg_log_standby_snapshot()", n))
		time.Sleep(time.Second)
	}
	awaitEqual(t, "before the switchover", f.tables, f.a, f.b)
	f.switchOver()
	f.a.exec(`UPDATE orders SET here = 'later' WHERE id = 1; DELETE FROM orders WHERE id = 2`)
	f.b.exec(`UPDATE orders SET there = 'later' WHERE id = 3`)
	f.wantInSync()
	f.awaitCounts(map[string]int{"here = 'later'": 1, "there = 'later'": 1, "id = 2": 0})
	// An expired cursor makes the agent list all rows. So does a rollback, whose log line has the attribute failover.
	if log := f.a.agent.Log(); strings.Contains(log, string(connectors.ClassCursorExpired)) || strings.Contains(log, " failover=") {
		t.Errorf("the agent has listed the table again:\n%s", log)
	}
}
