package core_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// newRatings returns two databases that share the shippers 1 to 4, each with its id as its rating.
func newRatings(t *testing.T, seed uint64) (w *world, first, second *database) {
	w, first, second = newDatabases(t, seed, "shipper")
	first.alterRating("integer", 1)
	second.alterRating("integer", 1)
	first.put(ratings(1, 2, 3, 4)...)
	w.settle()
	if seed%2 == 1 {
		return w, second, first
	}
	return w, first, second
}

// ratings returns the shippers from 1 on with the given ratings. It leaves out those with a negative rating.
func ratings(values ...int) (rows []string) {
	for i, v := range values {
		if v >= 0 {
			rows = append(rows, fmt.Sprintf("shipper id=%d rating=%d", i+1, v))
		}
	}
	return rows
}

// alterRating gives the column rating a type, and multiplies its values. The agent learns of the type only afterward.
func (db *database) alterRating(name string, factor int64) {
	c, sys := db.tables["shipper"], db.cfg.Systems["shipper"]
	c.columns = &connectors.Columns{Digest: name, Types: map[string]connectors.ColumnType{
		"id": {Name: "integer", Class: connectors.ColumnInteger}, "rating": {Name: name, Class: connectors.ColumnInteger},
	}}
	db.multiplyRating(factor)
	for db.list(); db.work(); {
	}
	sys.Columns = c.columns
	db.cfg.Systems["shipper"] = sys
	db.step(event.Woken{NowMillis: db.clock()})
}

func (db *database) multiplyRating(factor int64) {
	c := db.tables["shipper"]
	for _, key := range slices.Sorted(maps.Keys(c.rows)) {
		c.store(c.rows[key], map[string]value.Value{"rating": value.Int(factor * c.rows[key].Fields["rating"].AsInt())})
	}
}

// answerMigration answers the holds that have a code, until none is left or the first answer has covered all.
func (db *database) answerMigration(code string, choice model.Choice) {
	db.w.t.Helper()
	for _, h := range db.allHolds() {
		if h.Code != code {
			continue
		}
		if r := db.runCommand(event.ResolveHoldCommand{NowMillis: db.clock(), System: h.System, Record: h.Record, Field: h.Field, Choice: choice}); r.Refusal.Code != "" {
			db.w.fatalf("choose %s: %+v", choice, r.Refusal)
		}
		if code != model.CodeMigrationDiffers {
			break
		}
	}
	db.w.settle()
}

// wantItem fails unless n holds alert, which have the code and form one item of the inbox.
func (db *database) wantItem(code string, n int) {
	db.w.t.Helper()
	held := db.allHolds()
	if len(held) != n || slices.ContainsFunc(held, func(h model.Hold) bool { return h.Quiet || h.Code != code || h.Cause() != held[0].Cause() }) {
		db.w.fatalf("%s has the holds %+v, want %d of %s with one cause", db.name, held, n, code)
	}
}

func TestRewrittenColumnWaitsForTheOtherDatabase(t *testing.T) {
	t.Parallel()
	for name, migrate := range map[string]func(*database){
		"in the ALTER":    func(db *database) { db.alterRating("bigint", 100) },
		"after the ALTER": func(db *database) { db.alterRating("bigint", 1); db.w.shuffle(50); db.multiplyRating(100) },
		"with a restart":  func(db *database) { db.alterRating("bigint", 100); db.restart() },
	} {
		t.Run(name, func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				w, first, second := newRatings(t, seed)
				migrate(first)
				w.settle()
				first.put("shipper id=5 rating=500", "shipper id=7")
				second.put("shipper id=6 rating=6")
				w.settle()
				first.wantRows(append(ratings(100, 200, 300, 400, 500), "shipper id=7")...)
				second.wantRows(append(ratings(1, 2, 3, 4, -1, 6), "shipper id=7")...)
				first.wantItem(model.CodeMigrationWaiting, 6)
				first.remove("shipper", "7")
				w.settle()

				migrate(second)
				w.settle()
				wantSynced(first, second, ratings(100, 200, 300, 400, 500, 600)...)
				first.put("shipper id=1 rating=101")
				second.put("shipper id=2 rating=202")
				w.settle()
				wantSynced(first, second, ratings(101, 202, 300, 400, 500, 600)...)
			})
		})
	}
}

func TestBothDatabasesMigrateAtOnce(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, first, second := newRatings(t, seed)
		first.alterRating("bigint", 100)
		second.alterRating("bigint", 100)
		w.settle()
		wantSynced(first, second, ratings(100, 200, 300, 400)...)
	})
}

