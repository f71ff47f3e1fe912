package core_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

const allTables = "order line employee staff store"

// sampleRows lists children before their parents, and has a row that refers to itself and two cycles.
var sampleRows = []string{
	"line id=1 name=tea order=2", "line id=2 order=2", "line id=1 order=7", "order id=2 name=ines", "order id=7",
	"employee boss=2 id=1 order=7", "employee boss=3 id=2", "employee boss=3 id=3", "employee boss=5 id=4", "employee boss=4 id=5",
	"staff id=1 store=1", "staff id=2 store=1", "store id=1 manager=1",
}

func TestRowsKeepTheirKeysInAnEmptyDatabase(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, allTables)
		acme.put(sampleRows...)
		w.settle()
		wantSynced(acme, globex, sampleRows...)

		globex.remove("line", "2/1", "2/2") // an update of a primary key, with its cascade
		globex.remove("order", "2")
		globex.put("line id=1 name=tea order=3", "order id=3 name=ines", "employee boss=2 id=1 order=3")
		acme.remove("employee", "4", "5")
		acme.remove("staff", "1", "2")
		acme.remove("store", "1")
		acme.put("employee boss=3 id=2 order=8", "order id=8")
		globex.unchecked = true // no order can delete a cycle
		w.settle()
		wantSynced(acme, globex, "line id=1 name=tea order=3", "line id=1 order=7", "order id=3 name=ines", "order id=7", "order id=8",
			"employee boss=2 id=1 order=3", "employee boss=3 id=2 order=8", "employee boss=3 id=3")
	})
}

func TestNewRowTakesOverUniqueValueAndReferrers(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "account login")
		acme.put("account email=ines id=1", "login account=1 id=1")
		w.settle()
		acme.remove("account", "1")
		acme.put("account email=ines id=100", "login account=100 id=1")
		w.settle()
		wantSynced(acme, globex, "account email=ines id=100", "login account=100 id=1")
	})
}

func TestDeletedRowKeepsUniqueValueUnlessNeeded(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "account login")
		acme.put("account email=ines id=1", "login account=1 id=1")
		w.settle()
		acme.remove("account", "1") // its login stays
		w.settle()
		globex.wantRows("account email=ines id=1", "login account=1 id=1")
		acme.put("account email=ines id=2")
		w.settle()
		if n := len(globex.tables["account"].rows); n != 2 {
			w.fatalf("globex has %d accounts, want 2", n)
		}
		acme.remove("account", "2")
		acme.put("account email=ines id=1")
		w.settle()
		w.settle()
		wantSynced(acme, globex, "account email=ines id=1", "login account=1 id=1")
	})
}

func TestDeletedCycleIsBroken(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "order employee")
		acme.put("employee boss=2 id=1", "employee boss=3 id=2", "employee boss=1 id=3")
		w.settle()
		acme.remove("employee", "1", "2", "3")
		w.settle()
		wantSynced(acme, globex)
	})
}

func TestEqualCopiesLinkWithoutWrites(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, allTables)
		acme.put(sampleRows...)
		globex.put(sampleRows...)
		w.settle()
		wantSynced(acme, globex, sampleRows...)
		if n := w.writes(); n > 0 {
			w.fatalf("%d writes, want none", n)
		}
		w.wantRowRecords(len(sampleRows))
	})
}

// If each site loaded one table of the cycle first, the rows of each would wait for the site's other table.
func TestEqualCopiesOfACycleLinkWhicheverSiteAnnouncesFirst(t *testing.T) {
	t.Parallel()
	rows := []string{"staff id=1 store=1", "store id=1 manager=1"}
	for seed := range uint64(32) {
		w, acme, globex := newDatabases(t, seed, "staff store")
		acme.put(rows...)
		globex.put(rows...)
		w.settle()
		wantSynced(acme, globex, rows...)
		w.wantRowRecords(len(rows))
	}
}

func (w *world) wantRowRecords(want int) {
	w.t.Helper()
	got := 0
	for key := range w.hub.registers {
		if key.Field == crdt.FieldLifecycle {
			got++
		}
	}
	if got != want {
		w.fatalf("the hub has %d records, want %d", got, want)
	}
}

