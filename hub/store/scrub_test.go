package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// scrubAll runs one scrub, and calls between after each step but the last.
func scrubAll(s *Store, between func()) (rows int, err error) {
	c, err := s.BeginScrub()
	if err != nil {
		return 0, err
	}
	defer c.End()
	for {
		n, _, done, err := c.Step(2000)
		rows += n
		if err != nil || done {
			return rows, err
		}
		between()
	}
}

// A scrub passes an intact checkpoint, even while newer ones are written.
func TestScrub(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	if rows, err := scrubAll(s, func() {}); rows != 0 || err != nil {
		t.Fatalf("empty: %d rows, %v", rows, err)
	}
	h := newHub(t)
	h.addMembership(t)
	h.fill(t, 0, 60)
	for i := range 300 { // several pages
		h.edit(t, "acme", i, strings.Repeat("x", 400))
	}
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	steps := 0
	rows, err := scrubAll(s, func() {
		steps++
		h.fill(t, steps, 3) // overwrites rows on both sides of the scrub's position
		if err := s.Checkpoint(h.TakeChanges()); err != nil {
			t.Fatal(err)
		}
	})
	if err != nil || rows < 10 || steps < 3 {
		t.Fatalf("%d rows in %d steps, %v", rows, steps, err)
	}
	if _, err := scrubAll(s, func() {}); err != nil {
		t.Fatal(err)
	}
	other := newHub(t)
	other.fill(t, 0, 60)
	_, err = scrubAll(s, func() {
		if err := s.Restore(other.Image()); err != nil {
			t.Fatal(err)
		}
	})
	if !errors.Is(err, errReplaced) {
		t.Fatalf("scrub during a restore: %v", err)
	}
}

func TestScrubFindsMissingRows(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	h := newHub(t)
	h.fill(t, 0, 30)
	c := h.TakeChanges()
	if err := s.Checkpoint(c); err != nil {
		t.Fatal(err)
	}
	deleteRow(t, s, pageKey(c.Pages[0].PageKey))
	if _, err := scrubAll(s, func() {}); !errors.Is(err, ErrDamaged) {
		t.Fatalf("scrub with a missing page = %v, want ErrDamaged", err)
	}
}

func TestScrubReportsNewerPact(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	c := newHub(t).TakeChanges()
	c.Pacts[0].Document = bytes.Clone(c.Pacts[0].Document)
	c.Pacts[0].Document[0] = 255 // the format version
	if err := s.Checkpoint(c); err != nil {
		t.Fatal(err)
	}
	if _, err := scrubAll(s, func() {}); !errors.Is(err, ErrNewer) || errors.Is(err, ErrDamaged) {
		t.Fatalf("got %v, want ErrNewer", err)
	}
}

func TestScrubFindsAFlippedBit(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHub(t)
	long := strings.Repeat("sentinel ", 2000)
	for i := range 400 {
		h.edit(t, "acme", i, long)
	}
	if err := s.Checkpoint(h.TakeChanges()); err != nil {
		t.Fatal(err)
	}
	if _, err := scrubAll(s, func() {}); err != nil {
		t.Fatal(err)
	}
	flipBits(t, stateDir(dir, s.generation), 2)
	if _, err := scrubAll(s, func() {}); !errors.Is(err, ErrDamaged) {
		t.Fatalf("scrub of corrupt pages: %v, want ErrDamaged", err)
	}
}

// flipBits flips one bit in every page file, at offset size/part.
func flipBits(t *testing.T, dir string, part int64) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "pages-*"))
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
