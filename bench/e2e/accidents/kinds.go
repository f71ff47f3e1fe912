package accidents

import (
	"fmt"
	"maps"
	"strings"
	"time"
)

// decimal is the type of an amount before it becomes cents.
const decimal = "numeric(10,2)"

// Kind is a kind of accident.
type Kind struct {
	name string
	// play causes the accident, and does what the administrator must do.
	play func(*accident)
	// migrates is the first type of the column that play migrates, or "".
	migrates string
}

// The kinds of accidents.
var (
	WrongUpdate         = Kind{name: "an UPDATE with a wrong WHERE", play: (*accident).wrongUpdate}
	WrongDelete         = Kind{name: "a DELETE with a wrong WHERE", play: (*accident).wrongDelete}
	DeleteLoop          = Kind{name: "a job that deletes in batches", play: (*accident).deleteLoop}
	DoubleImport        = Kind{name: "an import that runs twice", play: (*accident).doubleImport}
	Cascade             = Kind{name: "a cascade", play: (*accident).cascade}
	MassCascade         = Kind{name: "a cascade from most rows", play: (*accident).massCascade}
	Truncate            = Kind{name: "a truncated table", play: func(a *accident) { a.truncate("orders") }}
	TruncateAll         = Kind{name: "all tables truncated", play: func(a *accident) { a.truncate(syncedTables...) }}
	OldDump             = Kind{name: "an old dump of a table", play: func(a *accident) { a.loadDump("orders") }}
	OldDumpOfAll        = Kind{name: "an old dump of all tables", play: func(a *accident) { a.loadDump(syncedTables...) }}
	OldRows             = Kind{name: "old rows loaded after a DELETE", play: (*accident).loadRows}
	OneMigrates         = Kind{name: "a migration on one side", play: (*accident).migrateOne, migrates: "int"}
	BothMigrate         = Kind{name: "a migration on both sides", play: func(a *accident) { a.migrateBoth(a.sides[0], a.sides[1]) }, migrates: decimal}
	BothMigrateReversed = Kind{name: "a migration on both sides, in reverse", play: func(a *accident) { a.migrateBoth(a.sides[1], a.sides[0]) }, migrates: decimal}
)

// All has each kind once.
var All = []Kind{
	WrongUpdate, WrongDelete, DeleteLoop, DoubleImport, Cascade, MassCascade, Truncate, TruncateAll, OldDump, OldDumpOfAll, OldRows,
	OneMigrates, BothMigrate, BothMigrateReversed,
}

// accident is the accident of one round. Nobody touches the other database meanwhile.
type accident struct {
	*run
	victim, other *database
	// since is a time after the round's work, and before the accident.
	since time.Time
	// column is the column to migrate.
	column string
}

// cause runs statements in the victim, and waits until Entente has synced or held all their changes.
func (a *accident) cause(format string, args ...any) {
	a.t.Helper()
	statements := fmt.Sprintf(format, args...)
	a.t.Logf("%s: %.200s", a.victim, statements)
	a.victim.exec(statements)
	a.victim.unsynced = a.victim.read(unsyncedTables...)
	if a.victim.check(syncedTables, a.oracle.read(syncedTables...)) == nil {
		a.t.Fatal("the accident has changed nothing")
	}
	a.awaitHeldOrSynced()
}

// wantOtherIntact fails the test if the accident has reached the other database.
func (a *accident) wantOtherIntact() {
	a.t.Helper()
	if err := a.other.check(syncedTables, a.oracle.read(syncedTables...)); err != nil {
		a.t.Fatalf("before anybody has decided: %v", err)
	}
}

// someIDs returns a condition for a random range of a table's ids, which covers a share of its rows between two percentages.
func (a *accident) someIDs(table string, least, most int) string {
	ids := a.oracle.query("SELECT id FROM %s ORDER BY id", table)
	n := len(ids) * (least + a.random.IntN(most-least+1)) / 100
	first := a.random.IntN(len(ids) - n + 1)
	return "id BETWEEN " + ids[first][0] + " AND " + ids[first+n-1][0]
}

