package state

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

// A page holds what its offsets can be told apart in, however little that is: an
// old register may stand beside one that was written years later.
func TestPagingOfDistantVersions(t *testing.T) {
	var p PageBuilder
	pages := 0
	for i, offset := range []crdt.Offset{1, 2, 1 << 33, 1<<33 + 1} {
		op := crdttest.Op(1<<20, "acme", crdt.Seq(i+1), "x")
		message, _, ok := delimited(appendEntry(nil, &entry{op: op.AppendCanonical(nil), offset: offset}), pageEntryTag)
		if !ok {
			t.Fatal("no entry")
		}
		before, err := p.Add(message)
		if err != nil {
			t.Fatal(err)
		}
		if before != nil {
			pages++
		}
	}
	if pages != 1 || p.Finish().First != 1<<33 {
		t.Errorf("%d pages before the last, which begins at %d", pages, p.Finish().First)
	}
}
