package store

import (
	"context"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// Damage copies a row's pointer to another key, as a corrupt database might.
func (s *Badger) Damage(from, to []byte) error {
	if err := s.locked(context.Background(), s.checkpoint); err != nil {
		return err
	}
	return s.db.Update(func(txn *badger.Txn) error {
		item, err := txn.Get(from)
		if err != nil {
			return err
		}
		raw, err := item.ValueCopy(nil)
		if err != nil {
			return err
		}
		return txn.Set(to, raw)
	})
}

// SetCloseTimeout sets the timeout of Close until restore is called.
func SetCloseTimeout(d time.Duration) (restore func()) {
	before := closeTimeout
	closeTimeout = d
	return func() { closeTimeout = before }
}
