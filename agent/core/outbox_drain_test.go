package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
)

// An outbox that grew while the feed was behind drains without waiting for heartbeats.
func TestLongOutboxDrainsWithoutHeartbeats(t *testing.T) {
	w := newWorld(t, 1, memory.All())
	w.runUntilIdle()
	acme := w.sites[0]
	for w.hub.head < 1500 { // more ops than one step removes from the outbox
		acme.sys.Create("jane", fields("title", "printer", "status", "new"), time.Time{})
		w.now += time.Minute.Milliseconds()
		acme.list()
		for acme.work() || acme.publish() {
			continue
		}
	}
	effects := acme.stepEffects(w.hub.feed("ops", crdt.Position{Epoch: w.hub.epoch}, int(w.hub.head), acme.clock()))
	for slices.Contains(effects, effect.Effect(effect.Wake{AtMillis: acme.clock()})) {
		effects = acme.stepEffects(event.Woken{NowMillis: acme.clock()})
	}
	acme.view(func(tx store.Tx) error {
		left, err := outbox.List(tx, "ops")
		if slices.ContainsFunc(left, func(e outbox.Entry) bool { return e.Acked }) {
			t.Errorf("outbox has %d ops, want no acknowledged ones", len(left))
		}
		return err
	})
}
