package crdt_test

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

// envelopes generates envelopes, some malformed, whose proofs often have equal blocks.
func envelopes() *rapid.Generator[[]byte] {
	return rapid.Custom(func(t *rapid.T) []byte {
		b := []byte{rapid.SampledFrom([]byte{1, 1, 1, 2}).Draw(t, "format"), rapid.SampledFrom([]byte{0x80, 0x80, 0}).Draw(t, "flags"), rapid.Byte().Draw(t, "leaf")}
		for _, fill := range rapid.SliceOfN(rapid.ByteRange(0, 1), 0, 11).Draw(t, "blocks") {
			b = append(b, bytes.Repeat([]byte{fill}, crdt.ProofBlockBytes)...)
		}
		return b[:len(b)-rapid.IntRange(0, 3).Draw(t, "cut")]
	})
}

func TestProofSharingRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var sender, receiver crdt.ProofSharing
		for _, want := range rapid.SliceOf(envelopes()).Draw(t, "envelopes") {
			before, after, blocks := sender.Shorten(want)
			if got, ok := receiver.AppendRestored(nil, slices.Concat(before, after), blocks); !ok || !bytes.Equal(got, want) {
				t.Fatalf("got %x, %v, want %x", got, ok, want)
			}
		}
	})
}

func TestProofSharingWithHostileCounts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s crdt.ProofSharing
		for _, short := range rapid.SliceOf(envelopes()).Draw(t, "envelopes") {
			blocks := rapid.Byte().Draw(t, "blocks")
			got, ok := s.AppendRestored(nil, short, blocks)
			if added := len(got) - len(short); ok && (added != int(blocks)*crdt.ProofBlockBytes || added >= crdt.ProofBytesMax) {
				t.Fatalf("%d blocks added %d bytes", blocks, added)
			}
		}
	})
}

func TestValueOf(t *testing.T) {
	for _, v := range crdttest.Vectors() {
		for _, field := range []crdt.Field{v.Op.Key.Field, crdt.Field(bytes.Repeat([]byte{'x'}, 200))} {
			v.Op.Key.Field = field
			b := v.Op.AppendCanonical(nil)
			if got, ok := crdt.ValueOf(b); !ok || !bytes.Equal(got, v.Op.Value) || !bytes.Equal(crdt.HeaderOf(b, got), v.Op.AppendHeader(nil)) {
				t.Errorf("%s: got %x, %v", v.Name, got, ok)
			}
			for n := range len(b) {
				if _, ok := crdt.ValueOf(b[:n]); ok {
					t.Errorf("%s: the first %d bytes have a value", v.Name, n)
				}
			}
		}
	}
}
