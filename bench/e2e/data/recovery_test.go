//go:build servers

package data_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// lostStore is two companies that have synced the table items in both directions. The rows below 100 are acme's.
type lostStore struct {
	t            *testing.T
	acme, globex *site
	tables       []*table
}

func newLostStore(t *testing.T, kind string) *lostStore {
	t.Helper()
	l := &lostStore{t: t, acme: newSite(t, "acme", postgres), globex: newSite(t, "globex", kind)}
	l.tables = []*table{{name: "items", columns: []column{{name: "id", isKey: true}, {name: "name"}, {name: "stock"}}}}
	l.acme.administer("CREATE TABLE items (id integer PRIMARY KEY, name varchar(40), stock integer);" + insertItems(1, 30))
	asPartners(l.acme, l.globex, "")
	awaitEqual(t, "first load", l.tables, l.acme, l.globex)
	l.globex.exec(insertItems(101, 110))
	awaitEqual(t, "rows of globex", l.tables, l.acme, l.globex)
	return l
}

func insertItems(first, last int) string {
	var rows []string
	for id := first; id <= last; id++ {
		rows = append(rows, fmt.Sprintf("(%d, 'first', 0)", id))
	}
	return "INSERT INTO items VALUES " + strings.Join(rows, ", ") + ";"
}

// correlations returns the name of the table in which globex's agent keeps its position.
func (l *lostStore) correlations() string {
	if l.globex.kind == postgres {
		return "entente.correlations"
	}
	return "entente_correlations"
}

// stop kills globex's agent once its position covers all changes, and returns the directory of its store.
func (l *lostStore) stop() string {
	l.t.Helper()
	awaitEqual(l.t, "before the loss", l.tables, l.acme, l.globex)
	position := func() string {
		return *l.globex.query("SELECT coalesce(max(correlation), '') FROM %s WHERE row_key = 'position'", l.correlations())[0][0]
	}
	for before := ""; before == "" || before != position(); time.Sleep(3 * time.Second) {
		before = position()
	}
	must(l.t, l.globex.agent.Kill())
	var dir string
	must(l.t, filepath.WalkDir(l.globex.agent.Dir, func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == "store" && !strings.Contains(path, "hub") {
			dir = path
		}
		return err
	}))
	return dir
}

func (l *lostStore) wantRows(want map[int]string) {
	l.t.Helper()
	for id, values := range want {
		for _, s := range []*site{l.acme, l.globex} {
			s.await(fmt.Sprint("row ", id), values, func() string {
				for _, row := range s.query("SELECT name, stock FROM items WHERE id = %d", id) {
					return *row[0] + " " + *row[1]
				}
				return "none"
			})
		}
	}
}

// awaitOutput waits until the output of a command has a text at least n times.
func (s *site) awaitOutput(text string, n int, args ...string) {
	s.t.Helper()
	s.await(strings.Join(args, " "), text, func() string {
		if out := s.report(args...); strings.Count(out, text) < n {
			return out
		}
		return text
	})
}

// forEachLog runs f for the databases that keep a position. The short pass has only the first.
func forEachLog(t *testing.T, f func(*lostStore)) {
	t.Helper()
	t.Parallel()
	for i, kind := range []string{postgres, mysql} {
		if i == 0 || !testing.Short() {
			t.Run(kind, func(t *testing.T) {
				t.Parallel()
				f(newLostStore(t, kind))
			})
		}
	}
}

// changeBothSides changes rows while globex's agent is down, and returns the rows that must result. Only row 6 changes on both sides.
func (l *lostStore) changeBothSides() map[int]string {
	l.acme.exec(`UPDATE items SET name = 'from acme' WHERE id IN (4, 6, 101); DELETE FROM items WHERE id IN (7, 104);` + insertItems(31, 31))
	l.globex.exec(`UPDATE items SET name = 'first' WHERE id IN (1, 2); UPDATE items SET stock = 9 WHERE id IN (5, 6, 102);
		DELETE FROM items WHERE id IN (8, 103);` + insertItems(111, 111))
	return map[int]string{
		1: "first 0", 2: "first 0", 3: "none", 4: "from acme 0", 5: "first 9", 6: "from acme 9", 7: "none", 8: "none", 31: "first 0",
		101: "from acme 0", 102: "first 9", 103: "none", 104: "none", 111: "first 0",
	}
}

func (l *lostStore) changeBefore() {
	l.acme.exec(`UPDATE items SET name = 'second' WHERE id = 1; DELETE FROM items WHERE id = 3`)
	l.globex.exec(`UPDATE items SET name = 'second' WHERE id = 2`)
}

func (l *lostStore) wantRecovered(want map[int]string) {
	l.t.Helper()
	l.globex.agent.Up()
	l.wantRows(want)
	awaitEqual(l.t, "after the loss", l.tables, l.acme, l.globex)
	rig.Must(l.t, l.globex.agent.CheckNoHolds())
	wantText(l.t, rig.Conflicts(l.t, l.acme.agent.API()), "no conflicts")
	// Whether globex's user has also set the name of row 6 is unknown.
	if conflicts := rig.Conflicts(l.t, l.globex.agent.API()); strings.Count(conflicts, " name ") != 1 || strings.Contains(conflicts, " stock ") {
		l.t.Errorf("want one conflict, for the name of row 6:\n%s", conflicts)
	}
}

func TestLostStoreRecoversFromThePosition(t *testing.T) {
	forEachLog(t, func(l *lostStore) {
		l.changeBefore()
		must(l.t, os.RemoveAll(l.stop()))
		l.wantRecovered(l.changeBothSides())
		if entries := l.globex.query("SELECT row_key FROM %s", l.correlations()); len(entries) > 10 {
			l.t.Errorf("the correlations table has %d entries", len(entries))
		}
	})
}
