package store

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/proto/platform/badgertest"
)

func openStore(t *testing.T, dir string) *Badger {
	t.Helper()
	s, err := Open(dir)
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

// setForTest changes a limit until the test ends.
func setForTest[T any](t *testing.T, limit *T, value T) {
	before := *limit
	*limit = value
	t.Cleanup(func() { *limit = before })
}

// crashCopy copies the files of an open store, as they would be after its process was killed.
func crashCopy(t *testing.T, s *Badger) string {
	s.update <- struct{}{} // keeps the collector out
	defer func() { <-s.update }()
	return badgertest.CrashCopy(t, filepath.Dir(s.dir))
}

// randomKey returns a key of one of three tables. Many keys are prefixes of others.
func randomKey(rng *rand.Rand) []byte {
	return fmt.Appendf(nil, "%c%d", 'a'+rng.IntN(3), rng.IntN(1500))
}

// compareReads makes the same random read in two transactions.
func compareReads(rng *rand.Rand, got, want Tx) error {
	key := randomKey(rng)
	read := func(tx Tx) (string, error) {
		value, ok, err := tx.Get(key)
		return fmt.Sprint(string(value), ok), err
	}
	if rng.IntN(4) == 0 {
		prefix, from, limit := key[:rng.IntN(len(key)+1)], randomKey(rng)[:2*rng.IntN(2)], 1+rng.IntN(12)
		read = func(tx Tx) (string, error) {
			var rows []string
			err := tx.Scan(prefix, from, func(key, value []byte) error {
				if rows = append(rows, string(key)+"="+string(value)); len(rows) == limit {
					return ErrStop
				}
				return nil
			})
			return fmt.Sprint(rows), err
		}
	}
	a, errA := read(got)
	b, errB := read(want)
	if a != b {
		return errors.Join(errA, fmt.Errorf("read near %s: got %.200s, want %.200s", key, a, b))
	}
	return errors.Join(errA, errB)
}

// changeBoth makes the same random reads and writes in two transactions. Some writes delete the first
// row of a table, as a queue does.
func changeBoth(rng *rand.Rand, got, want Tx) (err error) {
	for i := rng.IntN(80); i > 0 && err == nil; i-- {
		key := randomKey(rng)
		switch rng.IntN(6) {
		case 0:
			err = want.Scan(key[:1], nil, func(first, _ []byte) error { key = first; return ErrStop })
			err = errors.Join(err, got.Delete(key), want.Delete(key))
		case 1:
			err = errors.Join(got.Delete(key), want.Delete(key))
		case 2, 3, 4:
			value := bytes.Repeat([]byte{byte('A' + rng.IntN(2))}, 100*rng.IntN(4))
			err = errors.Join(got.Set(key, value), want.Set(key, value))
		}
		err = errors.Join(err, compareReads(rng, got, want))
	}
	return err
}

// The store goes through rollbacks, checkpoints, collections, restarts and crashes, also while a view is
// open, and with locations that have all rows or few.
func TestBadgerMatchesMemory(t *testing.T) {
	for _, slots := range []int{slotsMax, 64} {
		// A subtest closes its stores before the next one changes the limits.
		t.Run(fmt.Sprint(slots, " slots"), func(t *testing.T) { compareWithMemory(t, slots) })
	}
}

func compareWithMemory(t *testing.T, slots int) {
	errInjected := errors.New("injected error")
	setForTest(t, &slotsMax, slots)
	setForTest(t, &checkpointWrites, 700)
	setForTest(t, &logFileBytes, 64<<10)
	rng, model := rand.New(rand.NewPCG(1, uint64(slots))), NewMemory()
	s := openStore(t, t.TempDir())
	update := func() {
		fails := rng.IntN(5) == 0
		err := model.Update(func(want Tx) error {
			return s.Update(func(got Tx) error {
				if err := changeBoth(rng, got, want); err != nil || !fails {
					return err
				}
				return errInjected
			})
		})
		if !errors.Is(err, errInjected) {
			check(t, err)
		}
	}
	for round := range 24 {
		check(t, model.Clone().View(func(want Tx) error {
			return s.View(func(got Tx) (err error) {
				for range 15 {
					update()
					for range 20 {
						err = errors.Join(err, compareReads(rng, got, want))
					}
				}
				return err
			})
		}))
		switch round % 8 {
		case 2, 6:
			check(t, s.collect(t.Context(), isIdle))
		case 3:
			s = openStore(t, crashCopy(t, s))
		case 7:
			check(t, s.Close())
			s = openStore(t, filepath.Dir(s.dir))
		}
	}
	if s.index.locations.incomplete != (slots == 64) {
		t.Errorf("with %d slots, incomplete is %v", slots, s.index.locations.incomplete)
	}
}

func TestUnchangedRowsAreNotWritten(t *testing.T) {
	s := openStore(t, t.TempDir())
	rows := map[string][]byte{"set": {1}, "missing": nil}
	check(t, writeRows(s, rows))
	before := s.log.End()
	if check(t, writeRows(s, rows)); s.log.End() != before {
		t.Errorf("the log grew from %v to %v", before, s.log.End())
	}
}

func TestKeysThatBadgerWouldRefuseFailAtOnce(t *testing.T) {
	s := openStore(t, t.TempDir())
	for _, key := range []string{checkpointKey, "!badger!x", strings.Repeat("k", 65_001)} {
		if err := writeRows(s, map[string][]byte{key: {1}}); !errors.Is(err, errInvalidKey) {
			t.Errorf("%.20s: got %v", key, err)
		}
	}
}

// A full disk stops a checkpoint after Badger has received a row that is deleted afterward.
func TestInterruptedCheckpointResurrectsNothing(t *testing.T) {
	var checks atomic.Int64 // until the disk is full
	checks.Store(1 << 30)
	s, err := OpenWithSpace(t.TempDir(), func(string) (int64, int64, error) { return max(checks.Add(-1), 0) << 30, 1 << 62, nil })
	check(t, err)
	s.stopCollector()
	rows := map[string][]byte{"a": {1}}
	for i := range 20 {
		rows[fmt.Sprintf("k%060000d", i)] = []byte{1}
	}
	check(t, writeRows(s, rows))
	checks.Store(2)
	if err := s.locked(t.Context(), s.checkpoint); !errors.Is(err, ErrDiskFull) || len(s.index.changes['a'].sorted) > 0 {
		t.Fatalf("got %v", err)
	}
	checks.Store(1 << 30)
	rows["a"] = nil
	check(t, writeRows(s, map[string][]byte{"a": nil}))
	crashed := crashCopy(t, s)
	check(t, s.Close())
	for _, dir := range []string{crashed, filepath.Dir(s.dir)} {
		check(t, openStore(t, dir).View(func(tx Tx) error { return hasExactly(tx, rows) }))
	}
}

// After a crash, only the last commit may be incomplete.
func TestReplayDetectsLostCommits(t *testing.T) {
	setForTest(t, &logFileBytes, 2500)
	s := openStore(t, t.TempDir())
	s.stopCollector()
	for i := range 6 { // three in each file
		check(t, writeRows(s, numberedRows(1, byte(i))))
	}
	zero := func(from, to int) func([]byte) []byte {
		return func(b []byte) []byte { clear(b[from:to]); return b }
	}
	for name, c := range map[string]struct {
		file   int
		change func(path string) error
		want   int // the last commit, or -1 for ErrDamaged
	}{
		"intact":                   {1, editFile(zero(0, 0)), 5},
		"last one cut":             {1, editFile(func(b []byte) []byte { return b[:len(b)-1] }), 4},
		"last header unwritten":    {1, editFile(zero(2050, 2080)), 4},
		"earlier header lost":      {1, editFile(zero(1025, 1050)), -1},
		"earlier row changed":      {1, editFile(zero(1500, 1501)), -1},
		"earlier file cut":         {0, editFile(func(b []byte) []byte { return b[:len(b)-1] }), -1},
		"earlier file lost":        {0, os.Remove, -1},
		"earlier file has a tail":  {0, editFile(func(b []byte) []byte { return append(b, b[:100]...) }), 5},
		"earlier commit repeating": {1, editFile(func(b []byte) []byte { return append(b, b...) }), 5},
	} {
		dir := crashCopy(t, s)
		paths, _ := logFiles(t, filepath.Join(dir, "db"))
		check(t, c.change(paths[c.file]))
		crashed, err := Open(dir)
		if errors.Is(err, ErrDamaged) != (c.want < 0) {
			t.Errorf("%s: got %v", name, err)
		}
		if err != nil {
			continue
		}
		rows := numberedRows(1, byte(c.want))
		rows["later"] = []byte{1}
		check(t, writeRows(crashed, map[string][]byte{"later": {1}}))
		check(t, errors.Join(openStore(t, crashCopy(t, crashed)).View(func(tx Tx) error { return hasExactly(tx, rows) }), crashed.Close()))
	}
}

// The syncer skips the listing unless a commit starts a log, so it must predict that log's name.
func TestEveryNewLogIsSynced(t *testing.T) {
	s := openStore(t, t.TempDir())
	seen := map[string]bool{}
	for i := 0; len(seen) < 3; i++ {
		check(t, errors.Join(writeRows(s, map[string][]byte{fmt.Sprintf("%060000d", i): {1}}), s.locked(t.Context(), s.checkpoint)))
		logs, err := filepath.Glob(filepath.Join(s.syncer.dir, "*.mem"))
		check(t, err)
		newest := filepath.Base(slices.Max(logs))
		if seen[newest] = true; !s.syncer.durable[newest] || s.syncer.activeLog() != newest {
			t.Fatalf("%s is not synced; the active log is %s", newest, s.syncer.activeLog())
		}
	}
}

// A partner can choose the bytes of a value.
func TestTornCommitWithAFrameInItsValue(t *testing.T) {
	other := openStore(t, t.TempDir())
	for i := range 3 {
		check(t, writeRows(other, numberedRows(1, byte(i))))
	}
	paths, _ := logFiles(t, other.dir)
	frames, err := os.ReadFile(paths[0])
	check(t, err)
	s := openStore(t, t.TempDir())
	check(t, writeRows(s, map[string][]byte{"x": append(frames, make([]byte, 8000)...)}))
	dir := crashCopy(t, s)
	paths, _ = logFiles(t, filepath.Join(dir, "db"))
	check(t, editFile(func(b []byte) []byte { return b[:len(b)-4000] })(paths[0]))
	openStore(t, dir)
}
