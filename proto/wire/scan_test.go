package wire

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// The handwritten encoding of a batch matches the generated code.
func TestEncodeBatchMatchesProtobuf(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		batch := batches().Draw(t, "batch")
		b, err := encodeBatch(batch)
		if err != nil {
			t.Fatal(err)
		}
		want := &syncv1.PublishRequest{
			Batch: batch.ID, Pact: string(batch.Pact), Epoch: uint64(batch.Epoch), After: encodeID(batch.After),
		}
		for i := range batch.Ops {
			want.Ops = append(want.Ops, encodeOp(&batch.Ops[i]))
		}
		if got := new(syncv1.PublishRequest); proto.Unmarshal(b, got) != nil || !proto.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

// mutate returns a randomly changed copy of message, which is often still valid protobuf.
func mutate(t *rapid.T, message, other []byte) []byte {
	b := bytes.Clone(message)
	at := func(label string) int { return rapid.IntRange(0, len(b)).Draw(t, label) }
	switch rapid.IntRange(0, 5).Draw(t, "how") {
	case 0:
	case 1:
		if len(b) > 0 {
			b[at("byte")%len(b)] = rapid.Byte().Draw(t, "to")
		}
	case 2:
		b = b[:at("end")]
	case 3: // every field twice
		b = append(b, other...)
	case 4: // an unknown field or a wrong wire type
		b = append(b, rapid.SampledFrom([]string{
			"\x68\x01", "\x6a\x01x", "\xfa\x01\x01x", "\x88\x00\x01", "\x0b\x0c", "\x2d\x01\x02\x03\x04", "\x30\x80\x00", "\x50\x80\x80\x80\x80\x10",
		}).Draw(t, "field")...)
	case 5:
		i := at("into")
		b = bytes.Join([][]byte{b[:i], rapid.SliceOfN(rapid.Byte(), 1, 4).Draw(t, "bytes"), b[i:]}, nil)
	}
	return b
}

// For any input, the scanner decodes an op like the generated code.
func TestScanOpMatchesProtobuf(t *testing.T) {
	var names crdt.Interner
	rapid.Check(t, func(t *rapid.T) {
		s := scanner{pact: testPact, names: &names}
		for range rapid.IntRange(1, 3).Draw(t, "ops") {
			op, other := ops().Draw(t, "op"), ops().Draw(t, "other")
			sameAsProtobuf(t, &s, mutate(t, toFrame(t, encodeOp(&op)), toFrame(t, encodeOp(&other))))
		}
	})
}

func FuzzScanOp(f *testing.F) {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	f.Add([]byte(toFrame(f, encodeOp(&op))))
	f.Fuzz(func(t *testing.T, b []byte) {
		sameAsProtobuf(t, &scanner{pact: testPact, names: new(crdt.Interner)}, b)
	})
}

func sameAsProtobuf(t interface{ Fatalf(string, ...any) }, s *scanner, b []byte) {
	var m syncv1.Op
	var want crdt.Op
	wantErr := proto.Unmarshal(b, &m)
	if wantErr == nil {
		want, wantErr = decodeOp(testPact, &m)
	}
	var got crdt.Op
	err := s.op(b, &got)
	if (err == nil) != (wantErr == nil) || err == nil && !sameOp(got, want) {
		t.Fatalf("%x\ngot %+v, %v\nwant %+v, %v", b, got, err, want, wantErr)
	}
	if err != nil && !ReasonOf(err).Known() {
		t.Fatalf("an error without a known reason: %v", err)
	}
}

// For any input, a feed batch is decoded like the generated code does.
func TestScanFeedBatchMatchesProtobuf(t *testing.T) {
	var names crdt.Interner
	rapid.Check(t, func(t *rapid.T) {
		encoded := func(label string) []byte {
			s := feedBatches().Draw(t, label)
			if rapid.Bool().Draw(t, "packed") {
				s = pack(s)
			}
			m, err := encodeFeedBatch(s)
			if err != nil {
				t.Fatal(err)
			}
			return toFrame(t, m)
		}
		b := mutate(t, encoded("batch"), encoded("other"))
		got, err := decodeFeedBatch(testPact, b, &names)
		var m syncv1.SubscribeResponse
		if proto.Unmarshal(b, &m) != nil {
			if err == nil {
				t.Fatalf("decoded %+v from invalid protobuf", got)
			}
			return
		}
		if err != nil {
			return // valid protobuf, but an invalid op or offset
		}
		if len(got.Entries) != len(m.GetEntries()) || got.Cursor != decodePosition(m.GetCursor()) || got.Head != crdt.Offset(m.GetHead()) {
			t.Fatalf("got %+v, want %v", got, &m)
		}
		for i, e := range m.GetEntries() {
			op, err := crdt.DecodeOp(e.GetOp())
			want := Entry{Offset: crdt.Offset(e.GetOffset()), Register: crdt.NewRegister(op, decodePosition(e.GetOrigin()))}
			if g := got.Entries[i]; err != nil || g.Offset != want.Offset || g.Register.Origin != want.Register.Origin || g.Register.Digest != want.Register.Digest {
				t.Fatalf("entry %d: got %+v, want %+v, %v", i, g, want, err)
			}
		}
	})
}

// An Author message that needs the fallback is not cached.
func TestUnusualAuthorIsNotCached(t *testing.T) {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	m := encodeOp(&op)
	author, err := proto.Marshal(m.GetAuthor())
	if err != nil {
		t.Fatal(err)
	}
	number := m.ProtoReflect().Descriptor().Fields().ByName("author").Number()
	m.Author = nil
	b := protowire.AppendTag(toFrame(t, m), number, protowire.BytesType)
	b = protowire.AppendBytes(b, append([]byte("\x68\x01"), author...))
	s := scanner{pact: testPact, names: new(crdt.Interner)}
	for range 2 {
		sameAsProtobuf(t, &s, b)
	}
}
