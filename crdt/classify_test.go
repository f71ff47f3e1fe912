package crdt_test

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

// editOf returns op as an edit of the version that a system has shown to its user. As in an agent,
// the base has that version's ID, and its origin or, if that is unknown, the origin of its base.
func editOf(shown crdt.Register, op crdt.Op) crdt.Op {
	op.Base = crdt.Base{Pred: shown.Op.ID(), Origin: shown.Origin}
	if op.Base.Origin.IsZero() {
		op.Base.Origin = shown.Op.Base.Origin
	}
	return op
}

func pending(op crdt.Op) crdt.Register { return crdt.NewRegister(op, crdt.Position{}) }

// apply applies op to the log and checks the verdict.
func apply(t *testing.T, l *crdttest.Log, op crdt.Op, want crdt.Verdict) crdt.Register {
	t.Helper()
	if got := l.Apply(op); got.Verdict != want {
		t.Fatalf("%s: %s, want %s", op.ID(), got.Verdict, want)
	}
	if want.IsCurrent() && l.Current.Op.ID() != op.ID() {
		t.Fatalf("%s: verdict %s, but %s is current", op.ID(), want, l.Current.Op.ID())
	}
	return l.Current
}

func wantOpenConflicts(t *testing.T, l *crdttest.Log, want ...crdt.Op) {
	t.Helper()
	for _, op := range want {
		if _, ok := l.Open[op.ID()]; !ok {
			t.Errorf("%s has no open record", op.ID())
		}
	}
	if len(l.Open) != len(want) {
		t.Errorf("%d open records, want %d", len(l.Open), len(want))
	}
}

// The ops have stamps s=10, a=8 and b=12, and b has seen only s. Comparing b's base stamp with a's
// would wrongly conclude that b had seen a.
func TestGreaterBaseStampDoesNotImplySeen(t *testing.T) {
	s, a := crdttest.Op(10, "acme", 1, "s"), crdttest.Op(8, "globex", 1, "a")
	b := editOf(pending(s), crdttest.Op(12, "acme", 2, "b"))
	t.Run("a arrives first", func(t *testing.T) {
		l := crdttest.NewLog()
		apply(t, l, a, crdt.VerdictFirst)
		apply(t, l, s, crdt.VerdictWon)
		apply(t, l, b, crdt.VerdictReplace)
		wantOpenConflicts(t, l, a)
	})
	t.Run("a arrives between", func(t *testing.T) {
		l := crdttest.NewLog()
		apply(t, l, s, crdt.VerdictFirst)
		apply(t, l, a, crdt.VerdictLost)
		apply(t, l, b, crdt.VerdictReplace)
		wantOpenConflicts(t, l, a)
	})
	t.Run("a arrives last", func(t *testing.T) {
		l := crdttest.NewLog()
		apply(t, l, s, crdt.VerdictFirst)
		apply(t, l, b, crdt.VerdictReplace)
		apply(t, l, a, crdt.VerdictLost)
		wantOpenConflicts(t, l, a)
	})
	t.Run("s never arrives", func(t *testing.T) {
		l := crdttest.NewLog()
		apply(t, l, a, crdt.VerdictFirst)
		apply(t, l, b, crdt.VerdictWon)
		wantOpenConflicts(t, l, a)
	})
}

// A losing op never became current, so it has no origin. If the offset at which the hub recorded it
// were used as one, an edit of that op would seem to have seen the winner and would silently
// replace it.
func TestOffsetOfLosingOpIsNotAnOrigin(t *testing.T) {
	l := crdttest.NewLog()
	apply(t, l, crdttest.Op(5, "acme", 1, "old"), crdt.VerdictFirst)
	apply(t, l, crdttest.Op(20, "acme", 2, "theirs"), crdt.VerdictWon)
	mine := crdttest.Op(8, "globex", 1, "mine")
	lost := l.Apply(mine)
	if lost.Verdict != crdt.VerdictLost {
		t.Fatal(lost.Verdict)
	}
	// The user edits "mine" again and has never seen "theirs".
	next := editOf(pending(mine), crdttest.Op(30, "globex", 2, "mine, again"))
	wrong := next
	wrong.Base.Origin = lost.At
	if r := pending(wrong); !crdt.HasSeen(&r.Op, &l.Current, l.Lineage) {
		t.Error("invalid test: the loser's offset must cover the current version")
	}
	theirs := l.Current.Op
	apply(t, l, next, crdt.VerdictWon)
	wantOpenConflicts(t, l, crdttest.Op(5, "acme", 1, "old"), theirs)
	if l.Closed[mine.ID()] != next.ID() {
		t.Error("the edit on a recorded loser did not close its record")
	}
}

