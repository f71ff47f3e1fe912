package crdt

import (
	"bytes"
	"crypto/sha256"
	"math/bits"
	"slices"
)

// Limits of a signed change.
const (
	// ChangeOpsMax limits the ops that share a proof. An op that is stored without the others needs
	// the digests of all of them.
	ChangeOpsMax = 32
	// TreeChangesMax limits the changes that share a signature. Doubling it adds 32 bytes to every
	// stored change and halves the time for signatures.
	TreeChangesMax = 32

	signatureBytes = 64
)

// Proof shows who wrote the ops of a change. They all point to the same Proof, which must not be
// modified. Package sign creates and verifies proofs.
//
// The author signs the root of a Merkle tree whose leaves are changes. A leaf covers the digests of its
// ops, and not their values, so an op can still be verified after the others were overwritten.
type Proof struct {
	// Ops holds the digests of 1 to ChangeOpsMax ops, whose sequence numbers are consecutive from First.
	Ops   []Digest
	First Seq
	// Leaf is the change's node in the tree. The root is 1, and the children of n are 2n and 2n+1.
	Leaf byte
	// Branch has a 32-byte hash for each level from the leaf upward, followed by the 64-byte signature.
	Branch []byte
}

// branchBytes returns the size of Proof.Branch for a leaf, whose number is at least 1.
func branchBytes(leaf byte) int { return (bits.Len8(leaf)-1)*sha256.Size + signatureBytes }

// Covers reports whether p is well formed and has a place for the op with the given sequence number.
// p may be nil.
func (p *Proof) Covers(seq Seq) bool {
	return p != nil && len(p.Ops) <= ChangeOpsMax && seq >= p.First && seq-p.First < Seq(len(p.Ops)) &&
		p.Leaf > 0 && p.Leaf < 2*TreeChangesMax && len(p.Branch) == branchBytes(p.Leaf)
}

// Equal reports whether two proofs, which may be nil, have the same content.
func (p *Proof) Equal(q *Proof) bool {
	if p == q || p == nil || q == nil {
		return p == q
	}
	return p.First == q.First && p.Leaf == q.Leaf && bytes.Equal(p.Branch, q.Branch) && slices.Equal(p.Ops, q.Ops)
}

// BytesPerOp returns the share of one op in the size of p's branch. It is 0 for a nil proof.
func (p *Proof) BytesPerOp() int {
	if p == nil || len(p.Ops) == 0 {
		return 0
	}
	return len(p.Branch) / len(p.Ops)
}
