package store

// rowCache caches the rows that recent updates read or wrote, including missing rows. Most reads
// are of such rows, and Badger would search every level for them. Only the running update may use
// the cache.
type rowCache struct {
	young, old map[string]storedRow // two generations
	bytes      int                  // size of young
}

// When the young generation is full, it replaces the old one.
const (
	cacheBytesMax = 4 << 20 // per generation
	cacheRowBytes = 64      // overhead per row
)

func (r *rowCache) get(key []byte) (value storedRow, known bool) {
	if value, known = r.young[string(key)]; known {
		return value, true
	}
	if value, known = r.old[string(key)]; known {
		r.put(string(key), value)
	}
	return value, known
}

// put caches value, which must not be modified afterward.
func (r *rowCache) put(key string, value storedRow) {
	if r.bytes += len(key) + len(value) + cacheRowBytes; r.young == nil || r.bytes > cacheBytesMax {
		r.young, r.old, r.bytes = make(map[string]storedRow, len(r.young)), r.young, 0
	}
	r.young[key] = value
}