// One agent serves two systems, whose users have not seen each other's edits.
func TestSameAuthorDoesNotImplySeen(t *testing.T) {
	l := crdttest.NewLog()
	shown := apply(t, l, crdttest.Op(10, "globex", 1, "shown in both"), crdt.VerdictFirst)
	inOne := editOf(shown, crdttest.Op(20, "acme", 1, "edit in one system"))
	inOther := editOf(shown, crdttest.Op(21, "acme", 2, "edit in the other"))
	apply(t, l, inOne, crdt.VerdictReplace)
	apply(t, l, inOther, crdt.VerdictWon)
	wantOpenConflicts(t, l, inOne)
}

// An edit based on an author's fifth op has not necessarily seen that author's third.
func TestPredDoesNotCoverEarlierOpsOfItsAuthor(t *testing.T) {
	cur := crdt.NewRegister(crdttest.Op(10, "acme", 3, "current"), crdt.Position{Epoch: 1, Offset: 9})
	fifth := crdttest.Op(11, "acme", 5, "shown")
	op := crdttest.Op(12, "globex", 1, "edit of the fifth")
	op.Base = crdt.Base{Pred: fifth.ID()}
	if crdt.HasSeen(&op, &cur, nil) {
		t.Error("a base on an author's fifth op counts as having seen the third")
	}
}

// The predecessor counts as seen even if no origin is known.
func TestPredIsSeen(t *testing.T) {
	l := crdttest.NewLog()
	first := crdttest.Op(10, "acme", 1, "a")
	second := editOf(pending(first), crdttest.Op(11, "acme", 2, "b"))
	third := editOf(pending(second), crdttest.Op(12, "acme", 3, "c"))
	apply(t, l, first, crdt.VerdictFirst)
	apply(t, l, second, crdt.VerdictReplace)
	apply(t, l, third, crdt.VerdictReplace)
	wantOpenConflicts(t, l)
}

// An edit of the agent's own op with an unknown origin inherits the origin of that op's base.
func TestEditOnOwnPendingOpInheritsItsBase(t *testing.T) {
	l := crdttest.NewLog()
	shown := apply(t, l, crdttest.Op(10, "globex", 1, "shown"), crdt.VerdictFirst)
	refused := editOf(shown, crdttest.Op(20, "acme", 1, "refused by the pact"))
	next := editOf(pending(refused), crdttest.Op(21, "acme", 2, "edit of the refused op"))
	if next.Base.Origin != shown.Origin {
		t.Fatalf("base %+v", next.Base)
	}
	apply(t, l, next, crdt.VerdictReplace) // "shown" was seen through the refused op
	wantOpenConflicts(t, l)
}

