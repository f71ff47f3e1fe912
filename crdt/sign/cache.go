package sign

import (
	"crypto/ed25519"
	"sync"

	"github.com/entente-sync/entente/crdt"
)

// cacheGeneration is the size in bytes of the trees that a Cache is sure to remember, which have
// about 50,000 changes if they are full. It holds at most twice as much.
const cacheGeneration = 4 << 20

// Cache remembers recent trees with a valid signature, and those of their nodes that it has seen.
// The changes of one tree then need one verification of the signature and about two hashes each, and
// an agent's own changes no verification. A Cache affects only speed. The zero Cache is empty, a nil Cache
// remembers nothing, and both are safe for concurrent use.
type Cache struct {
	mu           sync.Mutex
	newer, older map[[ed25519.SignatureSize]byte]*tree
	newerBytes   int
	last         *tree       // the tree that was used last, or nil
	lastProof    *crdt.Proof // a valid proof in last, or nil
}

// proves reports whether p leads to the root of a cached tree with the given signer and signature.
func (c *Cache) proves(s *signed, p *crdt.Proof) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || c.last.signature != s.signature {
		c.lastProof = nil
		if c.last = c.newer[s.signature]; c.last == nil {
			c.last = c.older[s.signature]
		}
	}
	if c.last == nil || c.last.signed != *s || p != c.lastProof && !c.last.addBranch(p) {
		return false
	}
	c.lastProof = p
	return true
}

// add takes ownership of t, whose signature must be valid.
func (c *Cache) add(t *tree) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.newer == nil || c.newerBytes >= cacheGeneration {
		c.newer, c.older, c.newerBytes = map[[ed25519.SignatureSize]byte]*tree{}, c.newer, 0
	}
	c.newer[t.signature], c.last, c.lastProof = t, t, nil
	c.newerBytes += t.size()
}
