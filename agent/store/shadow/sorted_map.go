package shadow

import (
	"iter"
	"slices"
)

// SortedMap is a map whose entries are kept in one slice. The zero value is empty. Like a slice, a SortedMap must not
// be changed while a copy of it is in use; see [SortedMap.Clone].
type SortedMap[K ~string, V any] struct{ entries []entry[K, V] }

type entry[K ~string, V any] struct {
	key   K
	value V
}

// Len returns the number of entries.
func (m SortedMap[K, V]) Len() int { return len(m.entries) }

// index returns the index of key, or -1.
func (m SortedMap[K, V]) index(key K) int {
	const linearMax = 16 // up to here, testing for equality beats a binary search
	if len(m.entries) > linearMax {
		if i, ok := m.search(key); ok {
			return i
		}
		return -1
	}
	for i := range m.entries {
		if other := m.entries[i].key; len(other) == len(key) && (key == "" || other[0] == key[0] && other == key) {
			return i
		}
	}
	return -1
}

// search returns the index at which key is or would be, and whether it is there.
func (m SortedMap[K, V]) search(key K) (int, bool) {
	low, high := 0, len(m.entries)
	if high > 0 && m.entries[high-1].key < key {
		return high, false // keys are usually added in order
	}
	for low < high {
		if middle := (low + high) / 2; m.entries[middle].key < key {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low, low < len(m.entries) && m.entries[low].key == key
}

// Get returns the value of key, or the zero V.
func (m SortedMap[K, V]) Get(key K) (value V) {
	if i := m.index(key); i >= 0 {
		return m.entries[i].value
	}
	return value
}

// Lookup is like Get, but also reports whether m has key.
func (m SortedMap[K, V]) Lookup(key K) (value V, ok bool) {
	if i := m.index(key); i >= 0 {
		return m.entries[i].value, true
	}
	return value, false
}

// Has reports whether m has key.
func (m SortedMap[K, V]) Has(key K) bool { return m.index(key) >= 0 }

// Set adds or replaces the value of key.
func (m *SortedMap[K, V]) Set(key K, value V) { *m.Edit(key) = value }

// Edit returns the address of the value of key, which it adds if necessary. That is valid until a key is added or removed.
func (m *SortedMap[K, V]) Edit(key K) *V {
	i, ok := m.search(key)
	if !ok {
		m.entries = slices.Insert(m.entries, i, entry[K, V]{key: key})
	}
	return &m.entries[i].value
}

// Delete removes key, if m has it.
func (m *SortedMap[K, V]) Delete(key K) {
	if i := m.index(key); i >= 0 {
		m.entries = slices.Delete(m.entries, i, i+1)
	}
}

// DeleteFunc removes the entries for which del returns true.
func (m *SortedMap[K, V]) DeleteFunc(del func(K, V) bool) {
	m.entries = slices.DeleteFunc(m.entries, func(e entry[K, V]) bool { return del(e.key, e.value) })
}

// Grow makes room for n more entries.
func (m *SortedMap[K, V]) Grow(n int) { m.entries = slices.Grow(m.entries, n) }

// Clone returns a copy that can be changed independently.
func (m SortedMap[K, V]) Clone() SortedMap[K, V] { return SortedMap[K, V]{slices.Clone(m.entries)} }

// Keys returns a new slice with the keys in ascending order.
func (m SortedMap[K, V]) Keys() []K {
	keys := make([]K, len(m.entries))
	for i := range keys {
		keys[i] = m.entries[i].key
	}
	return keys
}

// All returns the entries in ascending order of their keys. The loop may change m, and then continues
// with the next greater key.
func (m *SortedMap[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for i := 0; i < len(m.entries); i++ {
			key := m.entries[i].key
			if !yield(key, m.entries[i].value) {
				return
			}
			if i < len(m.entries) && m.entries[i].key == key {
				continue
			}
			var kept bool
			if i, kept = m.search(key); !kept {
				i--
			}
		}
	}
}
