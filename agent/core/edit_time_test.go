package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// newProducts returns two tables that both have the product 1. hasLog says for each whether it has a log.
func newProducts(t *testing.T, seed uint64, hasLog ...bool) (w *world, acme, globex *database) {
	w, acme, globex = newDatabases(t, seed, "product")
	for i, db := range []*database{acme, globex} {
		sys := db.cfg.Systems["product"]
		sys.Capabilities.Table, sys.Capabilities.Log = true, hasLog[i]
		db.cfg.Systems["product"] = sys
	}
	acme.put("product id=1 price=1 name=tea")
	w.settle()
	return w, acme, globex
}

// update sets a column of the product 1 as a user, and lets six seconds pass. A table with a log dates the edit.
func (db *database) update(column string, v int64) {
	table := db.tables["product"]
	r := table.rows["1"]
	if db.cfg.Systems["product"].Capabilities.Log {
		r.Edits = slices.DeleteFunc(slices.Clone(r.Edits), func(e connectors.FieldEdit) bool { return e.Field == column })
		r.Edits = append(r.Edits, connectors.FieldEdit{Field: column, At: time.UnixMilli(db.clock())})
	}
	table.store(r, map[string]value.Value{column: value.Int(v)})
	db.w.now += 6000
}

// listAll lists the table to its end. After that, a log has no entries left for a read.
func (db *database) listAll() {
	for range 10 {
		db.list()
	}
	r := db.tables["product"].rows["1"]
	r.Edits = nil
	db.tables["product"].rows["1"] = r
}

func wantNewerWon(older, newer *database, row string) {
	older.w.t.Helper()
	older.w.settle()
	for _, db := range []*database{older, newer} {
		if db.wantRows(row); len(db.allHolds()) > 0 || len(db.openConflicts()) != 1 {
			db.w.fatalf("%s has the holds %+v and the conflicts %+v, want only a conflict", db.name, db.allHolds(), db.openConflicts())
		}
	}
}

// MySQL's log dates a delete with the start of its statement, in whole seconds.
func TestDeleteIsLaterThanTheEditsThatItHasSeen(t *testing.T) {
	t.Parallel()
	for _, editedAgain := range []bool{false, true} {
		w, acme, globex := newProducts(t, 1, true, true)
		touch := func() {
			r := globex.tables["product"].rows["1"]
			r.Updated = time.UnixMilli(globex.clock())
			globex.tables["product"].store(r, nil)
		}
		acme.tables["product"].deletedAt = time.UnixMilli(acme.clock())
		w.now += 500
		touch()
		globex.update("price", 2)
		w.settle()
		if editedAgain { // in a column that does not sync
			touch()
		}
		acme.remove("product", "1")
		w.settle()
		if kept := len(globex.tables["product"].rows) > 0; kept != editedAgain {
			t.Errorf("edited again: %t, kept: %t; holds: %+v", editedAgain, kept, globex.allHolds())
		}
	}
}

func TestDeleteIsLaterThanTheDeltasThatItHasSeen(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "wallet")
	acme.put("wallet id=1 balance=5")
	w.settle()
	w.now += 5000
	acme.tables["wallet"].deletedAt = time.UnixMilli(acme.clock())
	w.now += 500
	r := globex.tables["wallet"].rows["1"]
	r.Updated = time.UnixMilli(globex.clock())
	globex.tables["wallet"].store(r, map[string]value.Value{"balance": value.Int(7)})
	w.settle()
	acme.wantRows("wallet balance=7 id=1")
	acme.remove("wallet", "1")
	w.settle()
	if globex.wantRows(); len(globex.allHolds()) > 0 {
		t.Errorf("got the holds %+v", globex.allHolds())
	}
}

func TestTheLogDatesEachColumn(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		_, acme, globex := newProducts(t, seed, true, true)
		acme.update("price", 11)
		globex.update("price", 22)
		acme.update("due_at", 5)
		wantNewerWon(acme, globex, "product due_at=5 id=1 name=tea price=22")
	})
}

func TestAnEditKeepsItsTimeFromListingToRead(t *testing.T) {
	t.Parallel()
	for name, hasLog := range map[string]bool{"with a log": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex := newProducts(t, 1, hasLog, true)
			acme.update("price", 11)
			acme.listAll()
			w.now += 1000
			acme.restart()
			globex.update("price", 22)
			if acme.update("due_at", 5); hasLog { // a log without old rows repeats the price
				r := acme.tables["product"].rows["1"]
				r.Edits = append(r.Edits, connectors.FieldEdit{Field: "price", At: r.Edits[0].At})
				acme.tables["product"].rows["1"] = r
			}
			wantNewerWon(acme, globex, "product due_at=5 id=1 name=tea price=22")
		})
	}
}

func TestAnEditThatWasSeenClearlyLaterWins(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newProducts(t, seed, false, false)
		acme.update("price", 11)
		for acme.listAll(); acme.work(); { // the hub cannot be reached
		}
		w.now += 5000
		globex.listAll()
		globex.update("price", 22)
		wantNewerWon(acme, globex, "product id=1 name=tea price=22")
	})
}

