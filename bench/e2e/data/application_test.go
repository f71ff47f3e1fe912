//go:build servers

package data_test

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// application writes to any schema. It takes its values from other rows, so most of them satisfy the constraints;
// the database rejects the others. It changes only half of the rows, and the other site's application the rest,
// so that none of its edits may be lost.
type application struct {
	*site
	half uint32
	rng  *rand.Rand
	// inserts, updates and deletes count the statements that changed a row.
	inserts, updates, deletes int
}

// changesPerTable is how many statements of each kind an application tries on each table.
const changesPerTable = 6

// literal returns a cell of site.query as SQL.
func (a *application) literal(text string) string {
	if a.kind == mysql {
		text = strings.ReplaceAll(text, `\`, `\\`)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// pickRows returns the conditions for rows of its half, and for rows of either half, in random order.
func (a *application) pickRows(t *table) (own, all []string) {
	keys := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return !c.isKey })
	var list []string
	for _, c := range keys {
		list = append(list, a.asText(c))
	}
	rows := a.query("SELECT %s FROM %s ORDER BY 1", strings.Join(list, ", "), quote(t.name))
	a.rng.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	for _, row := range rows[:min(len(rows), 10*changesPerTable)] {
		var conditions []string
		h := fnv.New32a()
		for i, c := range keys {
			conditions = append(conditions, quote(c.name)+" = "+a.literal(*row[i]))
			h.Write([]byte(normalize(c, *row[i])))
		}
		if all = append(all, strings.Join(conditions, " AND ")); h.Sum32()>>8%2 == a.half {
			own = append(own, all[len(all)-1])
		}
	}
	return own, all
}

// try runs a statement, and reports whether it changed a row.
func (a *application) try(format string, args ...any) bool {
	result, err := a.db.ExecContext(a.t.Context(), fmt.Sprintf(format, args...))
	if err != nil {
		return false
	}
	n, _ := result.RowsAffected()
	return n > 0
}

// plan returns the statements for a table. All applications plan before any of them writes.
func (a *application) plan(t *table) (run func()) {
	own, all := a.pickRows(t)
	return func() {
		for i := 0; i < changesPerTable && i < len(own); i++ {
			a.insert(t, own[i])
			a.update(t, own[i], all[a.rng.IntN(len(all))])
			if j := len(own) - 1 - i; !t.isParent && j >= changesPerTable && a.try("DELETE FROM %s WHERE %s", quote(t.name), own[j]) {
				a.deletes++
			}
		}
	}
}

// insert copies a row under a new id, which the database chooses if it can.
func (a *application) insert(t *table, row string) {
	var names, values []string
	for _, c := range t.columns {
		switch {
		case c.isKey && c.isAuto:
		case c.isKey && !c.isRef && strings.Contains(c.typ, "int"):
			names, values = append(names, quote(c.name)), append(values, fmt.Sprint(20000+2*a.inserts+int(a.half)))
		default:
			names, values = append(names, quote(c.name)), append(values, quote(c.name))
		}
	}
	if a.try("INSERT INTO %[1]s (%s) SELECT %s FROM %[1]s WHERE %[4]s", quote(t.name), strings.Join(names, ", "), strings.Join(values, ", "), row) {
		a.inserts++
	}
}

// update gives one column of a row the value of another row.
func (a *application) update(t *table, row, other string) {
	c := t.columns[a.rng.IntN(len(t.columns))]
	for i := 0; c.isKey && i < len(t.columns); i++ {
		c = t.columns[i]
	}
	if !c.isKey && a.try("UPDATE %[1]s SET %s = (SELECT v FROM (SELECT %[2]s v FROM %[1]s WHERE %[3]s LIMIT 1) o) WHERE %s", quote(t.name), quote(c.name), other, row) {
		a.updates++
	}
}

func countRows(tables []*table, s *site) (n int) {
	for _, t := range tables {
		n += s.count(quote(t.name))
	}
	return n
}

func (s *site) count(from string) (n int) {
	s.t.Helper()
	must(s.t, s.db.QueryRowContext(s.t.Context(), "SELECT count(*) FROM "+from).Scan(&n))
	return n
}

// contents has the rows of each table by their keys.
type contents map[string]map[string][]string

func (s *site) contents(tables []*table, mixed bool) contents {
	all := contents{}
	for _, t := range tables {
		all[t.name] = s.cells(t, mixed)
	}
	return all
}

// countLost returns how many of the changes from before to own are not in final. It leaves out a cell that other
// has changed too, as triggers do.
func countLost(t *testing.T, before, own, other, final contents) (changes, lost int) {
	t.Helper()
	check := func(ok bool, table, key string) {
		if changes++; !ok {
			lost++
			t.Errorf("a change of row %s of %s was lost", key, table)
		}
	}
	for table, rows := range own {
		for key := range before[table] {
			if rows[key] == nil {
				check(final[table][key] == nil, table, key)
			}
		}
		for key, row := range rows {
			old, theirs, got := before[table][key], other[table][key], final[table][key]
			if old == nil {
				check(slices.Equal(row, got), table, key)
			}
			for i := range old {
				if row[i] != old[i] && (theirs == nil || theirs[i] == old[i]) {
					check(got != nil && got[i] == row[i], table, key)
				}
			}
		}
	}
	return changes, lost
}

// writeOnBothSides lets two applications write while b's agent is down, so that their ids would collide and their
// changes cross. It then checks that the databases are equal, and that no change was lost.
func writeOnBothSides(t *testing.T, tables []*table, a, b *site) {
	t.Helper()
	rows, mixed := countRows(tables, a), a.kind != b.kind
	before := a.contents(tables, mixed)
	must(t, b.agent.Kill())
	var apps []*application
	var work []func()
	for i, s := range []*site{a, b} {
		app := &application{site: s, half: uint32(i), rng: rand.New(rand.NewPCG(*seed, uint64(i)))}
		for _, table := range tables {
			work = append(work, app.plan(table))
		}
		apps = append(apps, app)
	}
	for _, run := range work {
		run()
	}
	written := []contents{a.contents(tables, mixed), b.contents(tables, mixed)}
	b.agent.Up()
	if a.kind == sqlite || b.kind == sqlite {
		decideUnknownOrders(tables, a, b)
	}
	awaitEqual(t, "writes on both sides", tables, a, b)
	final := a.contents(tables, mixed)
	for i, app := range apps {
		changes, lost := countLost(t, before, written[i], written[1-i], final)
		t.Logf("the application at %s: %d inserts, %d updates, %d deletes; %d of %d changes lost", app.name, app.inserts, app.updates, app.deletes, lost, changes)
		if rows += app.inserts - app.deletes; min(app.inserts, app.updates, app.deletes) == 0 {
			t.Errorf("the application at %s did not make every kind of change", app.name)
		}
	}
	if got := countRows(tables, a); got != rows {
		t.Errorf("each database has %d rows, want %d", got, rows)
	}
}

// decideUnknownOrders keeps the current value of each conflict that asks, until the databases are equal. SQLite has no times, and a
// trigger may change one row in both databases.
func decideUnknownOrders(tables []*table, a, b *site) {
	a.await("the cells that differ", "0", func() string {
		for _, s := range agentsOf(a, b) {
			_, _ = s.agent.Try("inbox", "resolve", "conflict.ask", "keep") // it fails while nothing asks
		}
		return fmt.Sprint(compare(tables, a, b).differing)
	})
}