func TestOrphansAreCopied(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, allTables)
		globex.unchecked = true
		acme.put("line id=1 order=9", "employee boss=8 id=1")
		w.settle()
		acme.put("line id=1 order=6", "employee boss=7 id=1")
		w.settle()
		wantSynced(acme, globex, "line id=1 order=9", "line id=1 order=6", "employee boss=7 id=1")
	})
}

// collide inserts order 2 with different lines at both sites. It reaches the hub first from acme. If concurrently is
// set, globex shares its own before it learns of that.
func collide(t *testing.T, seed uint64, concurrently bool) (w *world, acme, globex *database) {
	w, acme, globex = newDatabases(t, seed, "order line", "", "on_initial_sync: prefer acme")
	w.settle()
	acme.put("order id=2 name=ines", "line id=1 name=tea order=2", "line id=2 name=cup order=2")
	globex.put("order id=2 name=omar", "line id=1 name=tea order=2", "line id=3 name=pot order=2")
	w.without(globex.site, w.settle)
	for concurrently && (globex.work() || slices.ContainsFunc([]string{"order", "line"}, globex.listNew)) {
	}
	for !concurrently && globex.feed() {
	}
	w.settle()
	acme.wantRows("order id=2 name=ines", "line id=1 name=tea order=2", "line id=2 name=cup order=2")
	globex.wantRows("order id=2 name=omar", "line id=1 name=tea order=2", "line id=3 name=pot order=2")
	if got := append(acme.alertingHolds(), globex.alertingHolds()...); !slices.Equal(got, []string{"order:2 key.collision"}) {
		w.fatalf("holds %q", got)
	}
	for _, h := range globex.allHolds() {
		if !h.Quiet && !strings.Contains(h.Message, "acme has another order with this primary key, which differs in: name;") {
			w.fatalf("message %q", h.Message)
		}
	}
	return w, acme, globex
}

// listNew lists a page of a table, and reports whether the agent has new work or ops.
func (db *database) listNew(table string) bool {
	before := len(db.outbox())
	db.listIn(table)
	return len(db.tasks) > 0 || len(db.outbox()) > before
}

func TestDifferentRowsWithOneKeyAreNotMerged(t *testing.T) {
	t.Parallel()
	same := []string{"line id=1 name=tea order=2", "line id=2 name=cup order=2", "line id=3 name=pot order=2"}
	for name, concurrently := range map[string]bool{"one after the other": false, "concurrently": true} {
		t.Run(name+"/new key at the held site", func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				w, acme, globex := collide(t, seed, concurrently)
				globex.remove("line", "2/1", "2/3")
				globex.remove("order", "2")
				globex.put("order id=3 name=omar", "line id=1 name=tea order=3", "line id=3 name=pot order=3")
				w.settle()
				wantSynced(acme, globex, "order id=2 name=ines", same[0], same[1], "order id=3 name=omar", "line id=1 name=tea order=3", "line id=3 name=pot order=3")
			})
		})
		t.Run(name+"/new key at the other site", func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				w, acme, globex := collide(t, seed, concurrently)
				acme.remove("line", "2/1", "2/2")
				acme.remove("order", "2")
				acme.put("order id=3 name=ines", "line id=1 name=tea order=3", "line id=2 name=cup order=3")
				w.settle()
				wantSynced(acme, globex, "order id=2 name=omar", same[0], same[2], "order id=3 name=ines", "line id=1 name=tea order=3", "line id=2 name=cup order=3")
			})
		})
		for choice, names := range map[model.Choice][2]string{model.ChooseMine: {"omar", "ines"}, model.ChooseTheirs: {"ines", "omar"}} {
			t.Run(name+"/"+string(choice), func(t *testing.T) {
				forSeeds(t, func(t *testing.T, seed uint64) {
					w, acme, globex := collide(t, seed, concurrently)
					globex.choose(choice)
					w.settle()
					wantSynced(acme, globex, append(same, "order id=2 name="+names[0])...)
					globex.restoreReplaced("order")
					wantSynced(acme, globex, append(same, "order id=2 name="+names[1])...)
				})
			})
		}
	}
}

