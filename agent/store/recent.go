package store

// recent remembers rows that updates read or wrote lately, and that there were none:
// most of what an update reads was read or written shortly before, and the database
// looks at every level for it. It belongs to the one update that runs.
type recent struct {
	young, old map[string][]byte // nil: there is no such row
	bytes      int               // of young
}

// A half of recent is forgotten at once when the other is full.
const (
	recentBytesMax = 4 << 20 // of a half
	recentRowBytes = 64      // that a row takes besides its key and value
)

func (r *recent) get(key []byte) (value []byte, known bool) {
	if value, known = r.young[string(key)]; known {
		return value, true
	}
	if value, known = r.old[string(key)]; known {
		r.put(string(key), value)
	}
	return value, known
}

// put keeps value, which must not change any more.
func (r *recent) put(key string, value []byte) {
	if r.bytes += len(key) + len(value) + recentRowBytes; r.young == nil || r.bytes > recentBytesMax {
		r.young, r.old, r.bytes = make(map[string][]byte, len(r.young)), r.young, 0
	}
	r.young[key] = value
}
