package store

import (
	"fmt"
	"testing"
)

// A queue that is longer than its front keeps its order, and a view of it passes no deleted row.
func TestViewSkipsDeletedRowsOfAQueue(t *testing.T) {
	const prefix, length, step = "\x01queue/", 3 * frontKeysMax, 500
	s, rows := openStore(t, t.TempDir()), map[string][]byte{"\x01other": {1}}
	key := func(i int) string { return fmt.Sprintf("%s%05d", prefix, i) }
	first := func(tx Tx) (first string) {
		check(t, tx.Scan([]byte(prefix), nil, func(k, _ []byte) error { first = string(k); return ErrStop }))
		return first
	}
	for i := range length {
		rows[key(i)] = []byte{1}
	}
	check(t, writeRows(s, rows))
	for next := step; next < length; next += step {
		check(t, s.Update(func(tx Tx) (err error) {
			for i := next - step; i < next && err == nil; i++ {
				err = tx.Delete([]byte(key(i)))
			}
			return err
		}))
		check(t, s.Update(func(tx Tx) error { first(tx); return nil }))
		check(t, s.View(func(tx Tx) error {
			if got := first(tx); got != key(next) || tx.(*badgerTx).iter != nil {
				t.Errorf("the first row is %q, want %q without a search in Badger", got, key(next))
			}
			return nil
		}))
	}
}
