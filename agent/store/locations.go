package store

import (
	"hash/maphash"
	"iter"

	"github.com/entente-sync/entente/agent/store/rowlog"
)

// locations is a hash table, with linear probing, of the pointers to all rows. It stores no keys, so a
// reader must compare the key in the log. A lookup takes a twentieth of Badger's time.
type locations struct {
	slots []location
	used  int
	// incomplete means that the table has reached slotsMax and has dropped rows since. It then works as a cache.
	incomplete bool
}

type location struct {
	hash uint32
	at   rowlog.Pointer // zero in a free slot
}

// slotsMax limits the table to 128 MiB, which suffices for two million records. Tests lower it.
var slotsMax = 1 << 23

const slotsMin = 16

var hashSeed = maphash.MakeSeed()

// keyHash returns a hash that is valid only within this process.
func keyHash(key []byte) uint32 { return uint32(maphash.Bytes(hashSeed, key)) }

func (l *locations) wrap(i uint32) uint32 { return i & uint32(len(l.slots)-1) }

// candidates returns the pointers whose keys have the hash.
func (l *locations) candidates(hash uint32) iter.Seq[rowlog.Pointer] {
	return func(yield func(rowlog.Pointer) bool) {
		for i := l.wrap(hash); l.used > 0 && !l.slots[i].at.IsZero(); i = l.wrap(i + 1) {
			if l.slots[i].hash == hash && !yield(l.slots[i].at) {
				return
			}
		}
	}
}

// replace replaces the pointer old of a key by next. Either may be zero.
func (l *locations) replace(hash uint32, old, next rowlog.Pointer) {
	for i := l.wrap(hash); !old.IsZero() && l.used > 0 && !l.slots[i].at.IsZero(); i = l.wrap(i + 1) {
		if l.slots[i].at == old {
			if l.slots[i].at = next; next.IsZero() {
				l.free(i)
			}
			return
		}
	}
	if !next.IsZero() {
		l.makeRoom(hash)
		l.insert(location{hash, next})
	}
}

func (l *locations) insert(loc location) {
	i := l.wrap(loc.hash)
	for !l.slots[i].at.IsZero() {
		i = l.wrap(i + 1)
	}
	l.slots[i] = loc
	l.used++
}

// free empties a slot, and moves later entries back so that probing still finds them.
func (l *locations) free(hole uint32) {
	for i := l.wrap(hole + 1); !l.slots[i].at.IsZero(); i = l.wrap(i + 1) {
		if l.wrap(i-l.slots[i].hash) >= l.wrap(i-hole) {
			l.slots[hole], hole = l.slots[i], i
		}
	}
	l.slots[hole] = location{}
	l.used--
}

// makeRoom keeps a fifth of the slots free. At slotsMax it drops an entry near the slot for hash.
func (l *locations) makeRoom(hash uint32) {
	switch {
	case l.used < len(l.slots)/5*4:
	case len(l.slots) < slotsMax:
		old := l.slots
		l.slots, l.used = make([]location, max(2*len(old), slotsMin)), 0
		for _, loc := range old {
			if !loc.at.IsZero() {
				l.insert(loc)
			}
		}
	default:
		i := l.wrap(hash)
		for l.slots[i].at.IsZero() {
			i = l.wrap(i + 1)
		}
		l.free(i)
		l.incomplete = true
	}
}
