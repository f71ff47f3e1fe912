package wire

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// pack moves the entries of s into Packed.
func pack(s FeedBatch) FeedBatch {
	p := &PackedEntries{}
	for i := range s.Entries {
		e := &s.Entries[i]
		p.Add(e.Offset, e.Register.Origin, e.Register.Op.AppendCanonical(nil))
	}
	s.Entries, s.Packed = nil, p
	return s
}

// PackedEntries encodes the same message as the generated code.
func TestPackedEntriesMatchProtobuf(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		entries := feedBatches().Draw(t, "batch").Entries
		if n := len(entries); n > 0 && rapid.Bool().Draw(t, "long") { // needs a multi-byte length
			entries[n-1].Register.Op.Value = make([]byte, rapid.SampledFrom([]int{60, 127, 128, 16_000, 16_384, 60_000}).Draw(t, "bytes"))
		}
		var want syncv1.SubscribeResponse
		for _, e := range entries {
			want.Entries = append(want.Entries, &syncv1.Entry{
				Offset: uint64(e.Offset), Origin: encodePosition(e.Register.Origin), Op: e.Register.Op.AppendCanonical(nil),
			})
		}
		m, err := encodeFeedBatch(pack(FeedBatch{Entries: entries}))
		if err != nil {
			t.Fatal(err)
		}
		if got := roundTrip(t, m, &syncv1.SubscribeResponse{}); !proto.Equal(got, &want) {
			t.Fatalf("got %v, want %v", got, &want)
		}
	})
}

// A canonical op is validated like an Op message.
func TestCanonicalIsChecked(t *testing.T) {
	good := crdttest.Op(1<<20, "acme", 3, "hello")
	good.Key.Pact = testPact
	for name, modify := range map[string]func(op *crdt.Op){
		"":         func(*crdt.Op) {},
		"pact":     func(op *crdt.Op) { op.Key.Pact = "other" },
		"type":     func(op *crdt.Op) { op.Key.Type = "" },
		"field":    func(op *crdt.Op) { op.Key.Field = "" },
		"evidence": func(op *crdt.Op) { op.Evidence.Class = 5 },
		"text":     func(op *crdt.Op) { op.Author.Site = "\xff" },
	} {
		op := good
		modify(&op)
		var p PackedEntries
		p.Add(1, crdt.Position{}, op.AppendCanonical(nil))
		m, err := encodeFeedBatch(FeedBatch{Packed: &p, Cursor: crdt.Position{Offset: 1}})
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeFeedBatch(testPact, toFrame(t, m), new(crdt.Interner))
		if name == "" && (err != nil || !sameOp(got.Entries[0].Register.Op, op)) || name != "" && ReasonOf(err) != ReasonOpMalformed {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
	newer := good.AppendCanonical(nil)
	newer[0]++
	if err := (&scanner{pact: testPact}).canonical(newer, new(crdt.Op)); ReasonOf(err) != ReasonVersionNewer {
		t.Errorf("a newer format: %v", err)
	}
}

// The limits apply to packed entries, also after Reset.
func TestPackedLimits(t *testing.T) {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	var p PackedEntries
	for i := range MaxFeedEntries + 1 {
		p.Add(crdt.Offset(i+1), crdt.Position{}, op.AppendCanonical(nil))
	}
	if _, err := encodeFeedBatch(FeedBatch{Packed: &p}); ReasonOf(err) != ReasonOversize {
		t.Errorf("%d entries: %v", p.Len(), err)
	}
	p.Reset()
	op.Value = make([]byte, 60_000)
	for i := range 18 {
		p.Add(crdt.Offset(i+5), crdt.Position{}, op.AppendCanonical(nil))
	}
	if _, err := encodeFeedBatch(FeedBatch{Packed: &p}); ReasonOf(err) != ReasonOversize {
		t.Errorf("%d bytes: %v", p.size, err)
	}
	if first, last := p.Offsets(); first != 5 || last != 22 {
		t.Errorf("offsets %d to %d", first, last)
	}
}

// BenchmarkFeedBatch measures encoding per entry, in batches of 512.
func BenchmarkFeedBatch(b *testing.B) {
	var batch FeedBatch
	for i := range 512 {
		op := crdttest.Op(crdt.StampOf(1000, uint16(i)), "acme", crdt.Seq(i+1), "a value of about a hundred bytes, as a title or a short description in a ticket system might be")
		batch.Entries = append(batch.Entries, Entry{
			Offset: crdt.Offset(i + 1), Register: crdt.NewRegister(op, crdt.Position{Epoch: 1, Offset: crdt.Offset(i + 1)}),
		})
	}
	for _, packed := range []bool{false, true} {
		name := map[bool]string{false: "entries", true: "packed"}[packed]
		b.Run(name, func(b *testing.B) {
			var p PackedEntries
			var canonical [][]byte
			for i := range batch.Entries {
				canonical = append(canonical, batch.Entries[i].Register.Op.AppendCanonical(nil))
			}
			b.ReportAllocs()
			n := 0
			for b.Loop() {
				s := batch
				if packed {
					p.Reset()
					for i := range batch.Entries {
						e := &batch.Entries[i]
						p.Add(e.Offset, e.Register.Origin, canonical[i])
					}
					s = FeedBatch{Packed: &p}
				}
				m, err := encodeFeedBatch(s)
				if err != nil {
					b.Fatal(err)
				}
				if _, err := proto.Marshal(m); err != nil {
					b.Fatal(err)
				}
				n += len(batch.Entries)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(n), "ns/entry")
		})
	}
}
