package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// pass lets both agents work for some seconds of the world's clock.
func (w *world) pass(seconds int) {
	for range seconds {
		w.now += 1000
		for _, s := range w.sites {
			s.step(core.Woken{NowMillis: s.clock()})
			s.list()
			for s.feed() || s.publish() || s.work() {
			}
		}
	}
}

// typing is a world in which acme's titles settle for 30 s.
func typing(t *testing.T, caps connectors.Capabilities) (w *world, acme, globex *site) {
	t.Helper()
	return spoken(t, 1, caps, "description: {type: text}",
		"title: {field: title, settle: 30s}, description: description", "title: title, description: description")
}

func TestHalfTypedValuesStayHome(t *testing.T) {
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := typing(t, caps)
		a := acme.sys.Create("jane", fields("title", "pri"), time.Time{})
		w.pass(20)
		acme.edit(a, "title", "printer")
		w.pass(29)
		globex.wantWrites(connectors.WriteCreate, 0)
		w.pass(1)
		globex.wantField("1", "title", "printer")

		acme.edit(a, "title", "sca")
		w.pass(20)
		acme.edit(a, "title", "scanner")
		w.pass(20)
		acme.edit(a, "description", "smokes") // neither waits, nor makes the title wait longer
		acme.restart()
		w.pass(8)
		globex.wantField("1", "description", "smokes")
		globex.wantField("1", "title", "printer")
		w.pass(1)
		globex.wantField("1", "title", "scanner")

		for range 2 { // what is taken back has not stood meanwhile
			acme.edit(a, "title", "oops")
			w.pass(5)
			acme.edit(a, "title", "scanner")
			w.pass(40)
		}
		globex.wantWrites(connectors.WriteUpdate, 2)
	})
}

// A draft is not written over, and does not win by having waited.
func TestDraftMeetsAnEdit(t *testing.T) {
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := typing(t, caps)
		a, b := w.share()
		acme.edit(a, "title", "earlier")
		w.pass(5)
		globex.edit(b, "title", "later")
		w.pass(5)
		acme.wantField(a, "title", "earlier")
		acme.edit(a, "description", "smokes")
		w.runUntilIdle()
		acme.wantField(a, "title", "later")
		if got := w.losers(); !slices.Equal(got, []string{"earlier"}) {
			t.Errorf("lost: %v", got)
		}
	})
}

// settling is keyedBinding with one field that settles for 30 s.
type settling struct {
	keyedBinding
	field crdt.Field
}

func (b settling) Debounce(f crdt.Field) time.Duration {
	if f == b.field {
		return 30 * time.Second
	}
	return 0
}

func TestRecoveryWaitsForNoSettleTime(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	acme.bound(settling{field: "title"})
	a := acme.thing("k1", "one")
	w.runUntilIdle()
	acme.edit(a, "title", "two")
	globex.edit("1", "description", "burns")
	acme.forget()
	w.pass(5)
	acme.wantField(a, "description", "burns")
	globex.wantField("1", "title", "two")
}

func TestHalfTypedKeyMeetsNothing(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	acme.bound(settling{field: "sku"})
	b, a := globex.thing("k1", "theirs"), acme.thing("k1", "mine")
	globex.observe(b)
	for globex.publish() || acme.feed() {
		continue
	}
	w.pass(5)
	acme.edit(a, "assignee", "k12")
	w.pass(60)
	globex.wantField(b, "title", "theirs")
	globex.wantField(b, "assignee", "k1")
}
