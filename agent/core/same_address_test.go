package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// unsyncedAnn has the ways in which a site gets a record with Ann's address that does not sync. Each returns the record's key.
var unsyncedAnn = map[string]func(*site) connectors.Key{
	"it has left the scope": func(s *site) connectors.Key {
		s.setAnn("title", value.Text("private"))
		return ann
	},
	"it is a duplicate": func(s *site) connectors.Key {
		return s.sys.Create("jane", textFields("email", "ann@example.com", "title", "Ms.", "consent", pact.Subscribed), time.Time{})
	},
	"it is a duplicate that is out of scope": func(s *site) connectors.Key {
		return s.sys.Create("jane", textFields("email", "ann@example.com", "title", "private", "consent", pact.Subscribed), time.Time{})
	},
}

// eachUnsyncedAnn runs test with a subscribed Ann at three sites. key is a record of acme that does not sync.
func eachUnsyncedAnn(t *testing.T, test func(w *world, acme, globex *site, key connectors.Key)) {
	t.Helper()
	for name, add := range unsyncedAnn {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
				w, acme, globex, _ := newConsentWorld(t, 1, caps, subscribed)
				acme.loadBinding("email: email, title: title, " + consentRule + "}\nmatch: it.title != 'private'\nbrakes: {")
				acme.setAnn("title", value.Text("Dr."))
				w.runUntilIdle()
				w.now += 1000
				key := add(acme)
				w.runUntilIdle()
				test(w, acme, globex, key)
				globex.wantAnn("title", value.Text("Dr."))
			})
		})
	}
}

func TestUnsubscribeOfAnUnsyncedRecordIsSentOnce(t *testing.T) {
	t.Parallel()
	eachUnsyncedAnn(t, func(w *world, acme, globex *site, key connectors.Key) {
		for range 2 {
			acme.edit(key, "consent", pact.Unsubscribed)
			w.runUntilIdle()
			acme.wantAnn("consent", unsubscribed)
			globex.wantAnn("consent", unsubscribed)

			globex.setAnn("consent", subscribed)
			w.runUntilIdle()
			acme.restart()
			acme.observe(key)
			w.runUntilIdle()
			globex.wantAnn("consent", subscribed)
			acme.wantField(key, "consent", pact.Unsubscribed)

			acme.edit(key, "consent", pact.Subscribed)
			w.runUntilIdle()
		}
	})
}

func TestUnsubscribeIsWrittenToAnUnsyncedRecordOnce(t *testing.T) {
	t.Parallel()
	eachUnsyncedAnn(t, func(w *world, acme, globex *site, key connectors.Key) {
		globex.setAnn("consent", unsubscribed)
		w.runUntilIdle()
		acme.wantField(key, "consent", pact.Unsubscribed)

		acme.edit(key, "consent", pact.Subscribed)
		w.runUntilIdle()
		acme.wantField(key, "consent", pact.Subscribed)
		globex.wantAnn("consent", unsubscribed) // an opt-in does not leave such a record
	})
}

func TestBrakeHoldsTheUnsubscribeOfADuplicate(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), subscribed)
	key := unsyncedAnn["it is a duplicate"](acme)
	acme.engageChangeBrake(model.BrakeChangeOut, acme)
	acme.edit(key, "consent", pact.Unsubscribed)
	w.runUntilIdle()
	globex.wantAnn("consent", subscribed)
	acme.discardBrake(model.BrakeChangeOut)
	w.runUntilIdle()
	globex.wantAnn("consent", unsubscribed)
}

// The record that is out of scope is read before the address is shared.
func TestUnsubscribeThatIsOlderThanTheSharing(t *testing.T) {
	t.Parallel()
	w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
	acme, globex := w.sites[0], w.sites[1]
	acme.loadBinding("email: email, title: title, " + consentRule + "}\nmatch: it.title != 'private'\nbrakes: {")
	acme.sys.Create("jane", textFields("email", "ann@example.com", "title", "private", "consent", pact.Unsubscribed), time.Time{})
	w.runUntilIdle()
	acme.sys.Create("jane", textFields("email", "ann@example.com", "title", "Dr.", "consent", pact.Subscribed), time.Time{})
	w.runUntilIdle()
	globex.wantAnn("consent", unsubscribed)
}

