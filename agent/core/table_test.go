package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
)

// sample steps a sample of the site's records, as the poller does before a bulk of changes.
func (s *site) sample() {
	var sample model.Sample
	s.view(func(tx store.Tx) error {
		keys, err := localfeed.SampleKeys(tx, "desk", model.SampleSize)
		if err != nil {
			return err
		}
		results := make([]connectors.ReadResult, len(keys))
		for i, key := range keys {
			results[i].Record, results[i].Err = s.conn.ReadOne(s.w.t.Context(), key)
		}
		sample, err = core.CompareSample(tx, s.cfg, s.clock(), "desk", keys, results)
		return err
	})
	if sample.MayShowMassLoss() && sample.Size < model.SampleSize { // the sample is the whole table
		sample.Absent = sample.Missing
	}
	s.step(event.Sampled{NowMillis: s.clock(), System: "desk", Sample: sample})
}

func TestVanishedRowsOfATable(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		deleted  int
		restored bool
		held     bool
	}{
		"some rows":       {deleted: 15},
		"all rows":        {deleted: 25, held: true},
		"after a restore": {deleted: 1, restored: true, held: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, _, keys := newManyTickets(t, 24, func(c *connectors.Capabilities) { c.Table, c.DeleteEvidence = true, false })
			for _, key := range keys[:c.deleted] {
				w.must(acme.sys.Delete(key))
			}
			acme.sample()
			acme.step(event.Vanished{NowMillis: acme.clock(), System: "desk", Keys: keys[:c.deleted], Restored: c.restored})
			w.runUntilIdle()
			if c.held {
				if n := acme.countDeleted(keys); n != 0 {
					t.Errorf("%d deletes passed the brake", n)
				}
				acme.releaseBrake(model.BrakeDeleteOut)
				acme.sample() // the released rows do not engage it again
				w.runUntilIdle()
			}
			if n := acme.countDeleted(keys); n != c.deleted || acme.brakeStatus(model.BrakeDeleteOut).Engaged {
				t.Errorf("%d deletes were synced, want %d and no brake", n, c.deleted)
			}
			acme.wantHoldCodes()
		})
	}
}

// newTable is newManyTickets for n rows of a table at acme, which applies deletes.
func newTable(t *testing.T, n int) (w *world, acme, globex *site, keys []connectors.Key) {
	t.Helper()
	w, acme, globex, keys = newManyTickets(t, n-1, func(c *connectors.Capabilities) {
		c.Table, c.History, c.Archives, c.DeleteEvidence = true, false, false, false
	})
	for _, s := range w.sites {
		s.configure(func(sys *model.System) { sys.OnDelete.Delete = true })
	}
	return w, acme, globex, keys
}

func (s *site) vanish(keys ...connectors.Key) {
	s.step(event.Vanished{NowMillis: s.clock(), System: "desk", Keys: keys})
	s.w.runUntilIdle()
}

// titles returns the sorted titles of the site's records.
func (s *site) titles() (all []string) {
	for _, key := range s.sys.Keys() {
		if rec, err := s.conn.ReadOne(s.w.t.Context(), key); err == nil && !rec.Deleted {
			all = append(all, rec.Fields["title"].AsText())
		}
	}
	slices.Sort(all)
	return all
}

func TestDiscardedDeletesOfATableAreUndone(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys := newTable(t, 20)
	want := acme.titles()
	for _, key := range keys {
		w.must(acme.sys.Delete(key))
	}
	acme.sample()
	acme.vanish(keys...)
	acme.discardBrake(model.BrakeDeleteOut)
	w.runUntilIdle()
	for _, s := range []*site{acme, globex} {
		if got := s.titles(); !slices.Equal(got, want) {
			t.Errorf("the rows are %q, want %q", got, want)
		}
	}
}

func TestRestoredTable(t *testing.T) {
	t.Parallel()
	for name, discard := range map[string]bool{"brought up to date": true, "shared": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, keys := newTable(t, 4)
			wantTitles := func(want []string, sites ...*site) {
				t.Helper()
				for _, s := range sites {
					if got := s.titles(); !slices.Equal(got, want) {
						t.Fatalf("%s has %q, want %q", s.cfg.Site, got, want)
					}
				}
			}
			dump, dumped := acme.sys.Snapshot(), acme.titles()
			acme.edit(keys[1], "title", "edited")
			added := acme.sys.Create("jane", textFields("title", "added", "status", "new"), time.Time{})
			w.must(acme.sys.Delete(keys[2]))
			acme.vanish(keys[2])
			latest := globex.titles()

			acme.sys.Restore(dump)
			acme.step(event.Restored{NowMillis: acme.clock(), System: "desk"})
			acme.restart()
			for _, key := range keys {
				acme.observe(key)
			}
			acme.vanish(added)
			acme.step(event.RestoreChecked{NowMillis: acme.clock(), System: "desk", BeganMillis: acme.clock()})
			w.runUntilIdle()
			wantTitles(latest, globex)
			if b := acme.brakeStatus(model.BrakeRestored); b.Waiting != 3 {
				t.Fatalf("the brake holds %d rows, want 3", b.Waiting)
			}

			acme.edit(keys[3], "status", "open") // the other rows sync again
			w.runUntilIdle()
			if n := acme.resolveBrake(model.BrakeRestored, discard); n != 3 {
				t.Errorf("%d rows were held, want 3", n)
			}
			w.runUntilIdle()
			wantTitles(map[bool][]string{true: latest, false: dumped}[discard], acme, globex)
			acme.wantHoldCodes()
			globex.wantHoldCodes()
		})
	}
}

