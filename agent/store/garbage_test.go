package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/entente-sync/entente/agent/store/rowlog"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// useSmallFiles makes the stores of a test start a new file after about 200 numberedRows.
func useSmallFiles(t *testing.T) { setForTest(t, &logFileBytes, 192<<10) }

func isIdle() bool { return false }

func editFile(change func([]byte) []byte) func(path string) error {
	return func(path string) error {
		b, err := os.ReadFile(path)
		return errors.Join(err, os.WriteFile(path, change(b), 0o600))
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeRows sets the rows, and deletes those without a value.
func writeRows(s *Badger, rows map[string][]byte) error {
	return s.Update(func(tx Tx) (err error) {
		for key, value := range rows {
			if value == nil {
				err = errors.Join(err, tx.Delete([]byte(key)))
			} else {
				err = errors.Join(err, tx.Set([]byte(key), value))
			}
		}
		return err
	})
}

// numberedRows returns n rows of 1,000 equal bytes.
func numberedRows(n int, content byte) map[string][]byte {
	rows := map[string][]byte{}
	for i := range n {
		rows[fmt.Sprint("k", i)] = bytes.Repeat([]byte{content}, 1000)
	}
	return rows
}

// hasExactly returns an error unless a scan and lookups find the rows that have a value, and no others.
func hasExactly(tx Tx, rows map[string][]byte) error {
	err := tx.Scan(nil, nil, func(key, value []byte) error {
		if !bytes.Equal(value, rows[string(key)]) {
			return fmt.Errorf("the scan has a wrong value for %s", key)
		}
		return nil
	})
	for key, want := range rows {
		if got, ok, err := tx.Get([]byte(key)); err != nil || ok != (want != nil) || !bytes.Equal(got, want) {
			return errors.Join(err, fmt.Errorf("%s has %d bytes, want %d", key, len(got), len(want)))
		}
	}
	return err
}

func logFiles(t *testing.T, dir string) (paths []string, size int64) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.rows"))
	check(t, err)
	for _, path := range paths {
		info, err := os.Stat(path)
		check(t, err)
		size += info.Size()
	}
	return paths, size
}

// Updates run while the collector moves their rows.
func TestCollectionKeepsRowsAndFreesSpace(t *testing.T) {
	useSmallFiles(t)
	dir, rng, model := t.TempDir(), rand.New(rand.NewPCG(3, 4)), map[string][]byte{}
	s := openStore(t, dir)
	for round := range 12 {
		s.stopCollector()
		var collecting sync.WaitGroup
		collecting.Go(func() {
			if err := s.collect(t.Context(), isIdle); err != nil {
				t.Error(err)
			}
		})
		for range 20 {
			rows := map[string][]byte{}
			for range 1 + 200*rng.IntN(2) {
				key := fmt.Sprint("k", rng.IntN(2000))
				if rows[key] = nil; rng.IntN(4) > 0 {
					rows[key] = bytes.Repeat([]byte{byte(rng.Uint32())}, 1+rng.IntN(2000))
				}
			}
			check(t, writeRows(s, rows))
			maps.Copy(model, rows)
		}
		collecting.Wait()
		if round%4 == 3 {
			check(t, s.Close())
			s = openStore(t, dir)
		}
		check(t, errors.Join(s.View(func(tx Tx) error { return hasExactly(tx, model) }), s.Update(func(tx Tx) error { return hasExactly(tx, model) })))
	}
	check(t, s.collect(t.Context(), isIdle))
	live := int64(0)
	for _, value := range model {
		live += int64(len(value)) + 16
	}
	if _, size := logFiles(t, s.dir); (size-logFileBytes)*livePercentIdle > live*100 {
		t.Errorf("the files have %d bytes, of which %d are live", size, live)
	}
}

func TestMoveKeepsANewerWrite(t *testing.T) {
	s, rows := openStore(t, t.TempDir()), numberedRows(100, 1)
	check(t, writeRows(s, rows))
	var read []movedRow
	_, err := s.log.Walk(1, func(r rowlog.Row, at rowlog.Pointer) error {
		read = append(read, movedRow{rowlog.Row{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)}, at})
		return nil
	})
	newer := map[string][]byte{"k0": nil, "k1": {2}}
	check(t, errors.Join(err, writeRows(s, newer), s.locked(t.Context(), func() error { return s.commitMoves(read) })))
	maps.Copy(rows, newer)
	check(t, s.View(func(tx Tx) error { return hasExactly(tx, rows) }))
}

func TestViewReadsCollectedFiles(t *testing.T) {
	useSmallFiles(t)
	s, old := openStore(t, t.TempDir()), numberedRows(300, 1)
	check(t, writeRows(s, old))
	collected := make(chan error, 1)
	check(t, s.View(func(tx Tx) error {
		views := s.views
		check(t, writeRows(s, numberedRows(300, 2)))
		go func() { collected <- s.collect(t.Context(), isIdle) }()
		for waiting := false; !waiting; { // until the collector is about to remove the first file
			s.viewMu.RLock()
			waiting = s.views != views
			s.viewMu.RUnlock()
		}
		return hasExactly(tx, old)
	}))
	check(t, <-collected)
	if paths, _ := logFiles(t, s.dir); len(paths) != 1 {
		t.Errorf("left: %v", paths)
	}
}

