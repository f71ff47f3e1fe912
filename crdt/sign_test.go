package crdt_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/blake2b"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	batchv1 "github.com/entente-sync/entente/proto/entente/batch/v1"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

var (
	private = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	public  = private.Public().(ed25519.PublicKey)
	pactID  = [32]byte{7}
)

// unsignedOps returns ops of which each two are one change.
func unsignedOps(n int) []crdt.Op {
	ops := make([]crdt.Op, n)
	for i := range ops {
		ops[i] = crdt.Op{
			Key:   crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1, byte(i / 2)}, Field: "title"},
			Stamp: 1 << 40, Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: crdt.Seq(i + 1), PactVersion: 1,
			Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text(fmt.Sprint("Printer on fire ", i))),
		}
	}
	return ops
}

func signedOps(t testing.TB, n int) []crdt.Op {
	t.Helper()
	ops := unsignedOps(n)
	if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
		t.Fatal(err)
	}
	return ops
}

func TestEachOpVerifiesAlone(t *testing.T) {
	for _, n := range []int{0, 1, 2, 3, 5, 7, 11, 2 * crdt.BatchSpanMax, 2*crdt.BatchSpanMax + 1, 4*crdt.BatchSpanMax + 3} {
		ops, before := signedOps(t, n), unsignedOps(n)
		for i := range ops {
			alone, err := crdt.DecodeOp(crdt.EncodeOp(&ops[i]))
			if err != nil {
				t.Fatal(err)
			}
			if err := crdt.Verify(public, pactID, &alone); err != nil {
				t.Errorf("op %d of %d: %v", i, n, err)
			}
			if !bytes.Equal(ops[i].Value, before[i].Value) {
				t.Errorf("op %d of %d: signing changed the value", i, n)
			}
			if want := before[i].Digest(); ops[i].Digest() != want {
				t.Errorf("op %d of %d: signing changed the digest", i, n)
			}
		}
	}
}

func TestChangeIsARunOfOneRecord(t *testing.T) {
	ops := unsignedOps(crdt.ChangeOpsMax + 6)
	for i := range ops {
		ops[i].Key.Record = crdt.RecordID{1}
	}
	rest := ops[crdt.ChangeOpsMax:]
	rest[2].Key.Record, rest[4].Binding, rest[5].Binding, rest[5].Seq = crdt.RecordID{2}, 9, 9, 1000
	if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
		t.Fatal(err)
	}
	var sizes []int
	for _, c := range decodeMessage(t, crdt.AppendChanges(nil, ops)).Changes {
		sizes = append(sizes, len(c.Ops))
	}
	if want := []int{crdt.ChangeOpsMax, 2, 1, 1, 1, 1}; !slices.Equal(sizes, want) {
		t.Errorf("changes of %v ops, want %v", sizes, want)
	}
}

// A reseed sends ops without their neighbors, and its messages have room for only so many hashes.
func TestLoneOpNeedsFewHashes(t *testing.T) {
	for _, narrow := range []int{0, 20, 40, crdt.BatchSpanMax - 1} {
		ops := unsignedOps(narrow + crdt.ChangeOpsMax + crdt.BatchSpanMax)
		for i := range ops {
			ops[i].Key.Record = crdt.RecordID{1, byte(i)}
			if i >= narrow && i < narrow+crdt.ChangeOpsMax {
				ops[i].Key.Record = crdt.RecordID{2}
			}
		}
		if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
			t.Fatal(err)
		}
		if n := ops[0].Batch.Len(); n != crdt.BatchSpanMax-1 {
			t.Errorf("%d changes of one op before a wide one: the batch has %d ops, want %d", narrow, n, crdt.BatchSpanMax-1)
		}
		m := decodeMessage(t, crdt.EncodeOp(&ops[min(narrow, crdt.BatchSpanMax-2)]))
		if _, err := crdt.DecodeOp(encodeMessage(t, m)); err != nil {
			t.Error(err)
		}
		m.Changes = append(m.Changes, m.Changes[1]) // a pruned one
		if _, err := crdt.DecodeOp(encodeMessage(t, m)); !errors.Is(err, crdt.ErrMalformed) {
			t.Errorf("%d changes of one op before a wide one: with one more hash, got %v", narrow, err)
		}
	}
}