// Origins are comparable within an epoch, and with an ancestor epoch up to the fork.
func TestLineageCovers(t *testing.T) {
	at := func(e crdt.Epoch, o crdt.Offset) crdt.Position { return crdt.Position{Epoch: e, Offset: o} }
	lineage := crdt.Lineage{{Child: 2, Parent: 1, At: 50}, {Child: 3, Parent: 2, At: 70}, {Child: 4, Parent: 1, At: 20}}
	cases := []struct {
		name         string
		base, origin crdt.Position
		want         bool
	}{
		{"same place", at(3, 5), at(3, 5), true},
		{"later in the epoch", at(3, 6), at(3, 5), true},
		{"earlier in the epoch", at(3, 4), at(3, 5), false},
		{"parent, at the fork", at(3, 1), at(2, 70), true},
		{"parent, after the fork", at(3, 99), at(2, 71), false},
		{"grandparent, at its fork", at(3, 1), at(1, 50), true},
		{"grandparent, after its fork", at(3, 1), at(1, 51), false},
		{"base in the parent, origin in the child", at(1, 99), at(2, 1), false},
		{"sibling", at(4, 99), at(2, 1), false},
		{"sibling's share of the parent", at(4, 1), at(1, 21), false},
		{"unknown epoch", at(9, 99), at(1, 1), false},
		{"unknown base", crdt.Position{}, at(1, 1), false},
		{"unknown origin", at(1, 1), crdt.Position{}, false},
		{"both unknown", crdt.Position{}, crdt.Position{}, false},
	}
	for _, c := range cases {
		if got := lineage.Covers(c.base, c.origin); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
	reseeded := crdt.Lineage{
		{Child: 2, Parent: 1, At: 50},
		{Child: 2, Parent: 1, At: 80, From: 10},
		{Child: 2, Parent: 9, At: 7, From: 20},
		{Child: 3, Parent: 2, At: 15},
	}
	for _, c := range []struct {
		base, origin crdt.Position
		want         bool
	}{
		{at(2, 9), at(1, 50), true},
		{at(2, 9), at(1, 51), false},
		{at(2, 10), at(1, 80), true},
		{at(2, 10), at(1, 81), false},
		{at(2, 19), at(9, 7), false},
		{at(2, 20), at(9, 7), true},
		{at(3, 1), at(1, 80), true}, // the fork came after the reseed
		{at(3, 99), at(9, 1), false},
	} {
		if got := reseeded.Covers(c.base, c.origin); got != c.want {
			t.Errorf("%s covers %s: %v", c.base, c.origin, got)
		}
	}
	for from, want := range map[crdt.Position]crdt.Position{
		at(3, 15): at(1, 15), at(3, 16): at(3, 16), at(2, 50): at(1, 50), at(2, 51): at(2, 51), at(7, 1): at(7, 1),
	} {
		if got := reseeded.Canonical(from); got != want {
			t.Errorf("Canonical(%s) = %s, want %s", from, got, want)
		}
	}
	if got := append(reseeded, crdt.Fork{Child: 3, Parent: 2, At: 60}).Canonical(at(3, 40)); got != at(1, 40) {
		t.Errorf("Canonical across two copied epochs = %s", got)
	}
	loop := crdt.Lineage{{Child: 1, Parent: 2, At: 5}, {Child: 2, Parent: 1, At: 5}}
	loop.Canonical(at(1, 1)) // must terminate
	if loop.Covers(at(1, 1), at(3, 1)) {
		t.Error("a cyclic lineage covers an unrelated epoch")
	}
}

// An op that is the current version's predecessor is superseded and gets no conflict record.
func TestPredOfCurrentVersionIsSuperseded(t *testing.T) {
	first := crdttest.Op(10, "acme", 1, "a")
	second := editOf(pending(first), crdttest.Op(11, "acme", 2, "b"))
	l := crdttest.NewLog()
	apply(t, l, second, crdt.VerdictFirst)
	apply(t, l, first, crdt.VerdictSuperseded)
	wantOpenConflicts(t, l)
}

// An op is also superseded if its successor is the loser of an open conflict record.
func TestPredOfRecordedLoserIsSuperseded(t *testing.T) {
	first := crdttest.Op(10, "acme", 1, "a")
	second := editOf(pending(first), crdttest.Op(11, "acme", 2, "b"))
	l := crdttest.NewLog()
	apply(t, l, crdttest.Op(30, "globex", 1, "winner"), crdt.VerdictFirst)
	apply(t, l, second, crdt.VerdictLost)
	apply(t, l, first, crdt.VerdictSuperseded)
	wantOpenConflicts(t, l, second)
}

func TestEditOfLoserClosesItsConflict(t *testing.T) {
	lost := crdttest.Op(10, "acme", 1, "lost")
	l := crdttest.NewLog()
	apply(t, l, crdttest.Op(30, "globex", 1, "winner"), crdt.VerdictFirst)
	apply(t, l, lost, crdt.VerdictLost)
	next := editOf(pending(lost), crdttest.Op(20, "acme", 2, "lost again"))
	apply(t, l, next, crdt.VerdictLost)
	wantOpenConflicts(t, l, next) // this record now represents the first loser too
	if l.Closed[lost.ID()] != next.ID() {
		t.Error("the first record is still open")
	}
}

func TestDuplicateOpGetsTheSameResult(t *testing.T) {
	l := crdttest.NewLog()
	first, second := crdttest.Op(10, "acme", 1, "a"), crdttest.Op(20, "globex", 1, "b")
	apply(t, l, first, crdt.VerdictFirst)
	apply(t, l, second, crdt.VerdictWon)
	head := l.Head
	if again := l.Apply(first); again.Verdict != crdt.VerdictFirst || l.Head != head {
		t.Errorf("%s at head %d, was %d", again.Verdict, l.Head, head)
	}
	if r := l.Current; crdt.Classify(&l.Current, &r, nil, nil) != crdt.VerdictDuplicate {
		t.Error("the current version is not classified as a duplicate")
	}
}

func TestSeenVersionNeedsAGreaterStamp(t *testing.T) {
	for _, stamp := range []crdt.Stamp{9, 10} {
		l := crdttest.NewLog()
		shown := apply(t, l, crdttest.Op(10, "acme", 1, "a"), crdt.VerdictFirst)
		l.Apply(editOf(shown, crdttest.Op(stamp, "globex", 1, "b")))
		if l.Current.Op.ID() != shown.Op.ID() || l.Head != 1 || len(l.Open) != 0 {
			t.Errorf("stamp %d: a malformed op changed the state", stamp)
		}
		r := pending(editOf(shown, crdttest.Op(stamp, "globex", 1, "b")))
		if v := crdt.Classify(&shown, &r, nil, nil); v != crdt.VerdictMalformed {
			t.Errorf("stamp %d: %s", stamp, v)
		}
	}
}

// Each step of the tie-break is tested separately, on concurrent ops.
func TestConcurrentOpsAreOrderedByStampAuthorDigest(t *testing.T) {
	with := func(op crdt.Op, change func(*crdt.Op)) crdt.Register {
		change(&op)
		return pending(op)
	}
	op := crdttest.Op(10, "acme", 1, "a")
	low := pending(op)
	steps := map[string]crdt.Register{
		"stamp":       with(op, func(o *crdt.Op) { o.Stamp = 11; o.Author.Site = "aaa" }),
		"counter":     with(op, func(o *crdt.Op) { o.Stamp++ }),
		"site":        with(op, func(o *crdt.Op) { o.Author.Site = "globex"; o.Author.Agent = "a" }),
		"agent":       with(op, func(o *crdt.Op) { o.Author.Agent = "two" }),
		"incarnation": with(op, func(o *crdt.Op) { o.Author.Incarnation = 2 }),
	}
	for name, high := range steps {
		if crdt.Classify(&low, &high, nil, nil) != crdt.VerdictWon || crdt.Classify(&high, &low, nil, nil) != crdt.VerdictLost {
			t.Errorf("%s does not decide", name)
		}
	}
	other := with(op, func(o *crdt.Op) { o.Seq = 2 })
	won, lost := crdt.Classify(&low, &other, nil, nil), crdt.Classify(&other, &low, nil, nil)
	if won == lost || won != crdt.VerdictWon && won != crdt.VerdictLost {
		t.Errorf("digest does not decide: %s and %s", won, lost)
	}
}

func TestVerdictNames(t *testing.T) {
	for v := range crdt.VerdictMalformed + 1 {
		if v.String() == "unknown" {
			t.Errorf("verdict %d has no name", v)
		}
	}
	if (crdt.VerdictMalformed + 1).String() != "unknown" {
		t.Error("a verdict that does not exist has a name")
	}
}