func TestCollectionOnAFullDiskOnlyRemovesFiles(t *testing.T) {
	useSmallFiles(t)
	free := int64(1 << 30)
	s, err := OpenWithSpace(t.TempDir(), func(string) (int64, int64, error) { return free, 1 << 30, nil })
	check(t, err)
	s.stopCollector()
	rows := numberedRows(300, 1)
	check(t, errors.Join(writeRows(s, rows), writeRows(s, numberedRows(300, 2))))
	maps.Copy(rows, numberedRows(300, 2))
	maps.Copy(rows, numberedRows(200, 3))
	check(t, writeRows(s, numberedRows(200, 3)))
	check(t, s.locked(t.Context(), s.checkpoint))
	free = 1 << 20
	if err := s.collect(t.Context(), isIdle); !errors.Is(err, ErrDiskFull) {
		t.Errorf("got %v", err)
	}
	if paths, _ := logFiles(t, s.dir); len(paths) != 2 {
		t.Errorf("left: %v", paths)
	}
	free = 1 << 30
	check(t, errors.Join(s.Update(func(tx Tx) error { return hasExactly(tx, rows) }), s.Close()))
}

func TestOpenVerifiesTheRowLog(t *testing.T) {
	for name, c := range map[string]struct {
		change func(path string) error
		want   error
	}{
		"missing":       {os.Remove, ErrDamaged},
		"truncated":     {editFile(func(b []byte) []byte { return b[:len(b)-1] }), ErrDamaged},
		"flipped bit":   {editFile(func(b []byte) []byte { b[len(b)/2] ^= 1; return b }), ErrDamaged},
		"zeroed":        {editFile(func(b []byte) []byte { return make([]byte, len(b)) }), ErrDamaged},
		"wrong length":  {editFile(func(b []byte) []byte { b[4] = 0xff; return b }), ErrDamaged},
		"torn last one": {editFile(func(b []byte) []byte { return append(b, b[:100]...) }), nil},
	} {
		t.Run(name, func(t *testing.T) {
			dir, rows := t.TempDir(), numberedRows(100, 1)
			s := openStore(t, dir)
			check(t, writeRows(s, rows))
			paths, _ := logFiles(t, s.dir)
			check(t, errors.Join(s.Close(), c.change(paths[0])))
			s, err := Open(dir)
			if !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			if err == nil {
				maps.Copy(rows, numberedRows(80, 2))
				check(t, errors.Join(writeRows(s, numberedRows(80, 2)), s.Close()))
				check(t, openStore(t, dir).View(func(tx Tx) error { return hasExactly(tx, rows) }))
			}
		})
	}
}

func TestRewriteLeavesNoOverwrittenValue(t *testing.T) {
	s, rows := openStore(t, t.TempDir()), numberedRows(2000, 2)
	check(t, errors.Join(writeRows(s, numberedRows(2000, 1)), writeRows(s, rows), s.Rewrite()))
	check(t, s.Update(func(tx Tx) error { return hasExactly(tx, rows) }))
	paths, _ := logFiles(t, s.dir)
	for _, path := range paths {
		if b, err := os.ReadFile(path); err != nil || bytes.Contains(b, bytes.Repeat([]byte{1}, 1000)) {
			t.Errorf("%s has an old value; error %v", path, err)
		}
	}
}

func TestRefusedCommitLeavesNoPointer(t *testing.T) {
	s, rows := openStore(t, t.TempDir()), numberedRows(100, 1)
	check(t, writeRows(s, rows))
	refused := numberedRows(100, 2)
	refused["k1"] = make([]byte, commitBytesMax)
	err := s.Update(func(tx Tx) error {
		for key, value := range refused {
			_ = tx.Set([]byte(key), value)
		}
		return nil
	})
	if !errors.Is(err, ErrTooBig) {
		t.Errorf("got %v", err)
	}
	check(t, s.Update(func(tx Tx) error { return hasExactly(tx, rows) }))
}

// On Windows, a file cannot be removed while a virus scanner or a backup program has it open.
func TestCollectionRetriesAFailedRemoval(t *testing.T) {
	useSmallFiles(t)
	s := openStore(t, t.TempDir())
	s.stopCollector()
	check(t, errors.Join(writeRows(s, numberedRows(300, 1)), writeRows(s, numberedRows(300, 2))))
	paths, _ := logFiles(t, s.dir)
	check(t, errors.Join(os.Remove(paths[0]), os.MkdirAll(filepath.Join(paths[0], "obstacle"), 0o700)))
	check(t, s.collect(t.Context(), isIdle))
	check(t, os.Remove(filepath.Join(paths[0], "obstacle")))
	err := s.collect(t.Context(), isIdle)
	if left, _ := logFiles(t, s.dir); err != nil || len(left) != 1 {
		t.Errorf("left: %v, error: %v", left, err)
	}
}

