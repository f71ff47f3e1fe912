package state

import (
	"math"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
)

// A row tells seq, birth and offset of the version that was put last, whether another
// hub has brought it or it was born here, however its page began.
func TestRowsTellWhatWasPut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := newPactState()
		author := crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
		p.newAuthor(author)
		rec := p.record(&crdt.Key{Type: "ticket", Record: crdt.RecordID{1}})
		type told struct {
			id     crdt.OpID
			birth  crdt.Position
			offset crdt.Offset
		}
		want := map[crdt.Field]told{}
		epoch := crdt.Epoch(7)
		for range rapid.IntRange(1, 300).Draw(t, "versions") {
			if rapid.IntRange(0, 50).Draw(t, "fork") == 0 {
				epoch++
			}
			p.head += crdt.Offset(rapid.SampledFrom([]int{1, 1, 1, 1 << 20, 1 << 31}).Draw(t, "step"))
			r := crdt.Register{Origin: crdt.Position{Epoch: epoch, Offset: p.head}}
			if rapid.IntRange(0, 3).Draw(t, "foreign") == 0 {
				r.Origin = crdt.Position{Epoch: 3, Offset: crdt.Offset(rapid.IntRange(1, 1000).Draw(t, "born"))}
			}
			r.Op.Author, r.Op.Seq = author, rapid.SampledFrom([]crdt.Seq{1, 2, math.MaxUint32, math.MaxUint32 + 1, seqMax}).Draw(t, "seq")
			f := crdt.Field(rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "field"))
			field := p.fields.intern(string(f))
			page, _ := p.feed.push(&entry{op: make([]byte, 400), offset: p.head, birth: r.Origin})
			at, replaced := p.place(rec, field, p.at(rec, field))
			if replaced != want[f].offset {
				t.Fatalf("field %s replaces offset %d, want %d", f, replaced, want[f].offset)
			}
			p.fill(at, &r, p.head, page)
			want[f] = told{r.Op.ID(), r.Origin, p.head}
			for f, w := range want {
				at := p.at(rec, p.fields.id(string(f)))
				r := p.header(at, f)
				if got := (told{r.Op.ID(), r.Origin, p.offset(at)}); got != w || p.id(at) != w.id {
					t.Fatalf("field %s: %+v and %v, want %+v", f, got, p.id(at), w)
				}
			}
		}
		if len(p.apart) > len(want) {
			t.Fatalf("%d rows stand apart, of %d", len(p.apart), len(want))
		}
	})
}

// What a register costs in memory is DESIGN's first figure.
func TestRowBytes(t *testing.T) {
	if n := unsafe.Sizeof(row{}); n != 56 {
		t.Errorf("a row has %d bytes", n)
	}
}
