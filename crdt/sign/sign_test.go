package sign

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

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

func signedOps(t testing.TB, n int, cache *Cache) []crdt.Op {
	t.Helper()
	ops := unsignedOps(n)
	if err := Sign(private, pactID, ops, cache); err != nil {
		t.Fatal(err)
	}
	return ops
}

func TestEachOpVerifiesAlone(t *testing.T) {
	for _, n := range []int{0, 1, 2, 3, 5, 7, 11, 2 * crdt.TreeChangesMax, 2*crdt.TreeChangesMax + 1, 4*crdt.TreeChangesMax + 3} {
		ops, before := signedOps(t, n, nil), unsignedOps(n)
		for i := range ops {
			alone, err := crdt.DecodeOp(crdt.EncodeOp(&ops[i]))
			if err != nil {
				t.Fatal(err)
			}
			if err := Verify(public, pactID, &alone, nil); err != nil {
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
	if err := Sign(private, pactID, ops, nil); err != nil {
		t.Fatal(err)
	}
	var sizes []int
	for i := 0; i < len(ops); i += len(ops[i].Proof.Ops) {
		sizes = append(sizes, len(ops[i].Proof.Ops))
	}
	if want := []int{crdt.ChangeOpsMax, 2, 1, 1, 1, 1}; !slices.Equal(sizes, want) {
		t.Errorf("changes of %v ops, want %v", sizes, want)
	}
}

// The signed message and the change are rebuilt here from docs/develop/formats.md.
func TestFormat(t *testing.T) {
	sum := func(parts ...[]byte) []byte { h := sha256.Sum256(slices.Concat(parts...)); return h[:] }
	var digests [][]byte
	for _, op := range unsignedOps(5) {
		digests = append(digests, sum(op.AppendCanonical(nil)))
	}
	leaves := [][]byte{sum([]byte{0xff}, digests[0], digests[1]), sum([]byte{0xff}, digests[2], digests[3]), sum([]byte{0xff}, digests[4])}
	root := sum([]byte{0}, sum([]byte{0}, leaves[0], leaves[1]), leaves[2])
	signature := ed25519.Sign(private, slices.Concat([]byte("entente ops 1\x00"), pactID[:], root))
	op := signedOps(t, 5, nil)[3]
	want := slices.Concat(
		[]byte("\x01\x01\x07tickets\x06ticket\x04acme\x04main\x01\x01\x00"), op.Key.Record[:], []byte{1},
		[]byte("\x07\x05title\x04"), []byte{0, 0, 1, 0, 0, 0, 0, 0}, []byte{4, 0, byte(len(op.Value))}, op.Value,
		[]byte{5, 0}, leaves[0], leaves[2], signature, []byte{2, 1}, digests[2])
	if got := crdt.EncodeOp(&op); !bytes.Equal(got, want) {
		t.Errorf("change\n%x, want\n%x", got, want)
	}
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
	for range 2 { // the second proof replaces the first
		if err := Sign(private, pactID, ops, nil); err != nil {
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
	if err := Verify(public, pactID, &conflict.Loser, nil); err != nil {
		t.Errorf("loser of a conflict record: %v", err)
	}
}

func TestSignRefusesBadKey(t *testing.T) {
	if err := Sign(nil, pactID, unsignedOps(1), nil); err == nil {
		t.Error("signed without a key")
	}
}

// The cache has the genuine signature, which must not vouch for anything else.
func TestHostileChangeOfAnyBit(t *testing.T) {
	cache := new(Cache)
	genuine := crdt.EncodeOp(&signedOps(t, 9, cache)[3])
	for bit := range 8 * len(genuine) {
		changed := bytes.Clone(genuine)
		changed[bit/8] ^= 1 << (bit % 8)
		if op, err := crdt.DecodeOp(changed); err == nil && Verify(public, pactID, &op, cache) == nil {
			t.Errorf("the op verifies with bit %d of byte %d flipped", bit%8, bit/8)
		}
	}
}

// Verify stops where an op's branch joins a valid one. The rest of the proof still counts.
func TestHostileChangeAfterValidNeighbor(t *testing.T) {
	ops := signedOps(t, 11, nil)
	for _, pair := range [][2]int{{2, 2}, {3, 2}, {0, 2}, {7, 2}, {10, 2}, {2, 9}, {8, 10}} {
		cache := new(Cache)
		genuine := crdt.EncodeOp(&ops[pair[1]])
		if err := Verify(public, pactID, &ops[pair[0]], cache); err != nil {
			t.Fatal(err)
		}
		for i := range genuine {
			changed := bytes.Clone(genuine)
			changed[i] ^= 1
			if op, err := crdt.DecodeOp(changed); err == nil && Verify(public, pactID, &op, cache) == nil {
				t.Errorf("after op %d, op %d verifies with byte %d changed", pair[0], pair[1], i)
			}
		}
		op := &ops[pair[1]]
		if Verify(make([]byte, len(public)), pactID, op, cache) == nil || Verify(public, [32]byte{8}, op, cache) == nil {
			t.Errorf("op %d verifies with another key or pact", pair[1])
		}
		if err := Verify(public, pactID, op, cache); err != nil {
			t.Errorf("after op %d, op %d: %v", pair[0], pair[1], err)
		}
	}
}

func TestHostileProofs(t *testing.T) {
	cache := new(Cache)
	ops := signedOps(t, 4, cache)
	with := func(change func(*crdt.Proof)) *crdt.Op {
		op, proof := ops[0], *ops[0].Proof
		change(&proof)
		op.Proof = &proof
		return &op
	}
	// Adding the group order to S gives a signature that satisfies the verification equation.
	malleated := bytes.Clone(ops[0].Proof.Branch)
	s := malleated[len(malleated)-32:]
	order, _ := new(big.Int).SetString("7237005577332262213973186563042994240857116359379907606001950938285454250989", 10)
	slices.Reverse(s)
	order.Add(order, new(big.Int).SetBytes(s)).FillBytes(s)
	slices.Reverse(s)
	other := ed25519.NewKeyFromSeed(make([]byte, 32)).Public().(ed25519.PublicKey)
	for name, tc := range map[string]struct{ got, want error }{
		"unsigned":         {Verify(public, pactID, &unsignedOps(1)[0], cache), ErrUnsigned},
		"leaf 0":           {Verify(public, pactID, with(func(p *crdt.Proof) { p.Leaf = 0 }), cache), ErrForged},
		"other key":        {Verify(other, pactID, &ops[0], cache), ErrForged},
		"no key":           {Verify(nil, pactID, &ops[0], cache), ErrForged},
		"other pact":       {Verify(public, [32]byte{8}, &ops[0], cache), ErrForged},
		"sibling's proof":  {Verify(public, pactID, with(func(p *crdt.Proof) { p.Leaf, p.Branch = ops[2].Proof.Leaf, ops[2].Proof.Branch }), cache), ErrForged},
		"fewer ops":        {Verify(public, pactID, with(func(p *crdt.Proof) { p.Ops = p.Ops[:1] }), cache), ErrForged},
		"other position":   {Verify(public, pactID, with(func(p *crdt.Proof) { p.First-- }), cache), ErrForged},
		"no signature":     {Verify(public, pactID, with(func(p *crdt.Proof) { p.Branch = nil }), cache), ErrForged},
		"second signature": {Verify(public, pactID, with(func(p *crdt.Proof) { p.Branch = malleated }), cache), ErrForged},
	} {
		if !errors.Is(tc.got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, tc.got, tc.want)
		}
	}
}

// A rejected op must leave no node behind that vouches for it later.
func TestHostileOpIsRejectedTwice(t *testing.T) {
	cache := new(Cache)
	ops := signedOps(t, 8, nil)
	forged := ops[5]
	forged.Stamp++
	for i := range ops {
		if err := Verify(public, pactID, &ops[i], cache); err != nil {
			t.Errorf("op %d: %v", i, err)
		}
		for range 2 { // the first failure must leave nothing in the cache
			if Verify(public, pactID, &forged, cache) == nil {
				t.Errorf("the forged op verifies after op %d", i)
			}
		}
	}
	if len(cache.newer) != 1 || cache.newerBytes != cache.last.size() {
		t.Error("the ops of one tree needed several verifications of its signature")
	}
}

func TestCacheIsBounded(t *testing.T) {
	c := new(Cache)
	signer := func(i int) *signed { return &signed{signature: [64]byte{byte(i), byte(i >> 8)}} }
	has := func(i int) bool { return c.proves(signer(i), &crdt.Proof{Leaf: 1}) }
	generation := cacheGeneration/newTree(signer(0), 6).size() + 1
	for i := range 2*generation + 1 {
		c.add(newTree(signer(i), 6))
	}
	if has(generation-1) || !has(generation) || !has(2*generation) {
		t.Error("the cache does not hold exactly the two newest generations")
	}
}

// BenchmarkSign reports the cost of signing and verifying one op.
func BenchmarkSign(b *testing.B) {
	for _, size := range []int{1, 8, 2 * crdt.TreeChangesMax} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			ops := unsignedOps(size)
			for b.Loop() {
				if err := Sign(private, pactID, ops, nil); err != nil {
					b.Fatal(err)
				}
				cache := new(Cache)
				for i := range ops {
					if err := Verify(public, pactID, &ops[i], cache); err != nil {
						b.Fatal(err)
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/op")
		})
	}
}
