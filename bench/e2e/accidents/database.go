package accidents

import (
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The values of Database.Connector.
const (
	postgres = "postgres"
	mysql    = "mysql"
	sqlite   = "sqlite"
)

// Database is an empty database, as its administrator uses it. DB must accept several statements in one call, and enforce
// foreign keys.
type Database struct {
	Connector string
	DB        *sql.DB
}

// The synced tables, parents first, and the tables that each database has for itself. The first column of each is its key.
var (
	syncedTables   = []string{"customers", "orders"}
	unsyncedTables = []string{"invoices", "calls"}
)

// A column is a column of orders that a migration changes.
type column struct{ name, typ string }

// database is a Database with its present schema.
type database struct {
	Database
	t       *testing.T
	name    string
	columns []column
	// unsynced is what the tables that do not sync must contain.
	unsynced contents
}

func (d *database) String() string { return d.name + " (" + d.Connector + ")" }

func (d *database) exec(statements string) {
	d.t.Helper()
	if _, err := d.DB.ExecContext(d.t.Context(), statements); err != nil {
		d.t.Fatalf("%s: %.500s: %v", d, statements, err)
	}
}

// query returns the rows of a query as SQL literals. A number has the same spelling in all databases.
func (d *database) query(format string, args ...any) (all [][]string) {
	d.t.Helper()
	rows, err := d.DB.QueryContext(d.t.Context(), fmt.Sprintf(format, args...))
	rig.Must(d.t, err)
	defer rows.Close()
	names, err := rows.Columns()
	rig.Must(d.t, err)
	for rows.Next() {
		cells := lists.Map(names, func(string) any { return new(sql.NullString) })
		rig.Must(d.t, rows.Scan(cells...))
		all = append(all, lists.Map(cells, func(cell any) string { return literal(cell.(*sql.NullString)) }))
	}
	rig.Must(d.t, rows.Err())
	return all
}

func literal(cell *sql.NullString) string {
	if !cell.Valid {
		return "NULL"
	}
	if n, err := strconv.ParseFloat(cell.String, 64); err == nil {
		return strconv.FormatFloat(n, 'f', -1, 64)
	}
	return "'" + cell.String + "'"
}

// contents has the values of rows, by names such as "orders 7".
type contents map[string]string

func (d *database) read(tables ...string) contents {
	d.t.Helper()
	all := contents{}
	for _, table := range tables {
		for _, row := range d.query("SELECT * FROM %s", table) {
			all[table+" "+row[0]] = strings.Join(row, ", ")
		}
	}
	return all
}

// differing returns the sorted names of the rows that are not equal in c and other.
func (c contents) differing(other contents) []string {
	both := maps.Clone(c)
	maps.Copy(both, other)
	return slices.DeleteFunc(lists.SortedKeys(both), func(row string) bool { return c[row] == other[row] })
}

// check returns an error that shows some of the differences, unless the tables have the rows want.
func (d *database) check(tables []string, want contents) error {
	d.t.Helper()
	got := d.read(tables...)
	wrong := lists.Map(got.differing(want), func(row string) string { return fmt.Sprintf("%s is (%s), want (%s)", row, got[row], want[row]) })
	if len(wrong) == 0 {
		return nil
	}
	return fmt.Errorf("%s has %d wrong rows:\n%s", d, len(wrong), strings.Join(wrong[:min(len(wrong), 10)], "\n"))
}

// definition returns what follows the name of a synced table in CREATE TABLE.
func (d *database) definition(table string) string {
	if table == "customers" {
		return "(id int NOT NULL PRIMARY KEY, name varchar(40) NOT NULL, credit int)"
	}
	columns := lists.Map(d.columns, func(c column) string { return c.name + " " + c.typ + ", " })
	return "(id int NOT NULL PRIMARY KEY, customer int NOT NULL, state varchar(40) NOT NULL, " + strings.Join(columns, "") +
		"FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE)"
}

func (d *database) createUnsynced() {
	d.exec(`CREATE TABLE invoices (id int PRIMARY KEY, customer int, FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
		CREATE TABLE calls (id int PRIMARY KEY, customer int, FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE SET NULL)`)
	if d.Connector == postgres {
		d.exec("GRANT SELECT ON invoices, calls TO PUBLIC")
	}
}

// fillUnsynced gives each regular customer either an invoice or a call. An accident may have cascaded into these tables, and no
// sync has a copy of them.
func (d *database) fillUnsynced() {
	d.exec(fmt.Sprintf(`DELETE FROM invoices; INSERT INTO invoices SELECT id, id FROM customers WHERE id <= %d AND id %% 2 = 0;
		DELETE FROM calls; INSERT INTO calls SELECT id, id FROM customers WHERE id <= %[1]d AND id %% 2 = 1`, regulars))
	d.unsynced = d.read(unsyncedTables...)
}

// insertSQL returns the statement that inserts the rows of a table from c.
func (c contents) insertSQL(table string) string {
	rows := lists.Filter(lists.SortedKeys(c), func(row string) bool { return strings.HasPrefix(row, table+" ") })
	return "INSERT INTO " + table + " VALUES (" + strings.Join(lists.Map(rows, func(row string) string { return c[row] }), "), (") + ");"
}

// truncateSQL returns the statements that empty synced tables, which must include the last one.
func (d *database) truncateSQL(tables ...string) string {
	switch d.Connector {
	case postgres:
		return "TRUNCATE " + tables[0] + " CASCADE"
	case mysql:
		return "SET foreign_key_checks = 0; TRUNCATE " + strings.Join(tables, "; TRUNCATE ") + "; SET foreign_key_checks = 1"
	}
	return "DELETE FROM " + tables[0]
}

// loadSQL returns the statements that replace synced tables with those of a dump, in the way of the database's own tools.
func (d *database) loadSQL(dump contents, tables ...string) string {
	var inserts, replacements string
	for _, table := range tables {
		inserts += dump.insertSQL(table)
		replacements += "DROP TABLE " + table + "; CREATE TABLE " + table + " " + d.definition(table) + ";" + dump.insertSQL(table)
	}
	switch d.Connector {
	case postgres:
		return "BEGIN;" + d.truncateSQL(tables...) + ";" + inserts + "COMMIT"
	case mysql:
		return "SET foreign_key_checks = 0;" + replacements + "SET foreign_key_checks = 1"
	}
	return "PRAGMA foreign_keys = OFF; BEGIN IMMEDIATE;" + replacements + "COMMIT; PRAGMA foreign_keys = ON"
}

// migrate turns the values of a column into hundredths, of the type bigint.
func (d *database) migrate(name string) {
	d.t.Helper()
	d.columns[slices.IndexFunc(d.columns, func(c column) bool { return c.name == name })].typ = "bigint"
	switch d.Connector {
	case postgres:
		d.exec(fmt.Sprintf("ALTER TABLE orders ALTER %s TYPE bigint USING %[1]s * 100", name))
	case mysql:
		d.exec(fmt.Sprintf("UPDATE orders SET %s = %[1]s * 100; ALTER TABLE orders MODIFY %[1]s bigint", name))
	default:
		d.exec(fmt.Sprintf(`BEGIN IMMEDIATE; CREATE TABLE next %s; INSERT INTO next SELECT * FROM orders; UPDATE next SET %s = round(%[2]s * 100);
			DROP TABLE orders; ALTER TABLE next RENAME TO orders; COMMIT`, d.definition("orders"), name))
	}
}