// A partner must not learn who is in the system by sharing addresses.
func TestUnsubscribeOfAnAddressThatWasNeverSharedStays(t *testing.T) {
	t.Parallel()
	w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
	acme, globex := w.sites[0], w.sites[1]
	acme.loadBinding("email: email, title: title, " + consentRule + "}\nmatch: it.title != 'private'\nbrakes: {")
	acme.sys.Create("jane", textFields("email", "ann@example.com", "title", "private", "consent", pact.Unsubscribed), time.Time{})
	globex.createAnn("consent", subscribed)
	w.runUntilIdle()
	globex.wantAnn("consent", subscribed)
}

// Each site has Ann, a duplicate, and a duplicate that is out of scope. Users archive or merge only duplicates, so the sync goes on.
func TestNobodyEndsSubscribedWithoutANewerOptIn(t *testing.T) {
	t.Parallel()
	for seed := range seeds(t) {
		w, _, _, _ := newConsentWorld(t, seed, memory.All(), subscribed)
		for _, s := range w.sites {
			s.loadBinding("email: email, title: title, " + consentRule + "}\nmatch: it.title != 'private'\nbrakes: {")
			unsyncedAnn["it is a duplicate"](s)
			unsyncedAnn["it is a duplicate that is out of scope"](s)
		}
		w.runUntilIdle()
		hasOptedIn := true // since the last unsubscribe
		for range 25 {
			s := w.sites[w.rng.IntN(3)]
			keys := s.sys.Keys()
			key := keys[w.rng.IntN(len(keys))]
			rec, _ := s.sys.Get(key)
			switch roll, isOut := w.rng.IntN(10), rec.Fields["consent"].Equal(unsubscribed); {
			case roll < 4 && !isOut:
				s.edit(key, "consent", pact.Unsubscribed)
				hasOptedIn = false
			case roll < 4:
				s.edit(key, "consent", pact.Subscribed)
				hasOptedIn = true
				w.runUntilIdle() // an opt-in and a new unsubscribe between two reads would look like no change
			case roll == 4 && key != ann:
				w.must(s.sys.Delete(key))
			case roll == 5 && key != ann:
				w.runUntilIdle() // a merged record cannot be read any more
				w.must(s.sys.Merge(key, ann))
			default:
				s.edit(key, "title", []string{"Dr.", "Ms.", "Prof."}[roll%3])
			}
			if w.shuffle(w.rng.IntN(40)); w.rng.IntN(3) == 0 && !hasOptedIn {
				w.runUntilIdle()
				w.wantAllUnsubscribed(seed)
			}
		}
	}
}

func (w *world) wantAllUnsubscribed(seed uint64) {
	w.t.Helper()
	for _, s := range w.sites {
		for _, key := range s.sys.Keys() {
			if rec, _ := s.sys.Get(key); !rec.Fields["consent"].Equal(unsubscribed) {
				w.fatalf("seed %d: the record %s of %s is still subscribed", seed, key, s.name)
			}
		}
	}
}

func TestMergedPersonInheritsTheUnsubscribeOfTheSurvivor(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), subscribed)
	survivor := acme.sys.Create("jane", textFields("email", "ann@home.example", "consent", pact.Unsubscribed), time.Time{})
	w.runUntilIdle()
	w.must(acme.sys.Merge(ann, survivor))
	acme.observe(ann)
	w.runUntilIdle()
	globex.wantAnn("consent", unsubscribed)
}

func TestUnsubscribeReachesADuplicateInTheSameSystem(t *testing.T) {
	t.Parallel()
	w, acme, _, _ := newConsentWorld(t, 1, memory.All(), subscribed)
	key := unsyncedAnn["it is a duplicate"](acme)
	w.runUntilIdle()
	acme.setAnn("consent", unsubscribed)
	w.runUntilIdle()
	acme.wantField(key, "consent", pact.Unsubscribed)
}
