package state

import (
	"bytes"
	"slices"
	"strings"
	"sync"
)

// memoryStore is a Store for simulations and tests.
type memoryStore struct {
	mu     sync.RWMutex      // read-locked by each open view
	values map[string][]byte // nil for a deleted row
	keys   []string          // of values, sorted
}

func newMemoryStore() *memoryStore { return &memoryStore{values: map[string][]byte{}} }

// Write implements Store.
func (s *memoryStore) Write(rows []Row) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var added []string
	for _, row := range rows {
		key := string(row.Key)
		if _, known := s.values[key]; !known {
			added = append(added, key)
		}
		s.values[key] = bytes.Clone(row.Value)
	}
	slices.Sort(added)
	end := len(s.keys)
	s.keys = append(s.keys, added...)
	for i, key := range slices.Backward(added) { // moves each old key at most once
		at, _ := slices.BinarySearch(s.keys[:end], key)
		copy(s.keys[at+i+1:], s.keys[at:end])
		s.keys[at+i], end = key, at
	}
	return nil
}

// View implements Store.
func (s *memoryStore) View() View {
	s.mu.RLock()
	return memoryView{s}
}

type memoryView struct{ store *memoryStore }

// Get implements View.
func (v memoryView) Get(key []byte) ([]byte, error) { return v.store.values[string(key)], nil }

// Scan implements View.
func (v memoryView) Scan(prefix, from []byte, visit func(key, value []byte) error) error {
	start, _ := slices.BinarySearch(v.store.keys, max(string(prefix), string(from)))
	for _, key := range v.store.keys[start:] {
		if !strings.HasPrefix(key, string(prefix)) {
			break
		}
		if value := v.store.values[key]; value != nil {
			if err := visit([]byte(key), value); err != nil {
				return err
			}
		}
	}
	return nil
}

// Close implements View.
func (v memoryView) Close() { v.store.mu.RUnlock() }
