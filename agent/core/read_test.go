package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// A coarse timestamp used as a revision must not hide a second edit with the same timestamp.
func TestEditWithinCoarseRevisionIsSynced(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All(), memory.Fault{Kind: memory.ClockCoarse, Duration: time.Second})
	acme, globex := w.sites[0], w.sites[1]
	key := acme.sys.Create("jane", textFields("title", "printer", "status", "new"), time.Time{})
	acme.list()
	for acme.work() {
		continue
	}
	w.must(acme.sys.Edit("jane", key, textFields("title", "plotter"), time.Time{}))
	w.now += 5000
	w.runUntilIdle()
	globex.wantField(globex.sys.Keys()[0], "title", "plotter")
}

// A record that is deleted between a write and its read-back leaves no open intent.
func TestDeleteBeforeReadBackClosesIntent(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "plotter")
	for range 1000 {
		if globex.sys.Counts().Kinds[connectors.WriteUpdate] > 0 {
			break
		}
		acme.list()
		acme.work()
		acme.publish()
		globex.feed()
		globex.work()
	}
	w.must(globex.sys.Delete(b))
	for range 4 {
		globex.list()
		for globex.work() {
			continue
		}
		w.now += 10_000
		globex.step(event.Woken{NowMillis: globex.clock()})
	}
	globex.wantWrites(connectors.WriteUpdate, 1)
	globex.view(func(tx store.Tx) error {
		if st, err := core.StatusOf(tx, "desk"); err != nil || st.Intents > 0 {
			t.Errorf("%d writes are open (%v)", st.Intents, err)
		}
		return nil
	})
}
