package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// forEachStoreLoss runs test with a lost and with a stale store, at each site. loseStore replaces
// the store with an empty one, or with a backup from before the test.
func forEachStoreLoss(t *testing.T, test func(w *world, s *site, keys []connectors.Key, loseStore func())) {
	for _, how := range []string{"lost", "stale"} {
		for i, role := range []string{"originals", "copies"} {
			t.Run(how+", "+role, func(t *testing.T) {
				w, acme, _, _, _ := newSharedTicket(t, nil)
				acme.createRecord("", "second")
				w.runUntilIdle()
				s := w.sites[i]
				backup := s.store.(*store.Memory).Clone()
				test(w, s, s.sys.Keys(), func() {
					w.runUntilIdle()
					for _, s := range w.sites {
						s.sys.ResetCounts()
					}
					if how == "lost" {
						s.loseStore()
					} else {
						s.store = backup
						s.restart()
					}
					w.runUntilIdle()
					w.wantNoCreatesOrDeletes()
				})
			})
		}
	}
}

func (s *site) wantLinkedTo(key connectors.Key, want crdt.RecordID) {
	s.w.t.Helper()
	if got := s.recordOf(key); got != want {
		s.w.t.Errorf("%s is linked to %s, want %s", key, got, want)
	}
}

func TestManualLinkSurvivesStoreLoss(t *testing.T) {
	t.Parallel()
	forEachStoreLoss(t, func(_ *world, s *site, keys []connectors.Key, loseStore func()) {
		id, tried := s.recordOf(keys[0]), keys[:1:1]
		for range 2 {
			s.unlink(id, "")
			tried = append(tried, s.createRecord("", "the right one"))
			s.link(id, tried[len(tried)-1])
		}
		loseStore()
		s.wantLinkedTo(tried[0], crdt.RecordID{})
		s.wantLinkedTo(tried[1], crdt.RecordID{})
		s.wantLinkedTo(tried[2], id)
	})
}

func TestSwappedLinksSurviveStoreLoss(t *testing.T) {
	t.Parallel()
	forEachStoreLoss(t, func(_ *world, s *site, keys []connectors.Key, loseStore func()) {
		one, two := s.recordOf(keys[0]), s.recordOf(keys[1])
		s.unlink(one, "")
		s.unlink(two, "")
		s.link(one, keys[1])
		s.link(two, keys[0])
		loseStore()
		s.wantLinkedTo(keys[0], two)
		s.wantLinkedTo(keys[1], one)
	})
}

func TestOldLinkOpInFeedDoesNotUndoUnlink(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newSharedTicket(t, nil)
	key := acme.createRecord("", "second")
	acme.observe(key)
	for acme.publish() {
		continue
	}
	acme.restart()
	acme.unlink(acme.recordOf(key), key)
	for acme.feed() {
		continue
	}
	w.runUntilIdle()
	acme.wantLinkedTo(key, crdt.RecordID{})
}
