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

	"github.com/entente-sync/entente/agent/store/valuelog"
)

// useSmallValueFiles makes the stores of a test start a new file after about every second bulk commit.
func useSmallValueFiles(t *testing.T) {
	before := valueFileBytes
	valueFileBytes = 3 * bulkBytesMin
	t.Cleanup(func() { valueFileBytes = before })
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

func valueFiles(t *testing.T, s *Badger) (paths []string, size int64) {
	paths, err := filepath.Glob(filepath.Join(s.dir, "*.values"))
	check(t, err)
	for _, path := range paths {
		info, err := os.Stat(path)
		check(t, err)
		size += info.Size()
	}
	return paths, size
}

// Updates run while the collector moves their rows. Some are small, so rows also move between Badger and
// the value log.
func TestCollectionKeepsRowsAndFreesSpace(t *testing.T) {
	useSmallValueFiles(t)
	dir, rng, model := t.TempDir(), rand.New(rand.NewPCG(3, 4)), map[string][]byte{}
	s := openStore(t, dir)
	for round := range 12 {
		var collecting sync.WaitGroup
		collecting.Go(func() {
			if _, err := s.collect(t.Context(), 100); err != nil {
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
		s.known.cache = rowCache{} // so that the update reads through the locations
		check(t, errors.Join(s.View(func(tx Tx) error { return hasExactly(tx, model) }), s.Update(func(tx Tx) error { return hasExactly(tx, model) })))
	}
	result, err := s.collect(t.Context(), livePercentIdle)
	check(t, err)
	if _, size := valueFiles(t, s); result.live == 0 || size*livePercentIdle > result.live*100 {
		t.Errorf("the files have %d bytes, of which %d are live", size, result.live)
	}
}

func TestMoveKeepsANewerWrite(t *testing.T) {
	s, rows := openStore(t, t.TempDir()), numberedRows(100, 1)
	check(t, writeRows(s, rows))
	var read []movedRow
	for _, key := range []string{"k0", "k1", "k2", "k3"} {
		p, _ := s.known.locations.get([]byte(key))
		r, err := readPointed(s.values, []byte(key), p)
		check(t, err)
		read = append(read, movedRow{r, p})
	}
	small, bulk := map[string][]byte{"k0": nil, "k1": {2}}, map[string][]byte{"k2": make([]byte, bulkBytesMin)}
	check(t, errors.Join(writeRows(s, small), writeRows(s, bulk)))
	check(t, s.locked(t.Context(), func() error { return s.commitMoves(read, 0) }))
	maps.Copy(rows, small)
	maps.Copy(rows, bulk)
	check(t, s.View(func(tx Tx) error { return hasExactly(tx, rows) }))
}

func TestViewReadsCollectedFiles(t *testing.T) {
	useSmallValueFiles(t)
	s, old := openStore(t, t.TempDir()), numberedRows(300, 1)
	check(t, writeRows(s, old))
	collected := make(chan error, 1)
	check(t, s.View(func(tx Tx) error {
		views := s.views
		check(t, writeRows(s, numberedRows(300, 2)))
		go func() {
			_, err := s.collect(t.Context(), livePercentBusy)
			collected <- err
		}()
		for waiting := false; !waiting; { // until the collector is about to remove the first file
			s.commitMu.RLock()
			waiting = s.views != views
			s.commitMu.RUnlock()
		}
		return hasExactly(tx, old)
	}))
	check(t, <-collected)
	if paths, _ := valueFiles(t, s); len(paths) != 1 {
		t.Errorf("left: %v", paths)
	}
}

func TestCollectionOnAFullDiskOnlyRemovesFiles(t *testing.T) {
	useSmallValueFiles(t)
	free := int64(1 << 30)
	s, err := OpenWithSpace(t.TempDir(), func(string) (int64, int64, error) { return free, 1 << 30, nil })
	check(t, err)
	s.stopCollector()
	rows := numberedRows(300, 1)
	check(t, errors.Join(writeRows(s, rows), writeRows(s, numberedRows(300, 2))))
	maps.Copy(rows, numberedRows(300, 2))
	maps.Copy(rows, numberedRows(200, 3))
	check(t, writeRows(s, numberedRows(200, 3)))
	free = 1 << 20
	if _, err := s.collect(t.Context(), livePercentIdle); !errors.Is(err, ErrDiskFull) {
		t.Errorf("got %v", err)
	}
	if paths, _ := valueFiles(t, s); len(paths) != 2 {
		t.Errorf("left: %v", paths)
	}
	free = 1 << 30
	check(t, errors.Join(s.Update(func(tx Tx) error { return hasExactly(tx, rows) }), s.Close()))
}

func TestOpenVerifiesTheValueLog(t *testing.T) {
	edit := func(change func([]byte) []byte) func(string) error {
		return func(path string) error {
			b, err := os.ReadFile(path)
			return errors.Join(err, os.WriteFile(path, change(b), 0o600))
		}
	}
	for name, c := range map[string]struct {
		change func(path string) error
		want   error
	}{
		"missing":       {os.Remove, ErrDamaged},
		"truncated":     {edit(func(b []byte) []byte { return b[:len(b)-1] }), ErrDamaged},
		"flipped bit":   {edit(func(b []byte) []byte { b[len(b)/2] ^= 1; return b }), ErrDamaged},
		"zeroed":        {edit(func(b []byte) []byte { return make([]byte, len(b)) }), ErrDamaged},
		"wrong length":  {edit(func(b []byte) []byte { b[0] = 0xff; return b }), ErrDamaged},
		"torn last one": {edit(func(b []byte) []byte { return append(b, b[:100]...) }), nil},
	} {
		t.Run(name, func(t *testing.T) {
			dir, rows := t.TempDir(), numberedRows(100, 1)
			s := openStore(t, dir)
			check(t, writeRows(s, rows))
			paths, _ := valueFiles(t, s)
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
	paths, _ := valueFiles(t, s)
	for _, path := range paths {
		if b, err := os.ReadFile(path); err != nil || bytes.Contains(b, bytes.Repeat([]byte{1}, 1000)) {
			t.Errorf("%s has an old value; error %v", path, err)
		}
	}
}

func TestRefusedCommitLeavesNoPointer(t *testing.T) {
	s, rows := openStore(t, t.TempDir()), numberedRows(100, 1)
	check(t, writeRows(s, rows))
	tooMany := numberedRows(100, 2)
	for i := range 20_000 {
		tooMany[fmt.Sprint("m", i)] = []byte{1}
	}
	for _, refused := range []map[string][]byte{tooMany, {"k1": make([]byte, commitBytesMax)}} {
		if err := writeRows(s, refused); !errors.Is(err, ErrTooBig) {
			t.Errorf("got %v", err)
		}
		check(t, s.Update(func(tx Tx) error { return hasExactly(tx, rows) }))
	}
}

// On Windows, a file cannot be removed while a virus scanner or a backup program has it open.
func TestCollectionRetriesAFailedRemoval(t *testing.T) {
	useSmallValueFiles(t)
	s := openStore(t, t.TempDir())
	s.stopCollector()
	check(t, errors.Join(writeRows(s, numberedRows(300, 1)), writeRows(s, numberedRows(300, 2))))
	paths, _ := valueFiles(t, s)
	check(t, errors.Join(s.values.Close(), os.Remove(paths[0]), os.MkdirAll(filepath.Join(paths[0], "obstacle"), 0o700)))
	var err error
	s.values, err = valuelog.Open(s.dir, valueFileBytes)
	check(t, err)
	if result, err := s.collect(t.Context(), livePercentIdle); err != nil {
		t.Fatalf("got %+v, %v", result, err)
	}
	check(t, os.Remove(filepath.Join(paths[0], "obstacle")))
	_, err = s.collect(t.Context(), livePercentIdle)
	if left, _ := valueFiles(t, s); err != nil || len(left) != 1 {
		t.Errorf("left: %v, error: %v", left, err)
	}
}

// The collector runs only after enough garbage. A backlog of large rows is deleted with few written bytes.
func TestDeletedRowsCountAsGarbage(t *testing.T) {
	s := openStore(t, t.TempDir())
	s.stopCollector()
	check(t, writeRows(s, map[string][]byte{"deleted": make([]byte, 1<<20), "shrunk": make([]byte, 1<<20)}))
	s.written.Store(0)
	check(t, writeRows(s, map[string][]byte{"deleted": nil, "shrunk": {1}}))
	if got := s.written.Load(); got < 2<<20 {
		t.Errorf("counted %d bytes", got)
	}
}

// A commit is visible before the directory entry of its write-ahead log is durable.
func TestFailedStoreKeepsItsFiles(t *testing.T) {
	useSmallValueFiles(t)
	s := openStore(t, t.TempDir())
	s.stopCollector()
	check(t, errors.Join(writeRows(s, numberedRows(300, 1)), writeRows(s, numberedRows(300, 2))))
	s.failed = errors.New("the directory was not synced")
	err := s.removeFiles(t.Context(), []uint32{1})
	if left, _ := valueFiles(t, s); !errors.Is(err, s.failed) || len(left) != 2 {
		t.Errorf("left: %v, error: %v", left, err)
	}
}

func TestSchedule(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	large := collection{live: 3 * gib, garbage: 4 * gib}
	for name, c := range map[string]struct {
		schedule
		written, free, want int64
	}{
		"idle and clean":              {schedule{}, 0, gib, 0},
		"idle after a bulk change":    {schedule{sinceThorough: 20 * mib}, 0, gib, livePercentIdle},
		"idle, with files left":       {schedule{last: collection{unfinished: true}}, 0, gib, livePercentIdle},
		"idle, large, few changes":    {schedule{last: large, sinceThorough: 20 * mib}, 0, gib, 0},
		"busy":                        {schedule{}, 100 * mib, gib, 0},
		"busy for long":               {schedule{sinceAny: 500 * mib}, 100 * mib, gib, livePercentBusy},
		"busy and large":              {schedule{last: large, sinceAny: gib, sinceThorough: 8 * gib}, 100 * mib, 9 * gib, 0},
		"busy, with little free disk": {schedule{last: large, sinceThorough: gib}, 100 * mib, 4 * gib, livePercentIdle},
	} {
		if got := c.next(c.written, c.free); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
