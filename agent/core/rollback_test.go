package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// endComparison reports that all rows of the restored tables were listed.
func (db *database) endComparison() {
	for _, system := range []string{"order", "line"} {
		db.step(event.RestoreChecked{NowMillis: db.clock(), System: system, BeganMillis: db.clock()})
	}
	db.w.settle()
}

// setOrders inserts, changes and deletes rows as a user, so that the table has the given names by id. "-" stands for no row.
func (db *database) setOrders(names string) {
	for i, name := range strings.Fields(names) {
		key := connectors.Key(rune('1' + i))
		switch r, exists := db.tables["order"].rows[key]; {
		case name == "-" && exists:
			db.remove("order", key)
		case name != "-" && r.Fields["name"].AsText() != name:
			db.put("order id=" + string(key) + " name=" + name)
		}
	}
}

func (db *database) wantOrders(names string) {
	db.w.t.Helper()
	var rows []string
	for i, name := range strings.Fields(names) {
		if name != "-" {
			rows = append(rows, "order id="+string(rune('1'+i))+" name="+name)
		}
	}
	db.wantRows(rows...)
}

func TestTableGoesBackInTime(t *testing.T) {
	t.Parallel()
	const kept = "a b c -"
	type rollback func(*connectors.Rollback)
	backup, unknown := func(r *connectors.Rollback) { r.Failover = false }, func(r *connectors.Rollback) { r.Kept = 0 }
	for _, c := range []struct {
		name string
		// missed lists the states of the table that the database misses. found is its state when the agent looks.
		missed []string
		found  string
		gap    time.Duration
		kind   rollback
		// held counts the changes that an operator is asked about. waiting is the other side's state meanwhile.
		held              int
		waiting           string
		rejected, allowed string
	}{
		{name: "missed insert and update", missed: []string{"x b c d"}, found: kept, rejected: "x b c d"},
		{name: "later update and delete", missed: []string{"a b c d"}, found: "y - c -", rejected: "y - c d"},
		{name: "later write over a missed one", missed: []string{"x b c -"}, found: "y b c -", rejected: "y b c -"},
		{name: "later write of a missed value", missed: []string{"x b c -", "y b c -"}, found: "x b c -", rejected: "x b c -"},
		{name: "later write to a row whose delete was missed", missed: []string{"a - c -"}, found: "a y c -", rejected: "a y c -"},
		{name: "missed delete", missed: []string{"x - c d"}, found: "a b y -", held: 1, waiting: "x - y d", rejected: "x - y d", allowed: "x b y d"},
		{
			name: "long gap", missed: []string{"x b c d"}, gap: 6 * time.Minute, found: "a y - -",
			held: 2, waiting: "x y - d", rejected: "x y - d", allowed: "a y - -",
		},
		{name: "backup", missed: []string{"x b c d"}, kind: backup, found: "a y - -", held: 2, waiting: "x y - d", rejected: "x y - d", allowed: "a y - -"},
		{name: "no mark", missed: []string{"x b c d"}, kind: unknown, found: "a y c -", held: 3, waiting: "x b c d", rejected: "x b c d", allowed: "a y c -"},
	} {
		for _, discard := range []bool{true, false}[:1+min(c.held, 1)] {
			t.Run(c.name+map[bool]string{true: "", false: ", approved"}[discard], func(t *testing.T) {
				t.Parallel()
				w, acme, globex := newRestorableDatabases(t, "order id=1 name=a", "order id=2 name=b", "order id=3 name=c")
				r := connectors.Rollback{Kept: acme.clock(), Failover: true}
				w.now += 10_000
				for _, state := range c.missed {
					acme.setOrders(state)
					w.settle()
				}
				w.now += c.gap.Milliseconds()
				w.settle()
				if r.Lost = acme.clock(); c.kind != nil {
					c.kind(&r)
				}
				w.now += 1000
				acme.setOrders(c.found)
				acme.step(event.Restored{NowMillis: acme.clock(), System: "order", Rollback: r})
				w.settle()
				if held := acme.alertingHolds(); len(held) > 0 {
					t.Errorf("%q alert before all rows are compared", held)
				}
				acme.endComparison()
				if held := acme.alertingHolds(); len(held) != c.held {
					t.Fatalf("the holds are %q, want %d", held, c.held)
				}
				if c.held > 0 {
					globex.wantOrders(c.waiting)
					acme.wantOrders(map[bool]string{true: c.found, false: "x b y d"}[c.held > 1])
					acme.step(event.ResolveBrakeCommand{NowMillis: acme.clock(), System: "order", Kind: model.BrakeRestored, Discard: discard})
					w.settle()
				}
				for _, db := range []*database{acme, globex} {
					if db.wantOrders(map[bool]string{true: c.rejected, false: c.allowed}[discard]); len(db.allHolds()) > 0 {
						t.Errorf("%s has the holds %+v", db.name, db.allHolds())
					}
				}
			})
		}
	}
}

