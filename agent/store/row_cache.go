package store

import "bytes"

// rowCache caches the rows that recent updates read or wrote, including missing rows. Most reads
// are of such rows, and Badger would search every level for them. Only the running update may use
// the cache.
//
// A key's hash selects a pair of slots. When the rows exceed cacheBytesMax, a hand moves over all
// slots and evicts the rows that were not used since its last pass (the CLOCK algorithm).
type rowCache struct {
	slots [cacheSlots]row
	used  [cacheSlots]bool
	hand  uint32
	bytes int
	// isRead has the tables in which an update has called Get. Caching the others would be useless.
	isRead [256]bool
}

const (
	cacheSlots    = 1 << 16
	cacheBytesMax = 12 << 20
)

// find returns the slot that has key, or else the slot that it should replace.
func (c *rowCache) find(key []byte, hash uint32) (slot uint32, found bool) {
	a := hash % cacheSlots
	b := a ^ 1
	for _, i := range [...]uint32{a, b} {
		if r := &c.slots[i]; r.hash == hash && bytes.Equal(r.key(), key) {
			return i, true
		}
	}
	if c.slots[b].data == nil || c.used[a] && !c.used[b] {
		return b, false
	}
	return a, false
}

func (c *rowCache) get(key []byte, hash uint32) (r row, known bool) {
	i, known := c.find(key, hash)
	if !known {
		return row{}, false
	}
	c.used[i] = true
	return c.slots[i], true
}

// put caches r, which must not be modified afterward.
func (c *rowCache) put(r row) {
	if !c.isRead[r.data[0]] {
		return
	}
	i, _ := c.find(r.key(), r.hash)
	c.bytes += len(r.data) - len(c.slots[i].data)
	c.slots[i], c.used[i] = r, true
	for ; c.bytes > cacheBytesMax; c.hand = (c.hand + 1) % cacheSlots {
		if !c.used[c.hand] {
			c.bytes -= len(c.slots[c.hand].data)
			c.slots[c.hand] = row{}
		}
		c.used[c.hand] = false
	}
}
