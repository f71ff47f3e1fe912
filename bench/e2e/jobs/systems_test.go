package jobs

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The kinds of records, as the setup names them.
const (
	tickets  = "ticket"
	contacts = "contact"
	products = "catalog"
	orders   = "order"
	events   = "event"
	rows     = "fields"
	tables   = "tables"
)

// system is what people do in a system. A mark is a word by which a record and its copies are found.
type system interface {
	add(kind, mark string)
	// contents returns the text of all records of a kind.
	contents(kind string) string
}

// side is a system that is connected to an agent.
type side struct {
	system
	name  string // of the connection
	scope map[string]string
}

// starters has, by product, a function that starts a system and connects it. Other products are simulators.
var starters = map[string]func(t *testing.T, agent *rig.Server, name string) *side{"sqlite": startSQLite, "csv": startCSV}

func connect(t *testing.T, agent *rig.Server, product, name string) *side {
	t.Helper()
	if start := starters[product]; start != nil {
		return start(t, agent, name)
	}
	return connectCompany(t, agent, name, day.Simulate(t, product, false))
}

func connectCompany(t *testing.T, agent *rig.Server, name string, c *day.Company) *side {
	t.Helper()
	c.ConnectAs(t, agent, name)
	return &side{&application{t, c}, name, c.Scope}
}

// application is a tracker, a help desk, a CRM, a store or a chat.
type application struct {
	t *testing.T
	*day.Company
}

func (a *application) add(kind, mark string) {
	a.t.Helper()
	switch kind {
	case tickets:
		_, err := a.System.Create(a.t.Context(), map[string]string{"title": mark, "description": "It does not work."})
		rig.Must(a.t, err)
	case contacts, tables:
		a.create(contacts, "contact", "email", mark+"@example.com", "first_name", "Ada", "last_name", mark)
	case products:
		a.create(products, "variant", "sku", mark, "title", mark, "price", "14 USD")
	case orders:
		a.add(products, mark)
		a.create(orders, "order", "lines", "price=14 USD, quantity=3, sku="+mark, "payment", "paid")
	}
}

// create adds a record with pairs of a field and its value.
func (a *application) create(kind, recordType string, pairs ...string) (key connectors.Key) {
	a.t.Helper()
	var err error
	fields := simkit.Values{}
	for i := 0; i < len(pairs); i += 2 {
		fields[pairs[i]], err = simkit.ParseField(pairs[i], pairs[i+1])
		rig.Must(a.t, err)
	}
	a.Sim.Edit(func(e simkit.Editor) { key, err = e.CreateRow(kind, recordType, fields) })
	rig.Must(a.t, err)
	return key
}

// share gives a ticket a label, or writes a command in an internal note.
func (a *application) share(mark, trigger string) {
	a.t.Helper()
	all, err := a.System.Tickets(a.t.Context())
	rig.Must(a.t, err)
	key := lists.Find(all, func(t day.Ticket) bool { return t.Fields["title"] == mark }).Key
	if strings.HasPrefix(trigger, "/") {
		rig.Must(a.t, a.System.Comment(a.t.Context(), key, trigger, true))
		return
	}
	rig.Must(a.t, a.System.Edit(a.t.Context(), key, map[string]string{"labels": trigger}))
}

func (a *application) contents(kind string) string {
	a.t.Helper()
	if kind == tickets || a.Connector == "slack" {
		all, err := a.System.Tickets(a.t.Context())
		rig.Must(a.t, err)
		return fmt.Sprint(lists.Map(all, func(t day.Ticket) string { return t.Fields["title"] }))
	}
	if kind == tables {
		kind = contacts
	}
	var b strings.Builder
	a.Sim.Edit(func(e simkit.Editor) {
		for _, row := range e.Rows(kind, map[string]string{contacts: "contact", products: "variant", orders: "order"}[kind]) {
			for _, name := range lists.SortedKeys(row.Fields) {
				fmt.Fprintf(&b, "%s=%s ", name, simkit.FormatField(name, row.Fields[name]))
			}
			b.WriteString("\n")
		}
	})
	return b.String()
}

// notesTable is the table with which a database begins if it is the first system of a sync.
const notesTable = "CREATE TABLE notes (code varchar(40) PRIMARY KEY, title varchar(80), salary varchar(20))"

