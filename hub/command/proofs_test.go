package command_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/sign"
	"github.com/entente-sync/entente/hub/command"
)

// signedOps returns ops of several trees, with an unsigned op among them.
func signedOps(t *testing.T) []crdt.Op {
	ops := make([]crdt.Op, 300)
	for i := range ops {
		ops[i] = crdttest.Op(1<<20, "acme", crdt.Seq(i+1), fmt.Sprint("value ", i))
	}
	if err := sign.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), [32]byte{}, ops, nil); err != nil {
		t.Fatal(err)
	}
	ops[7].Value = crdt.WithoutProof(ops[7].Value)
	return ops
}

// Each part of a split command decodes by itself, with complete proofs.
func TestPublishSharesProofs(t *testing.T) {
	ops := signedOps(t)
	for _, maxBytes := range []int{1, 5000, command.MaxEncodedBytes} {
		var d command.Decoder
		i, omitted := 0, 0
		for _, part := range (&command.Publish{Ops: ops}).Split(maxBytes) {
			encoded := (&command.Entry{Commands: []command.Command{part}}).Encode()
			e, err := d.Decode(encoded)
			if err != nil {
				t.Fatal(err)
			}
			if size := len(encoded) + d.OmittedBytes(); len(part.Ops) > 1 && size > maxBytes {
				t.Errorf("a part of %d bytes, limit %d", size, maxBytes)
			}
			for op, canonical := range e.Commands[0].(*command.Publish).All() {
				if !reflect.DeepEqual(*op, ops[i]) || !bytes.Equal(canonical, ops[i].AppendCanonical(nil)) {
					t.Fatalf("op %d: got %+v as %x, want %+v", i, op, canonical, ops[i])
				}
				i++
			}
			omitted += d.OmittedBytes()
		}
		if i != len(ops) || maxBytes > 1 && omitted < 150*len(ops) {
			t.Errorf("limit %d: %d ops, %d bytes omitted", maxBytes, i, omitted)
		}
	}
}

func TestFirstOpCannotShareAProof(t *testing.T) {
	ops := signedOps(t)[:1]
	encoded := command.EncodeCommand(&command.Publish{Ops: ops})
	encoded[len(encoded)-len(ops[0].AppendCanonical(nil))-4] = 1
	if err := encoded.Validate(); !errors.Is(err, command.ErrMalformed) {
		t.Errorf("got %v", err)
	}
}
