package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// An outbox that grew while the feed was behind drains without waiting for heartbeats.
func TestLongOutboxDrainsWithoutHeartbeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	w.runUntilIdle()
	acme := w.sites[0]
	for w.hub.head < 2500 { // more ops than one step removes from the outbox
		acme.sys.Create("jane", textFields("title", "printer", "status", "new"), time.Time{})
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

// The outbox stays short although the feed never reaches its head.
func TestOpLeavesTheOutboxOnceTheLocalFeedHasIt(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	cursor := crdt.Position{Epoch: w.hub.epoch, Offset: w.hub.head}
	for _, field := range []string{"title", "description"} {
		acme.edit(a, field, "changed")
		acme.list()
		for acme.work() || acme.publish() {
			continue
		}
	}
	acme.step(w.hub.feed("ops", cursor, 1, acme.clock()))
	if left := acme.pending(); len(left) != 1 || left[0].Op.Key.Field != "description" {
		t.Errorf("the outbox has %+v, want only the edit that the feed has not delivered", left)
	}
}

// The echo of an edit does not store its origin in the shadow, but a later edit is still based on it.
func TestBaseHasTheOriginOfAReplacedOwnEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "first")
	w.runUntilIdle()
	first := *acme.register(a, "title")
	globex.edit(b, "title", "second")
	globex.list()
	for globex.work() || globex.publish() {
		continue
	}
	acme.edit(a, "title", "third")
	for acme.feed() {
		continue
	}
	acme.list()
	for acme.work() {
		continue
	}
	want := crdt.Base{Pred: first.Op.ID(), Origin: first.Origin}
	if edits := acme.pending(); len(edits) != 1 || edits[0].Op.Base != want {
		t.Errorf("the outbox has %+v, want one edit on %+v", edits, want)
	}
}

// The echo of an op is the only event that queues its record in a system that was added after the op.
func TestAddedSystemGetsARecordFromTheOutbox(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	w.runUntilIdle()
	acme := w.sites[0]
	acme.observe(acme.createRecord("", "shared while the hub is unreachable"))
	for acme.work() {
		continue
	}
	caps := memory.All()
	added := memory.New(memory.Config{Name: "added", Capabilities: &caps, Now: func() time.Time { return time.UnixMilli(w.now).UTC() }})
	acme.cfg.Systems["added"], acme.related = acme.cfg.Systems["desk"], map[string]memory.Client{"added": added.Connector()}
	acme.step(event.Opened{NowMillis: acme.clock(), Reload: true})
	acme.step(event.RereadFeed{NowMillis: acme.clock(), Pact: "ops"})
	acme.handshake()
	acme.applyFeedOnly()
	w.runUntilIdle()
	if keys := added.Keys(); len(keys) != 1 {
		t.Errorf("the added system has the records %v, want one", keys)
	}
}
