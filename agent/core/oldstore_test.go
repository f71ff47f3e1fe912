package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/outbox"
	"github.com/entente-sync/entente/agent/store"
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
			w, acme, globex, a, b := calm(t, nil)
			acme.stock(a, 10)
			w.rest()
			backup := acme.store.(*store.Memory).Clone()
			acme.stock(a, 9)
			acme.observe(a)
			forgotten := acme.pending()
			acme.store = backup
			desk := acme.cfg.Systems["desk"]
			desk.OnMeet = core.MeetPact // which must not decide a doubt
			acme.cfg.Systems["desk"] = desk
			acme.step(core.Opened{NowMillis: w.now})
			for _, what := range order {
				map[string]func(){
					"ops":      func() { w.arrive(forgotten) },
					"greeting": acme.greet,
					"feed":     func() { acme.feed() },
					"system":   func() { acme.observe(a) },
				}[what]()
			}
			w.rest()
			acme.stocks(a, 9)
			var held []core.Hold
			acme.view(func(tx store.Tx) (err error) { held, err = core.Holds(tx, "desk"); return err })
			for _, h := range held { // a number in doubt asks a person
				acme.step(core.Released{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
			}
			w.rest()
			acme.stocks(a, 9)
			globex.stocks(b, 9)
		})
	}
}

// arrive brings the hub ops whose answers nobody waits for.
func (w *world) arrive(entries []outbox.Entry) {
	for _, e := range entries {
		w.hub.publish(e, w.now)
	}
}

// Until a hub says so, no store knows that it is the newest: it only notes what is listed.
func TestNothingIsReadBeforeTheGreeting(t *testing.T) {
	w, acme, _, a, _ := calm(t, nil)
	acme.step(core.Opened{NowMillis: w.now})
	acme.edit(a, "title", "second")
	acme.list()
	if len(acme.tasks) != 0 {
		t.Fatalf("%d calls before the greeting", len(acme.tasks))
	}
	if acme.greet(); len(acme.tasks) != 1 {
		t.Fatalf("%d calls after it", len(acme.tasks))
	}
}