func (a *accident) wrongUpdate() {
	changes := [][2]string{{"customers", "name = 'oops', credit = NULL"}, {"customers", "credit = -1"}, {"orders", "state = ''"}, {"orders", "customer = 1"}}
	change := changes[a.random.IntN(len(changes))]
	a.cause("UPDATE %s SET %s WHERE %s", change[0], change[1], a.someIDs(change[0], 20, 100))
	a.takeBack()
}

func (a *accident) wrongDelete() {
	a.cause("DELETE FROM orders WHERE %s", a.someIDs("orders", 10, 90))
	a.takeBack()
}

// deleteLoop lets the first deletes pass, because they are too few to ask.
func (a *accident) deleteLoop() {
	ids := a.oracle.query("SELECT id FROM orders ORDER BY id")
	for _, percent := range []int{20 + a.random.IntN(20), 60 + a.random.IntN(10)} {
		a.cause("DELETE FROM orders WHERE id < %s", ids[len(ids)*percent/100][0])
	}
	a.takeBack()
}

func (a *accident) doubleImport() {
	columns, shift := "", a.lastID
	for _, c := range a.oracle.columns {
		columns += ", " + c.name
	}
	a.lastID *= 2
	a.cause("INSERT INTO customers SELECT id + %d, name, credit FROM customers WHERE %s;"+
		"INSERT INTO orders SELECT id + %[1]d, customer + %[1]d, state%[3]s FROM orders WHERE customer + %[1]d IN (SELECT id FROM customers)",
		shift, a.someIDs("customers", 10, 50), columns)
	a.takeBack()
}

// cascade deletes a few customers. Some of them have an invoice or a call in the other database, where their deletes must wait.
func (a *accident) cascade() {
	a.cause("DELETE FROM customers WHERE id BETWEEN %d AND %d", 1+a.random.IntN(regulars-1), regulars+2+a.random.IntN(4))
	a.takeBack()
}

func (a *accident) massCascade() {
	a.cause("DELETE FROM customers WHERE %s", a.someIDs("customers", 60, 100))
	a.takeBack()
}

func (a *accident) truncate(tables ...string) {
	a.cause("%s", a.victim.truncateSQL(tables...))
	a.wantOtherIntact()
	a.takeBack()
}

func (a *accident) loadDump(tables ...string) {
	a.cause("%s", a.victim.loadSQL(a.oldDump(len(tables) == 1), tables...))
	a.wantOtherIntact()
	a.takeBack()
}

// loadRows reloads a table in a way that looks like ordinary edits.
func (a *accident) loadRows() {
	begin := "BEGIN"
	if a.victim.Connector == sqlite {
		begin = "BEGIN IMMEDIATE"
	}
	a.cause("%s; DELETE FROM orders; %s COMMIT", begin, a.oldDump(true).insertSQL("orders"))
	a.takeBack()
}

// oldDump returns a random earlier state. With onlyOrders, it leaves out the orders that a foreign key would refuse.
func (a *accident) oldDump(onlyOrders bool) contents {
	dump, present := maps.Clone(a.dumps[a.random.IntN(len(a.dumps))]), a.oracle.read("customers")
	maps.DeleteFunc(dump, func(row, values string) bool {
		return onlyOrders && strings.HasPrefix(row, "orders ") && present["customers "+strings.Split(values, ", ")[1]] == ""
	})
	return dump
}

// migrateVictim waits until the rewritten values are held.
func (a *accident) migrateVictim() {
	a.t.Logf("%s migrates %s", a.victim, a.column)
	a.victim.migrate(a.column)
	a.awaitHeldOrSynced()
	a.wantOtherIntact()
}

func (a *accident) migrateOne() {
	a.migrateVictim()
	a.takeBack()
}

// migrateBoth is no mistake, so nobody answers its question. An application works between the two migrations.
func (a *accident) migrateBoth(first, second *database) {
	a.victim, a.other = first, second
	a.migrateVictim()
	statement := fmt.Sprintf("UPDATE orders SET state = 'sent %d' WHERE %s", a.newID(), a.someIDs("orders", 2, 5))
	a.oracle.exec(statement)
	a.sides[a.random.IntN(2)].exec(statement)
	a.other.migrate(a.column)
	a.oracle.migrate(a.column)
	a.dumps = nil
}
