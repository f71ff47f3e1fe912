//go:build system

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
	// expected has the conditions that must each match the given number of rows at the end, as "TABLE WHERE ...".
	expected map[string]int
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

// asComparable is like asText, but its result equals its own literal.
func (a *application) asComparable(c column) string {
	if a.kind == sqlite {
		return "CAST(" + a.asText(c) + " AS text)"
	}
	return a.asText(c)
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
				a.expected[quote(t.name)+" WHERE "+own[j]] = 0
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
		if v := a.query("SELECT %s FROM %s WHERE %s", a.asComparable(c), quote(t.name), row)[0][0]; v == nil {
			a.expected[fmt.Sprintf("%s WHERE %s AND %s IS NULL", quote(t.name), row, quote(c.name))] = 1
		} else if len(*v) < 1000 {
			a.expected[fmt.Sprintf("%s WHERE %s AND %s = %s", quote(t.name), row, a.asComparable(c), a.literal(*v))] = 1
		}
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

// writeOnBothSides lets two applications write while b's agent is down, so that their ids would collide and their
// changes cross. It then checks that the databases are equal, and that no change was lost.
func writeOnBothSides(t *testing.T, tables []*table, a, b *site) {
	t.Helper()
	rows := countRows(tables, a)
	must(t, b.agent.Kill())
	var apps []*application
	var work []func()
	for i, s := range []*site{a, b} {
		app := &application{site: s, half: uint32(i), rng: rand.New(rand.NewPCG(*seed, uint64(i))), expected: map[string]int{}}
		for _, table := range tables {
			work = append(work, app.plan(table))
		}
		apps = append(apps, app)
	}
	for _, run := range work {
		run()
	}
	b.agent.Start()
	for _, app := range apps {
		t.Logf("the application at %s: %d inserts, %d updates, %d deletes", app.name, app.inserts, app.updates, app.deletes)
		if rows += app.inserts - app.deletes; min(app.inserts, app.updates, app.deletes) == 0 {
			t.Errorf("the application at %s did not try every kind of change", app.name)
		}
	}
	awaitEqual(t, "writes on both sides", tables, a, b)
	if got := countRows(tables, a); got != rows {
		t.Errorf("each database has %d rows, want %d", got, rows)
	}
	for _, app := range apps {
		for from, want := range app.expected {
			if got := app.count(from); got != want {
				t.Errorf("site %s: %s has %d rows, want %d", app.name, from, got, want)
			}
		}
	}
}
