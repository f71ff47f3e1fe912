package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

// newLosingEdit returns a world in which acme has an unpublished edit and has received a newer
// concurrent one.
func newLosingEdit(t *testing.T) (w *world, acme *site, a connectors.Key) {
	t.Helper()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
	globex.edit(b, "description", "burns")
	acme.observe(a)
	globex.observe(b)
	for globex.publish() || acme.feed() || acme.work() {
		continue
	}
	acme.wantField(a, "description", "burns") // other fields sync
	return w, acme, a
}

func TestLosingEditSurvivesStoreLoss(t *testing.T) {
	t.Parallel()
	w, acme, a := newLosingEdit(t)
	acme.store = newStore()
	acme.restart()
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs")
	if got := w.losers(); !slices.Equal(got, []string{"mine"}) {
		t.Errorf("conflict records keep %q", got)
	}
}

// The winning value is written as soon as the hub acknowledges the losing op, even if the feed
// delivered the conflict earlier and sends nothing more.
func TestLosingEditIsOverwrittenAfterAck(t *testing.T) {
	t.Parallel()
	w, acme, a := newLosingEdit(t)
	result := w.hub.publish(acme.pending()[0], w.now)
	for acme.feed() || acme.work() {
		continue
	}
	acme.deliverAck(result)
	for acme.work() {
		continue
	}
	acme.wantField(a, "title", "theirs")
}

func TestVersionBasedOnLocalEditNeedsNoAck(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "mine")
	acme.observe(a)
	w.hub.publish(acme.pending()[0], w.now) // the acknowledgment is lost
	for globex.feed() || globex.work() {
		continue
	}
	globex.edit(b, "title", "seen and changed")
	globex.observe(b)
	for globex.publish() || acme.feed() || acme.work() {
		continue
	}
	acme.wantField(a, "title", "seen and changed")
}