// The signed message and the change are rebuilt here from docs/develop/formats.md.
func TestFormat(t *testing.T) {
	sum := func(parts ...[]byte) []byte { h := blake2b.Sum256(slices.Concat(parts...)); return h[:] }
	var digests [][]byte
	for _, op := range unsignedOps(5) {
		digests = append(digests, sum(op.AppendCanonical(nil)))
	}
	leaves := [][]byte{sum([]byte{0xff}, digests[0], digests[1]), sum([]byte{0xff}, digests[2], digests[3]), sum([]byte{0xff}, digests[4])}
	signature := ed25519.Sign(private, slices.Concat([]byte("entente batch 1\x00"), pactID[:], slices.Concat(leaves...)))
	op := signedOps(t, 5)[3]
	want := &batchv1.Batch{Pact: "tickets", Author: &batchv1.Author{Site: "acme", Agent: "main", Incarnation: 1}, Signature: signature, Changes: []*batchv1.Change{
		{Hash: leaves[0]},
		{Type: "ticket", Record: op.Key.Record[:], PactVersion: 1, FirstSeq: 3, Ops: []*batchv1.Op{
			{Digest: digests[2]}, {Field: "title", Envelope: op.Value, Stamp: 1 << 40, EvidenceClass: 4},
		}},
		{Hash: leaves[2]},
	}}
	if got := decodeMessage(t, crdt.EncodeOp(&op)); !proto.Equal(got, want) {
		t.Errorf("batch\n%v, want\n%v", got, want)
	}
}

// decodeMessage decodes a list of one batch.
func decodeMessage(t *testing.T, list []byte) *batchv1.Batch {
	t.Helper()
	body, n := protowire.ConsumeBytes(list[1:])
	m := new(batchv1.Batch)
	if err := proto.Unmarshal(body, m); err != nil || 1+n != len(list) {
		t.Fatalf("not one batch: %v", err)
	}
	return m
}

func encodeMessage(t *testing.T, m *batchv1.Batch) []byte {
	t.Helper()
	body, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return protowire.AppendBytes([]byte{0x0a}, body)
}

func TestSignedEnvelopesOpen(t *testing.T) {
	ops, secret := unsignedOps(3), value.Text("secret")
	ops[0].Key.Field, ops[0].Value = crdt.FieldLifecycle, crdt.Lifecycle{Deleted: true}.Envelope()
	cipher, err := seal.NewCipher(seal.Key{ID: "k1"})
	if err != nil {
		t.Fatal(err)
	}
	ops[1].Value = cipher.Seal(&ops[1], secret)
	ops[2].Value = crdt.Plain(value.Text(strings.Repeat("x", crdt.ValueBytesMax-6)))
	for range 2 { // the second signature replaces the first
		if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
			t.Fatal(err)
		}
	}
	if l, err := crdt.DecodeLifecycle(ops[0].Value); err != nil || !l.Deleted {
		t.Errorf("lifecycle = %v, %v", l, err)
	}
	if v, err := cipher.Open(&ops[1]); err != nil || !v.Equal(secret) {
		t.Errorf("sealed value = %v, %v", v, err)
	}
	loser, winner := crdt.NewRegister(ops[2], crdt.Position{}), crdt.NewRegister(ops[1], crdt.Position{})
	conflict := crdt.NewConflict(&loser, &winner)
	record := conflict.Op()
	if conflict, err = crdt.DecodeConflict(&record); err != nil {
		t.Fatal(err)
	}
	if err := crdt.Verify(public, pactID, &conflict.Loser); err != nil {
		t.Errorf("loser of a conflict record: %v", err)
	}
}

func TestSignRefusesBadKey(t *testing.T) {
	if err := crdt.Sign(nil, pactID, crdt.Pointers(unsignedOps(1))); err == nil {
		t.Error("signed without a key")
	}
}

