package servicedeskplus

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
)

func TestNotesOfAMergedRequestAreMarked(t *testing.T) {
	t.Parallel()
	s := newSite(t, sim.Cloud(), -1)
	o := openObject(t, s.env, requests, Scope{})
	shared, other := mustCreate(t, o), mustCreate(t, o)
	var cursor connectors.Cursor
	act := func(f func(*sim.Desk) error) {
		s.advance(time.Hour)
		_, cursor = poll(t, o, cursor)
		s.use(func(d *sim.Desk) {
			if err := f(d); err != nil {
				t.Fatal(err)
			}
		})
		_, cursor = poll(t, o, cursor)
	}
	act(func(d *sim.Desk) error { return d.Comment(shared, "own") })
	mustRead(t, o, shared)
	act(func(d *sim.Desk) error { return d.Comment(other, "foreign") })
	act(func(d *sim.Desk) error { return d.MoveNotes(other, shared) })
	mustRead(t, o, shared)
	act(func(d *sim.Desk) error { return d.Comment(shared, "later") })
	s.advance(time.Hour)
	poll(t, o, cursor) // the agent reads the request late

	notes := mustRead(t, o, shared).Children[connectors.Comments]
	if len(notes) != 3 {
		t.Fatalf("got the notes %+v", notes)
	}
	for i, want := range []connectors.Key{"", connectors.UnknownRecord, ""} {
		if notes[i].MergedFrom != want {
			t.Errorf("%q has MergedFrom %q, want %q", notes[i].Body, notes[i].MergedFrom, want)
		}
	}
}
