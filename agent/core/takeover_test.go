package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// A new record that the lost store may have created has to wait, but not for the records behind it.
func TestRecordSharedDuringTakeoverKeepsItsPlace(t *testing.T) {
	t.Parallel()
	const n = 150
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	first := acme.createRecord("", "first")
	acme.readAndPublish(first)
	globex.loseStore()
	for acme.createAndList(n); acme.work() || acme.publish(); {
	}
	for globex.feed() {
	}
	id := acme.recordOf(first)
	created := func() bool {
		return slices.ContainsFunc(globex.sys.Keys(), func(key connectors.Key) bool { return globex.recordOf(key) == id })
	}
	for !created() && globex.work() {
		w.now += 100
	}
	if before := len(globex.sys.Keys()); !created() || before > n/2 {
		t.Errorf("created %v, after %d creates", created(), before)
	}
	w.runUntilIdle()
	if records := len(globex.sys.Keys()); records != n+2 {
		t.Errorf("globex has %d records, want %d", records, n+2)
	}
}

// reopen starts a copy of the agent on its own store, and returns the error of its first handshake.
func (s *site) reopen(own store.Store) error {
	s.w.now += 1000
	s.store, s.tasks, s.results = own, nil, nil
	s.step(event.Opened{NowMillis: s.clock(), Entropy: [32]byte{7}, TakeOver: true})
	_, err := s.tryStep(s.handshakeEvent())
	return err
}

// A copy that takes over again continues with its own store, and counts its delta once.
func TestReturningCopyKeepsUsableStore(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ published, otherCopyRan bool }{
		"only the acknowledgments were lost": {published: true, otherCopyRan: true},
		"no other copy was active":           {},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.setStock(a, 10)
			acme.observe(a)
			first := acme.store
			if c.published {
				w.publishWithoutAcks(acme.outbox())
			}
			if c.otherCopyRan {
				acme.loseStore()
				w.runUntilIdle()
			}
			w.must(acme.reopen(first))
			w.runUntilIdle()
			globex.wantStock(b, 10)
		})
	}
}

// Credentials in a read-only directory still say that they are unused when the disk has been lost.
func TestHubRevealsThatCredentialsWereUsed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	w.runUntilIdle()
	acme.observe(acme.createRecord("", "created, but not linked at the hub"))
	for acme.publish() || globex.feed() || globex.work() {
	}
	acme.readAndPublish(acme.createRecord("", "missed"))
	globex.createRecord("", "not shared yet")
	globex.sys.ResetCounts()

	var key [32]byte
	globex.view(func(tx store.Tx) (err error) { key, _, err = txn.RecoveryKey(tx); return err })
	w.now += 60_000
	globex.store, globex.tasks, globex.results = newStore(), nil, nil
	globex.step(event.Opened{NowMillis: globex.clock(), Entropy: [32]byte{9}, Recovery: key, RecoveryUnused: true})
	globex.handshake()
	w.runUntilIdle()
	if globex.countNotices(effect.NoticeStaleStore) != 1 {
		t.Error("the lost store was not noticed")
	}
	globex.wantNotifications(1, 1) // the missed records are live edits, not a first load
	acme.wantNotifications(1, 1)
}