// restoreReplaced restores the only overwritten value of a table.
func (db *database) restoreReplaced(table string) {
	db.w.t.Helper()
	var all []fields.Overwritten
	db.view(func(tx store.Tx) error {
		return fields.ScanOverwritten(tx, table, crdt.RecordID{}, func(o fields.Overwritten) error {
			all = append(all, o)
			return nil
		})
	})
	if len(all) != 1 {
		db.w.fatalf("overwritten values: %+v, want one", all)
	}
	db.runRestoreCommand(event.RestoreCommand{NowMillis: db.clock(), Pact: "ops", Type: crdt.Type(table), Record: all[0].Record, Field: all[0].Field, Op: all[0].ID(db.cfg)})
	db.w.settle()
}

func TestStaleCopyIsHeldOrFollowsTheChosenSite(t *testing.T) {
	t.Parallel()
	current := []string{"order id=1 name=new", "order id=2", "order id=3 name=set", "line id=1 order=1"}
	stale := []string{"order id=1 name=old", "order id=2 name=cleared", "order id=3", "line id=1 order=1"}
	for name, settings := range map[string][]string{"default": nil, "at acme": {"on_initial_sync: prefer acme"}, "at globex": {"", "on_initial_sync: prefer acme"}} {
		t.Run(name, func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				w, acme, globex := newDatabases(t, seed, "order line", settings...)
				acme.put(current...)
				globex.put(stale...)
				w.without([]*site{acme.site, globex.site}[seed/2], w.settle)
				w.settle()
				if settings == nil {
					if held := append(acme.alertingHolds(), globex.alertingHolds()...); len(held) != 3 || w.writes() > 0 {
						w.fatalf("holds %q and %d writes, want 3 and none", held, w.writes())
					}
					acme.choose(model.ChooseMine)
					globex.choose(model.ChooseTheirs)
					w.settle()
				}
				wantSynced(acme, globex, current...)
			})
		})
	}
}

func TestKeyOfDeletedRowCanBeUsedAgain(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "order tag")
		acme.put("order id=1 name=first", "tag name=k1")
		w.settle()
		for _, sites := range [][2]*database{{acme, globex}, {acme, acme}, {globex, acme}, {acme, globex}} {
			sites[0].remove("order", "1")
			sites[0].remove("tag", "k1")
			w.settle()
			wantSynced(acme, globex)
			sites[1].put("order id=1", "tag name=k1")
			w.settle()
			wantSynced(acme, globex, "order id=1", "tag name=k1")
			sites[0].remove("order", "1") // in one transaction
			sites[0].put("order id=1 name=again")
			w.settle()
			wantSynced(acme, globex, "order id=1 name=again", "tag name=k1")
		}
	})
}

func TestLostStoreKeepsRowsLinked(t *testing.T) {
	t.Parallel()
	w, acme, globex := collide(t, 1, true)
	globex.choose(model.ChooseTheirs)
	w.settle()
	globex.loseStore()
	globex.put("order id=4")
	w.settle()
	wantSynced(acme, globex, "order id=2 name=ines", "order id=4", "line id=1 name=tea order=2", "line id=2 name=cup order=2", "line id=3 name=pot order=2")
}

func TestTableWaitsForALoadWhileItMakesProgress(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "order")
	exchange := func(s *site) {
		for s.feed() || s.publish() {
		}
	}
	exchange(acme.site) // announces its load, and never finishes it
	exchange(globex.site)
	mayReadAfter := func(minutes int64, feedEntries crdt.Offset) (may bool) {
		w.now += minutes * 60_000
		w.hub.head += feedEntries
		exchange(globex.site)
		globex.step(event.Woken{NowMillis: globex.clock()})
		globex.view(func(tx store.Tx) (err error) {
			may, err = links.MayRead(txn.New(tx, globex.cfg, globex.clock()), "order")
			return err
		})
		return may
	}
	for round := range 3 {
		if mayReadAfter(9, 1000) {
			w.fatalf("the table stopped waiting after %d minutes of a running load", 9*(round+1))
		}
	}
	if mayReadAfter(9, 10) {
		w.fatalf("the table stopped waiting 9 minutes after the last progress")
	}
	if !mayReadAfter(2, 10) {
		w.fatalf("the table still waits for a load that has stalled")
	}
}
