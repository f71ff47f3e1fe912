//go:build servers && long

package data_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// Each table of these tests has the columns id, x and y.
func createTables(names ...string) (script string) {
	for _, name := range names {
		script += "CREATE TABLE " + name + " (id integer PRIMARY KEY, x integer NOT NULL, y integer NOT NULL);\n"
	}
	return script
}

// insertRows returns the statement that inserts n rows of zeros, starting with the id first.
func insertRows(table string, first, n int) string {
	rows := make([]string, n)
	for i := range rows {
		rows[i] = fmt.Sprintf("(%d, 0, 0)", first+i)
	}
	return "INSERT INTO " + table + " VALUES " + strings.Join(rows, ", ") + ";\n"
}

// A ledger runs the statements of applications, and keeps the rows that must result from those that have committed. It
// never reads a database for that. It is safe for concurrent use.
type ledger struct {
	t      *testing.T
	mu     sync.Mutex
	tables map[string]map[int][2]int // x and y, by table and id
	asked  map[string]int            // the questions that await has answered, by record type
}

func (l *ledger) commit(s *site, table, statement string, apply func(rows map[int][2]int)) {
	if _, err := s.db.ExecContext(l.t.Context(), statement); err != nil {
		l.t.Errorf("site %s: %.100s: %v", s.name, statement, err)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tables[table] == nil {
		l.tables[table] = map[int][2]int{}
	}
	apply(l.tables[table])
}

func (l *ledger) insert(s *site, table string, first, n int) {
	l.commit(s, table, insertRows(table, first, n), func(rows map[int][2]int) {
		for i := range n {
			rows[first+i] = [2]int{}
		}
	})
}

func (l *ledger) deleteBelow(s *site, table string, limit int) {
	l.commit(s, table, fmt.Sprintf("DELETE FROM %s WHERE id < %d", table, limit), func(rows map[int][2]int) {
		maps.DeleteFunc(rows, func(id int, _ [2]int) bool { return id < limit })
	})
}

// increment adds 1 to x if column is 0, and otherwise to y, in the rows from first to last.
func (l *ledger) increment(s *site, table string, column, first, last int) {
	statement := fmt.Sprintf("UPDATE %s SET %c = %[2]c + 1 WHERE id BETWEEN %d AND %d", table, "xy"[column], first, last)
	l.commit(s, table, statement, func(rows map[int][2]int) {
		for id, row := range rows {
			if first <= id && id <= last {
				row[column]++
				rows[id] = row
			}
		}
	})
}

// await waits until the tables of the sites have the ledger's rows. No application may be writing to those tables.
func (l *ledger) await(a, b *site, tables ...string) {
	l.t.Helper()
	for _, table := range tables {
		for _, s := range []*site{a, b} {
			s.await("rows of "+table+" that differ from the ledger", "0", func() string {
				a.answerAlways(l.asked)
				l.mu.Lock()
				missing := maps.Clone(l.tables[table])
				l.mu.Unlock()
				extra := 0
				for _, r := range s.query("SELECT id, x, y FROM %s", table) {
					id, _ := strconv.Atoi(*r[0])
					if want, ok := missing[id]; !ok {
						extra++
					} else if fmt.Sprint(want[0], want[1]) == *r[1]+" "+*r[2] {
						delete(missing, id)
					}
				}
				return strconv.Itoa(len(missing) + extra)
			})
		}
	}
}

// brakeEngaged is in the agent's log for each brake that engages.
const brakeEngaged = "a brake engaged"

// repeat calls f with 0, 1, 2 and so on at the given interval, until the result is called.
func repeat(t *testing.T, interval time.Duration, f func(n int)) (stop func()) {
	var wg sync.WaitGroup
	stopped := make(chan struct{})
	wg.Go(func() {
		for n, tick := 0, time.Tick(interval); ; n++ {
			select {
			case <-stopped:
				return
			case <-tick:
				f(n)
			}
		}
	})
	stop = sync.OnceFunc(func() { close(stopped); wg.Wait() })
	t.Cleanup(stop)
	return stop
}

// A day of an ordinary application, compressed into a minute, loses no write. Its queue and its nightly reload ask once, and
// its sessions were named in the setup.
func TestOrdinaryDay(t *testing.T) {
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			const sessions, logins, accounts, scores = 100, 1200, 100, 2000
			tables := []string{"sessions", "jobs", "accounts", "scores", "prices"}
			a, b := newSite(t, "acme", kind), newSite(t, "globex", kind)
			l := &ledger{t: t, tables: map[string]map[int][2]int{}, asked: map[string]int{}}
			a.administer(createTables(tables...))
			schema := a.tables()
			l.insert(a, "sessions", 0, sessions)
			l.insert(a, "accounts", 0, accounts)
			l.insert(a, "scores", 0, scores)
			l.insert(a, "prices", 0, 50)
			a.install(b)
			a.hasBothSides = true
			createSync(a, b, a.name, b.name, "--always-allow", "sessions")
			l.await(a, b, tables...)

			// Both sides update the same accounts all day, 20 times a second. Every other update is of one hot account.
			var busy []func()
			for column, s := range []*site{a, b} {
				s.db.SetMaxIdleConns(4)
				rng := rand.New(rand.NewPCG(*seed, uint64(column)))
				busy = append(busy, repeat(t, 50*time.Millisecond, func(n int) {
					id := n % 2 * rng.IntN(accounts)
					l.increment(s, "accounts", column, id, id)
				}))
			}

			// The first sessions are replaced before the agent can notice, and the others more slowly.
			for next := sessions; next < sessions+logins; next += 20 {
				l.deleteBelow(a, "sessions", next-sessions+20)
				l.insert(a, "sessions", next, 20)
				if next%sessions == 0 && next > sessions {
					l.await(a, b, "sessions")
				}
			}

			next := 0
			for _, c := range []struct {
				jobs, batch int
				worker      *site
				agentIsDown bool
			}{{50, 50, a, false}, {5, 1, a, false}, {50, 1, b, false}, {1000, 250, b, false}, {50, 10, a, true}} {
				l.insert(a, "jobs", next, c.jobs)
				l.await(a, b, "jobs")
				if c.agentIsDown {
					must(t, a.agent.Stop(time.Minute))
				}
				for end := next + c.jobs; next < end; next += c.batch {
					l.deleteBelow(c.worker, "jobs", next+c.batch)
				}
				if c.agentIsDown {
					a.agent.Up()
				}
				l.await(a, b, "jobs")
			}

			// At night, all sessions expire, and a job updates every score twice while a user edits one.
			l.await(a, b, "sessions")
			l.deleteBelow(a, "sessions", sessions+logins)
			for range 2 {
				l.increment(a, "scores", 0, 0, scores)
				l.increment(b, "scores", 1, 7, 7)
				l.await(a, b, "scores")
			}

			// Two nights in a row, a job loads the prices anew.
			for night := range 2 {
				rows := 40 - 10*night
				l.commit(a, "prices", a.reloadSQL("prices", strings.TrimSuffix(insertRows("prices", 20*night, rows), ";\n")), func(all map[int][2]int) {
					clear(all)
					for i := range rows {
						all[20*night+i] = [2]int{}
					}
				})
				l.await(a, b, "prices")
			}

			for _, stop := range busy {
				stop()
			}
			l.await(a, b, tables...)
			awaitEqual(t, "the end of the day", schema, a, b)
			a.agent.CheckInSync()
			if want := map[string]int{"job": 1, "price": 1}; !maps.Equal(l.asked, want) {
				t.Errorf("the questions by table are %v, want %v", l.asked, want)
			}
		})
	}
}
