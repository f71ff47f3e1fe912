// Package sign proves who wrote an op.
//
// An author signs several ops at once: it builds a Merkle tree of them, hashed as in RFC 6962,
// section 2.1, and signs the root with Ed25519. Each op gets a [crdt.Proof] with the signature and
// its own path to the root, so it verifies without the others, which may have left the feed.
//
// Without the private key, nobody can derive a second valid proof from a given one: the encoding has
// no unused bits, and crypto/ed25519 accepts only canonical signatures. A signed op therefore has
// one digest. The package is deterministic.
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

// TreeOpsMax is the number of ops that Sign covers with one signature. Doubling it adds 32 bytes
// to every op and halves the time for signatures; see BenchmarkTreeSize.
const TreeOpsMax = 64

type hash = [sha256.Size]byte

// Sign replaces the value of each op with a copy that has a proof. pactID is the hash of the pact's
// first version; a proof is not valid in any other pact. The signatures are added to cache, which
// may be nil.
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
	proofs := make([]crdt.Proof, min(len(ops), treeOps))
	buffer := make([]byte, len(proofs)*crdt.ProofBytesMax)
	for tree := range slices.Chunk(ops, treeOps) {
		for i := range tree {
			proofs[i] = buffer[i*crdt.ProofBytesMax:][:0]
		}
		s := signedRoot{key: [32]byte(key[ed25519.SeedSize:]), pactID: pactID, root: buildTree(tree, proofs[:len(tree)], 1)}
		s.signature = [ed25519.SignatureSize]byte(ed25519.Sign(key, s.message()))
		cache.add(&s)
		for i := range tree {
			v, err := crdt.WithProof(tree[i].Value, append(proofs[i], s.signature[:]...))
			if err != nil {
				return fmt.Errorf("sign op %s: %w", tree[i].ID(), err)
			}
			if len(v) > crdt.ValueBytesMax {
				return fmt.Errorf("sign op %s: value of %d bytes, limit %d", tree[i].ID(), len(v), crdt.ValueBytesMax)
			}
			values = append(values, v)
		}
	}
	for i := range ops {
		ops[i].Value = values[i]
	}
	return nil
}

// buildTree returns the hash of the given node, whose leaves are ops. To each op's proof it appends
// its leaf number and its path up to the node.
func buildTree(ops []crdt.Op, proofs []crdt.Proof, node byte) hash {
	if len(ops) == 1 {
		proofs[0] = append(proofs[0], node)
		return leafHash(&ops[0])
	}
	k := 1 << (bits.Len(uint(len(ops)-1)) - 1) // the largest power of two below len(ops)
	left, right := buildTree(ops[:k], proofs[:k], 2*node), buildTree(ops[k:], proofs[k:], 2*node+1)
	for i := range proofs {
		if i < k {
			proofs[i] = append(proofs[i], right[:]...)
		} else {
			proofs[i] = append(proofs[i], left[:]...)
		}
	}
	return nodeHash(left[:], right[:])
}

// Verify checks that the owner of key signed op for the pact with the given ID. It returns
// ErrUnsigned or ErrForged otherwise. cache may be nil.
func Verify(key ed25519.PublicKey, pactID [32]byte, op *crdt.Op, cache *Cache) error {
	proof := crdt.ProofOf(op.Value)
	if proof == nil {
		return ErrUnsigned
	}
	if len(key) != ed25519.PublicKeySize {
		return ErrForged
	}
	leaf, path, signature := proof.Parts()
	valid := cache.lastBranch()
	b := branch{signedRoot: signedRoot{key: [32]byte(key), pactID: pactID, root: valid.root, signature: [ed25519.SignatureSize]byte(signature)}}
	sameTree := b.signedRoot == valid.signedRoot
	b.root = leafHash(op)
	for node := leaf; node > 1; node, path = node/2, path[sha256.Size:] {
		depth := bits.Len8(node) - 2
		b.steps[depth] = step{node: node, hash: b.root, sibling: hash(path)}
		if sameTree && b.steps[depth] == valid.steps[depth] && valid.continuesWith(depth, path[sha256.Size:]) {
			copy(valid.steps[depth:], b.steps[depth:]) // the remaining hashes would be those of valid
			cache.setLastBranch(&valid)
			return nil
		}
		if sibling := path[:sha256.Size]; node%2 == 0 {
			b.root = nodeHash(b.root[:], sibling)
		} else {
			b.root = nodeHash(sibling, b.root[:])
		}
	}
	if !cache.has(&b.signedRoot) {
		if !ed25519.Verify(key, b.message(), signature) {
			return ErrForged
		}
		cache.add(&b.signedRoot)
	}
	cache.setLastBranch(&b)
	return nil
}

// branch is the way from a leaf to a signed root. Consecutive ops share most of it.
type branch struct {
	signedRoot
	steps [crdt.ProofDepthMax]step // from the root's child downward
}

// step is one node of a branch.
type step struct {
	node          byte
	hash, sibling hash
}

// continuesWith reports whether path has the siblings of the steps above depth.
func (b *branch) continuesWith(depth int, path []byte) bool {
	for i := range depth {
		if b.steps[depth-1-i].sibling != hash(path[i*sha256.Size:]) {
			return false
		}
	}
	return true
}

// signedRoot is everything on which the validity of a signature depends.
type signedRoot struct {
	key, pactID, root [32]byte
	signature         [ed25519.SignatureSize]byte
}

func (s *signedRoot) message() []byte {
	return slices.Concat([]byte("entente ops 1\x00"), s.pactID[:], s.root[:])
}

// leafHash hashes the canonical encoding of op without its proof.
func leafHash(op *crdt.Op) hash {
	var value, leaf [1024]byte // most ops need no allocation
	bare := *op
	bare.Value = crdt.AppendWithoutProof(value[:0], op.Value)
	return sha256.Sum256(bare.AppendCanonical(append(leaf[:0], 0)))
}

func nodeHash(left, right []byte) hash {
	b := [1 + 2*sha256.Size]byte{1}
	copy(b[1:], left)
	copy(b[1+sha256.Size:], right)
	return sha256.Sum256(b[:])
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