func TestEditsBetweenTwoMigrationsAsk(t *testing.T) {
	t.Parallel()
	for choice, want := range map[model.Choice][]string{model.ChooseMine: ratings(150, 200, 300, 400), model.ChooseTheirs: ratings(100, 900, 300, 400)} {
		forSeeds(t, func(t *testing.T, seed uint64) {
			w, first, second := newRatings(t, seed)
			first.alterRating("bigint", 100)
			first.put("shipper id=1 rating=150")
			second.put("shipper id=2 rating=9")
			w.settle()
			second.alterRating("bigint", 100)
			w.settle()
			first.wantRows(ratings(150, 200, 300, 400)...)
			second.wantRows(ratings(100, 900, 300, 400)...)
			first.wantItem(model.CodeMigrationDiffers, 2)
			first.answerMigration(model.CodeMigrationDiffers, choice)
			wantSynced(first, second, want...)
		})
	}
}

func TestWideningKeepsSyncing(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, first, second := newRatings(t, seed)
		first.alterRating("bigint", 1)
		first.put("shipper id=1 rating=11", "shipper id=5 rating=5")
		second.put("shipper id=2 rating=22", "shipper id=6 rating=6")
		w.settle()
		wantSynced(first, second, ratings(11, 22, 3, 4, 5, 6)...)
		w.settle()
		first.multiplyRating(2) // long after the ALTER
		w.settle()
		wantSynced(first, second, ratings(22, 44, 6, 8, 10, 12)...)
	})
}

func TestRewrittenColumnIsReleasedOrPutBack(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, first, second := newRatings(t, seed)
		first.alterRating("bigint", 100)
		second.put("shipper id=2 rating=9")
		w.settle()
		first.answerMigration(model.CodeMigrationWaiting, model.ChooseMine)
		second.wantRows(ratings(100, 9, 300, 400)...) // its edit is not overwritten
		first.wantItem(model.CodeMigrationDiffers, 1)

		w, first, second = newRatings(t, seed)
		first.alterRating("bigint", 100)
		second.put("shipper id=2 rating=9", "shipper id=5 rating=5")
		w.settle()
		first.answerMigration(model.CodeMigrationWaiting, model.ChooseTheirs)
		first.wantRows(ratings(1, 9, 3, 4, 5)...)
		second.wantRows(ratings(1, 9, 3, 4, 5)...)
		first.wantItem("", 0)
	})
}

// A partner on 0.3 takes no turn, and sends its new values at once.
func TestWaitEndsWhenTheValuesAreEqual(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, first, second := newRatings(t, seed)
		first.alterRating("bigint", 100)
		w.settle()
		second.multiplyRating(100)
		w.settle()
		first.put("shipper id=1 rating=101")
		w.settle()
		wantSynced(first, second, ratings(101, 200, 300, 400)...)
	})
}

// A store of 0.3 has no types, so the pact's description takes their place.
func TestMigrationBeforeTheTypesWereStored(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "shipper")
		acme.put(ratings(1, 2, 3, 4)...)
		w.settle()
		sys := acme.cfg.Systems["shipper"]
		sys.Retyped = []crdt.Field{"rating"}
		acme.cfg.Systems["shipper"] = sys
		acme.alterRating("bigint", 100)
		w.settle()
		globex.wantRows(ratings(1, 2, 3, 4)...)
		acme.wantItem(model.CodeMigrationWaiting, 4)
	})
}

// migrateRows pauses both databases, runs a migration on each, restarts them, and resumes.
func migrateRows(first, second *database, onFirst, onSecond func(*database)) {
	for _, db := range []*database{first, second} {
		db.runCommand(event.PauseCommand{NowMillis: db.clock(), System: "shipper", Migration: true})
	}
	onFirst(first)
	onSecond(second)
	for _, db := range []*database{first, second} {
		db.restart()
		db.w.settle()
		db.runCommand(event.ResumeCommand{NowMillis: db.clock(), System: "shipper"})
		db.w.settle()
	}
}

func changeRows(db *database) {
	db.multiplyRating(100)
	db.remove("shipper", "4")
	db.put("shipper id=5 rating=5")
}

func TestMigrationOfRowsIsCompared(t *testing.T) {
	t.Parallel()
	migrated, old, nothing := ratings(100, 200, 300, -1, 5), ratings(1, 2, 3, 4), func(*database) {}
	forSeeds(t, func(t *testing.T, seed uint64) {
		_, first, second := newRatings(t, seed)
		migrateRows(first, second, changeRows, changeRows)
		wantSynced(first, second, migrated...)

		// The second database is late.
		w, first, second := newRatings(t, seed)
		migrateRows(first, second, changeRows, nothing)
		second.wantRows(old...)
		first.wantItem(model.CodeMigrationReview, 5)
		changeRows(second)
		w.settle()
		wantSynced(first, second, migrated...)

		// An application has written during the pause.
		_, first, second = newRatings(t, seed)
		migrateRows(first, second, changeRows, func(db *database) {
			changeRows(db)
			db.remove("shipper", "3")
			db.put("shipper id=6 rating=6")
		})
		first.wantRows(migrated...)
		first.answerMigration(model.CodeMigrationReview, model.ChooseMine)
		first.wantRows(ratings(100, 200, 300, -1, 5, 6)...) // it has changed the row that the other has deleted
	})
}
