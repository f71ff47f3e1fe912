package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

// lose removes a key behind the store's back.
func lose(s *Badger, key []byte) error {
	return s.db.Update(func(txn *badger.Txn) error { return txn.Delete(key) })
}

func reopen(t *testing.T, s *Badger) *Badger {
	t.Helper()
	check(t, s.Close())
	return openStore(t, filepath.Dir(s.dir))
}

// rewriteLater returns a function that stores a key's present value again, as if its later versions were lost.
func rewriteLater(t *testing.T, s *Badger, key string) func() error {
	t.Helper()
	txn := s.db.NewTransaction(false)
	defer txn.Discard()
	item, err := txn.Get([]byte(key))
	check(t, err)
	raw, err := item.ValueCopy(nil)
	check(t, err)
	return func() error { return s.db.Update(func(txn *badger.Txn) error { return txn.Set([]byte(key), raw) }) }
}

func TestVerifyNoticesALoss(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, *Badger) error{
		"a row":      func(_ *testing.T, s *Badger) error { return lose(s, []byte("a")) },
		"a part":     func(_ *testing.T, s *Badger) error { return lose(s, partKey(1)) },
		"the digest": func(_ *testing.T, s *Badger) error { return lose(s, []byte(digestKey)) },
		"a row that is written again": func(_ *testing.T, s *Badger) error {
			return errors.Join(lose(s, []byte("a")), setAll(s, map[string][]byte{"a": {9}}))
		},
		"a row's newest version": func(t *testing.T, s *Badger) error {
			revert := rewriteLater(t, s, "a")
			return errors.Join(setAll(s, map[string][]byte{"a": {9}}), revert())
		},
		"a deletion": func(t *testing.T, s *Badger) error {
			revert := rewriteLater(t, s, "a")
			return errors.Join(s.Update(func(tx Tx) error { return tx.Delete([]byte("a")) }), revert())
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, t.TempDir())
			check(t, setAll(s, map[string][]byte{"a": {1}, "b": {2}, "large": make([]byte, 2*valueBytesMax)}))
			check(t, damage(t, s))
			s = reopen(t, s)
			if err := s.Verify(t.Context()); !errors.Is(err, ErrDamaged) || !s.HasDamagedFile() {
				t.Fatalf("Verify: %v, want ErrDamaged", err)
			}
			if err := setAll(s, map[string][]byte{"c": {3}}); !errors.Is(err, ErrDamaged) {
				t.Errorf("the next Update: %v, want ErrDamaged", err)
			}
			check(t, s.Close())
			if _, err := Open(filepath.Dir(s.dir)); !errors.Is(err, ErrDamaged) {
				t.Errorf("the next Open: %v, want ErrDamaged", err)
			}
		})
	}
}

// The copy gets a digest of its own, which would match.
func TestRewriteDoesNotHideALoss(t *testing.T) {
	s := openStore(t, t.TempDir())
	check(t, errors.Join(setAll(s, map[string][]byte{"a": {1}, "b": {2}}), s.Verify(t.Context()), lose(s, []byte("a"))))
	if err := s.Rewrite(); !errors.Is(err, ErrDamaged) || !s.HasDamagedFile() {
		t.Errorf("got %v, want ErrDamaged", err)
	}
}

func TestDigestFollowsARowThatIsReadAndCommittedEarly(t *testing.T) {
	s, key := openStore(t, t.TempDir()), []byte("k")
	check(t, s.Update(func(tx Tx) error {
		_, _, err := tx.Get(key)
		return errors.Join(err, tx.(EarlyTx).CommitRow(key, []byte{1}), tx.Set(key, []byte{2}))
	}))
	check(t, s.Verify(t.Context()))
}

func TestAddDigest(t *testing.T) {
	s := openStore(t, t.TempDir())
	check(t, lose(s, []byte(digestKey)))
	s = reopen(t, s)
	for batch := range 3 {
		rows := map[string][]byte{"large": bytes.Repeat([]byte{byte(batch)}, valueBytesMax)}
		for i := range digestChunkRows / 2 {
			rows[fmt.Sprint(batch, "-", i)] = []byte{1}
		}
		check(t, setAll(s, rows))
	}
	const total = 3*digestChunkRows/2 + 1

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var killed string
	err := s.AddDigest(ctx, func(int64) {
		killed = crashCopy(t, s)
		cancel()
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want the context's error", err)
	}

	s = openStore(t, killed)
	var progress []int64
	for range 2 {
		check(t, s.AddDigest(t.Context(), func(rows int64) { progress = append(progress, rows) }))
	}
	if want := []int64{digestChunkRows, total, digestChunkRows, total}; !slices.Equal(progress, want) {
		t.Errorf("the progress was %v, want %v", progress, want)
	}
	check(t, setAll(s, map[string][]byte{"large": {1}, "new": {2}}))
	check(t, openStore(t, crashCopy(t, s)).Verify(t.Context()))
}

// BenchmarkVerify measures the check that precedes syncing, for a million rows of 300 bytes.
func BenchmarkVerify(b *testing.B) {
	s := openStore(b, b.TempDir())
	for batch := range 200 {
		rows := map[string][]byte{}
		for i := range 5000 {
			rows[fmt.Sprintf("%03d-%04d", batch, i)] = make([]byte, 300)
		}
		check(b, setAll(s, rows))
	}
	for b.Loop() {
		check(b, s.verifyDigest(b.Context()))
	}
}
