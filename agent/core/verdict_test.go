package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

// beaten is a world in which acme knows of a newer edit than its own, which the hub has not got.
func beaten(t *testing.T) (w *world, acme *site, a connectors.Key) {
	t.Helper()
	w, acme, globex, a, b := calm(t, nil)
	atOnce(acme, globex, a, b, "title", "mine", "theirs")
	globex.edit(b, "description", "burns")
	acme.observe(a)
	globex.observe(b)
	for globex.publish() || acme.feed() || acme.work() {
		continue
	}
	acme.shows(a, "description", "burns") // nothing else waits
	return w, acme, a
}

func TestBeatenEditOutlivesTheDisk(t *testing.T) {
	w, acme, a := beaten(t)
	acme.store = newStore()
	acme.open()
	w.rest()
	acme.shows(a, "title", "theirs")
	if got := w.losers(); !slices.Equal(got, []string{"mine"}) {
		t.Errorf("conflict records keep %q", got)
	}
}

// The answer alone lets the write go on, also when the feed has told everything before.
func TestBeatenEditGivesWayWhenAnswered(t *testing.T) {
	w, acme, a := beaten(t)
	result := w.hub.publish(acme.pending()[0], w.now)
	for acme.feed() || acme.work() {
		continue
	}
	acme.answered(result)
	for acme.work() {
		continue
	}
	acme.shows(a, "title", "theirs")
}

func TestVersionMadeOnAnEditAwaitsNoAnswer(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	acme.edit(a, "title", "mine")
	acme.observe(a)
	w.hub.publish(acme.pending()[0], w.now) // the answer is lost
	for globex.feed() || globex.work() {
		continue
	}
	globex.edit(b, "title", "seen and changed")
	globex.observe(b)
	for globex.publish() || acme.feed() || acme.work() {
		continue
	}
	acme.shows(a, "title", "seen and changed")
}