// database is an SQL database as the company's own application uses it.
type database struct {
	t  *testing.T
	db *sql.DB
	// listTables is a query for the names of the company's tables.
	listTables string
}

func startSQLite(t *testing.T, agent *rig.Server, name string) *side {
	t.Helper()
	path := filepath.Join(newFolder(t, agent, name), "app.db")
	d := openDatabase(t, "sqlite", path+"?_pragma=busy_timeout(30000)&_pragma=journal_mode(wal)&_txlock=immediate")
	d.listTables = `SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE '%entente%' AND name NOT LIKE 'sqlite%'`
	d.exec("PRAGMA user_version = 1") // it creates the file
	agent.Entente("sync", "connect", name, "--connector", "sqlite", "--url", path)
	return &side{system: d, name: name}
}

// newFolder returns a directory that the setup may use.
func newFolder(t *testing.T, agent *rig.Server, name string) string {
	t.Helper()
	dir := filepath.Join(agent.Dir, "files", name)
	rig.Must(t, os.MkdirAll(dir, 0o700))
	return dir
}

func openDatabase(t *testing.T, driver, source string) *database {
	t.Helper()
	db, err := sql.Open(driver, source)
	rig.Must(t, err)
	t.Cleanup(func() { db.Close() })
	return &database{t: t, db: db}
}

func (d *database) exec(statements ...string) {
	d.t.Helper()
	for _, statement := range statements {
		_, err := d.db.ExecContext(d.t.Context(), statement)
		rig.Must(d.t, err)
	}
}

func (d *database) add(kind, mark string) {
	d.t.Helper()
	statements := map[string][]string{
		rows: {"INSERT INTO notes (code, title) VALUES ('MARK', 'A note')"},
		products: {
			"INSERT INTO product (handle, title, status) VALUES ('MARK', 'MARK', 'active')",
			`INSERT INTO variant (product_id, sku, title, price) SELECT id, 'MARK', 'MARK', '{"amount": "32", "currency": "USD"}' FROM product WHERE handle = 'MARK'`,
		},
		tables: {"INSERT INTO contact (last_name, email) VALUES ('MARK', 'MARK@example.com')"},
	}[kind]
	for _, statement := range statements {
		if kind == tables && strings.Contains(d.query("SELECT * FROM contact"), "lastname=") {
			statement = strings.Replace(statement, "last_name", "lastname", 1)
		}
		d.exec(strings.ReplaceAll(statement, "MARK", mark))
	}
}

func (d *database) contents(string) (text string) {
	d.t.Helper()
	for _, cell := range strings.Fields(d.query(d.listTables)) {
		_, table, _ := strings.Cut(cell, "=")
		text += d.query(`SELECT * FROM "` + table + `"`)
	}
	return text
}

// query returns a line for each row, with the words COLUMN=VALUE.
func (d *database) query(query string) string {
	d.t.Helper()
	result, err := d.db.QueryContext(d.t.Context(), query)
	rig.Must(d.t, err)
	defer result.Close()
	columns, err := result.Columns()
	rig.Must(d.t, err)
	var b strings.Builder
	for result.Next() {
		cells := lists.Map(columns, func(string) any { return new(sql.NullString) })
		rig.Must(d.t, result.Scan(cells...))
		for i, cell := range cells {
			fmt.Fprintf(&b, "%s=%s ", columns[i], cell.(*sql.NullString).String)
		}
		b.WriteString("\n")
	}
	rig.Must(d.t, result.Err())
	return b.String()
}

// spreadsheet is a CSV file with the columns of notesTable.
type spreadsheet struct {
	t    *testing.T
	path string
}

func startCSV(t *testing.T, agent *rig.Server, name string) *side {
	t.Helper()
	s := &spreadsheet{t, filepath.Join(newFolder(t, agent, name), "notes.csv")}
	rig.WriteFile(t, s.path, "code,title,salary\n")
	agent.Entente("sync", "connect", name, "--connector", "csv", "--url", filepath.Dir(s.path))
	return &side{s, name, map[string]string{"file": "notes.csv"}}
}

func (s *spreadsheet) add(_, mark string) {
	s.t.Helper()
	rig.WriteFile(s.t, s.path+".new", s.contents(rows)+mark+",A note,\n")
	rig.Must(s.t, os.Rename(s.path+".new", s.path))
}

func (s *spreadsheet) contents(string) string { return rig.ReadFile(s.t, s.path) }
