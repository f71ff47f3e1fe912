package store_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

func openBadger(t *testing.T, dir string) *store.Badger {
	t.Helper()
	s, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func TestBadger(t *testing.T) {
	storetest.Run(t, func(t *testing.T) store.Store { return openBadger(t, t.TempDir()) })
}

func TestBadgerKeepsUpdatesAcrossReopen(t *testing.T) {
	dir := t.TempDir()
	s, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	put := func(tx store.Tx) error { return tx.Set([]byte("k"), []byte("v")) }
	if err := errors.Join(s.Update(put), s.Close()); err != nil {
		t.Fatal(err)
	}
	if err := s.Update(put); !errors.Is(err, store.ErrClosed) {
		t.Errorf("update of a closed store: %v", err)
	}
	s = openBadger(t, dir)
	err = s.View(func(tx store.Tx) error {
		v, ok, err := tx.Get([]byte("k"))
		if string(v) != "v" || !ok {
			t.Errorf("got %q, %v", v, ok)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestBadgerRefusesUnknownFormat(t *testing.T) {
	for text, want := range map[string]error{"2\n": nil, "99\n": store.ErrNewer, "one\n": nil, "0": nil} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "FORMAT"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := store.Open(dir)
		if err == nil {
			t.Errorf("format %q was opened", text)
			_ = s.Close()
		}
		if want != nil && !errors.Is(err, want) {
			t.Errorf("format %q: %v, want %v", text, err, want)
		}
		if _, err := os.Stat(filepath.Join(dir, "db")); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("format %q: the database was touched", text)
		}
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "db"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Open(dir); err == nil {
		t.Error("a database without its format was opened")
	}
}

func TestBadgerDetectsMovedRow(t *testing.T) {
	s := openBadger(t, t.TempDir())
	if err := s.Update(func(tx store.Tx) error { return tx.Set([]byte("k"), []byte("v")) }); err != nil {
		t.Fatal(err)
	}
	if err := s.Damage([]byte("k"), []byte("k2")); err != nil {
		t.Fatal(err)
	}
	err := s.View(func(tx store.Tx) error {
		_, _, err := tx.Get([]byte("k2"))
		return err
	})
	if !errors.Is(err, store.ErrDamaged) {
		t.Errorf("get of a moved row: %v", err)
	}
	err = s.View(func(tx store.Tx) error {
		return tx.Scan(nil, nil, func(_, _ []byte) error { return nil })
	})
	if !errors.Is(err, store.ErrDamaged) {
		t.Errorf("scan over a moved row: %v", err)
	}
}

func TestBadgerReadsLatestWrite(t *testing.T) {
	s := openBadger(t, t.TempDir())
	var want [5]byte
	for i := range byte(60) {
		at := int(i*i) % len(want)
		err := s.Update(func(tx store.Tx) error {
			want[at] = i
			return tx.Set([]byte{'k', byte(at)}, bytes.Repeat([]byte{i}, 300<<10))
		})
		if err != nil {
			t.Fatal(err)
		}
		err = s.Update(func(tx store.Tx) error {
			for at, w := range want {
				v, ok, err := tx.Get([]byte{'k', byte(at)})
				if err != nil {
					return err
				}
				if ok && v[0] != w {
					t.Errorf("after %d writes, row %d has the value of write %d, want %d", i+1, at, v[0], w)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// The cached start of a table must be lowered when a row is inserted before it.
func TestBadgerScanFindsRowBeforeCachedStart(t *testing.T) {
	s := openBadger(t, t.TempDir())
	first := func() (found string) {
		t.Helper()
		err := s.Update(func(tx store.Tx) error {
			return tx.Scan([]byte("q"), nil, func(key, _ []byte) error { found = string(key); return store.ErrStop })
		})
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	for _, step := range []struct{ set, del, want string }{
		{"q5", "", "q5"}, {"q3", "", "q3"}, {"", "q3", "q5"}, {"", "q5", ""}, {"q4", "", "q4"}, {"q1", "q4", "q1"}, {"r", "q1", ""}, {"q", "", "q"},
	} {
		err := s.Update(func(tx store.Tx) error {
			var errs []error
			if step.del != "" {
				errs = append(errs, tx.Delete([]byte(step.del)))
			}
			if step.set != "" {
				errs = append(errs, tx.Set([]byte(step.set), nil))
			}
			return errors.Join(errs...)
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := first(); got != step.want {
			t.Errorf("after %+v the table begins with %q", step, got)
		}
	}
}

func TestBadgerCloseTimesOutWithoutDisk(t *testing.T) {
	defer store.SetCloseTimeout(100 * time.Millisecond)()
	dir := t.TempDir()
	s, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Update(func(tx store.Tx) error { return tx.Set([]byte("k"), []byte("v")) }); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); !errors.Is(err, atomicfile.ErrNotClosed) {
		t.Errorf("got %v", err)
	}
	if err := os.MkdirAll(filepath.Join(dir, "db"), 0o700); err != nil { // lets the background Close finish
		t.Fatal(err)
	}
}

// An update that is delayed by a slow disk succeeds even if Close has timed out.
func TestBadgerCloseWaitsForRunningUpdate(t *testing.T) {
	s := openBadger(t, t.TempDir())
	err := s.Update(func(store.Tx) error {
		defer store.SetCloseTimeout(50 * time.Millisecond)()
		if err := s.Close(); !errors.Is(err, atomicfile.ErrNotClosed) {
			t.Errorf("closed with %v", err)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
