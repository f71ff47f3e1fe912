package sign

import "sync"

// cacheGeneration is the number of signatures that a Cache is sure to remember. It holds at most
// twice as many, in about 2 MB.
const cacheGeneration = 4096

// Cache remembers valid signatures, so that the ops of one tree need one verification, and an
// agent's own ops need none. It affects only speed. The zero Cache is empty, a nil Cache remembers
// nothing, and both are safe for concurrent use.
type Cache struct {
	mu           sync.Mutex
	newer, older map[signedRoot]bool
	last         branch // of the op that was verified last
}

func (c *Cache) lastBranch() branch {
	if c == nil {
		return branch{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

func (c *Cache) setLastBranch(b *branch) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = *b
}

func (c *Cache) has(s *signedRoot) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.newer[*s] || c.older[*s]
}

func (c *Cache) add(s *signedRoot) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.newer == nil || len(c.newer) >= cacheGeneration {
		c.newer, c.older = map[signedRoot]bool{}, c.newer
	}
	c.newer[*s] = true
}
