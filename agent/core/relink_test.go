package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// forgetting plays a test with a lost store and with an older one. back takes the store
// back to before the test began.
func forgetting(t *testing.T, test func(w *world, s *site, keys []connectors.Key, back func())) {
	for _, how := range []string{"lost", "older"} {
		for i, whose := range []string{"born here", "copies"} {
			t.Run(how+", "+whose, func(t *testing.T) {
				w, acme, _, _, _ := calm(t, nil)
				acme.thing("", "second")
				w.rest()
				s := w.sites[i]
				backup := s.store.(*store.Memory).Clone()
				test(w, s, s.sys.Keys(), func() {
					w.rest()
					for _, s := range w.sites {
						s.sys.ResetCounts()
					}
					if how == "lost" {
						s.recovered()
					} else {
						s.store = backup
						s.open()
					}
					w.rest()
					w.still()
				})
			})
		}
	}
}

func (s *site) tiedTo(key connectors.Key, want crdt.RecordID) {
	s.w.t.Helper()
	if got := s.recordOf(key); got != want {
		s.w.t.Errorf("%s is tied to %s, want %s", key, got, want)
	}
}

func TestTieToAnotherRecordOutlivesTheStore(t *testing.T) {
	forgetting(t, func(_ *world, s *site, keys []connectors.Key, back func()) {
		id, tried := s.recordOf(keys[0]), keys[:1:1]
		for range 2 {
			s.tie(id, "", true)
			tried = append(tried, s.thing("", "the right one"))
			s.tie(id, tried[len(tried)-1], false)
		}
		back()
		s.tiedTo(tried[0], crdt.RecordID{})
		s.tiedTo(tried[1], crdt.RecordID{})
		s.tiedTo(tried[2], id)
	})
}

func TestSwappedTiesOutliveTheStore(t *testing.T) {
	forgetting(t, func(_ *world, s *site, keys []connectors.Key, back func()) {
		one, two := s.recordOf(keys[0]), s.recordOf(keys[1])
		s.tie(one, "", true)
		s.tie(two, "", true)
		s.tie(one, keys[1], false)
		s.tie(two, keys[0], false)
		back()
		s.tiedTo(keys[0], two)
		s.tiedTo(keys[1], one)
	})
}

func TestLinkThatTheFeedShowsLateTiesNothing(t *testing.T) {
	w, acme, _, _, _ := calm(t, nil)
	key := acme.thing("", "second")
	acme.observe(key)
	for acme.publish() {
		continue
	}
	acme.open()
	acme.tie(acme.recordOf(key), key, true)
	for acme.feed() {
		continue
	}
	w.rest()
	acme.tiedTo(key, crdt.RecordID{})
}
