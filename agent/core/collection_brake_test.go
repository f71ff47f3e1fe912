package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// addRobotComments adds n comments to a record and syncs them. It returns the key of the first.
func (s *site) addRobotComments(key connectors.Key, n int) (first string) {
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

// eachChangeBrake runs a test with a limit of 2 on acme's outgoing changes, and then on globex's
// incoming changes.
func eachChangeBrake(t *testing.T, test func(t *testing.T, w *world, braked *site, kind model.BrakeKind)) {
	for i, kind := range []model.BrakeKind{model.BrakeChangeOut, model.BrakeChangeIn} {
		t.Run(string(kind), func(t *testing.T) {
			w, _, _, _, _ := newSharedTicket(t, nil)
			w.sites[i].setBrakeLimit(kind, 2)
			test(t, w, w.sites[i], kind)
		})
	}
}

func TestFloodOfCommentsIsBraked(t *testing.T) {
	t.Parallel()
	eachChangeBrake(t, func(t *testing.T, w *world, braked *site, kind model.BrakeKind) {
		acme, globex := w.sites[0], w.sites[1]
		first := acme.addRobotComments("1", 5)
		acme.editEntry("1", comments, connectors.EntryInput{Key: first, Body: "changed"})
		globex.wantEntries("1", comments, "0", "1")
		if n := braked.releaseBrake(kind); n != 4 {
			t.Errorf("%d were held", n)
		}
		w.runUntilIdle()
		globex.wantEntries("1", comments, "changed", "1", "2", "3", "4")
		if b := braked.brakeStatus(kind); b != (brakeStatus{}) {
			t.Errorf("brake %+v after the release", b)
		}
	})
}

func TestDiscardedCommentsAreNotSynced(t *testing.T) {
	t.Parallel()
	eachChangeBrake(t, func(t *testing.T, w *world, braked *site, kind model.BrakeKind) {
		const many = 300 // more than fit in one step
		w.sites[0].addRobotComments("1", many)
		if n := braked.discardBrake(kind); n != many-2 {
			t.Errorf("%d were held", n)
		}
		w.sites[0].comment("1", "sorry")
		w.sites[1].wantEntries("1", comments, "0", "1", "sorry")
	})
}

// The comments that a record has when it is first shared do not count as changes.
func TestCommentsOfAFirstLoadAreNotBraked(t *testing.T) {
	t.Parallel()
	eachChangeBrake(t, func(_ *testing.T, w *world, _ *site, _ model.BrakeKind) {
		acme := w.sites[0]
		acme.addRobotComments(acme.sys.Create("jane", textFields("title", "old"), time.Time{}), 4)
		w.sites[1].wantEntries("2", comments, "0", "1", "2", "3")
	})
}

func TestDiscardedCommentDeleteIsNotSent(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newSharedTicket(t, nil)
	acme.setBrakeLimit(model.BrakeDeleteOut, 1)
	one, two := acme.comment(a, "one"), acme.comment(a, "two")
	acme.deleteEntry(a, comments, one)
	acme.deleteEntry(a, comments, two)
	acme.discardBrake(model.BrakeDeleteOut)
	acme.comment(a, "three")
	globex.wantEntries(b, comments, "two", "three")
}

func TestBrakedCommentsStayHeldInAMove(t *testing.T) {
	t.Parallel()
	for i, kind := range []model.BrakeKind{model.BrakeChangeOut, model.BrakeChangeIn} {
		t.Run(string(kind), func(t *testing.T) {
			w, acme, globex := newKeyedWorld(t, 1, nil)
			keys := []connectors.Key{acme.createRecord("k1", "old"), "1"}
			w.runUntilIdle()
			braked := w.sites[i]
			braked.setBrakeLimit(kind, 1)
			acme.addRobotComments(keys[0], 2)
			braked.discardBrake(kind)
			acme.addRobotComments(keys[0], 3)
			var err error
			keys[i], err = braked.sys.Move(keys[i])
			w.must(err)
			w.runUntilIdle()
			globex.wantEntries(keys[1], comments, "0", "0")
			if b := braked.brakeStatus(kind); b.Waiting != 2 || b.Discarded != 1 {
				t.Errorf("%d are held and %d are discarded, want 2 and 1", b.Waiting, b.Discarded)
			}
			braked.releaseBrake(kind)
			w.runUntilIdle()
			globex.wantEntries(keys[1], comments, "0", "0", "1", "2")
		})
	}
}
