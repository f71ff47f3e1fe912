package core_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// sqlClient behaves like a database: a deleted row cannot be read, and Find returns it unless a live
// row has the correlation.
type sqlClient struct {
	memory.Client
	table *memory.System
}

func (c sqlClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	return missingClient{c.Client}.ReadOne(ctx, key)
}

func (c sqlClient) List(ctx context.Context, cursor connectors.Cursor, limit int) (connectors.Page, error) {
	page, err := c.Client.List(ctx, cursor, limit)
	for i, item := range page.Items {
		if rec, _ := c.table.Get(item.Key); rec.Deleted {
			page.Items[i] = connectors.Item{Key: item.Key, Deleted: &connectors.Tombstone{At: rec.Updated}}
		}
	}
	return page, err
}

func (c sqlClient) Find(_ context.Context, correlation string) (deleted []connectors.Key, err error) {
	for n := range 9 {
		key := connectors.Key(strconv.Itoa(n))
		if rec, _ := c.table.Get(key); rec.Correlation == correlation && rec.Deleted {
			deleted = append(deleted, key)
		} else if rec.Correlation == correlation {
			return []connectors.Key{key}, nil
		}
	}
	return deleted, nil
}

// newSQLShops returns two shops, of which globex uses sqlClient.
func newSQLShops(t *testing.T, seed uint64, bindings map[string]string) (w *world, acme, globex *shop) {
	w, shops := newShopWorld(t, seed, memory.All(), bindings, bindings)
	for name, client := range shops[1].related {
		shops[1].related[name] = sqlClient{client, shops[1].tables[name]}
	}
	return w, shops[0], shops[1]
}

// crashDuringCreate kills the agent once it has created a record in a table, and returns the key.
func (s *shop) crashDuringCreate(table string) connectors.Key {
	for s.feed() {
	}
	for len(s.records(table)) == 0 {
		if !s.work() {
			s.w.fatalf("%s created no %s; holds: %+v", s.name, table, s.allHolds())
		}
	}
	s.restart()
	return s.records(table)[0].Key
}

// share sends the changes in a table to the hub.
func (s *shop) share(table string) {
	s.listIn(table)
	for s.work() || s.publish() {
	}
}

func TestRecordDeletedWhileItsCreateIsInDoubtStaysDeleted(t *testing.T) {
	t.Parallel()
	bindings := map[string]string{"part": "fields: {name: name}", "stock": "fields: {name: name, available: available}", "customer": "fields: {name: name, stage: stage}"}
	for seed := range uint64(2) {
		for _, table := range []string{"part", "stock", "customer"} {
			w, acme, globex := newSQLShops(t, seed, map[string]string{table: bindings[table]})
			w.runUntilIdle()
			key := acme.tables[table].Create("jane", map[string]value.Value{"name": value.Text("a"), "stage": value.Text("new"), "available": value.Int(5)}, time.Time{})
			acme.share(table)
			w.must(acme.tables[table].Edit("jane", key, map[string]value.Value{"stage": value.Null()}, time.Time{}))
			acme.share(table)
			w.must(globex.tables[table].Delete(globex.crashDuringCreate(table)))
			if seed%2 == 0 { // the tombstone precedes the result of the lookup
				globex.listIn(table)
			}
			w.runUntilIdle()
			for _, s := range []*shop{acme, globex} {
				s.want(table)
				s.wantNoHolds()
			}
		}
	}
}

func TestColumnFilledWhileTheCreateIsInDoubtIsNoConflict(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "order")
	sys := globex.cfg.Systems["order"]
	sys.Capabilities.Table = true
	globex.cfg.Systems["order"] = sys
	w.settle()
	acme.put("order id=1 name=tea")
	acme.listIn("order")
	for acme.work() || acme.publish() {
	}
	acme.put("order id=1")
	acme.listIn("order")
	for acme.work() || acme.publish() || globex.feed() {
	}
	for len(globex.tables["order"].rows) == 0 && globex.work() {
	}
	globex.restart()
	globex.put("order id=1 name=coffee")
	w.settle()
	wantSynced(acme, globex, "order id=1 name=coffee")
	if len(w.hub.lostValues) > 0 {
		t.Errorf("conflicts %v", w.hub.lostValues)
	}
}