func TestFailedStoreKeepsItsFiles(t *testing.T) {
	useSmallFiles(t)
	s := openStore(t, t.TempDir())
	s.stopCollector()
	check(t, errors.Join(writeRows(s, numberedRows(300, 1)), writeRows(s, numberedRows(300, 2))))
	s.failed = errors.New("the directory was not synced")
	err := s.removeFiles(t.Context(), []uint32{1})
	if left, _ := logFiles(t, s.dir); !errors.Is(err, s.failed) || len(left) != 2 {
		t.Errorf("left: %v, error: %v", left, err)
	}
}

func TestChooseFile(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		size, live, free int64 // of file 2; file 1 is full and live
		busy             bool
		want             uint32
	}{
		"idle and clean":              {32 * mib, 30 * mib, 1 << 30, false, 0},
		"idle after a bulk change":    {32 * mib, 16 * mib, 1 << 30, false, 2},
		"idle, with a tiny file":      {1000, 1000, 1 << 30, false, 2},
		"busy":                        {32 * mib, 16 * mib, 1 << 30, true, 0},
		"busy, with an obsolete file": {32 * mib, mib, 1 << 30, true, 0},
		"busy, with much garbage":     {600 * mib, mib, 1 << 30, true, 2},
		"busy, with little free disk": {32 * mib, 16 * mib, 10 * mib, true, 2},
	} {
		if got := chooseFile(map[uint32]int64{1: 32 * mib, 2: c.size}, map[uint32]int64{1: 32 * mib, 2: c.live}, c.busy, c.free); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

// The rows after a damaged frame cannot be moved, so their file must stay.
func TestCollectionKeepsADamagedFile(t *testing.T) {
	useSmallFiles(t)
	s := openStore(t, t.TempDir())
	s.stopCollector()
	check(t, errors.Join(writeRows(s, numberedRows(150, 1)), writeRows(s, numberedRows(100, 2)), writeRows(s, numberedRows(50, 3))))
	paths, _ := logFiles(t, s.dir)
	f, err := os.OpenFile(paths[0], os.O_WRONLY, 0)
	check(t, err)
	_, err = f.WriteAt([]byte("damage"), 500)
	check(t, errors.Join(err, f.Close()))
	err = s.collect(t.Context(), isIdle)
	if left, _ := logFiles(t, s.dir); !errors.Is(err, ErrDamaged) || left[0] != paths[0] {
		t.Errorf("left: %v, error: %v", left, err)
	}
}

// Reading the mapping of a truncated file causes a fault.
func TestReadOfATruncatedFileFails(t *testing.T) {
	s, rows := openStore(t, t.TempDir()), numberedRows(100, 1)
	check(t, writeRows(s, rows))
	paths, _ := logFiles(t, s.dir)
	check(t, os.Truncate(paths[0], 0))
	if err := s.View(func(tx Tx) error { return hasExactly(tx, rows) }); !errors.Is(err, ErrDamaged) {
		t.Errorf("view: %v", err)
	}
	if err := writeRows(s, rows); !errors.Is(err, ErrDamaged) {
		t.Errorf("update: %v", err)
	}
}

// Commits stop while the disk still has the space that Badger needs, and the collector's moves with them.
func TestBusyStoreDoesNotFillTheDiskWithGarbage(t *testing.T) {
	setForTest(t, &logFileBytes, 256<<10)
	dir, capacity := t.TempDir(), int64(1<<40)
	s, err := OpenWithSpace(dir, func(string) (free, total int64, err error) {
		_, used := logFiles(t, filepath.Join(dir, "db"))
		return capacity - used, 1 << 41, nil
	})
	check(t, err)
	s.stopCollector()
	check(t, writeRows(s, numberedRows(1, 0)))
	capacity = badgerdir.NeededBytes(s.dir) + 6<<20
	for i := range 130 {
		check(t, writeRows(s, map[string][]byte{fmt.Sprint("live", i): make([]byte, 13<<10), "hot": bytes.Repeat([]byte{byte(i)}, 51<<10)}))
		check(t, s.collect(t.Context(), func() bool { return true }))
	}
	capacity = 1 << 40
	check(t, s.Close())
}

func TestRefusedCloseKeepsTheCollector(t *testing.T) {
	checks := int64(1 << 30) // until the disk is full
	s, err := OpenWithSpace(t.TempDir(), func(string) (int64, int64, error) { checks--; return max(checks, 0) << 30, 1 << 62, nil })
	check(t, err)
	s.stopCollector()
	stopped := false
	s.stopCollector = func() { stopped = true }
	check(t, writeRows(s, numberedRows(1, 0)))
	checks = 2
	if err := s.Close(); !errors.Is(err, ErrDiskFull) || stopped {
		t.Errorf("stopped: %v, error: %v", stopped, err)
	}
	checks = 1 << 30
	check(t, s.Close())
}
