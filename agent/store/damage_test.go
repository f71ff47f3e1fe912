package store_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/badgertest"
)

func TestOpenReportsCorruptFilesAsDamaged(t *testing.T) {
	for _, file := range []string{"KEYREGISTRY", "00001.mem", "000001.vlog"} {
		t.Run(file, func(t *testing.T) {
			dir := t.TempDir()
			if err := openBadger(t, dir).Close(); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "db", file), bytes.Repeat([]byte("garbage!"), 100), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := store.Open(dir); !errors.Is(err, store.ErrDamaged) {
				t.Errorf("got %v", err)
			}
		})
	}
}

const (
	largeStoreRows = 2400
	damagedRow     = 2000
)

// largeKey returns the key of a row of largeStore. Badger stores its second half as it is.
func largeKey(n int) []byte { return fmt.Appendf(nil, "r%04d-key of row %04d", n, n) }

// largeStore returns the directory of a closed store with a dozen data files, which Open does not verify.
func largeStore(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	s := openBadger(t, dir)
	for first := 0; first < largeStoreRows; first += 80 {
		err := s.Update(func(tx store.Tx) (err error) {
			for n := first; n < first+80 && err == nil; n++ {
				err = tx.Set(largeKey(n), make([]byte, 10_000))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	badgertest.Compact(t, filepath.Join(dir, "db"))
	return dir
}

// A flipped bit in a key hides the row, so the row's own checksum cannot reveal the damage.
func TestDamageThatOpenHasNotReadIsFoundBeforeUse(t *testing.T) {
	t.Parallel()
	damaged := largeStore(t)
	badgertest.FlipBit(t, filepath.Join(damaged, "db"), fmt.Sprintf("key of row %04d", damagedRow))
	get := func(s *store.Badger, n int) error {
		return s.View(func(tx store.Tx) error {
			_, _, err := tx.Get(largeKey(n))
			return err
		})
	}
	for name, use := range map[string]func(t *testing.T, s *store.Badger, dir string) error{
		"get":    func(_ *testing.T, s *store.Badger, _ string) error { return get(s, damagedRow) },
		"verify": func(t *testing.T, s *store.Badger, _ string) error { return s.Verify(t.Context()) },
		"scan": func(t *testing.T, s *store.Badger, _ string) error {
			return s.View(func(tx store.Tx) error {
				return tx.Scan([]byte("r"), nil, func(key, _ []byte) error {
					if bytes.Compare(key, largeKey(damagedRow-1)) >= 0 {
						t.Fatalf("the scan returned %q from a damaged file", key)
					}
					return nil
				})
			})
		},
		"compaction": func(t *testing.T, s *store.Badger, _ string) error {
			if err := s.Update(func(tx store.Tx) error { return tx.Set([]byte("a"), nil) }); err != nil {
				t.Fatal(err)
			}
			if err := s.Compact(); err != nil {
				t.Fatal(err)
			}
			return get(s, 0)
		},
		"crash": func(t *testing.T, s *store.Badger, dir string) error {
			if _, err := store.Open(badgertest.CrashCopy(t, dir)); !errors.Is(err, store.ErrDamaged) {
				t.Errorf("Open after a crash with unverified files: %v, want ErrDamaged", err)
			}
			return s.Verify(t.Context())
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := badgertest.CrashCopy(t, damaged)
			if err := openBadger(t, dir).Close(); err != nil { // an orderly stop postpones the check again
				t.Fatal(err)
			}
			s := openBadger(t, dir)
			if err := get(s, 0); err != nil {
				t.Fatal(err)
			}
			if err := use(t, s, dir); !errors.Is(err, store.ErrDamaged) || !s.HasDamagedFile() {
				t.Fatalf("got %v, want ErrDamaged", err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if _, err := store.Open(dir); !errors.Is(err, store.ErrDamaged) {
				t.Errorf("the next Open: %v, want ErrDamaged", err)
			}
		})
	}
}

func TestFailedCompactionStopsTheProcessAndLosesNothing(t *testing.T) {
	t.Parallel()
	prepare := func() string {
		dir := t.TempDir()
		s := openBadger(t, dir)
		err := s.Update(func(tx store.Tx) error { return tx.Set([]byte("a"), nil) })
		if err := errors.Join(err, putRow(s), s.Close()); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	dir, output, code := badgertest.RunInChild(t, prepare, func(dir string) {
		s := openBadger(t, dir)
		badgertest.BlockTables(t, filepath.Join(dir, "db"), 0, 10)
		if err := s.Compact(); err != nil {
			t.Fatal(err)
		}
	})
	if code != 1 || !strings.Contains(output, "only 0 of its 1 files") {
		t.Errorf("the process ended with code %d: %s", code, output)
	}
	s := openBadger(t, dir)
	wantOnlyRow(t, s, dir)
	if err := s.Verify(t.Context()); err != nil {
		t.Error(err)
	}
}
