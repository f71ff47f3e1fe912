package wire

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"math"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/sign"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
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

func TestBatchesShareProofs(t *testing.T) {
	ops := signedOps(t)
	pact := ops[0].Key.Pact
	feed := FeedBatch{Cursor: crdt.Position{Offset: crdt.Offset(len(ops))}}
	complete := 0
	for i, op := range ops {
		feed.Entries = append(feed.Entries, Entry{crdt.Offset(i + 1), crdt.NewRegister(op, crdt.Position{})})
		complete += len(op.AppendCanonical(nil))
	}
	published, err := encodeBatch(Batch{Pact: pact, Ops: ops})
	if err != nil {
		t.Fatal(err)
	}
	m, err := encodeFeedBatch(feed)
	if err != nil {
		t.Fatal(err)
	}
	if len(published) > complete*2/3 || proto.Size(m) > complete*2/3 {
		t.Errorf("messages of %d and %d bytes for ops of %d", len(published), proto.Size(m), complete)
	}
	for range 2 { // the second round may reuse memory
		messages := []frame{bytes.Clone(published), toFrame(t, m)}
		batch, err := decodeBatch(messages[0], new(crdt.Interner))
		got, feedErr := decodeFeedBatch(pact, messages[1], new(crdt.Interner))
		if err != nil || feedErr != nil {
			t.Fatal(err, feedErr)
		}
		clear(messages[0])
		clear(messages[1])
		for i, op := range ops {
			if r := got.Entries[i].Register; !sameOp(batch.Ops[i], op) || !sameOp(r.Op, op) || r.Digest != op.Digest() {
				t.Fatalf("op %d: got %+v and %+v, want %+v", i, batch.Ops[i], r, op)
			}
		}
		batch.Release()
		got.Release()
	}
}

func TestHostileSharedProofBlocks(t *testing.T) {
	ops := signedOps(t)[:2]
	large := append(bytes.Clone(ops[1].Value), make([]byte, crdt.ValueBytesMax-len(ops[1].Value))...)
	for name, tc := range map[string]struct {
		blocks, value []byte
		want          Reason
	}{
		"too few counts":      {[]byte{0}, ops[1].Value, ReasonMalformed},
		"no previous proof":   {[]byte{1, 0}, ops[1].Value, ReasonOpMalformed},
		"more than the proof": {[]byte{0, 10}, ops[1].Value, ReasonOpMalformed},
		"unsigned":            {[]byte{0, 1}, crdt.WithoutProof(ops[1].Value), ReasonOpMalformed},
		"truncated":           {[]byte{0, 1}, ops[1].Value[:40], ReasonOpMalformed},
		"too large":           {[]byte{0, 1}, large, ReasonOpOversize},
	} {
		m := &syncv1.PublishRequest{Pact: string(testPact), Ops: []*syncv1.Op{encodeOp(&ops[0]), encodeOp(&ops[1])}, SharedProofBlocks: tc.blocks}
		m.Ops[1].Value = tc.value
		if _, err := decodeBatch(toFrame(t, m), new(crdt.Interner)); ReasonOf(err) != tc.want {
			t.Errorf("%s: got %v, want %s", name, err, tc.want)
		}
	}
}

func TestResultsAreSentAsRuns(t *testing.T) {
	want := []OpResult{
		{OutcomeApplied, "", 4},
		{OutcomeApplied, "", 5},
		{OutcomeApplied, "", 6},
		{OutcomeApplied, "", 6},
		{OutcomeRefused, ReasonOpMalformed, 0},
		{OutcomeApplied, "", 1},
	}
	m, err := encodeResult(BatchResult{Results: want})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := decodeResult(m); err != nil || !slices.Equal(got.Results, want) || len(m.Results) != 4 {
		t.Errorf("%v decodes to %v, %v", m, got.Results, err)
	}
	m.Results[0].Following = math.MaxUint32
	if _, err := decodeResult(m); ReasonOf(err) != ReasonMalformed {
		t.Errorf("too long a run: %v", err)
	}
}
