package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// An agent says a movement, and is then restored from before. In whatever order its
// system, the greeting and the ops of its forgotten life come, that counts once.
func TestOldStoreCountsNothingTwice(t *testing.T) {
	for name, order := range map[string][]string{
		"in order":                      {"ops", "greeting", "feed", "system"},
		"the system answers first":      {"ops", "system", "greeting"},
		"the ops are late":              {"greeting", "ops", "feed", "system"},
		"the ops are later than a read": {"greeting", "system", "ops"},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.stock(a, 10)
			w.runUntilIdle()
			backup := acme.store.(*store.Memory).Clone()
			acme.stock(a, 9)
			acme.observe(a)
			forgotten := acme.outbox()
			acme.store = backup
			desk := acme.cfg.Systems["desk"]
			desk.OnInitialSync = core.InitialSyncPact // which must not decide a doubt
			acme.cfg.Systems["desk"] = desk
			acme.step(core.Opened{NowMillis: w.now})
			for _, what := range order {
				map[string]func(){
					"ops":      func() { w.arrive(forgotten) },
					"greeting": acme.handshake,
					"feed":     func() { acme.feed() },
					"system":   func() { acme.observe(a) },
				}[what]()
			}
			w.runUntilIdle()
			acme.stocks(a, 9)
			var held []core.Hold
			acme.view(func(tx store.Tx) (err error) { held, err = core.Holds(tx, "desk"); return err })
			for _, h := range held { // a number in doubt asks a person
				acme.step(core.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
			}
			w.runUntilIdle()
			acme.stocks(a, 9)
			globex.stocks(b, 9)
		})
	}
}

// The hub has forgotten the movement too, and a partner brings it after the greeting.
func TestOldStoreAtAnOldHubCountsNothingTwice(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.stock(a, 10)
	w.runUntilIdle()
	backup, hub := acme.store.(*store.Memory).Clone(), w.hub.clone()
	acme.stock(a, 9)
	w.runUntilIdle()
	acme.store = backup
	acme.step(core.Opened{NowMillis: w.now})
	w.restoreHub(hub)
	w.runUntilIdle()
	acme.stocks(a, 9)
	globex.stocks(b, 9)
}

// arrive brings the hub ops whose answers nobody waits for.
func (w *world) arrive(entries []outbox.Entry) {
	for _, e := range entries {
		w.hub.publish(e, w.now)
	}
}

// Until a hub says so, no store knows that it is the newest: it only notes what is listed.
func TestNothingIsReadBeforeTheGreeting(t *testing.T) {
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.step(core.Opened{NowMillis: w.now})
	acme.edit(a, "title", "second")
	acme.list()
	if len(acme.tasks) != 0 {
		t.Fatalf("%d calls before the greeting", len(acme.tasks))
	}
	if acme.handshake(); len(acme.tasks) != 1 {
		t.Fatalf("%d calls after it", len(acme.tasks))
	}
}

// An op of the new life would hide from the greeting that the store is old.
func TestNoWordIsSaidBeforeTheGreeting(t *testing.T) {
	for _, verb := range []string{"unlink", "merge", "undo", "restore-value", "skip"} {
		t.Run(verb, func(t *testing.T) {
			w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyAsk)
			acme.cfg.Pacts["ops"].Merges = []crdt.Site{acme.name}
			second, third := acme.thing("", "second"), acme.thing("", "third")
			acme.stock(a, 10)
			acme.edit(a, "title", "mine")
			globex.edit(b, "title", "theirs")
			w.runUntilIdle()
			lost, stands := acme.conflicts(false)[0].Loser, acme.register(a, "title").Op
			backup := acme.store.(*store.Memory).Clone()
			acme.stock(a, 9)
			w.runUntilIdle()
			word := map[string]core.Event{
				"unlink":        core.LinkCommand{NowMillis: w.now, System: "desk", Record: acme.recordOf(second), Unlink: true},
				"merge":         core.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(second), Second: acme.recordOf(third)},
				"undo":          core.UndoCommand{NowMillis: w.now, Pact: "ops", Record: lost.Key.Record, Field: "title", Op: stands.ID(), Value: lost.Value},
				"restore-value": core.RestoreCommand{NowMillis: w.now, Pact: "ops", Record: lost.Key.Record, Field: "title", Op: lost.ID()},
				"skip":          core.ResolveHoldCommand{NowMillis: w.now, System: "desk", Record: lost.Key.Record, Field: "title", Skip: true},
			}[verb]
			acme.store = backup
			acme.step(core.Opened{NowMillis: w.now})
			if got := acme.ask(word).Refusal; got.Code != "agent.ungreeted" || !got.Temporary {
				t.Errorf("before the greeting: %+v", got)
			}
			acme.handshake()
			acme.observe(a)
			w.runUntilIdle()
			globex.stocks(b, 9)
			if got := acme.ask(word).Refusal; got.Code != "" {
				t.Errorf("after it: %+v", got)
			}
		})
	}
}