func TestDeleteWhileTheCreateIsInDoubtKeepsALaterEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex := newSQLShops(t, 1, map[string]string{"part": "fields: {name: name}"})
	w.runUntilIdle()
	key := acme.add("part", "a")
	acme.share("part")
	w.must(globex.tables["part"].Delete(globex.crashDuringCreate("part")))
	acme.set("part", key, "name", "b")
	w.runUntilIdle()
	acme.want("part", "b")
	acme.wantAlerts(1, model.CodeDeletedElsewhere, "later edit")
}

// The outbox is not trimmed while the feed is behind, so it still has ops that later edits have replaced.
func TestDeleteAppliesWhileTheFeedIsBehind(t *testing.T) {
	t.Parallel()
	w, acme, globex := newSQLShops(t, 1, map[string]string{"part": "fields: {name: name}"})
	w.runUntilIdle()
	var feed localfeed.Feed
	acme.view(func(tx store.Tx) (err error) { feed, err = localfeed.GetFeed(tx, "ops"); return err })
	acme.add("part", "a")
	acme.share("part")
	for globex.feed() || globex.work() {
	}
	key := globex.records("part")[0].Key
	globex.set("part", key, "name", "b")
	globex.share("part")
	w.must(globex.tables["part"].Delete(key))
	for range 10 { // the delete waits for a later listing
		w.now += 30_000
		globex.step(event.Woken{NowMillis: globex.clock()})
		globex.share("part")
	}

	batch := w.hub.feed("ops", feed.Cursor(), 1000, acme.clock())
	batch.Head++
	acme.step(batch)
	for acme.work() {
	}
	acme.wantNoHolds()
	acme.want("part")
}

func TestLookupIgnoresTheDeletedCopyOfARestoredRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex := newSQLShops(t, 1, map[string]string{"part": "fields: {name: name}"})
	key := acme.add("part", "a")
	w.runUntilIdle()
	w.must(acme.tables["part"].Delete(key))
	acme.share("part")
	for globex.feed() {
	}
	w.must(globex.tables["part"].Delete(globex.records("part")[0].Key))
	w.runUntilIdle()
	w.must(acme.tables["part"].Undelete(key))
	acme.share("part")
	globex.restart() // the create now follows a lookup
	w.runUntilIdle()
	for _, s := range []*shop{acme, globex} {
		s.want("part", "a")
		s.wantNoHolds()
	}
}

func TestSweepDropsOldTombstonesOfUnlinkedKeys(t *testing.T) {
	t.Parallel()
	w, acme, globex := newSQLShops(t, 1, map[string]string{"part": "fields: {name: name}"})
	acme.add("part", "a")
	w.runUntilIdle()
	w.must(globex.tables["part"].Delete(globex.records("part")[0].Key))
	w.runUntilIdle()
	list := func(n int) {
		var cursor connectors.Cursor
		globex.view(func(tx store.Tx) (err error) { cursor, err = core.SourceCursor(tx, "part"); return err })
		e := event.Listed{NowMillis: w.now, System: "part", Next: cursor}
		for i := range n {
			e.Items = append(e.Items, connectors.Item{Key: connectors.Key(fmt.Sprint(n, "/", i)), Deleted: &connectors.Tombstone{At: time.UnixMilli(w.now)}})
		}
		globex.step(e)
		w.runUntilIdle()
	}
	list(300)
	w.now += (25 * time.Hour).Milliseconds()
	list(2)
	w.runSeconds(20)
	globex.view(func(tx store.Tx) error {
		n, err := table.Tombstones.Range("part").Count(tx)
		if n != 3 {
			t.Errorf("%d tombstones are left, want that of the linked key and the two recent ones", n)
		}
		return err
	})
}

func TestDeleteListedDuringAnUpdateIsSentAtOnce(t *testing.T) {
	t.Parallel()
	w, acme, globex := newSQLShops(t, 1, map[string]string{"part": "fields: {name: name}"})
	key := acme.add("part", "a")
	w.runUntilIdle()
	acme.set("part", key, "name", "b")
	acme.share("part")
	for globex.feed() {
	}
	for writing := false; !writing; {
		if !globex.work() {
			t.Fatal("no update was started")
		}
		globex.view(func(tx store.Tx) error {
			open, err := intents.List(tx, "part")
			writing = len(open) > 0
			return err
		})
	}
	w.must(globex.tables["part"].Delete(globex.records("part")[0].Key))
	globex.listIn("part")
	w.runSeconds(10)
	globex.wantNoHolds()
	acme.wantAlerts(1, model.CodeDeletedElsewhere, "later edit")
}
