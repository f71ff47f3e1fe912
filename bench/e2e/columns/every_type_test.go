//go:build servers && long

package columns_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// rowsPerCase is the number of generated rows in each case.
const rowsPerCase = 8

func TestEveryColumnTypeBetweenEqualColumns(t *testing.T) {
	for _, kind := range []string{"postgres", "mysql", "mariadb", "sqlite"} {
		t.Run(kind, func(t *testing.T) {
			types := typesOf(dialectOf(kind))
			a, b := newDatabase(t, kind, createTable(dialectOf(kind), types)), newDatabase(t, kind, createTable(dialectOf(kind), types))
			b.system.Options["time_zone"] = "America/New_York" // which must not matter
			c := &copier{pair: connect(t, a, b, a.generatedFields(t)), types: types, equal: true}
			c.check(t, extremeRows(types))
			rapid.Check(t, func(t *rapid.T) { c.check(t, drawRows(t, types)) })
			must(t, c.Verify(t.Context()))
		})
	}
}

func TestEveryColumnTypeInAnotherDialect(t *testing.T) {
	for _, kinds := range [][2]string{
		{"postgres", "mysql"}, {"postgres", "mariadb"}, {"postgres", "sqlite"}, {"mysql", "postgres"}, {"mysql", "sqlite"}, {"sqlite", "postgres"}, {"sqlite", "mysql"},
	} {
		t.Run(kinds[0]+" to "+kinds[1], func(t *testing.T) {
			types := typesOf(dialectOf(kinds[0]))
			a := newDatabase(t, kinds[0], createTable(dialectOf(kinds[0]), types))
			var columns []string
			for _, c := range a.columns(t) {
				columns = append(columns, c.Name+" "+c.ColumnType().In(dialectOf(kinds[1]), c.Name == "id").Name)
			}
			b := newDatabase(t, kinds[1], "CREATE TABLE t ("+strings.Join(columns, ", ")+", PRIMARY KEY (id))")
			c := &copier{pair: connect(t, a, b, a.generatedFields(t)), types: types}
			rapid.Check(t, func(t *rapid.T) { c.check(t, drawRows(t, types)) })
			must(t, c.Verify(t.Context()))
		})
	}
}

func createTable(d sqlkit.Dialect, types []columnType) string {
	statement := "CREATE TABLE t (id int NOT NULL PRIMARY KEY, version int"
	for i, c := range types {
		statement += fmt.Sprintf(", c%d %s", i, c.name)
	}
	if d == sqlkit.Postgres {
		statement = postgresTypeDefinitions + statement
	}
	return statement + ")"
}

// extremeRows returns rows that have every extreme value, and a row of nulls.
func extremeRows(types []columnType) (rows [][]string) {
	for n := 0; len(rows) == 0 || slices.ContainsFunc(rows[len(rows)-1], func(v string) bool { return v != "NULL" }); n++ {
		row := slices.Repeat([]string{"NULL"}, len(types))
		for i, c := range types {
			if n < len(c.extremes) {
				row[i] = c.extremes[n]
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func drawRows(t *rapid.T, types []columnType) [][]string {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) (row []string) {
		for _, c := range types {
			row = append(row, rapid.OneOf(c.portable, c.portable, c.portable, oneOf("NULL")).Draw(t, c.name))
		}
		return row
	}), rowsPerCase, rowsPerCase).Draw(t, "rows")
}

// copier sends rows from a to b and back.
type copier struct {
	*pair
	types  []columnType
	equal  bool // the tables have the same columns
	lastID int
}

// check inserts rows at a, gives each the values of the next in an update, and lets b's application copy them.
// At each step, all versions of a row must be the same.
func (c *copier) check(t failer, rows [][]string) {
	t.Helper()
	first, n := c.lastID+1, len(rows)
	c.lastID += 3 * n
	var names []string
	for i := range c.types {
		names = append(names, fmt.Sprint("c", i))
	}
	for step, shift := range []int{0, 1} {
		for i := range rows {
			values := rows[(i+shift)%n]
			statement := fmt.Sprintf("INSERT INTO t VALUES (%d, 0, %s)", first+i, strings.Join(values, ", "))
			if step == 1 {
				statement = "UPDATE t SET version = 1"
				for j, v := range values {
					statement += ", " + names[j] + " = " + v
				}
				statement += fmt.Sprint(" WHERE id = ", first+i)
			}
			c.a.exec(t, statement)
		}
		want := c.show(t, c.a, first, n)
		c.await(t, c.b, fmt.Sprintf("SELECT count(*) FROM t WHERE version = %d AND %s", step, between(first, n)), fmt.Sprint(n))
		if c.equal {
			c.compare(t, "the copy", c.show(t, c.b, first, n), want)
		}
		back := first + (step+1)*n
		c.b.exec(t, fmt.Sprintf("INSERT INTO t SELECT id + %d, version, %s FROM t WHERE %s", back-first, strings.Join(names, ", "), between(first, n)))
		c.await(t, c.a, "SELECT count(*) FROM t WHERE "+between(back, n), fmt.Sprint(n))
		c.compare(t, "the row that came back", c.show(t, c.a, back, n), want)
		c.compare(t, "the original", c.show(t, c.a, first, n), want)
	}
}

func between(first, n int) string { return fmt.Sprintf("id BETWEEN %d AND %d", first, first+n-1) }

// show returns two texts for each column of n rows.
func (c *copier) show(t failer, d *database, first, n int) [][]string {
	t.Helper()
	var outputs []string
	for i, column := range c.types {
		outputs = append(outputs, showSQL(d.dialect, column, fmt.Sprint("c", i)))
	}
	return d.rows(t, "SELECT "+strings.Join(outputs, ", ")+" FROM t WHERE "+between(first, n)+" ORDER BY id")
}

func (c *copier) compare(t failer, what string, got, want [][]string) {
	t.Helper()
	var differences []string
	for row := range want {
		for i, column := range c.types {
			if g, w := got[row][2*i:2*i+2], want[row][2*i:2*i+2]; !slices.Equal(g, w) {
				differences = append(differences, fmt.Sprintf("%s: %.200q, want %.200q", column.name, g, w))
			}
		}
	}
	if len(differences) > 0 {
		t.Fatalf("%s differs:\n%s", what, strings.Join(differences, "\n"))
	}
}
