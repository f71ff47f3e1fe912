package connectors

import (
	"bytes"
	"encoding/json"
	"sync"
)

// State is a small durable key-value store that belongs to one connection. It
// holds refresh tokens, webhook ids and the like. Keys are any text of up to 100
// bytes. Implementations are safe for concurrent use.
//
// State can be lost together with the agent's disk. Losing it must never lose or
// duplicate a record.
type State interface {
	// Get returns the value of key, or nil if there is none.
	Get(key string) ([]byte, error)
	// Set stores the value durably before it returns. A nil value deletes the key.
	Set(key string, value []byte) error
}

// MemoryState is a State that is not durable. The zero value is ready to use.
type MemoryState struct{ values sync.Map }

// Get implements State.
func (m *MemoryState) Get(key string) ([]byte, error) {
	v, _ := m.values.Load(key)
	b, _ := v.([]byte)
	return bytes.Clone(b), nil
}

// Set implements State.
func (m *MemoryState) Set(key string, value []byte) error {
	if value == nil {
		m.values.Delete(key)
		return nil
	}
	m.values.Store(key, bytes.Clone(value))
	return nil
}

// StoreJSON sets key to the JSON encoding of v.
func StoreJSON(s State, key string, v any) error {
	encoded, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.Set(key, encoded)
}
