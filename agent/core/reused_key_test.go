package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// A system that has lost a record gives its key to the copy of another one. The copy syncs, and the
// lost record is held.
func TestCreateReceivesLinkedKey(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"confirmed", "found by search", "write in flight", "store lost afterwards"} {
		for _, origin := range []string{"acme", "globex"} {
			t.Run(name+"/from "+origin, func(t *testing.T) {
				caps := memory.All()
				caps.Deltas = nil
				w := newWorld(t, 1, caps)
				acme, globex := w.sites[0], w.sites[1]
				empty := acme.sys.Snapshot()
				map[string]*site{"acme": acme, "globex": globex}[origin].createTicket("first")
				w.runUntilIdle()
				key, first := acme.sys.Keys()[0], globex.sys.Keys()[0]
				lost := acme.recordOf(key)

				var delayed []task
				if name == "write in flight" {
					globex.edit(first, "title", "in flight")
					globex.readAndPublish(first)
					acme.runUntilWrite(key)
					delayed, acme.tasks = acme.tasks, nil
				}
				acme.sys.Restore(empty)
				second := globex.createTicket("second")
				globex.readAndPublish(second)
				for acme.feed() {
				}
				for len(acme.sys.Keys()) == 0 {
					if !acme.work() {
						t.Fatal("no create")
					}
				}
				if name == "found by search" {
					acme.restart()
				}
				for acme.work() {
				}
				acme.tasks = append(acme.tasks, delayed...)
				w.runUntilIdle()
				if name == "store lost afterwards" {
					acme.loseStore()
					w.runUntilIdle()
				}

				globex.edit(first, "title", "first, edited")
				acme.edit(key, "description", "of the second")
				w.runUntilIdle()
				acme.wantTitles("second")
				acme.wantLinkedTo(key, globex.recordOf(second))
				globex.wantField(second, "description", "of the second")
				globex.wantTitles("first, edited", "second")
				if rec, _ := globex.sys.Get(first); rec.Fields["description"].AsText() == "of the second" {
					t.Error("the lost record was read from the other record's copy")
				}
				acme.wantHoldCodes(model.CodeReplaced)
				acme.view(func(tx store.Tx) error {
					if h, ok, err := waits.GetHold(tx, "desk", lost, ""); err != nil || !ok || h.Quiet {
						t.Errorf("hold of the lost record = %+v, %v", h, err)
					}
					return nil
				})
			})
		}
	}
}
