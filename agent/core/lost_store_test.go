package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// loseStore restarts the agent with an empty store and its recovery key.
func (s *site) loseStore() {
	var key [32]byte
	s.view(func(tx store.Tx) (err error) { key, _, err = txn.RecoveryKey(tx); return err })
	s.w.now += 1000
	s.store, s.tasks, s.results = newStore(), nil, nil
	s.step(event.Opened{NowMillis: s.clock(), Entropy: [32]byte{9}, Recovery: key})
	s.handshake()
}

func TestLostStoreUnknownToHubDuplicatesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	globex.observe(globex.createRecord("", "printer"))
	for range 2 {
		for globex.work() || globex.publish() || acme.feed() || acme.work() {
			continue
		}
		acme.wantWrites(connectors.WriteCreate, 1)
		acme.loseStore()
	}
}

func TestLostStoreKeepsEditOfPartlySharedRecord(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newSharedTicket(t, nil)
	a := acme.createRecord("", "half")
	acme.observe(a)
	acme.view(func(tx store.Tx) error {
		all, err := outbox.List(tx, "ops")
		for _, e := range all {
			if !e.Op.Key.Field.Reserved() {
				w.hub.publish(e, w.now)
			}
		}
		return err
	})
	w.must(acme.sys.Edit("jane", a, textFields("title", "in the same millisecond"), time.Time{}))
	acme.loseStore()
	w.runUntilIdle()
	if !w.hub.lostValues["in the same millisecond"] {
		acme.wantField(a, "title", "in the same millisecond")
	}
}

// The store is lost before it has published the copy's first shadow digest, and the system has no history.
func TestLostStoreSendsNothingFromAnUntouchedCopy(t *testing.T) {
	t.Parallel()
	for _, touched := range []bool{false, true} {
		caps := memory.All()
		caps.History = false
		w := newWorld(t, 1, caps)
		acme, globex := w.sites[0], w.sites[1]
		globex.createAndPublish("first")
		acme.applyFeedOnly()
		acme.loseStore()
		if touched {
			acme.edit("1", "title", "edited here")
		}
		w.now += 60_000
		globex.edit("1", "title", "second")
		globex.readAndPublish("1")
		w.runUntilIdle()
		acme.wantField("1", "title", "second")
		if lost := w.hub.lostValues; lost["first"] || lost["edited here"] != touched {
			t.Errorf("touched: %t; the conflicts have %v", touched, lost)
		}
	}
}

func TestLostStoreDeletesCopyOfInternalComment(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	entry := acme.comment(a, "for all")
	w.must(acme.sys.UpdateEntry(a, comments, connectors.EntryInput{Key: entry, Body: "for us", Internal: true}))
	acme.loseStore()
	w.runUntilIdle()
	acme.wantEntries(a, comments, "for us")
	globex.wantEntries(b, comments)
}

func TestLostStoreDoesNotRecreateDeletedCopy(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	globex.createAndPublish("second")
	acme.applyFeedOnly()
	w.must(acme.sys.Delete("2"))
	acme.loseStore()
	acme.applyFeedOnly()
	acme.observe("2")
	w.runUntilIdle()
	acme.wantWrites(connectors.WriteCreate, 1)
	if code := acme.holdOn("2"); code != "record.deleted_here" {
		t.Errorf("held as %q", code)
	}
}

// Rebuilding a link is not an initial sync, so the initial sync policy must not revert any edit.
func TestLostStoreIgnoresInitialSyncPolicy(t *testing.T) {
	t.Parallel()
	for _, policy := range []model.InitialSyncPolicy{model.InitialSyncNewest, model.InitialSyncLocal, model.InitialSyncPact} {
		t.Run(string(policy), func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.setLabels(a, "one", "two")
			w.runUntilIdle()
			globex.configure(func(sys *model.System) { sys.OnInitialSync = policy })
			acme.edit(a, "title", "newer")
			acme.setLabels(a, "added there", "two")
			acme.readAndPublish(a)
			globex.setLabels(b, "added here", "one")
			globex.loseStore()
			w.runUntilIdle()
			for s, key := range map[*site]connectors.Key{acme: a, globex: b} {
				s.wantField(key, "title", "newer")
				s.wantLabels(key, "added here", "added there")
			}
		})
	}
}

