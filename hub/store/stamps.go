package store

import (
	"math"

	"github.com/dgraph-io/badger/v4"
)

// Pin implements state.Source: versions at that index stay until release.
func (s *Store) Pin(index uint64) (release func()) {
	s.holding.Lock()
	defer s.holding.Unlock()
	s.held[index]++
	return func() {
		s.holding.Lock()
		defer s.holding.Unlock()
		if s.held[index]--; s.held[index] == 0 {
			delete(s.held, index)
		}
	}
}

// stamp notes the timestamp of the newest checkpoint, and returns the oldest one
// that can still be asked for. The checkpoint before stays readable: a Machine
// learns of the newest a moment later.
func (s *Store) stamp(index, ts, before uint64) uint64 {
	s.holding.Lock()
	defer s.holding.Unlock()
	s.stamps[index] = ts
	oldest := ts
	for i, at := range s.stamps {
		if i != index && i != before && s.held[i] == 0 {
			delete(s.stamps, i)
			continue
		}
		oldest = min(oldest, at)
	}
	return oldest
}

// forget drops what is known of checkpoints: they were another database's.
func (s *Store) forget() {
	s.holding.Lock()
	defer s.holding.Unlock()
	clear(s.stamps)
}

func (s *Store) stampOf(index uint64) (ts uint64, ok bool) {
	s.holding.Lock()
	defer s.holding.Unlock()
	ts, ok = s.stamps[index]
	return ts, ok
}

// scanRows calls visit with every row of the checkpoint at ts whose key begins
// with prefix, in order. Key and row are valid until visit returns.
func scanRows(db *badger.DB, ts uint64, prefix []byte, visit func(key, row []byte) error) error {
	return scanItems(db, ts, prefix, func(item *badger.Item, row []byte) error { return visit(item.Key(), row) })
}

func scanItems(db *badger.DB, ts uint64, prefix []byte, visit func(item *badger.Item, row []byte) error) (err error) {
	defer rescue(&err)
	txn := db.NewTransactionAt(ts, false)
	defer txn.Discard()
	options := badger.DefaultIteratorOptions
	options.Prefix = prefix
	options.PrefetchValues = false // they stand beside their keys
	it := txn.NewIterator(options)
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		item := it.Item()
		err := item.Value(func(row []byte) error { return visit(item, row) })
		if err != nil {
			return err
		}
	}
	return nil
}

// newestIndex reads at whatever there is.
const newestIndex = math.MaxUint64
