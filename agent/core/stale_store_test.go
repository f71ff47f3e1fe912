package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// An agent emits a counter delta and is then restored from an earlier backup. The delta counts
// once, in any order of the read, the handshake and the arrival of the lost ops.
func TestStaleStoreCountsNothingTwice(t *testing.T) {
	t.Parallel()
	for name, order := range map[string][]string{
		"in order":                      {"ops", "handshake", "feed", "system"},
		"the read comes first":          {"ops", "system", "handshake"},
		"the ops are late":              {"handshake", "ops", "feed", "system"},
		"the ops are later than a read": {"handshake", "system", "ops"},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.setStock(a, 10)
			w.runUntilIdle()
			backup := acme.store.(*store.Memory).Clone()
			acme.setStock(a, 9)
			acme.observe(a)
			lostOps := acme.outbox()
			acme.store = backup
			desk := acme.cfg.Systems["desk"]
			desk.OnInitialSync = model.InitialSyncPact // must not apply to an ambiguous number
			acme.cfg.Systems["desk"] = desk
			acme.step(event.Opened{NowMillis: w.now})
			for _, action := range order {
				map[string]func(){
					"ops":       func() { w.publishWithoutAcks(lostOps) },
					"handshake": acme.handshake,
					"feed":      func() { acme.feed() },
					"system":    func() { acme.observe(a) },
				}[action]()
			}
			w.runUntilIdle()
			acme.wantStock(a, 9)
			var held []model.Hold
			acme.view(func(tx store.Tx) (err error) { held, err = waits.ListHolds(tx, "desk"); return err })
			for _, h := range held { // an ambiguous number needs an operator
				acme.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
			}
			w.runUntilIdle()
			acme.wantStock(a, 9)
			globex.wantStock(b, 9)
		})
	}
}

// The hub has lost the delta too, and a partner reseeds it after the handshake.
func TestStaleStoreWithRestoredHubCountsNothingTwice(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.setStock(a, 10)
	w.runUntilIdle()
	backup, hub := acme.store.(*store.Memory).Clone(), w.hub.clone()
	acme.setStock(a, 9)
	w.runUntilIdle()
	acme.store = backup
	acme.step(event.Opened{NowMillis: w.now})
	w.restoreHub(hub)
	w.runUntilIdle()
	acme.wantStock(a, 9)
	globex.wantStock(b, 9)
}

// publishWithoutAcks delivers ops to the hub and drops the results.
func (w *world) publishWithoutAcks(entries []outbox.Entry) {
	for _, e := range entries {
		w.hub.publish(e, w.now)
	}
}

// Before a handshake the store may be stale, so the agent only queues the listed keys.
func TestNothingIsReadBeforeHandshake(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.step(event.Opened{NowMillis: w.now})
	acme.edit(a, "title", "second")
	acme.list()
	if len(acme.tasks) != 0 {
		t.Fatalf("%d calls before the handshake", len(acme.tasks))
	}
	if acme.handshake(); len(acme.tasks) != 1 {
		t.Fatalf("%d calls after it", len(acme.tasks))
	}
}

// The handshake detects a stale store by comparing incarnations with the hub. If a command had
// already emitted an op of the new incarnation, it would miss that.
func TestCommandsAreRefusedBeforeHandshake(t *testing.T) {
	t.Parallel()
	for _, verb := range []string{"unlink", "merge", "undo", "restore-value", "skip"} {
		t.Run(verb, func(t *testing.T) {
			w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyAsk)
			acme.cfg.Pacts["ops"].Merges = []crdt.Site{acme.name}
			second, third := acme.createRecord("", "second"), acme.createRecord("", "third")
			acme.setStock(a, 10)
			acme.edit(a, "title", "mine")
			globex.edit(b, "title", "theirs")
			w.runUntilIdle()
			lost, current := acme.openConflicts()[0].Loser, acme.register(a, "title").Op
			backup := acme.store.(*store.Memory).Clone()
			acme.setStock(a, 9)
			w.runUntilIdle()
			command := map[string]event.Event{
				"unlink":        event.LinkCommand{NowMillis: w.now, System: "desk", Record: acme.recordOf(second), Unlink: true},
				"merge":         event.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(second), Second: acme.recordOf(third)},
				"undo":          event.UndoCommand{NowMillis: w.now, Pact: "ops", Record: lost.Key.Record, Field: "title", Op: current.ID(), Value: acme.open(&lost)},
				"restore-value": event.RestoreCommand{NowMillis: w.now, Pact: "ops", Record: lost.Key.Record, Field: "title", Op: lost.ID()},
				"skip":          event.ResolveHoldCommand{NowMillis: w.now, System: "desk", Record: lost.Key.Record, Field: "title", Skip: true},
			}[verb]
			acme.store = backup
			acme.step(event.Opened{NowMillis: w.now})
			if got := acme.runCommand(command).Refusal; got.Code != "agent.hub_unreachable" || !got.Temporary {
				t.Errorf("before the handshake: %+v", got)
			}
			acme.handshake()
			acme.observe(a)
			w.runUntilIdle()
			globex.wantStock(b, 9)
			if got := acme.runCommand(command).Refusal; got.Code != "" {
				t.Errorf("after it: %+v", got)
			}
		})
	}
}

// The backup has the create's intent, but not the later write that the user undoes.
func TestStaleStoreWithOpenCreateKeepsRemovedLabel(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	w.runUntilIdle()
	b := globex.sys.Create("jane", textFields("title", "printer", "description", "smokes", "status", "new"), time.Time{})
	globex.list()
	for globex.work() || globex.publish() || acme.feed() {
		continue
	}
	if !acme.hasOpenIntent() {
		t.Fatal("the create has not started")
	}
	backup := acme.store.(*store.Memory).Clone()
	w.runUntilIdle()
	globex.setLabels(b, "urgent")
	w.runUntilIdle()

	a := acme.sys.Keys()[0]
	acme.setLabels(a)
	acme.store = backup
	acme.restart()
	w.runUntilIdle()
	acme.wantLabels(a)
	globex.wantLabels(b)
}
