package store

import (
	"iter"
	"slices"
	"strings"
)

// writeSet holds the uncommitted writes of an update. A nil *writeSet is empty.
type writeSet struct {
	rows   map[string]storedRow // nil rows are deletions
	tables [256]writtenKeys     // indexed by a key's first byte
}

// writtenKeys lists the keys that were set in one table. Few tables are scanned, so only a scan sorts them.
type writtenKeys struct{ sorted, added []string }

func (w *writeSet) has(key string) (written bool) {
	if w != nil {
		_, written = w.rows[key]
	}
	return written
}

func (w *writeSet) put(key string, r storedRow) {
	if w.rows == nil {
		w.rows = map[string]storedRow{}
	}
	if t := &w.tables[key[0]]; r != nil && w.rows[key] == nil {
		t.added = append(t.added, key)
	}
	w.rows[key] = r
}

// reset empties the set. It keeps the map unless the update was small, because growing a map is as
// slow as clearing a large one.
func (w *writeSet) reset() {
	const smallRows = 64
	if len(w.rows) < smallRows {
		w.rows = nil
	}
	clear(w.rows)
	clear(w.tables[:])
}

// scan returns the rows with a prefix that were set, in order, starting at the key from.
func (w *writeSet) scan(prefix, from string) iter.Seq2[string, storedRow] {
	return func(yield func(string, storedRow) bool) {
		if w == nil {
			return
		}
		tables := w.tables[:]
		if prefix != "" {
			tables = tables[prefix[0]:][:1]
		}
		for t := range tables {
			keys := tables[t].inOrder()
			for i, _ := slices.BinarySearch(keys, from); i < len(keys) && strings.HasPrefix(keys[i], prefix); i++ {
				if r := w.rows[keys[i]]; r != nil && !yield(keys[i], r) {
					return
				}
			}
		}
	}
}

func (k *writtenKeys) inOrder() []string {
	for _, key := range k.added {
		if i, found := slices.BinarySearch(k.sorted, key); !found {
			k.sorted = slices.Insert(k.sorted, i, key)
		}
	}
	k.added = k.added[:0]
	return k.sorted
}