func TestAConflictOfUnknownOrderAsks(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		decide func(loser, winner *database)
		want   string
	}{
		"skip": {func(loser, _ *database) {
			h := loser.allHolds()[0]
			loser.runCommand(event.ResolveHoldCommand{NowMillis: loser.clock(), System: h.System, Record: h.Record, Field: h.Field, Skip: true})
		}, "22"},
		"restore": {func(_, winner *database) {
			c := winner.openConflicts()[0]
			winner.runRestoreCommand(event.RestoreCommand{Pact: "ops", Type: "product", Record: c.Loser.Key.Record, Field: "price", Op: c.Loser.ID()})
		}, "11"},
		"keep there": {func(_, winner *database) {
			c := winner.openConflicts()[0]
			winner.runRestoreCommand(event.RestoreCommand{Pact: "ops", Type: "product", Record: c.Loser.Key.Record, Field: "price", Op: c.Loser.ID(), Keep: true})
		}, "22"},
		"a later edit here":  {func(loser, _ *database) { loser.update("price", 33) }, "33"},
		"a later edit there": {func(_, winner *database) { winner.update("price", 44) }, "44"},
	} {
		t.Run(name, func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				w, acme, globex := newProducts(t, seed, true, false)
				globex.update("price", 22)
				acme.update("price", 11) // it is newer, but globex's edit is seen later still
				w.settle()
				acme.wantRows("product id=1 name=tea price=11")
				globex.wantRows("product id=1 name=tea price=22")
				if got := acme.alertingHolds(); !slices.Equal(got, []string{"product:1 " + model.CodeConflictAsk}) {
					w.fatalf("holds %q", got)
				}
				tc.decide(acme, globex)
				w.settle()
				for _, db := range []*database{acme, globex} {
					if db.wantRows("product id=1 name=tea price=" + tc.want); len(db.allHolds()) > 0 {
						w.fatalf("%s has the holds %+v", db.name, db.allHolds())
					}
				}
			})
		})
	}
}

func TestAReadThatOvertakesTheLogWaitsForIt(t *testing.T) {
	t.Parallel()
	w, acme, globex := newProducts(t, 1, true, true)
	acme.update("price", 11)
	table := acme.tables["product"]
	logged := table.rows["1"]
	early := logged
	early.Edits = nil
	table.rows["1"] = early
	globex.update("price", 22)
	for globex.listAll(); globex.work() || globex.publish(); {
	}
	for acme.feed() || acme.work() {
	}
	table.rows["1"] = logged
	acme.listAll()
	w.now += 1000
	wantNewerWon(acme, globex, "product id=1 name=tea price=22")
}

// After a start, the log's stream takes some seconds to connect. The listings meanwhile hang, or end without an entry.
func TestAConflictWaitsForASlowLog(t *testing.T) {
	t.Parallel()
	t.Run("no listing", func(t *testing.T) { awaitSlowLog(t, func(*database) {}) })
	t.Run("empty listings", func(t *testing.T) {
		awaitSlowLog(t, func(db *database) {
			var cursor connectors.Cursor
			db.view(func(tx store.Tx) (err error) { cursor, err = core.SourceCursor(tx, "product"); return err })
			db.step(event.Listed{NowMillis: db.clock(), System: "product", Next: cursor, Behind: true})
		})
	})
}

func awaitSlowLog(t *testing.T, list func(*database)) {
	w, acme, globex := newProducts(t, 1, true, true)
	acme.update("price", 11)
	globex.update("price", 22)
	table := globex.tables["product"]
	logged := table.rows["1"]
	early := logged
	early.Edits = nil
	table.rows["1"] = early
	for acme.listAll(); acme.work() || acme.publish(); {
	}
	for range 5 {
		for globex.feed() || globex.work() || globex.publish() {
		}
		w.now += 1000
		list(globex)
		globex.step(event.Woken{NowMillis: globex.clock()})
	}
	table.rows["1"] = logged
	globex.listAll()
	wantNewerWon(acme, globex, "product id=1 name=tea price=22")
}

func TestTheLaterChangeTimeWinsWithoutAConflict(t *testing.T) {
	t.Parallel()
	for name, hasLog := range map[string]bool{"with a log": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				w, acme, globex := newProducts(t, seed, hasLog, hasLog)
				acme.update("updated_at", 1_800_000_002-2*int64(seed%2))
				globex.update("updated_at", 1_800_000_001)
				w.settle()
				wantSynced(acme, globex, "product id=1 name=tea price=1 updated_at=180000000"+[]string{"2", "1"}[seed%2])

				acme.update("due_at", 1_800_000_002)
				globex.update("due_at", 1_800_000_001)
				if w.settle(); len(acme.openConflicts()) != 1 {
					w.fatalf("the conflicts are %+v, want that of due_at", acme.openConflicts())
				}
			})
		})
	}
}

func TestTheDeleteOfARowThatWasLeftOutIsReported(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "product")
	touch := func(db *database, key connectors.Key, at time.Time) {
		r := db.tables["product"].rows[key]
		r.Updated = at
		db.tables["product"].store(r, nil)
	}
	for _, db := range []*database{acme, globex} {
		sys := db.cfg.Systems["product"]
		sys.Capabilities.Table, sys.BackfillBefore = true, time.UnixMilli(w.now)
		db.cfg.Systems["product"] = sys
		db.put("product id=1 name=tea")
		touch(db, "1", time.UnixMilli(w.now).Add(-time.Hour))
	}
	w.settle()
	acme.remove("product", "1")
	w.settle()
	wantHeld := func() model.Hold {
		t.Helper()
		held := acme.allHolds()
		if acme.wantRows(); len(held) != 1 || held[0].Code != model.CodeDeletedHere || held[0].Quiet {
			w.fatalf("holds %+v", held)
		}
		return held[0]
	}
	wantHeld()

	touch(globex, "1", time.UnixMilli(w.now))
	w.settle()
	h := wantHeld()
	acme.step(event.ReleaseHoldCommand{NowMillis: acme.clock(), System: h.System, Record: h.Record})
	w.settle()
	wantHeld()

	acme.runCommand(event.ResolveHoldCommand{NowMillis: acme.clock(), System: h.System, Record: h.Record, Skip: true})
	w.settle()
	wantSynced(acme, globex, "product id=1 name=tea")
}