// A record that left the scope has a null link at the hub. That must not be mistaken for a link
// that cannot be decrypted, which would hold new records.
func TestLostStoreDoesNotTreatNullLinkAsUnreadable(t *testing.T) {
	t.Parallel()
	for _, correlation := range []bool{true, false} {
		w, acme, globex, a, b := newScopedWorld(t)
		acme.configure(func(sys *model.System) { sys.Capabilities.Correlation = correlation })
		acme.setInScope(a, false)
		w.runUntilIdle()
		acme.loseStore()
		acme.setInScope(acme.createRecord("", "second"), true)
		w.runUntilIdle()
		acme.edit(a, "title", "back")
		acme.setInScope(a, true)
		w.runUntilIdle()
		globex.wantWrites(connectors.WriteCreate, 1)
		globex.wantField(b, "title", "back")
	}
}

// Without correlation keys, only the link shows that a local record is a copy. The copy must not be
// shared as a new record if the store is lost while it is out of scope.
func TestLostStoreDoesNotDuplicateOutOfScopeCopy(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.Correlation = false })
	globex.rebind(testBinding{inScope: notLowPriority})
	acme.edit(a, "title", "second")
	for _, priority := range []string{"high", "low"} {
		globex.edit(b, "priority", priority)
		w.runUntilIdle()
	}
	globex.loseStore()
	globex.edit(b, "priority", "high")
	w.runUntilIdle()
	w.wantNoCreatesOrDeletes()
}

func TestLostStoreDoesNotRepeatDeleteComment(t *testing.T) {
	t.Parallel()
	for _, internal := range []bool{true, false} {
		w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { setInternal(c, internal) })
		allowDeletes(w, model.DeletePolicy{Comment: "gone", Set: textFields("status", "done")}, "acme")
		w.must(acme.sys.Delete(a))
		w.runUntilIdle()
		globex.loseStore()
		w.runUntilIdle()
		globex.wantEntries(b, comments, "gone")
		if len(globex.holds()) > 0 {
			t.Errorf("internal comments %v: holds %+v", internal, globex.holds())
		}
	}
}

func TestLostStoreWithRestoredHubCreatesOnce(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	globex.createAndPublish("second")
	acme.applyFeedOnly()
	acme.loseStore()
	w.restoreHub(w.hub.clone())
	acme.applyFeedOnly()
	w.runUntilIdle()
	acme.wantWrites(connectors.WriteCreate, 1)
}

func TestLostStoreWithEmptyHubCreatesOnce(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	globex.createAndPublish("second")
	globex.applyFeedOnly()
	acme.applyFeedOnly()
	epoch := w.hub.epoch
	w.hub = newHub()
	w.hub.epoch = epoch + 1
	acme.loseStore()
	globex.handshake()
	acme.applyFeedOnly()
	w.runUntilIdle()
	acme.wantWrites(connectors.WriteCreate, 1)
}

func TestLostStoreDetectsRecordThatLeftScope(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newScopedWorld(t)
	acme.setInScope(a, false)
	acme.edit(a, "title", "not for them")
	acme.loseStore()
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	acme.setInScope(a, true)
	acme.edit(a, "title", "for them")
	w.runUntilIdle()
	globex.wantField(b, "title", "for them")
}

func TestLostStoreWithoutItsKeyDuplicatesNoComment(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.comment(a, "from acme")
	globex.comment(b, "from globex")
	globex.attach(b, "log.txt", "content")
	w.runUntilIdle()
	globex.loseStoreAndKey()
	w.runUntilIdle()
	acme.wantCommentCount(a, 2)
	globex.wantCommentCount(b, 2)
	for _, s := range w.sites {
		if rec, _ := s.sys.Get(s.sys.Keys()[0]); len(rec.Attachments()) != 1 {
			t.Errorf("%s has %d attachments, want 1", s.name, len(rec.Attachments()))
		}
	}
}
