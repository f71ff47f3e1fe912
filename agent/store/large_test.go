package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

func setAll(s Store, rows map[string][]byte) error {
	return s.Update(func(tx Tx) (err error) {
		for key, value := range rows {
			err = errors.Join(err, tx.Set([]byte(key), value))
		}
		return err
	})
}

func wantRows(t *testing.T, s *Badger, want map[string][]byte) {
	t.Helper()
	got := map[string][]byte{}
	err := s.View(func(tx Tx) error {
		return tx.Scan(nil, nil, func(key, value []byte) error {
			got[string(key)] = value
			if single, _, err := tx.Get(key); err != nil || !bytes.Equal(single, value) {
				return fmt.Errorf("Get and Scan differ for %s: %w", key, err)
			}
			return nil
		})
	})
	if err != nil || !maps.EqualFunc(got, want, bytes.Equal) {
		t.Fatalf("%d rows that differ from the %d written: %v", len(got), len(want), err)
	}
	check(t, s.verifyDigest(t.Context()))
}

func countParts(s *Badger) (n int) {
	_ = s.db.View(func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: partKey(0)[:len(partsKey)+1]})
		defer it.Close()
		for it.Rewind(); it.Valid(); it.Next() {
			n++
		}
		return nil
	})
	return n
}

func TestLargeTransactions(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	rows := map[string][]byte{"one": bytes.Repeat([]byte("0123456"), 700_000), "small": {1}}
	for i := range 500 {
		rows[fmt.Sprint("many", i)] = bytes.Repeat([]byte{byte(i)}, 16<<10)
	}
	if err := setAll(s, rows); err != nil {
		t.Fatal(err)
	}
	wantRows(t, s, rows)

	// The first is refused at once, the second only after its parts are written.
	if err := setAll(s, map[string][]byte{"one": make([]byte, TxBytesMax)}); !errors.Is(err, ErrTooBig) {
		t.Fatalf("a value of TxBytesMax: %v", err)
	}
	numerous := map[string][]byte{"one": make([]byte, 2<<20)}
	for i := range 20_000 {
		numerous[fmt.Sprint(i)] = nil
	}
	if err := setAll(s, numerous); !errors.Is(err, ErrTooBig) {
		t.Fatalf("20,000 rows: %v", err)
	}
	wantRows(t, s, rows)

	rows["one"] = bytes.Repeat([]byte("abc"), 1<<20)
	if err := errors.Join(setAll(s, map[string][]byte{"one": rows["one"]}), s.Close()); err != nil {
		t.Fatal(err)
	}
	if s, err = Open(dir); err != nil {
		t.Fatal(err)
	}
	wantRows(t, s, rows)
	if err := s.Rewrite(); err != nil {
		t.Fatal(err)
	}
	wantRows(t, s, rows)

	if err := errors.Join(setAll(s, map[string][]byte{"one": {2}}), s.Update(func(tx Tx) error {
		return tx.Scan([]byte("many"), nil, func(key, _ []byte) error { return tx.Delete(key) })
	})); err != nil {
		t.Fatal(err)
	}
	wantRows(t, s, map[string][]byte{"one": {2}, "small": {1}})
	if n := countParts(s); n > 0 {
		t.Errorf("%d parts outlive their rows", n)
	}
}
