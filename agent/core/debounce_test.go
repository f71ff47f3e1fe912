package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// newDebounceWorld returns a world in which acme debounces titles for 30 seconds.
func newDebounceWorld(t *testing.T, caps connectors.Capabilities) (w *world, acme, globex *site) {
	t.Helper()
	return newYAMLWorld(t, 1, caps, "description: {type: text}",
		"title: {field: title, debounce: 30s}, description: description", "title: title, description: description")
}

func TestDebounceDelaysHalfTypedValues(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newDebounceWorld(t, caps)
		a := acme.sys.Create("jane", textFields("title", "pri"), time.Time{})
		w.runSeconds(20)
		acme.edit(a, "title", "printer")
		w.runSeconds(29)
		globex.wantWrites(connectors.WriteCreate, 0)
		w.runSeconds(1)
		globex.wantField("1", "title", "printer")

		acme.edit(a, "title", "sca")
		w.runSeconds(20)
		acme.edit(a, "title", "scanner")
		w.runSeconds(20)
		acme.edit(a, "description", "smokes") // is sent at once, and does not delay the title
		acme.restart()
		w.runSeconds(8)
		globex.wantField("1", "description", "smokes")
		globex.wantField("1", "title", "printer")
		w.runSeconds(1)
		globex.wantField("1", "title", "scanner")

		for range 2 { // a reverted edit starts its wait over
			acme.edit(a, "title", "oops")
			w.runSeconds(5)
			acme.edit(a, "title", "scanner")
			w.runSeconds(40)
		}
		globex.wantWrites(connectors.WriteUpdate, 2)
	})
}

// A debounced edit is not overwritten, and the wait does not make it newer.
func TestDebouncedEditConflictsWithRemoteEdit(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newDebounceWorld(t, caps)
		a, b := w.share()
		acme.edit(a, "title", "earlier")
		w.runSeconds(5)
		globex.edit(b, "title", "later")
		w.runSeconds(5)
		acme.wantField(a, "title", "earlier")
		acme.edit(a, "description", "smokes")
		w.runUntilIdle()
		acme.wantField(a, "title", "later")
		if got := w.losers(); !slices.Equal(got, []string{"earlier"}) {
			t.Errorf("losing values: %v", got)
		}
	})
}

// debouncedBinding is keyedBinding with one field that is debounced for 30 seconds.
type debouncedBinding struct {
	keyedBinding
	field crdt.Field
}

func (b debouncedBinding) Debounce(f crdt.Field) time.Duration {
	if f == b.field {
		return 30 * time.Second
	}
	return 0
}

func TestRecoveryIsNotDebounced(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	acme.setBinding(debouncedBinding{field: "title"})
	a := acme.createRecord("k1", "one")
	w.runUntilIdle()
	acme.edit(a, "title", "two")
	globex.edit("1", "description", "burns")
	acme.loseStoreAndKey()
	w.runSeconds(5)
	acme.wantField(a, "description", "burns")
	globex.wantField("1", "title", "two")
}

func TestDebouncedNaturalKeyIsNotMatched(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	acme.setBinding(debouncedBinding{field: "sku"})
	b, a := globex.createRecord("k1", "theirs"), acme.createRecord("k1", "mine")
	globex.observe(b)
	for globex.publish() || acme.feed() {
		continue
	}
	w.runSeconds(5)
	acme.edit(a, "assignee", "k12")
	w.runSeconds(60)
	globex.wantField(b, "title", "theirs")
	globex.wantField(b, "assignee", "k1")
}
