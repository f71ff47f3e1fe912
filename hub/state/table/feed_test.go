package table

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt"
)

// smallEntry returns an entry of about 40 bytes.
func smallEntry(offset crdt.Offset) *Entry {
	op := crdt.Op{Key: crdt.Key{Field: "f"}, Value: []byte("some value")}
	return &Entry{Op: crdt.EncodeOp(&op), Offset: offset, Origin: crdt.Position{Epoch: 1, Offset: offset}}
}

// Dead (overwritten) entries never take more space than live ones, and reclaiming them does not
// affect reads.
func TestFeedReclaimsDeadEntries(t *testing.T) {
	const live, rounds = 500, 300
	var f feed
	type location struct {
		page   pageID
		offset crdt.Offset
	}
	var current [live]location
	head := crdt.Offset(0)
	for round := range rounds {
		for i := range current {
			if i%7 == 3 && round%50 != 0 { // rarely overwritten, so pages stay partly live
				continue
			}
			head++
			old := current[i]
			n, _ := f.push(smallEntry(head))
			current[i] = location{n, head}
			if old.offset != 0 {
				f.drop(old.page, old.offset)
			}
		}
		bytes, pages := 0, 0
		for _, pg := range f.pages {
			if pg != nil {
				bytes += len(pg.data)
				pages++
			}
		}
		if limit := 2*live*len(appendEntry(nil, smallEntry(head))) + pageBytes; bytes > limit {
			t.Fatalf("round %d: %d bytes for %d live entries", round, bytes, live)
		}
		if len(f.order) > 2*(pages+sweepMin) || len(f.pages) > 2*(pages+sweepMin) {
			t.Fatalf("round %d: %d refs and %d ids for %d pages", round, len(f.order), len(f.pages), pages)
		}
		after := head - crdt.Offset(round%live)
		var want []crdt.Offset
		for _, c := range current {
			if c.offset > after {
				want = append(want, c.offset)
			}
		}
		slices.Sort(want)
		if got := liveOffsets(t, &f, after); !slices.Equal(got, want) {
			t.Fatalf("round %d: %d entries after offset %d, want %d", round, len(got), after, len(want))
		}
	}
}

func liveOffsets(t *testing.T, f *feed, after crdt.Offset) (out []crdt.Offset) {
	t.Helper()
	for _, v := range f.views(after, 1<<20) {
		if _, err := v.Each(nil, after, func(e *Entry) bool { out = append(out, e.Offset); return true }); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// BenchmarkOverwrite overwrites recent registers in random order, so that pages are compacted
// before any checkpoint takes them.
func BenchmarkOverwrite(b *testing.B) {
	type location struct {
		page   pageID
		offset crdt.Offset
	}
	op := crdt.Op{Key: crdt.Key{Field: "title"}, Value: make([]byte, 100)}
	e := Entry{Op: crdt.EncodeOp(&op), Origin: crdt.Position{Epoch: 1}}
	var f feed
	current := make([]location, 20_000)
	b.ReportAllocs()
	for b.Loop() {
		e.Offset++
		e.Origin.Offset = e.Offset
		old := &current[uint64(e.Offset)*2_654_435_761>>7%uint64(len(current))]
		page, _ := f.push(&e)
		if old.offset != 0 {
			f.drop(old.page, old.offset)
		}
		*old = location{page, e.Offset}
	}
}
