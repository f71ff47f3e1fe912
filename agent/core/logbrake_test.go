package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
)

// flood adds n comments to a record, and returns the key of the first.
func (s *site) flood(key connectors.Key, n int) (first string) {
	for i := range n {
		s.w.now += 1000
		entry, err := s.sys.AddComment("robot", key, fmt.Sprint(i), false, time.Time{})
		if s.w.must(err); i == 0 {
			first = entry
		}
	}
	s.w.runUntilIdle()
	return first
}

// eachWay runs a test in which what acme changes meets a brake of 2: its own, or globex's.
func eachWay(t *testing.T, test func(t *testing.T, w *world, at *site, kind core.BrakeKind)) {
	for i, kind := range []core.BrakeKind{core.BrakeChangeOut, core.BrakeChangeIn} {
		t.Run(string(kind), func(t *testing.T) {
			w, _, _, _, _ := newSharedTicket(t, nil)
			w.sites[i].limit(kind, 2)
			test(t, w, w.sites[i], kind)
		})
	}
}

func TestFloodOfCommentsIsBraked(t *testing.T) {
	eachWay(t, func(t *testing.T, w *world, at *site, kind core.BrakeKind) {
		acme, globex := w.sites[0], w.sites[1]
		first := acme.flood("1", 5)
		acme.amend("1", comments, connectors.EntryInput{Key: first, Body: "changed"})
		globex.says("1", comments, "0", "1")
		if n := at.told(kind, false); n != 4 {
			t.Errorf("%d were held", n)
		}
		w.runUntilIdle()
		globex.says("1", comments, "changed", "1", "2", "3", "4")
		if b := at.braked(kind); b != (core.Brake{}) {
			t.Errorf("brake %+v after the word", b)
		}
	})
}

func TestDiscardedCommentsStayOut(t *testing.T) {
	eachWay(t, func(t *testing.T, w *world, at *site, kind core.BrakeKind) {
		const many = 300 // more than one step takes
		w.sites[0].flood("1", many)
		if n := at.told(kind, true); n != many-2 {
			t.Errorf("%d were held", n)
		}
		w.sites[0].comment("1", "sorry", false)
		w.sites[1].says("1", comments, "0", "1", "sorry")
	})
}

func TestCommentsOfAFirstLoadAreNotBraked(t *testing.T) {
	eachWay(t, func(_ *testing.T, w *world, _ *site, _ core.BrakeKind) {
		acme := w.sites[0]
		acme.flood(acme.sys.Create("jane", fields("title", "old"), time.Time{}), 4)
		w.sites[1].says("2", comments, "0", "1", "2", "3")
	})
}

func TestDiscardedDeleteOfACommentStaysHome(t *testing.T) {
	_, acme, globex, a, b := newSharedTicket(t, nil)
	acme.limit(core.BrakeDeleteOut, 1)
	one, two := acme.comment(a, "one", false), acme.comment(a, "two", false)
	acme.deleteEntry(a, comments, one)
	acme.deleteEntry(a, comments, two)
	acme.told(core.BrakeDeleteOut, true)
	acme.comment(a, "three", false)
	globex.says(b, comments, "two", "three")
}

func TestBrakedCommentsStayHeldInAMove(t *testing.T) {
	for i, kind := range []core.BrakeKind{core.BrakeChangeOut, core.BrakeChangeIn} {
		t.Run(string(kind), func(t *testing.T) {
			w, acme, globex := keyed(t, 1, nil)
			keys := []connectors.Key{acme.thing("k1", "old"), "1"}
			w.runUntilIdle()
			at := w.sites[i]
			at.limit(kind, 1)
			acme.flood(keys[0], 2)
			at.told(kind, true)
			acme.flood(keys[0], 3)
			var err error
			keys[i], err = at.sys.Move(keys[i])
			w.must(err)
			w.runUntilIdle()
			globex.says(keys[1], comments, "0", "0")
			if b := at.braked(kind); b.Waiting != 2 || b.Discarded != 1 {
				t.Errorf("%d wait and %d are discarded, want 2 and 1", b.Waiting, b.Discarded)
			}
			at.told(kind, false)
			w.runUntilIdle()
			globex.says(keys[1], comments, "0", "0", "1", "2")
		})
	}
}
