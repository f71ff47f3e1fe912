package accidents

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	_ "github.com/entente-sync/entente/connectors/sqlite" // registers the driver

	"github.com/entente-sync/entente/bench/rig"
)

const (
	// customers is the first number of customers, each of whom has two orders.
	customers = 40
	// The customers with an id up to regulars have rows in the tables that do not sync. Only an accident deletes them.
	regulars = 8
)

// Config describes a run.
type Config struct {
	Seed uint64
	// Kinds has the accident of each round. The seed shuffles them.
	Kinds     []Kind
	Databases [2]Database
	// Sync starts the sync of all tables, which exist in both databases by then, and returns its agent.
	Sync func() *rig.Server
}

type run struct {
	t      *testing.T
	random *rand.Rand
	agent  *rig.Server
	sides  [2]*database
	oracle *database
	// dumps has the oracle's contents before the work of each round, since the last migration.
	dumps []contents
	// lastID is the highest id that a row has had.
	lastID int
	// hasUndone is true once an accident has been undone.
	hasUndone bool
}

// Run plays the rounds of c. The two databases take turns in having the accident.
func Run(t *testing.T, c Config) {
	t.Helper()
	r := &run{t: t, random: rand.New(rand.NewPCG(c.Seed, 0))}
	kinds := slices.Clone(c.Kinds)
	r.random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	r.start(c, kinds)
	first := r.random.IntN(2)
	for i, kind := range kinds {
		began := time.Now()
		a := &accident{run: r, victim: r.sides[(first+i)%2], other: r.sides[(first+i+1)%2], column: columnOfRound(i)}
		t.Logf("seed %d, round %d: %s", c.Seed, i, kind.name)
		r.dumps = append(r.dumps, r.oracle.read(syncedTables...))
		r.work()
		a.since = moment()
		kind.play(a)
		r.await("the databases after the accident", r.checkOracle)
		r.checkUnsynced()
		a.victim.fillUnsynced()
		t.Logf("the round took %.0f s", time.Since(began).Seconds())
	}
	r.work() // the last accident must not have stopped the sync either
	r.checkUnsynced()
	for _, d := range r.sides {
		d.exec("DROP TABLE invoices; DROP TABLE calls") // a verification names the tables that it cannot compare
	}
	r.agent.CheckInSync()
}

func columnOfRound(i int) string { return fmt.Sprint("amount", i) }

// start creates the tables, with a column for each migration, and syncs their first rows.
func (r *run) start(c Config, kinds []Kind) {
	file, err := sql.Open(sqlite, filepath.Join(r.t.TempDir(), "oracle.db")+"?_pragma=foreign_keys(1)&_pragma=synchronous(0)")
	rig.Must(r.t, err)
	r.t.Cleanup(func() { rig.Must(r.t, file.Close()) })
	var columns []column
	for i, kind := range kinds {
		if kind.migrates != "" {
			columns = append(columns, column{columnOfRound(i), kind.migrates})
		}
	}
	create := func(name string, db Database) *database {
		d := &database{Database: db, t: r.t, name: name, columns: slices.Clone(columns)}
		for _, table := range syncedTables {
			d.exec("CREATE TABLE " + table + " " + d.definition(table))
		}
		return d
	}
	r.oracle = create("the oracle", Database{sqlite, file})
	r.sides = [2]*database{create("the first database", c.Databases[0]), create("the second database", c.Databases[1])}
	r.lastID = customers
	for id := 1; id <= customers; id++ {
		r.oracle.exec(r.newCustomerSQL(id))
	}
	rows := r.oracle.read(syncedTables...)
	r.sides[0].exec(rows.insertSQL("customers") + rows.insertSQL("orders"))
	r.agent = c.Sync()
	r.await("the first load", r.checkOracle)
	for _, d := range r.sides {
		d.createUnsynced()
		d.fillUnsynced()
	}
}

func (r *run) newID() int {
	r.lastID++
	return r.lastID
}

func (r *run) newCustomerSQL(id int) string {
	return fmt.Sprintf("INSERT INTO customers VALUES (%d, 'customer %[1]d', %d); %s; %s", id, r.random.IntN(1000), r.newOrderSQL(id), r.newOrderSQL(id))
}

func (r *run) newOrderSQL(customer int) string {
	amounts := ""
	for _, c := range r.oracle.columns {
		if amounts += fmt.Sprint(", ", 1+r.random.IntN(500)); c.typ == decimal {
			amounts += ".25"
		}
	}
	return fmt.Sprintf("INSERT INTO orders VALUES (%d, %d, 'open'%s)", r.newID(), customer, amounts)
}

// work runs each kind of ordinary statement in a random database, and waits until all have synced. Each statement is about
// another customer, so that there is one right result.
func (r *run) work() {
	rows := r.oracle.query("SELECT customer, min(id) FROM orders WHERE customer > %d GROUP BY customer ORDER BY customer", regulars)
	r.random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	statements := []string{
		r.newCustomerSQL(r.newID()),
		r.newOrderSQL(1 + r.random.IntN(regulars)),
		fmt.Sprintf("UPDATE customers SET name = 'renamed %d', credit = NULL WHERE id = %s", r.newID(), rows[0][0]),
		fmt.Sprintf("UPDATE orders SET state = 'paid %d' WHERE customer = %s", r.newID(), rows[1][0]),
		fmt.Sprintf("UPDATE orders SET customer = %s WHERE id = %s", rows[2][0], rows[3][1]),
	}
	for _, c := range r.oracle.columns {
		statements = append(statements, fmt.Sprintf("UPDATE orders SET %s = %[1]s + 1 WHERE id = %s", c.name, rows[4][1]))
	}
	// Some rounds have no deletes, so that some questions have no earlier deletes.
	switch r.random.IntN(3) {
	case 0:
		statements = append(statements, "DELETE FROM orders WHERE id = "+rows[5][1])
	case 1:
		statements = append(statements, "DELETE FROM customers WHERE id = "+rows[5][0])
	}
	for _, statement := range statements {
		r.oracle.exec(statement)
		r.sides[r.random.IntN(2)].exec(statement)
	}
	r.await("the ordinary work", func() error {
		if r.hasUndone {
			r.approveDeletes()
		}
		return r.checkOracle()
	})
}

// checkOracle returns an error unless both databases equal the oracle, and nothing waits.
func (r *run) checkOracle() error {
	want := r.oracle.read(syncedTables...)
	if err := errors.Join(r.sides[0].check(syncedTables, want), r.sides[1].check(syncedTables, want)); err != nil {
		return err
	}
	return r.checkAtRest()
}

func (r *run) checkUnsynced() {
	r.t.Helper()
	for _, d := range r.sides {
		if err := d.check(unsyncedTables, d.unsynced); err != nil {
			r.t.Fatalf("Entente has changed a table that it does not sync: %v", err)
		}
	}
}

// moment returns a time between all past and all future changes. Some logs have whole seconds.
func moment() time.Time {
	at := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(at) + 20*time.Millisecond)
	return at
}
