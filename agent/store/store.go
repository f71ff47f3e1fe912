// Package store is the agent's durable, ordered key-value store with transactions. [Open] returns
// the on-disk implementation and [NewMemory] an in-memory one. The subpackages define typed tables
// on top of a [Tx].
//
// It imports nothing else of agent.
package store

import (
	"errors"
)

// ErrClosed is returned by every call after Close.
var ErrClosed = errors.New("agent store is closed")

// TxBytesMax limits the keys and values that one Update writes.
const TxBytesMax = 16 << 20

// ErrTooBig is returned by an Update whose writes do not fit in one transaction. Nothing was
// written, and the caller may retry in smaller parts.
var ErrTooBig = errors.New("agent store: transaction is too large")

// Tx reads and writes within one transaction. It copies the keys and values that it receives. The
// values that it returns stay valid, but must not be modified. A Tx is not safe for concurrent use and
// is invalid after its transaction ends.
type Tx interface {
	// Get returns the value of key. ok is false if there is none.
	Get(key []byte) (value []byte, ok bool, err error)
	Set(key, value []byte) error
	Delete(key []byte) error
	// Scan calls fn for each key with the prefix in byte order, starting at from (nil for the first
	// key). It includes the transaction's own writes, and fn may write. Scan stops at fn's first
	// error and returns it, except that ErrStop becomes nil.
	Scan(prefix, from []byte, fn func(key, value []byte) error) error
}

// EarlyTx is the Tx of an update that can commit a row ahead of its other writes.
type EarlyTx interface {
	Tx
	// CommitRow puts one row on stable storage at once. It stays there even if the update fails. The update must not have
	// written that key, and no scan may be running.
	CommitRow(key, value []byte) error
}

// ErrStop is returned by a Scan callback to end the scan early.
var ErrStop = errors.New("stop scanning")

// IgnoreStop returns the result of a scan whose callback has returned err: nil for ErrStop, and otherwise err.
func IgnoreStop(err error) error {
	if errors.Is(err, ErrStop) {
		return nil
	}
	return err
}

// Store is a transactional key-value store. It is safe for concurrent use.
//
// Update runs fn in a read-write transaction; updates are serialized. If it returns nil, all of
// fn's writes are on stable storage, and if it returns an error, none are. View runs fn on a
// read-only snapshot.
type Store interface {
	Update(fn func(Tx) error) error
	View(fn func(Tx) error) error
	Close() error
}

// Read returns the result of query on a snapshot of s.
func Read[T any](s Store, query func(Tx) (T, error)) (result T, err error) {
	err = s.View(func(tx Tx) error {
		result, err = query(tx)
		return err
	})
	return result, err
}

// Collect returns a callback for a scan. It appends each item to list, and stops once that has limit items.
func Collect[T any](list *[]T, limit int) func(T) error {
	return func(item T) error {
		if *list = append(*list, item); len(*list) == limit {
			return ErrStop
		}
		return nil
	}
}

// Select returns the items that match, or nil if there are none or match fails.
func Select[T any](items []T, match func(T) (bool, error)) (selected []T, err error) {
	for _, item := range items {
		ok, err := match(item)
		if err != nil {
			return nil, err
		}
		if ok {
			selected = append(selected, item)
		}
	}
	return selected, nil
}
