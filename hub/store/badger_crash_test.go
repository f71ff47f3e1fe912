package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/badgertest"
)

// A power loss can undo directory changes that were not synced. Badger's manifest then names a
// missing table, while the log that the table replaced still exists.
func TestMissingTableIsRebuiltFromLog(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHubIn(t, s)
	for i := range 60 {
		h.step(t, i)
	}
	checkpoint(t, s, h.Machine)
	want := h.Image()
	before := badgertest.CrashCopy(t, dir) // all data is still in the log
	if err := s.Close(); err != nil {
		t.Fatal(err) // Close turns the log into a table
	}
	db := stateDir(before, 1)
	manifest, err := os.ReadFile(filepath.Join(stateDir(dir, 1), "MANIFEST"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(db, "MANIFEST"), manifest, 0o600); err != nil {
		t.Fatal(err)
	}
	if tables := must(filepath.Glob(filepath.Join(db, "*.sst"))); len(tables) > 0 {
		t.Fatalf("there are tables already: %s", tables)
	}
	s = mustOpen(t, before)
	defer s.Close()
	mustEqual(t, s, want)
}

// If the table and its log are both missing, Open reports damage.
func TestLostTable(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	h := newHubIn(t, s)
	for i := range 60 {
		h.step(t, i)
	}
	checkpoint(t, s, h.Machine)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, file := range must(filepath.Glob(filepath.Join(stateDir(dir, 1), "*.sst"))) {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Open(dir, smallOptions)
	if err == nil {
		s.Close()
	}
	if !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
}

// A killed node can restart with a smaller storage.memtable_bytes.
func TestSmallerTablesAfterACrash(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, Options{MemTableBytes: 8 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	const rows, bytes = 96, 64 << 10 // 6 MiB
	batch := s.db.Load().badger.NewWriteBatchAt(1)
	for i := range rows {
		if err := batch.Set(fmt.Appendf(nil, "row %d", i), make([]byte, bytes)); err != nil {
			t.Fatal(err)
		}
	}
	if err := batch.Flush(); err != nil {
		t.Fatal(err)
	}
	again, err := openDatabase(badgertest.CrashCopy(t, dir), 1, Options{MemTableBytes: 2 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer again.close()
	txn := again.badger.NewTransactionAt(1, false)
	defer txn.Discard()
	if item, err := txn.Get(fmt.Appendf(nil, "row %d", rows-1)); err != nil || item.ValueSize() != bytes {
		t.Errorf("a row is gone: %v", err)
	}
}

func TestFailedCompactionStopsTheProcessAndLosesNothing(t *testing.T) {
	var want *state.Image
	prepare := func() string {
		dir := t.TempDir()
		s := mustOpen(t, dir)
		h := newHubIn(t, s)
		for i := range 60 {
			h.step(t, i)
		}
		checkpoint(t, s, h.Machine)
		want = h.Image()
		must(0, s.Close())
		return dir
	}
	dir, output, code := badgertest.RunInChild(t, prepare, func(dir string) {
		db := mustOpen(t, dir).db.Load()
		must(0, db.Write([]state.Row{{Key: []byte("dropped"), Value: []byte{1}}}))
		badgertest.BlockTables(t, db.dir, 1, 10)         // the first table is that of the memtable
		must(0, db.badger.DropPrefix([]byte("dropped"))) // flushes the memtable, and compacts level 0
	})
	if code != 1 || !strings.Contains(output, "only 0 of its 1 files") {
		t.Errorf("the process ended with code %d: %s", code, output)
	}
	mustEqual(t, mustOpen(t, dir), want)
}
