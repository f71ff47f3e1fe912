package store

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sync"
)

// ErrReadOnly is returned by a write within View.
var ErrReadOnly = errors.New("agent store: write in a read-only transaction")

// Memory is an in-memory Store for tests and the simulator. Create one with NewMemory.
type Memory struct {
	mu     sync.RWMutex
	closed bool
	m      map[string][]byte
	keys   []string // sorted
}

// NewMemory returns an empty store.
func NewMemory() *Memory { return &Memory{m: make(map[string][]byte)} }

// Update implements Store. An error or panic in fn rolls back its writes.
func (s *Memory) Update(fn func(Tx) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	tx := &memoryTx{s: s, writable: true}
	done := false
	defer func() {
		if !done {
			for _, u := range slices.Backward(tx.undo) {
				s.put(u.key, u.value)
			}
		}
	}()
	err := fn(tx)
	done = err == nil
	return err
}

// View implements Store.
func (s *Memory) View(fn func(Tx) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return ErrClosed
	}
	return fn(&memoryTx{s: s})
}

// Close makes all later calls, except Clone, return ErrClosed.
func (s *Memory) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	s.closed = true
	return nil
}

// Clone copies the store, as a backup would.
func (s *Memory) Clone() *Memory {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return &Memory{m: maps.Clone(s.m), keys: slices.Clone(s.keys)} // values are never changed in place
}

type memoryTx struct {
	s        *Memory
	writable bool
	undo     []row // the previous values, which are nil for keys that did not exist
}

func (tx *memoryTx) Get(key []byte) ([]byte, bool, error) {
	v, ok := tx.s.m[string(key)]
	return bytes.Clone(v), ok, nil
}

func (tx *memoryTx) Set(key, value []byte) error {
	return tx.write(key, append([]byte{}, value...))
}

func (tx *memoryTx) CommitRow(key, value []byte) error {
	if !tx.writable {
		return ErrReadOnly
	}
	tx.s.put(string(key), append([]byte{}, value...))
	return nil
}

func (tx *memoryTx) Delete(key []byte) error { return tx.write(key, nil) }

func (tx *memoryTx) write(key, value []byte) error {
	if !tx.writable {
		return ErrReadOnly
	}
	k := string(key)
	tx.undo = append(tx.undo, row{k, tx.s.m[k]})
	tx.s.put(k, value)
	return nil
}

func (tx *memoryTx) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	next := max(string(prefix), string(from))
	for {
		i, _ := slices.BinarySearch(tx.s.keys, next)
		if i == len(tx.s.keys) || !bytes.HasPrefix([]byte(tx.s.keys[i]), prefix) {
			return nil
		}
		key := tx.s.keys[i]
		if err := fn([]byte(key), bytes.Clone(tx.s.m[key])); err != nil {
			return IgnoreStop(err)
		}
		next = key + "\x00"
	}
}

// put sets a key, or deletes it if value is nil.
func (s *Memory) put(key string, value []byte) {
	_, exists := s.m[key]
	switch {
	case value != nil:
		if !exists {
			i, _ := slices.BinarySearch(s.keys, key)
			s.keys = slices.Insert(s.keys, i, key)
		}
		s.m[key] = value
	case exists:
		i, _ := slices.BinarySearch(s.keys, key)
		s.keys = slices.Delete(s.keys, i, i+1)
		delete(s.m, key)
	}
}