func TestHostileChangeOfAnyBit(t *testing.T) {
	genuine := crdt.EncodeOp(&signedOps(t, 9)[3])
	for bit := range 8 * len(genuine) {
		changed := bytes.Clone(genuine)
		changed[bit/8] ^= 1 << (bit % 8)
		if op, err := crdt.DecodeOp(changed); err == nil && crdt.Verify(public, pactID, &op) == nil {
			t.Errorf("the op verifies with bit %d of byte %d flipped", bit%8, bit/8)
		}
	}
}

// A valid signature is remembered, but must not vouch for anything else.
func TestHostileOpAfterValidNeighbor(t *testing.T) {
	ops := signedOps(t, 8)
	if err := crdt.Verify(public, pactID, &ops[0]); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*crdt.Op){
		"stamp": func(o *crdt.Op) { o.Stamp++ }, "value": func(o *crdt.Op) { o.Value = ops[0].Value }, "field": func(o *crdt.Op) { o.Key.Field = "status" },
		"record": func(o *crdt.Op) { o.Key.Record[9]++ }, "type": func(o *crdt.Op) { o.Key.Type = "t" }, "pact": func(o *crdt.Op) { o.Key.Pact = "p" },
		"author": func(o *crdt.Op) { o.Author.Incarnation++ }, "seq": func(o *crdt.Op) { o.Seq++ }, "base": func(o *crdt.Op) { o.Base.Origin.Offset++ },
		"version": func(o *crdt.Op) { o.PactVersion++ }, "binding": func(o *crdt.Op) { o.Binding++ }, "evidence": func(o *crdt.Op) { o.Evidence.Class-- },
	} {
		forged := ops[5]
		if change(&forged); crdt.Verify(public, pactID, &forged) == nil || forged.Digest() == ops[5].Digest() {
			t.Errorf("an op with another %s verifies, or has the same digest", name)
		}
	}
	if crdt.Verify(make([]byte, len(public)), pactID, &ops[1]) == nil || crdt.Verify(public, [32]byte{8}, &ops[1]) == nil {
		t.Error("the op verifies with another key or pact")
	}
}

func TestHostileBatches(t *testing.T) {
	ops := signedOps(t, 4)
	with := func(change func(*batchv1.Batch)) *crdt.Op {
		m := decodeMessage(t, crdt.EncodeOp(&ops[0]))
		change(m)
		op, err := crdt.DecodeOp(encodeMessage(t, m))
		if err != nil {
			t.Fatal(err)
		}
		return &op
	}
	// Adding the group order to S gives a signature that satisfies the verification equation.
	malleated := bytes.Clone(ops[0].Batch.Signature())
	s := malleated[len(malleated)-32:]
	order, _ := new(big.Int).SetString("7237005577332262213973186563042994240857116359379907606001950938285454250989", 10)
	slices.Reverse(s)
	order.Add(order, new(big.Int).SetBytes(s)).FillBytes(s)
	slices.Reverse(s)
	other := ed25519.NewKeyFromSeed(make([]byte, 32)).Public().(ed25519.PublicKey)
	for name, tc := range map[string]struct{ got, want error }{
		"unsigned":         {crdt.Verify(public, pactID, &unsignedOps(1)[0]), crdt.ErrUnsigned},
		"other key":        {crdt.Verify(other, pactID, &ops[0]), crdt.ErrForged},
		"no key":           {crdt.Verify(nil, pactID, &ops[0]), crdt.ErrForged},
		"other pact":       {crdt.Verify(public, [32]byte{8}, &ops[0]), crdt.ErrForged},
		"other order":      {crdt.Verify(public, pactID, with(func(m *batchv1.Batch) { slices.Reverse(m.Changes) })), crdt.ErrForged},
		"fewer changes":    {crdt.Verify(public, pactID, with(func(m *batchv1.Batch) { m.Changes = m.Changes[:1] })), crdt.ErrForged},
		"fewer ops":        {crdt.Verify(public, pactID, with(func(m *batchv1.Batch) { m.Changes[0].Ops = m.Changes[0].Ops[:1] })), crdt.ErrForged},
		"other position":   {crdt.Verify(public, pactID, with(func(m *batchv1.Batch) { m.Changes[0].FirstSeq++ })), crdt.ErrForged},
		"second signature": {crdt.Verify(public, pactID, with(func(m *batchv1.Batch) { m.Signature = malleated })), crdt.ErrForged},
	} {
		if !errors.Is(tc.got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, tc.got, tc.want)
		}
	}
}

