package table

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

// Offsets within a page are 32-bit deltas, so a larger jump must start a new page.
func TestPageBuilderSplitsDistantOffsets(t *testing.T) {
	var p PageBuilder
	pages := 0
	for i, offset := range []crdt.Offset{1, 2, 1 << 33, 1<<33 + 1} {
		op := crdttest.Op(1<<20, "acme", crdt.Seq(i+1), "x")
		e, _, err := ParseEntry(appendEntry(nil, &Entry{Op: crdt.EncodeOp(&op), Offset: offset}))
		if err != nil {
			t.Fatal("cannot parse the encoded entry")
		}
		previous, err := p.Add(e.Message)
		if err != nil {
			t.Fatal(err)
		}
		if previous != nil {
			pages++
		}
	}
	if pages != 1 || p.Finish().First != 1<<33 {
		t.Errorf("%d pages before the last, which begins at %d", pages, p.Finish().First)
	}
}
