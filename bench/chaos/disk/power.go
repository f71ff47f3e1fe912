package disk

import (
	"math/rand/v2"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// change is a directory operation that is not yet durable. It removes an entry, adds one, or both.
type change struct {
	removed, added dirEntry
	id             uint64 // inode of the added entry
}

// dirEntry is a name in a directory. The zero value means none.
type dirEntry struct {
	dir  uint64
	name string
}

func (c *change) touches(dir uint64) bool { return c.removed.dir == dir || c.added.dir == dir }

// syncDir makes the changes to one directory durable, and the earlier changes that they depend on.
func (f *FS) syncDir(dir uint64) {
	needed := map[dirEntry]bool{}
	keep := make([]bool, len(f.journal))
	for i := len(f.journal) - 1; i >= 0; i-- {
		c := &f.journal[i]
		if c.touches(dir) || needed[c.removed] || needed[c.added] {
			keep[i] = true
			for _, p := range []dirEntry{c.removed, c.added} {
				if p.dir != 0 {
					needed[p] = true
				}
			}
		}
	}
	var rest []change
	for i := range f.journal {
		if keep[i] {
			f.apply(&f.journal[i])
		} else {
			rest = append(rest, f.journal[i])
		}
	}
	f.journal = rest
}

// apply makes a change durable.
func (f *FS) apply(c *change) {
	if d := f.inodes[c.removed.dir]; d != nil {
		delete(d.syncedEntries, c.removed.name)
	}
	if d := f.inodes[c.added.dir]; d != nil {
		d.syncedEntries[c.added.name] = c.id
	}
}

// Tear selects what happens to unsynced data at a power loss.
type Tear int

// The kinds of power loss.
const (
	TearNone   Tear = iota // all unsynced data is lost
	TearRandom             // random sectors and a random prefix of the directory changes survive
)

// PowerOff simulates a power loss. The disk must not be mounted, because the kernel may cache
// writes.
func (f *FS) PowerOff(tear Tear, rng *rand.Rand) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if tear == TearRandom {
		n := rng.IntN(len(f.journal) + 1)
		for i := range f.journal[:n] {
			f.apply(&f.journal[i])
		}
		for _, id := range lists.SortedKeys(f.inodes) {
			f.inodes[id].tear(rng)
		}
	}
	f.journal = nil
	for _, n := range f.inodes {
		n.revert()
	}
	f.collect()
}

// tear makes some unsynced sectors durable.
func (n *inode) tear(rng *rand.Rand) {
	for _, i := range lists.SortedKeys(n.dirty) {
		written := n.pages[i] // nil if the page was truncated, which writes no sector
		if rng.IntN(2) == 0 || written == nil {
			continue
		}
		var torn page
		if old := n.synced[i]; old != nil {
			torn = *old
		}
		for at := 0; at < pageBytes; at += sectorBytes {
			if rng.IntN(4) > 0 {
				copy(torn[at:at+sectorBytes], written[at:])
			}
		}
		n.synced[i] = &torn
		n.syncedSize = max(n.syncedSize, min(n.size, (i+1)*pageBytes))
	}
	if n.size < n.syncedSize && rng.IntN(2) == 0 {
		n.syncedSize = n.size // the truncation survives
		for i := range n.synced {
			if i*pageBytes >= n.size {
				delete(n.synced, i)
			}
		}
	}
}

// collect deletes unreferenced inodes.
func (f *FS) collect() {
	named := map[uint64]bool{rootID: true}
	for _, n := range f.inodes {
		for _, entries := range []map[string]uint64{n.entries, n.syncedEntries} {
			for _, id := range entries {
				named[id] = true
			}
		}
	}
	for i := range f.journal {
		named[f.journal[i].id] = true
	}
	for id, n := range f.inodes {
		if !named[id] && n.lookups == 0 {
			delete(f.inodes, id)
		}
	}
}
