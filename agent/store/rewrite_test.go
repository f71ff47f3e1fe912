package store_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/agent/store"
)

func putRow(s *store.Badger) error {
	return s.Update(func(tx store.Tx) error { return tx.Set([]byte("k"), []byte("v")) })
}

// wantOnlyRow checks that the store in dir has the row of putRow, and one database.
func wantOnlyRow(t *testing.T, s *store.Badger, dir string) {
	t.Helper()
	err := s.View(func(tx store.Tx) error {
		v, _, err := tx.Get([]byte("k"))
		if string(v) != "v" {
			t.Errorf("the row is %q", v)
		}
		return err
	})
	if left, _ := filepath.Glob(filepath.Join(dir, "db-*")); err != nil || len(left) > 0 {
		t.Errorf("error %v, left over: %v", err, left)
	}
}

func TestOpenAfterInterruptedRewrite(t *testing.T) {
	// Each case has the whole database under one name, and a useless directory under another.
	for _, c := range [][2]string{{"db", "db-new"}, {"db-new", "db-old"}, {"db", "db-old"}} {
		dir := t.TempDir()
		s := openBadger(t, dir)
		err := errors.Join(putRow(s), s.Rewrite(), s.Close(), os.Mkdir(filepath.Join(dir, c[1]), 0o700))
		if c[0] != "db" {
			err = errors.Join(err, os.Rename(filepath.Join(dir, "db"), filepath.Join(dir, c[0])))
		}
		if err != nil {
			t.Fatal(err)
		}
		wantOnlyRow(t, openBadger(t, dir), dir)
	}
}

func TestRewriteOnAFullDiskChangesNothing(t *testing.T) {
	dir := t.TempDir()
	s, err := store.OpenWithSpace(dir, func(string) (free, total int64, err error) { return store.NeededBytes(dir) + 16<<20, 1 << 30, nil })
	if err != nil {
		t.Fatal(err)
	}
	if err := putRow(s); err != nil {
		t.Fatal(err)
	}
	if err := s.Rewrite(); !errors.Is(err, store.ErrDiskFull) {
		t.Errorf("got %v", err)
	}
	wantOnlyRow(t, s, dir)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
