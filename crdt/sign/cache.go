package sign

import (
	"crypto/ed25519"
	"sync"
)

// cacheGeneration is the size in bytes of the trees that a Cache is sure to remember, which have
// about 60,000 ops if they are full. It holds at most twice as much.
const cacheGeneration = 4 << 20

// Cache remembers recent trees with a valid signature, and those of their nodes that it has seen.
// The ops of one tree then need one verification of the signature and about one hash each, and an
// agent's own ops need neither. A Cache affects only speed. The zero Cache is empty, a nil Cache
// remembers nothing, and both are safe for concurrent use.
type Cache struct {
	mu           sync.Mutex
	newer, older map[[ed25519.SignatureSize]byte]*tree
	newerBytes   int
	last         *tree // the tree that was used last, or nil
}

// proves reports whether path leads from the digest at leaf to the root of a cached tree with the
// given signer and signature.
func (c *Cache) proves(s *signed, leaf byte, digest *hash, path []byte) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || c.last.signature != s.signature {
		if c.last = c.newer[s.signature]; c.last == nil {
			c.last = c.older[s.signature]
		}
	}
	return c.last != nil && c.last.signed == *s && c.last.addBranch(leaf, digest, path)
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
	c.newer[t.signature], c.last = t, t
	c.newerBytes += t.size()
}
