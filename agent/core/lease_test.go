package core_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// tryStep is like step, but returns the error.
func (s *site) tryStep(ev event.Event) (effects []effect.Effect, err error) {
	err = s.store.Update(func(tx store.Tx) (err error) {
		effects, err = core.Step(tx, s.cfg, ev)
		return err
	})
	return effects, err
}

func (s *site) incarnation() (n uint64) {
	s.view(func(tx store.Tx) (err error) { n, err = txn.Incarnation(tx); return err })
	return n
}

// A running copy stops permanently when it learns of a newer one from the feed, a handshake or a
// refusal. It drops the effects of that step.
func TestNewerCopySupersedesRunningOne(t *testing.T) {
	t.Parallel()
	for name, newerCopyEvent := range map[string]func(w *world, acme *site, newer crdt.Author) event.Event{
		"feed": func(w *world, acme *site, newer crdt.Author) event.Event {
			lease := *w.hub.registers[crdt.Key{Pact: "ops", Type: "ticket", Record: crdt.LeaseRecord(), Field: crdt.LinkField("acme", "main")}]
			lease.Op.Author, lease.Op.Stamp = newer, lease.Op.Stamp+1
			w.hub.head++
			return event.FeedBatch{
				NowMillis: w.now, Pact: "ops", Head: w.hub.head, Cursor: crdt.Position{Epoch: w.hub.epoch, Offset: w.hub.head},
				Entries: []crdt.Register{crdt.NewRegister(lease.Op, crdt.Position{Epoch: w.hub.epoch, Offset: w.hub.head})},
			}
		},
		"handshake": func(w *world, _ *site, newer crdt.Author) event.Event {
			return event.Handshake{
				NowMillis: w.now, Pact: "ops", Epoch: w.hub.epoch, Head: w.hub.head, Authors: []event.AuthorState{{Author: newer, Seen: 1, Applied: 1}},
			}
		},
		"refusal": func(w *world, acme *site, _ crdt.Author) event.Event {
			acme.edit(acme.sys.Keys()[0], "title", "second")
			acme.observe(acme.sys.Keys()[0])
			return event.Acked{NowMillis: w.now, Pact: "ops", Epoch: w.hub.epoch, Results: []event.OpResult{
				{Op: acme.pending()[0].Op.ID(), Outcome: event.OutcomeRefused, Reason: "author.superseded"},
			}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, _, _, _ := newSharedTicket(t, nil)
			newer := crdt.Author{Site: "acme", Agent: "main", Incarnation: acme.incarnation() + 5}
			effects, err := acme.tryStep(newerCopyEvent(w, acme, newer))
			if err != nil || len(effects) != 2 || !slices.Contains(effects, effect.Effect(effect.Notice{Kind: effect.NoticeSuperseded})) {
				t.Fatalf("effects %+v, %v", effects, err)
			}
			for _, ev := range []event.Event{event.Woken{NowMillis: w.now}, event.Opened{NowMillis: w.now}} {
				if _, err := acme.tryStep(ev); !errors.Is(err, core.ErrSuperseded) {
					t.Errorf("%T: %v", ev, err)
				}
			}
			if _, err := acme.tryStep(event.Opened{NowMillis: w.now, TakeOver: true}); err != nil || acme.incarnation() <= newer.Incarnation && name != "refusal" {
				t.Errorf("taken over by %d, newer was %d: %v", acme.incarnation(), newer.Incarnation, err)
			}
		})
	}
}

// If a store is lost together with its recovery key, no record is duplicated. A record that may be
// shared already is held until an operator confirms that it is new.
func TestLostRecoveryKeyDuplicatesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	a := acme.createRecord("", "printer")
	w.runUntilIdle()
	acme.loseStoreAndKey()
	w.runUntilIdle()
	if len(globex.sys.Keys()) != 1 || acme.holdOn(a) != "link.unreadable" {
		t.Fatalf("globex has %d records, hold %q", len(globex.sys.Keys()), acme.holdOn(a))
	}
	var held []model.Hold
	acme.view(func(tx store.Tx) (err error) { held, err = waits.ListHolds(tx, "desk"); return err })
	for _, h := range held {
		if h.Key == a {
			acme.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record})
		}
	}
	w.runUntilIdle()
	if len(globex.sys.Keys()) != 2 {
		t.Errorf("globex has %d records", len(globex.sys.Keys()))
	}
}
