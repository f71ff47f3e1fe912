// Package sign proves who wrote an op.
//
// An author signs several ops at once: it builds a Merkle tree of their digests, shaped as in RFC
// 6962, section 2.1, and signs the root with Ed25519. Each op gets a [crdt.EnvelopeProof] with the signature
// and its own path to the root, so it verifies without the others, which may have left the feed.
//
// An op's digest does not cover its proof, so an equal digest never replaces verification. Without
// the private key, nobody can derive a second valid proof from a given one: the encoding has no
// unused bits, and crypto/ed25519 accepts only canonical signatures. The package is deterministic.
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

// TreeOpsMax is the number of ops that Sign covers with one signature. It is the most that a proof
// allows. Halving it saves 32 bytes of every stored op and doubles the time for signatures; see
// BenchmarkTreeSize.
const TreeOpsMax = 1 << crdt.ProofDepthMax

// Sign replaces the value of each op with a copy that has a proof. pactID is the hash of the pact's
// first version; a proof is not valid in any other pact. The trees are added to cache, which may be
// nil. The new values of one tree share an allocation.
//
// It returns an error, and changes no op, if key has the wrong size, or if a value is not an
// envelope or would exceed crdt.ValueBytesMax.
func Sign(key ed25519.PrivateKey, pactID [32]byte, ops []crdt.Op, cache *Cache) error {
	return signTrees(key, pactID, ops, TreeOpsMax, cache)
}

func signTrees(key ed25519.PrivateKey, pactID [32]byte, ops []crdt.Op, treeOps int, cache *Cache) error {
	if len(key) != ed25519.PrivateKeySize {
		return fmt.Errorf("sign: key of %d bytes", len(key))
	}
	values := make([][]byte, 0, len(ops))
	for chunk := range slices.Chunk(ops, treeOps) {
		var leaves [TreeOpsMax]byte
		var proof [crdt.ProofBytesMax]byte
		t := newTree(&signed{key: [32]byte(key[ed25519.SeedSize:]), pactID: pactID}, bits.Len(uint(len(chunk)-1)))
		t.build(1, chunk, leaves[:])
		t.signature = [ed25519.SignatureSize]byte(ed25519.Sign(key, t.message()))
		size := len(chunk) * len(t.appendProof(proof[:0], leaves[0])) // the first proof is the longest
		for i := range chunk {
			size += len(chunk[i].Value)
		}
		free := make([]byte, 0, size)
		for i := range chunk {
			v, err := crdt.AppendWithProof(free, chunk[i].Value, t.appendProof(proof[:0], leaves[i]))
			if err != nil {
				return fmt.Errorf("sign op %s: %w", chunk[i].ID(), err)
			}
			if len(v) > crdt.ValueBytesMax {
				return fmt.Errorf("sign op %s: value of %d bytes, limit %d", chunk[i].ID(), len(v), crdt.ValueBytesMax)
			}
			values, free = append(values, slices.Clip(v)), v[len(v):]
		}
		cache.add(t)
	}
	for i := range ops {
		ops[i].Value = values[i]
	}
	return nil
}

// Verify checks that the owner of key signed op for the pact with the given ID. It returns
// ErrUnsigned or ErrForged otherwise. cache may be nil.
func Verify(key ed25519.PublicKey, pactID [32]byte, op *crdt.Op, cache *Cache) error {
	return VerifyDigest(key, pactID, op.Digest(), crdt.ProofOf(op.Value), cache)
}

// VerifyDigest is like Verify for an op that the caller has hashed already. proof must be a result
// of crdt.ProofOf.
func VerifyDigest(key ed25519.PublicKey, pactID [32]byte, digest crdt.Digest, proof crdt.EnvelopeProof, cache *Cache) error {
	if proof == nil {
		return ErrUnsigned
	}
	if len(key) != ed25519.PublicKeySize {
		return ErrForged
	}
	leaf, path, signature := proof.Parts()
	s := signed{key: [32]byte(key), pactID: pactID, signature: [ed25519.SignatureSize]byte(signature)}
	if cache.proves(&s, leaf, (*hash)(&digest), path) {
		return nil
	}
	t := newTree(&s, len(path)/sha256.Size)
	if !t.addBranch(leaf, (*hash)(&digest), path) || !ed25519.Verify(key, t.message(), signature) {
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
