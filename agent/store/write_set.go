package store

import (
	"iter"
	"slices"
	"strings"
)

// writeSet holds the uncommitted writes of an update. A nil *writeSet is empty.
type writeSet struct {
	rows   []row          // missing rows are deletions
	index  map[string]int // of each key in rows
	tables [256]writtenKeys
}

// writtenKeys lists the keys that were set in one table, which is a key's first byte. Few tables are
// scanned, so only a scan sorts them.
type writtenKeys struct {
	sorted, added []string
	changed       bool // a row was set or deleted
}

// changes reports whether the set may have a key with the prefix.
func (w *writeSet) changes(prefix []byte) bool {
	return w != nil && (len(prefix) == 0 || w.tables[prefix[0]].changed)
}

func (w *writeSet) get(key []byte) (r row, written bool) {
	if w.changes(key) {
		if i, ok := w.index[string(key)]; ok {
			return w.rows[i], true
		}
	}
	return row{}, false
}

func (w *writeSet) put(r row) {
	i, ok := w.index[string(r.key())]
	if ok && (w.rows[i].exists() || !r.exists()) {
		w.rows[i] = r
		return
	}
	key, t := string(r.key()), &w.tables[r.data[0]]
	if t.changed = true; r.exists() {
		t.added = append(t.added, key)
	}
	if ok {
		w.rows[i] = r
		return
	}
	if w.index == nil {
		w.index = map[string]int{}
	}
	w.index[key] = len(w.rows)
	w.rows = append(w.rows, r)
}

// size returns the bytes of all rows.
func (w *writeSet) size() (n int) {
	for _, r := range w.rows {
		n += len(r.data)
	}
	return n
}

// reset empties the set and keeps its memory, because growing the map is slow.
func (w *writeSet) reset() {
	const smallRows = 64 // for fewer rows, clearing a large map is slower than deleting them
	for _, r := range w.rows {
		if t := &w.tables[r.data[0]]; t.changed {
			clear(t.added)
			*t = writtenKeys{added: t.added[:0]}
		}
		if len(w.rows) < smallRows {
			delete(w.index, string(r.key()))
		}
	}
	if len(w.index) > 0 {
		clear(w.index)
	}
	clear(w.rows)
	w.rows = w.rows[:0]
}

// scan returns the rows with a prefix that were set, in order, starting at the key from.
func (w *writeSet) scan(prefix, from string) iter.Seq[row] {
	return func(yield func(row) bool) {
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
				if r := w.rows[w.index[keys[i]]]; r.exists() && !yield(r) {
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