// newRestorableDatabases returns two sites with the given rows of orders and lines. Those of acme are tables.
func newRestorableDatabases(t *testing.T, rows ...string) (w *world, acme, globex *database) {
	w, acme, globex = newDatabases(t, 1, "order line")
	for name, sys := range acme.cfg.Systems {
		sys.Capabilities.Table = true
		acme.cfg.Systems[name] = sys
	}
	acme.put(rows...)
	w.settle()
	return w, acme, globex
}

// receiveUntil syncs the partner's changes until done reports true, which may be in the middle of a write.
func (db *database) receiveUntil(partner *database, done func() bool) {
	db.w.t.Helper()
	for partner.list(); !done(); {
		if !partner.work() && !partner.publish() && !db.feed() && !db.work() {
			db.w.fatalf("%s has not received the change", db.name)
		}
	}
}

// restoreAfter lets the drivers take some steps, and then puts back the given rows while the agent is stopped.
func (db *database) restoreAfter(steps int, rows ...string) {
	for range steps {
		db.work()
	}
	db.restart()
	db.put(rows...)
	for _, system := range []string{"order", "line"} {
		db.step(event.Restored{NowMillis: db.clock(), System: system})
	}
	db.w.settle()
}

func (db *database) discardRestore(system string) {
	db.endComparison()
	db.step(event.ResolveBrakeCommand{NowMillis: db.clock(), System: system, Kind: model.BrakeRestored, Discard: true})
	db.w.settle()
}

// stepsToConfirm is how many steps the drivers take at most from a write to its confirmation.
const stepsToConfirm = 5

// However far the agent has got in confirming a delete, and whether a read or a tombstone does so, the restored
// row is not a new one with the same key.
func TestRestoreUndoesDeleteOfAgent(t *testing.T) {
	t.Parallel()
	for _, tombstone := range []bool{false, true} {
		for steps := range stepsToConfirm + 1 {
			t.Run(fmt.Sprintf("tombstone %t, %d steps", tombstone, steps), func(t *testing.T) {
				dump := []string{"order id=1 name=tea", "line id=1 order=1"}
				w, acme, globex := newRestorableDatabases(t, dump...)
				globex.remove("line", "1/1")
				w.settle()
				globex.remove("order", "1")
				acme.receiveUntil(globex, func() bool { return len(acme.tables["order"].rows) == 0 })
				if tombstone {
					acme.list()
				}
				acme.restoreAfter(steps, dump...)
				globex.wantRows()
				acme.discardRestore("order") // its delete has to wait for that of the line
				globex.wantRows()
				acme.discardRestore("line")
				w.settle()
				wantSynced(acme, globex)
			})
		}
	}
}

// The restored value of a field that the agent was writing is not an edit.
func TestRestoreUndoesUpdateOfAgent(t *testing.T) {
	t.Parallel()
	for _, dumped := range []string{"first", "second"} {
		for _, answered := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s value, result received %t", dumped, answered), func(t *testing.T) {
				w, acme, globex := newRestorableDatabases(t, "order id=1 name=first")
				globex.put("order id=1 name=second")
				w.settle()
				globex.put("order id=1 name=third")
				acme.receiveUntil(globex, func() bool { return acme.tables["order"].rows["1"].Fields["name"].AsText() == "third" })
				for answered && len(acme.results) == 0 {
					acme.work()
				}
				if answered {
					written := acme.results[0].(event.Written)
					written.Record = nil // the read that follows the write has failed
					acme.step(acme.withCurrentTime(written))
				}
				acme.restoreAfter(0, "order id=1 name="+dumped)
				globex.wantRows("order id=1 name=third")
				acme.discardRestore("order")
				wantSynced(acme, globex, "order id=1 name=third")
			})
		}
	}
}

// A read may miss a row before its deletion is listed. That stops its sharing, which must not keep it from coming back.
func TestRestoreBringsBackARowThatWasReportedMissing(t *testing.T) {
	t.Parallel()
	w, acme, globex := newRestorableDatabases(t, "order id=1 name=tea")
	delete(acme.tables["order"].rows, "1")
	globex.put("order id=1 name=coffee")
	w.settle()
	if got := acme.alertingHolds(); !slices.Equal(got, []string{"order:1 " + model.CodeNotFound}) {
		t.Fatalf("the holds are %q", got)
	}
	acme.remove("order", "1")
	acme.restoreAfter(0)
	acme.discardRestore("order")
	wantSynced(acme, globex, "order id=1 name=coffee")
}

func TestStatusShowsRestoreCheck(t *testing.T) {
	t.Parallel()
	w, acme, _, _ := newTable(t, 2)
	acme.step(event.Restored{NowMillis: acme.clock(), System: "desk"})
	w.runUntilIdle()
	during := acme.status().CheckingRestore
	acme.step(event.RestoreChecked{NowMillis: acme.clock(), System: "desk", BeganMillis: acme.clock()})
	w.runUntilIdle()
	if after := acme.status().CheckingRestore; !during || after {
		t.Errorf("CheckingRestore is %t during the check and %t after it", during, after)
	}
}
