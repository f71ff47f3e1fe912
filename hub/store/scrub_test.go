package store

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// scrubAll runs one scrub, and calls between after each step but the last.
func scrubAll(s *Store, between func()) (rows int, err error) {
	err = s.Scrub(2000, func(n, bytes int) error {
		if rows += n; bytes >= 2000 {
			between()
		}
		return nil
	})
	return rows, err
}

// A scrub passes an intact checkpoint, even while newer ones are written.
func TestScrub(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	if rows, err := scrubAll(s, func() {}); rows != 0 || err != nil {
		t.Fatalf("empty: %d rows, %v", rows, err)
	}
	h := newHubIn(t, s)
	h.addMembership(t)
	h.fill(t, 0, 60)
	for i := range 300 {
		h.edit(t, "acme", i, strings.Repeat("x", 400))
	}
	checkpoint(t, s, h.Machine)
	steps := 0
	rows, err := scrubAll(s, func() {
		steps++
		h.fill(t, steps, 3) // overwrites rows on both sides of the scrub's position
		checkpoint(t, s, h.Machine)
	})
	if err != nil || rows < 10 || steps < 3 {
		t.Fatalf("%d rows in %d steps, %v", rows, steps, err)
	}
	if _, err := scrubAll(s, func() {}); err != nil {
		t.Fatal(err)
	}
	other := newHub(t)
	other.fill(t, 0, 60)
	old, restored := s.db.Load(), make(chan error, 1)
	_, err = scrubAll(s, sync.OnceFunc(func() {
		go func() { restored <- s.Restore(other.Export, h.Machine) }()
		for !old.isClosing() && len(restored) == 0 {
			time.Sleep(time.Millisecond)
		}
	}))
	if must(0, <-restored); !errors.Is(err, ErrClosed) {
		t.Fatalf("scrub during a restore: %v", err)
	}
}

func TestScrubFindsAFlippedBit(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHubIn(t, s)
	long := strings.Repeat("sentinel ", 2000)
	for i := range 400 {
		h.edit(t, "acme", i, long)
	}
	checkpoint(t, s, h.Machine)
	if _, err := scrubAll(s, func() {}); err != nil {
		t.Fatal(err)
	}
	flipBits(t, s.db.Load().dir, 2)
	if _, err := scrubAll(s, func() {}); !errors.Is(err, ErrDamaged) {
		t.Fatalf("scrub of corrupt tables: %v, want ErrDamaged", err)
	}
}

// flipBits flips one bit in every table, at offset size/part.
func flipBits(t *testing.T, dir string, part int64) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		info, err := file.Stat()
		if err != nil {
			t.Fatal(err)
		}
		var b [1]byte
		if _, err := file.ReadAt(b[:], info.Size()/part); err != nil {
			t.Fatal(err)
		}
		b[0] ^= 4
		_, err = file.WriteAt(b[:], info.Size()/part)
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatal(err)
		}
	}
}
