package sign

import (
	"crypto/ed25519"
	"crypto/sha256"
	"math/bits"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

type hash = [sha256.Size]byte

// signed is everything besides the root on which the validity of a signature depends.
type signed struct {
	key, pactID [32]byte
	signature   [ed25519.SignatureSize]byte
}

// tree is a Merkle tree, of which some nodes may be unknown. The sibling and the parent of a known
// node are known too.
type tree struct {
	signed
	nodes []node // indexed by the numbers that crdt.Proof defines
}

type node struct {
	hash  hash
	known bool
}

// newTree returns a tree without known nodes that has the given number of levels below its root.
func newTree(s *signed, depth int) *tree { return &tree{*s, make([]node, 2<<depth)} }

// size estimates the bytes of memory that t takes in a Cache.
func (t *tree) size() int { return 300 + len(t.nodes)*(sha256.Size+1) }

// message returns the bytes that are signed.
func (t *tree) message() []byte {
	return slices.Concat([]byte("entente ops 1\x00"), t.pactID[:], t.nodes[1].hash[:])
}

// build computes node n, whose leaves are the changes with the given proofs, and sets their Leaf.
func (t *tree) build(n byte, proofs []*crdt.Proof) {
	if len(proofs) == 1 {
		t.nodes[n], proofs[0].Leaf = node{hashChange(proofs[0]), true}, n
		return
	}
	k := 1 << (bits.Len(uint(len(proofs)-1)) - 1) // the largest power of two below len(proofs)
	t.build(2*n, proofs[:k])
	t.build(2*n+1, proofs[k:])
	t.nodes[n] = node{t.hashChildren(n), true}
}

// The first byte of each hashed input tells its kind, so that none can pass for another. That of an op
// is crdt.OpFormat.
const (
	innerPrefix = 0x00
	leafPrefix  = 0xff
)

// hashChange computes the hash of a leaf.
func hashChange(p *crdt.Proof) hash {
	b := append(make([]byte, 0, 1+crdt.ChangeOpsMax*sha256.Size), leafPrefix)
	for i := range p.Ops {
		b = append(b, p.Ops[i][:]...)
	}
	return sha256.Sum256(b)
}

// hashChildren computes the hash of an inner node.
func (t *tree) hashChildren(n byte) hash {
	b := [1 + 2*sha256.Size]byte{innerPrefix}
	*(*hash)(b[1:]) = t.nodes[2*n].hash
	*(*hash)(b[1+sha256.Size:]) = t.nodes[2*n+1].hash
	return sha256.Sum256(b[:])
}

// branch returns the path and the signature for a known leaf.
func (t *tree) branch(leaf byte) []byte {
	b := make([]byte, 0, (bits.Len8(leaf)-1)*sha256.Size+len(t.signature))
	for n := leaf; n > 1; n /= 2 {
		b = append(b, t.nodes[n^1].hash[:]...)
	}
	return append(b, t.signature[:]...)
}

// addBranch reports whether the change with a well-formed proof and all of its path agree with the
// known nodes. If so, they become known. It hashes only up to the first known node.
func (t *tree) addBranch(p *crdt.Proof) bool {
	leaf, path := p.Leaf, p.Branch
	if int(leaf) >= len(t.nodes) {
		return false
	}
	n, h := leaf, hashChange(p)
	for ; n > 1 && !t.nodes[n].known; n, path = n/2, path[sha256.Size:] {
		t.nodes[n].hash, t.nodes[n^1].hash = h, hash(path)
		h = t.hashChildren(n / 2)
	}
	if !t.nodes[n].known { // the root of a new tree
		t.nodes[n] = node{h, true}
	}
	if t.nodes[n].hash != h {
		return false
	}
	// The rest of the path is checked too, because the op is stored and passed on with it.
	for above := n; above > 1; above, path = above/2, path[sha256.Size:] {
		if t.nodes[above^1].hash != hash(path) {
			return false
		}
	}
	for ; leaf > n; leaf /= 2 {
		t.nodes[leaf].known, t.nodes[leaf^1].known = true, true
	}
	return true
}
