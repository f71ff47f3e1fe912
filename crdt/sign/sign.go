// Package sign proves who wrote an op.
//
// An author signs several changes at once: it builds a Merkle tree of them, shaped as in RFC 6962,
// section 2.1, and signs the root with Ed25519. The ops of each change share a [crdt.Proof] with the
// signature, the path to the root and their digests. An op therefore verifies without the others, which
// may have left the feed.
//
// An op's digest does not cover its proof, so an equal digest never replaces verification. Without
// the private key, nobody can derive a second valid proof from a given one: the encoding has no
// unused bits, and crypto/ed25519 accepts only canonical signatures. The package is deterministic.
//
// Within crdt, it may import crdt.
package sign

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Errors of Verify, to be matched with errors.Is.
var (
	ErrUnsigned = errors.New("the op has no signature")
	ErrForged   = errors.New("the op's signature is invalid")
)

// Sign divides ops into changes and sets the proof of each op. A change is a run of ops with the same
// header and consecutive sequence numbers. pactID is the hash of the pact's first version; a proof is
// not valid in any other pact. The trees are added to cache, which may be nil.
//
// It returns an error, and changes no op, if key has the wrong size.
func Sign(key ed25519.PrivateKey, pactID [32]byte, ops []crdt.Op, cache *Cache) error {
	if len(key) != ed25519.PrivateKeySize {
		return fmt.Errorf("sign: key of %d bytes", len(key))
	}
	for proofs := range slices.Chunk(attachProofs(ops), crdt.TreeChangesMax) {
		t := newTree(&signed{key: [32]byte(key[ed25519.SeedSize:]), pactID: pactID}, bits.Len(uint(len(proofs)-1)))
		t.build(1, proofs)
		t.signature = [ed25519.SignatureSize]byte(ed25519.Sign(key, t.message()))
		for _, p := range proofs {
			p.Branch = t.branch(p.Leaf)
		}
		cache.add(t)
	}
	return nil
}

// attachProofs gives the ops of each change a new proof that has only their digests.
func attachProofs(ops []crdt.Op) (proofs []*crdt.Proof) {
	for len(ops) > 0 {
		n := 1
		for n < min(len(ops), crdt.ChangeOpsMax) && ops[n].Seq == ops[n-1].Seq+1 && crdt.SameHeader(&ops[0], &ops[n]) {
			n++
		}
		p := &crdt.Proof{First: ops[0].Seq, Ops: make([]crdt.Digest, n)}
		for i := range n {
			p.Ops[i], ops[i].Proof = ops[i].Digest(), p
		}
		proofs, ops = append(proofs, p), ops[n:]
	}
	return proofs
}

// Verify checks that the owner of key signed op for the pact with the given ID. It returns
// ErrUnsigned or ErrForged otherwise. cache may be nil.
func Verify(key ed25519.PublicKey, pactID [32]byte, op *crdt.Op, cache *Cache) error {
	return VerifyDigest(key, pactID, op, op.Digest(), cache)
}

// VerifyDigest is like Verify for an op that the caller has hashed already.
func VerifyDigest(key ed25519.PublicKey, pactID [32]byte, op *crdt.Op, digest crdt.Digest, cache *Cache) error {
	p := op.Proof
	if p == nil {
		return ErrUnsigned
	}
	if len(key) != ed25519.PublicKeySize || !p.Covers(op.Seq) || p.Ops[op.Seq-p.First] != digest {
		return ErrForged
	}
	path, signature := p.Branch[:len(p.Branch)-ed25519.SignatureSize], p.Branch[len(p.Branch)-ed25519.SignatureSize:]
	s := signed{key: [32]byte(key), pactID: pactID, signature: [ed25519.SignatureSize]byte(signature)}
	if cache.proves(&s, p) {
		return nil
	}
	t := newTree(&s, len(path)/sha256.Size)
	if !t.addBranch(p) || !ed25519.Verify(key, t.message(), signature) {
		return ErrForged
	}
	cache.add(t)
	return nil
}

// Authored returns the op whose proof vouches for op: the losing op if op is a conflict record, and
// otherwise op itself. The errors are those of crdt.DecodeConflict.
func Authored(op *crdt.Op) (*crdt.Op, error) {
	if !op.Key.Field.IsConflict() {
		return op, nil
	}
	conflict, err := crdt.DecodeConflict(op)
	if err != nil {
		return nil, err
	}
	return &conflict.Loser, nil
}