// The bytes of a batch are stored and passed on, so all of them must count for its signature.
func TestBatchHidesNoBytes(t *testing.T) {
	for name, change := range map[string]func(*batchv1.Batch){
		"unknown field":              func(m *batchv1.Batch) { m.ProtoReflect().SetUnknown([]byte("\x7a\x06secret")) },
		"in a pruned op":             func(m *batchv1.Batch) { m.Changes[0].Ops[1].Envelope = []byte("secret") },
		"in a pruned change":         func(m *batchv1.Batch) { m.Changes[1].Type = "secret" },
		"long hash":                  func(m *batchv1.Batch) { m.Changes[1].Hash = append(m.Changes[1].Hash, "secret"...) },
		"hashes without a signature": func(m *batchv1.Batch) { m.Signature = nil },
	} {
		m := decodeMessage(t, crdt.EncodeOp(&signedOps(t, 4)[0]))
		change(m)
		if _, err := crdt.DecodeChanges(nil, encodeMessage(t, m)); !errors.Is(err, crdt.ErrMalformed) {
			t.Errorf("%s: got %v, want ErrMalformed", name, err)
		}
	}
}

func TestWholeBatchKeepsItsBytes(t *testing.T) {
	m := decodeMessage(t, crdt.AppendChanges(nil, signedOps(t, 4)))
	m.Changes[0].Ops[0].Base = &batchv1.Base{Author: new(batchv1.Author)} // no encoder of ours makes these bytes
	encoded := encodeMessage(t, m)
	ops, err := crdt.DecodeChanges(nil, encoded)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(crdt.AppendChanges(nil, ops), encoded) {
		t.Error("a whole batch was encoded again")
	}
}

// The generated code judges the decoder: it must make the same bytes of whatever that accepts, so they hide nothing.
func FuzzBatchIsCanonicalProtobuf(f *testing.F) {
	ops := signedOps(f, 6)
	whole := crdt.AppendChanges(nil, ops)
	body, _ := protowire.ConsumeBytes(whole[1:])
	f.Add(whole)
	f.Add(crdt.AppendChanges(nil, ops[1:2]))
	signature := len(body) - 2 - ed25519.SignatureSize
	f.Add(protowire.AppendBytes([]byte{0x0a}, slices.Concat(body[signature:], body[:signature])))
	f.Add(protowire.AppendBytes([]byte{0x0a}, slices.Concat(body, body[signature:])))
	f.Add(protowire.AppendBytes([]byte{0x0a}, slices.Concat([]byte{body[0], body[1] | 0x80, 0}, body[2:])))
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := crdt.DecodeChanges(nil, b); err != nil || len(b) == 0 {
			return
		}
		first, n := protowire.ConsumeBytes(b[1:])
		m := new(batchv1.Batch)
		if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(first, m); err != nil || !bytes.Equal(encodeMessage(t, m), b[:1+n]) {
			t.Fatalf("accepted %x, which is %v: %v", b, m, err)
		}
	})
}

// BenchmarkSign reports the cost of signing and verifying one op.
func BenchmarkSign(b *testing.B) {
	for _, size := range []int{1, 8, 2 * crdt.BatchSpanMax} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			ops := unsignedOps(size)
			for b.Loop() {
				if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
					b.Fatal(err)
				}
				for i := range ops {
					if err := crdt.Verify(public, pactID, &ops[i]); err != nil {
						b.Fatal(err)
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/op")
		})
	}
}
