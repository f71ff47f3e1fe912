package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// met lets globex, whose title is older or newer, find a thing that acme has shared.
func met(t *testing.T, policy core.MeetPolicy, older bool) (w *world, acme, globex *site, a, b connectors.Key) {
	w, acme, globex = keyed(t, 1, nil)
	globex.configure(func(sys *core.System) { sys.OnMeet = policy })
	if older {
		b, a = globex.thing("k", "globex"), acme.thing("k", "acme")
	} else {
		a, b = acme.thing("k", "acme"), globex.thing("k", "globex")
	}
	globex.pause(0)
	for acme.list(); acme.feed() || acme.work() || acme.publish() || globex.feed(); {
	}
	globex.resume()
	w.rest()
	return w, acme, globex, a, b
}

func TestOnMeetDecidesWithoutAConflict(t *testing.T) {
	for _, tc := range []struct {
		policy core.MeetPolicy
		older  bool
		want   string
	}{{core.MeetNewest, true, "acme"}, {core.MeetNewest, false, "globex"}, {core.MeetLocal, true, "globex"}, {core.MeetPact, false, "acme"}} {
		w, acme, globex, a, b := met(t, tc.policy, tc.older)
		acme.shows(a, "title", tc.want)
		globex.shows(b, "title", tc.want)
		if len(w.hub.lost) > 0 {
			t.Errorf("%s: conflicts %v", tc.policy, w.hub.lost)
		}
	}
}

func TestOnMeetHoldsUntilTheWrongSideGivesWay(t *testing.T) {
	for _, way := range []string{"edit here", "skip", "edit there"} {
		w, acme, globex, a, b := met(t, core.MeetHold, false)
		globex.shows(b, "title", "globex")
		if h := globex.holds(); len(h) != 1 || h["title"].Code != "meet.differs" {
			t.Fatalf("holds %+v", h)
		}
		want := "acme"
		switch way {
		case "edit here":
			globex.edit(b, "title", want)
		case "skip":
			globex.skip("title")
		default:
			want = "globex"
			acme.edit(a, "title", want)
		}
		w.rest()
		acme.shows(a, "title", want)
		globex.shows(b, "title", want)
		if h := globex.holds(); len(h) > 0 {
			t.Errorf("%s: holds %+v", way, h)
		}
	}
}

// What waits for a backfill is still known by its natural key.
func TestThePastIsConnectedNotDoubled(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	b := globex.thing("k", "old")
	globex.configure(func(sys *core.System) { sys.BackfillBefore = time.UnixMilli(w.now + 1) })
	w.rest()
	acme.thing("k", "new")
	w.rest()
	w.made(t, 0)
	globex.shows(b, "title", "new")
}

func TestRule4RestoredHubIsOfferedWhatItLost(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	backup := w.hub.clone()
	acme.edit(a, "title", "after the backup")
	for acme.tell(a); acme.feed() || acme.publish(); {
	}
	if n := len(acme.pending()); n > 0 {
		t.Fatalf("%d ops are still in the outbox", n)
	}
	w.restoreHub(backup)
	w.rest()
	globex.shows(b, "title", "after the backup")
}

func TestFieldEmptiedWhileTheDiskIsLost(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	w.must(acme.sys.Edit("jane", a, map[string]value.Value{"description": value.Null()}, time.Time{}))
	acme.store = store.NewMemory()
	acme.open()
	w.rest()
	acme.shows(a, "description", "")
	globex.shows(b, "description", "")
}
