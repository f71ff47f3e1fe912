package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// wantKept fails unless a table has exactly the given overwritten values.
func (db *database) wantKept(table string, want ...string) {
	db.w.t.Helper()
	var got []string
	db.view(func(tx store.Tx) error {
		return fields.ScanOverwritten(tx, table, crdt.RecordID{}, func(o fields.Overwritten) error {
			got = append(got, cellText(o.Value))
			return nil
		})
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		db.w.fatalf("%s has kept the values %q, want %q", db.name, got, want)
	}
}

// undoDeletes undoes the deletes that the journal dates at sinceMillis or later.
func (db *database) undoDeletes(sinceMillis int64) {
	db.w.t.Helper()
	var undos []event.UndoCommand
	db.view(func(tx store.Tx) error {
		return journal.ScanOldValuesSince(tx, "ops", 0, func(v journal.OldValue) error {
			if v.Code == journal.WasDeleted && v.Stamp.Millis() >= sinceMillis {
				undos = append(undos, event.UndoCommand{NowMillis: db.clock(), Pact: "ops", Record: v.Record, Field: v.Field, Op: v.Op})
			}
			return nil
		})
	})
	for _, e := range undos {
		if r := db.runCommand(e); r.Refusal.Code != "" {
			db.w.fatalf("undo: %+v", r.Refusal)
		}
	}
	db.w.settle()
}

func TestRejectedReloadKeepsEveryValue(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTablePair(t, orders(1, 4)...)
	acme.removeOrders(4, 4)
	w.now += time.Minute.Milliseconds()
	acme.reload("order id=1 name=changed", "order id=4 name=reused", "order id=5 name=added")
	rejected := acme.clock()
	acme.decide(model.BrakeRestored, true, "order")
	wantSynced(acme, globex, orders(1, 3)...)

	acme.wantKept("order", "changed")
	acme.restoreReplaced("order")
	acme.undoDeletes(rejected)
	wantSynced(acme, globex, append(orders(2, 3), "order id=1 name=changed", "order id=4 name=reused", "order id=5 name=added")...)
}

func TestRejectedReloadEmptiesAColumnAgain(t *testing.T) {
	t.Parallel()
	_, acme, globex := newTablePair(t, "order id=1", "order id=2")
	acme.reload("order id=1 name=seed")
	acme.decide(model.BrakeRestored, true, "order")
	wantSynced(acme, globex, "order id=1", "order id=2")
	acme.wantKept("order", "seed")
	acme.restoreReplaced("order")
	wantSynced(acme, globex, "order id=1 name=seed", "order id=2")
}

func TestReloadedValueIsKeptWhenANewerEditReplacesIt(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTablePair(t, orders(1, 1)...)
	acme.reload("order id=1 name=changed")
	globex.put("order id=1 name=newer")
	w.settle()
	wantSynced(acme, globex, "order id=1 name=newer")
	acme.wantKept("order", "changed")
}

func TestRejectedRestoreKeepsTheValuesOfADeletedRow(t *testing.T) {
	t.Parallel()
	_, acme, globex := newTablePair(t, orders(1, 2)...)
	acme.removeOrders(2, 2)
	acme.restoreAfter(0, "order id=2 name=unknown")
	acme.discardRestore("order")
	wantSynced(acme, globex, orders(1, 1)...)
	acme.wantKept("order", "unknown")
}

func TestRejectedMassEditKeepsEveryValue(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTablePair(t, "order id=1 name=tea", "order id=2 name=tea", "order id=3")
	sys := acme.cfg.Systems["order"]
	sys.Brakes = map[model.BrakeKind]int{model.BrakeChangeOut: 1}
	acme.cfg.Systems["order"] = sys
	for _, row := range []string{"order id=1 name=sent", "order id=2 name=held", "order id=3 name=filled"} {
		acme.put(row)
		w.drain()
	}
	acme.decide(model.BrakeChangeOut, true, "order")
	wantSynced(acme, globex, "order id=1 name=sent", "order id=2 name=tea", "order id=3")
	acme.wantKept("order", "filled", "held")
}

func TestAnswerToAMigrationKeepsEveryValue(t *testing.T) {
	t.Parallel()
	w, first, _ := newRatings(t, 0)
	first.alterRating("bigint", 100)
	w.settle()
	first.answerMigration(model.CodeMigrationWaiting, model.ChooseTheirs)
	first.wantKept("shipper", "100", "200", "300", "400")

	w, first, second := newRatings(t, 0)
	first.alterRating("bigint", 100)
	first.put("shipper id=1 rating=150")
	w.settle()
	second.alterRating("bigint", 100)
	w.settle()
	first.answerMigration(model.CodeMigrationDiffers, model.ChooseTheirs)
	wantSynced(first, second, ratings(100, 200, 300, 400)...)
	first.restoreReplaced("shipper")
	wantSynced(first, second, ratings(150, 200, 300, 400)...)
}

// wantSwept lets the daily sweep run, and checks how many rows of a table differ, and how many of those have no item in the inbox.
func (db *database) wantSwept(table string, differing, unexplained uint64) {
	db.w.t.Helper()
	db.w.now += dayMillis
	db.w.runFor(15 * time.Minute)
	var r verified.Result
	db.view(func(tx store.Tx) (err error) { r, _, err = verified.Latest(tx, table); return err })
	if r.Differing != differing || r.Unexplained() != unexplained || r.InInbox > r.Differing {
		db.w.fatalf("the sweep has found %+v, want %d differing and %d unexplained", r, differing, unexplained)
	}
}

func TestSweepDoesNotReportTheRowsOfAQuestionAgain(t *testing.T) {
	t.Parallel()
	_, acme, _ := newTablePair(t, orders(1, 3)...)
	acme.reload("order id=1 name=changed", "order id=2 name=tea", "order id=5 name=added")
	acme.wantSwept("order", 3, 0)
	acme.decide(model.BrakeRestored, true, "order")
	acme.wantSwept("order", 0, 0)

	w, first, _ := newRatings(t, 0)
	first.alterRating("bigint", 100)
	w.settle()
	first.wantSwept("shipper", 4, 0)
}

// The first database migrates by loading its table again, and the second has not migrated when the sync resumes.
func TestReloadDuringAMigrationOfRowsIsNotSentUnasked(t *testing.T) {
	t.Parallel()
	for _, allowed := range []bool{false, true} {
		forSeeds(t, func(t *testing.T, seed uint64) {
			w, first, second := newRatings(t, seed)
			sys := first.cfg.Systems["shipper"]
			if sys.Capabilities.Table = true; allowed {
				sys.Brakes = map[model.BrakeKind]int{model.BrakeDeleteOut: model.BrakeOff}
			}
			first.cfg.Systems["shipper"] = sys
			migrateRows(first, second, func(db *database) {
				changeRows(db)
				db.step(event.Restored{NowMillis: db.clock(), System: "shipper", Rollback: connectors.Rollback{Replaced: true}})
			}, func(*database) {})
			first.step(event.RestoreChecked{NowMillis: first.clock(), System: "shipper", BeganMillis: first.clock()})
			w.settle()
			first.wantRows(ratings(100, 200, 300, -1, 5)...)
			second.wantRows(ratings(1, 2, 3, 4)...)
			if len(first.alertingHolds())+len(second.alertingHolds()) == 0 {
				t.Fatal("nobody is asked")
			}
			changeRows(second)
			w.settle()
			wantSynced(first, second, ratings(100, 200, 300, -1, 5)...)
		})
	}
}
