package store

import (
	"hash/maphash"

	"github.com/entente-sync/entente/agent/store/valuelog"
)

// locations caches the pointers of the rows in the value log, by a 64-bit hash of their keys. Reading
// such a row then takes a quarter of the time. Only the running update may use it.
type locations map[uint64]valuelog.Pointer

// locationsMax suffices for a million records, and limits the memory to about 100 MB.
const locationsMax = 5 << 19

func (l locations) get(key []byte) (p valuelog.Pointer, ok bool) {
	p, ok = l[maphash.Bytes(hashSeed, key)]
	return p, ok
}

func (l locations) put(key []byte, p valuelog.Pointer) {
	if len(l) >= locationsMax {
		l.forget(key)
	}
	if len(l) < locationsMax {
		l[maphash.Bytes(hashSeed, key)] = p
	}
}

// forget removes the pointer of key and returns the size of its value, or 0 if there was none.
func (l locations) forget(key []byte) int {
	hash := maphash.Bytes(hashSeed, key)
	p, ok := l[hash]
	if ok {
		delete(l, hash)
	}
	return int(p.Size)
}