// A dump restores one table after another, and the mark may come long before the table.
func TestChangesWhileADumpIsLoadingAreMissedToo(t *testing.T) {
	t.Parallel()
	w, acme, globex := newRestorableDatabases(t, "order id=1 name=a")
	r := connectors.Rollback{Kept: acme.clock()}
	w.now += 10_000
	r.Lost = acme.clock()
	acme.step(event.Restored{NowMillis: acme.clock(), System: "order", Rollback: r})
	w.now += 10_000
	acme.setOrders("x b")
	w.settle()
	w.now += 10_000
	acme.setOrders("a -")
	acme.step(event.Restored{NowMillis: acme.clock(), System: "order", Rollback: connectors.Rollback{Lost: acme.clock(), Replaced: true}})
	w.settle()
	acme.endComparison()
	globex.wantOrders("x b")
	acme.step(event.ResolveBrakeCommand{NowMillis: acme.clock(), System: "order", Kind: model.BrakeRestored, Discard: true})
	w.settle()
	wantSynced(acme, globex, "order id=1 name=x", "order id=2 name=b")
}

// Even if the database cannot tell which values are old, a write while the question is open is an edit.
func TestWriteWhileRestoreIsHeldSurvivesBothAnswers(t *testing.T) {
	t.Parallel()
	for discard, want := range map[bool]string{true: "later x", false: "later b"} {
		w, acme, globex := newRestorableDatabases(t, "order id=1 name=x", "order id=2 name=x")
		acme.restoreAfter(0, "order id=1 name=a", "order id=2 name=b")
		acme.endComparison()
		acme.setOrders("later b")
		w.settle()
		globex.wantOrders("later x")
		acme.step(event.ResolveBrakeCommand{NowMillis: acme.clock(), System: "order", Kind: model.BrakeRestored, Discard: discard})
		w.settle()
		acme.wantOrders(want)
		globex.wantOrders(want)
	}
}

func TestKeyThatIsUsedAgainAfterAFailoverMergesNoRows(t *testing.T) {
	t.Parallel()
	w, acme, globex := newRestorableDatabases(t, "order id=1 name=a")
	r := connectors.Rollback{Kept: acme.clock(), Failover: true}
	w.now += 10_000
	acme.setOrders("a before")
	w.settle()
	r.Lost, w.now = acme.clock(), w.now+1000
	acme.setOrders("a after")
	acme.step(event.Restored{NowMillis: acme.clock(), System: "order", Rollback: r})
	w.settle()
	acme.endComparison()
	acme.wantOrders("a after")
	globex.wantOrders("a before")
	if held := acme.alertingHolds(); !slices.Equal(held, []string{"order:2 " + model.CodeKeyCollision}) {
		t.Fatalf("the holds are %q", held)
	}
	acme.setOrders("a - after")
	w.settle()
	wantSynced(acme, globex, "order id=1 name=a", "order id=2 name=before", "order id=3 name=after")
}

// The agent has created the row, and has lost its store before it published the link.
func TestRowThatIsFoundAgainKeepsItsEdit(t *testing.T) {
	t.Parallel()
	for _, changedElsewhere := range []bool{false, true} {
		w, acme, globex := newRestorableDatabases(t)
		globex.put("order id=1")
		if changedElsewhere {
			for globex.list(); globex.work() || globex.publish() || globex.feed(); {
			}
			globex.setOrders("second")
			for globex.list(); globex.work() || globex.publish() || globex.feed(); {
			}
		}
		acme.receiveUntil(globex, func() bool { return len(acme.tables["order"].rows) == 1 })
		acme.setOrders("edited")
		acme.loseStore()
		w.settle()
		acme.wantOrders("edited")
		if changedElsewhere { // the row may have an earlier version
			globex.wantOrders("second")
			held := acme.allHolds()
			if len(held) != 1 || held[0].Code != model.CodeUnrecognized {
				t.Fatalf("the holds are %+v", held)
			}
			acme.step(event.ReleaseHoldCommand{NowMillis: acme.clock(), System: "order", Record: held[0].Record, Field: held[0].Field})
			w.settle()
		}
		wantSynced(acme, globex, "order id=1 name=edited")
	}
}
