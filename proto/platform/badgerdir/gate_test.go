package badgerdir_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
	"github.com/entente-sync/entente/proto/platform/badgertest"
)

// A batch is 30 rows, which are half a memtable. The keys of all batches overlap.
const batchRows = 30

func writeBatch(db *badger.DB, batch int) (err error) {
	for row := 0; row < batchRows && err == nil; row++ {
		err = db.Update(func(txn *badger.Txn) error {
			return txn.Set(fmt.Appendf(nil, "%02d-%d", row, batch), make([]byte, 16<<10))
		})
	}
	return err
}

// uncompacted returns the directory of a closed database with three batches, each in a table of level 0.
func uncompacted(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for batch := range 3 {
		db := open(t, dir)
		check(t, errors.Join(writeBatch(db, batch), db.Close()))
	}
	return dir
}

// faultyGate calls fault once, when the first table of a compaction has passed the gate and is about to be created.
type faultyGate struct {
	badger.Logger
	once  sync.Once
	fault func()
}

func (g *faultyGate) Debugf(format string, args ...any) {
	if g.Logger.Debugf(format, args...); strings.Contains(format, "LOG Compact. Added") {
		g.once.Do(g.fault)
	}
}

// openGated opens a database that compacts only in Flatten, into tables of half a batch.
func openGated(t *testing.T, dir string, fault func(*badger.DB)) (db *badger.DB) {
	t.Helper()
	opts := badgerdir.WithGate(badger.DefaultOptions(dir), atomicfile.Space, nil)
	gate := &faultyGate{Logger: opts.Logger, fault: func() { fault(db) }}
	db, err := badger.Open(opts.WithLogger(gate).WithCompression(options.None).WithBlockCacheSize(0).
		WithMemTableSize(1 << 20).WithValueThreshold(1 << 16).WithValueLogFileSize(1 << 20).
		WithBaseTableSize(256 << 10).WithNumLevelZeroTables(1).WithNumCompactors(0))
	check(t, err)
	return db
}

// wantBatches repairs the database in dir, and checks its number of rows before and after a compaction.
func wantBatches(t *testing.T, dir string, batches int) {
	t.Helper()
	_, err := badgerdir.RepairVerified(dir)
	check(t, err)
	db := openGated(t, dir, func(*badger.DB) {})
	defer db.Close()
	for range 2 {
		rows := 0
		check(t, db.View(func(txn *badger.Txn) error {
			it := txn.NewIterator(badger.IteratorOptions{})
			defer it.Close()
			for it.Rewind(); it.Valid(); it.Next() {
				rows++
			}
			return nil
		}))
		if rows != batches*batchRows {
			t.Fatalf("the database has %d rows, want %d", rows, batches*batchRows)
		}
		check(t, db.Flatten(1))
	}
}

// compactInChild starts a compaction of three batches in another process, and checks that fault stops that process with
// a message that contains want. It returns the database's directory.
func compactInChild(t *testing.T, want string, fault func(*badger.DB)) string {
	t.Helper()
	dir, output, code := badgertest.RunInChild(t, func() string { return uncompacted(t) }, func(dir string) {
		check(t, openGated(t, dir, fault).Flatten(1))
	})
	if code != 1 || !strings.Contains(output, want) || !strings.Contains(output, "stopping to protect the data in "+dir) {
		t.Errorf("the process ended with code %d and the output %q, want 1, its directory and %q", code, output, want)
	}
	return dir
}

func TestCompactionThatCannotCreateATableLosesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		skip, blocked uint64
		want          string
	}{
		"every table": {0, 20, "only 0 of its 6"},
		"the first":   {0, 1, "only 5 of its 6"},
		"the last":    {5, 1, "only 5 of its 6"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := compactInChild(t, c.want, func(db *badger.DB) { badgertest.BlockTables(t, db.Opts().Dir, c.skip, c.blocked) })
			wantBatches(t, dir, 3)
		})
	}
}

func TestFlushDuringAFailingCompactionIsKept(t *testing.T) {
	dir := compactInChild(t, "only 5 of its 6", func(db *badger.DB) {
		for batch := 3; batch < 6; batch++ {
			check(t, writeBatch(db, batch))
		}
		for log := filepath.Join(db.Opts().Dir, "00001.mem"); ; time.Sleep(time.Millisecond) {
			if _, err := os.Stat(log); err != nil {
				break // the flush has ended
			}
		}
		badgertest.BlockTables(t, db.Opts().Dir, 0, 1)
	})
	wantBatches(t, dir, 6)
}

// Two compactors run while rows are written and deleted, so that compactions wait for each other, meet flushes, and build
// empty tables. The gate must stop none of them.
func TestSoundCompactionsCommit(t *testing.T) {
	dir := t.TempDir()
	db, err := badger.Open(badgerdir.WithGate(badger.DefaultOptions(dir), atomicfile.Space, nil).
		WithCompression(options.None).WithBlockCacheSize(0).WithMemTableSize(256 << 10).WithValueThreshold(32 << 10).
		WithValueLogFileSize(1 << 20).WithBaseTableSize(64 << 10).WithBaseLevelSize(256 << 10).WithLevelSizeMultiplier(2).
		WithNumCompactors(2).WithNumLevelZeroTables(2).WithNumLevelZeroTablesStall(4))
	check(t, err)
	for batch := range 12 {
		check(t, writeBatch(db, batch))
	}
	check(t, db.DropPrefix([]byte("0"), []byte("1"), []byte("2")))
	check(t, errors.Join(writeBatch(db, 0), db.Close()))
	if _, err := os.Stat(filepath.Join(dir, "MANIFEST-UNDO")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a compaction has not committed: %v", err)
	}
	wantBatches(t, dir, 1)
}

// A program without the gate, such as an older version, may use the directory after a kill during a compaction.
func TestKillDuringACompaction(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(t *testing.T, dir string)
		batches   int
	}{
		"alone": {func(*testing.T, string) {}, 3},
		"then another program writes": {func(t *testing.T, dir string) {
			db := open(t, dir)
			check(t, errors.Join(writeBatch(db, 3), db.Close()))
		}, 4},
		"then another program compacts": {func(t *testing.T, dir string) { badgertest.Compact(t, dir) }, 3},
	} {
		t.Run(name, func(t *testing.T) {
			dir, killed := uncompacted(t), ""
			db := openGated(t, dir, func(*badger.DB) { killed = badgertest.CrashCopy(t, dir) })
			check(t, errors.Join(db.Flatten(1), db.Close()))
			c.meanwhile(t, killed)
			wantBatches(t, killed, c.batches)
		})
	}
}

func TestFailedFlushStopsTheProcess(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(t *testing.T, dir string)
		want  string
	}{
		"its table":    {func(t *testing.T, dir string) { badgertest.BlockTables(t, dir, 0, 1) }, "000004.sst"},
		"the next log": {func(t *testing.T, dir string) { check(t, os.Mkdir(filepath.Join(dir, "00002.mem"), 0o700)) }, "00002.mem"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, output, code := badgertest.RunInChild(t, func() string { return uncompacted(t) }, func(dir string) {
				db := openGated(t, dir, nil)
				c.fault(t, dir)
				check(t, errors.Join(writeBatch(db, 3), writeBatch(db, 4)))
				for range 2 { // fills the memtable, and adds no row
					check(t, writeBatch(db, 4))
				}
				check(t, db.Close())
			})
			if code != 1 || !strings.Contains(output, "stopping") || !strings.Contains(output, c.want) {
				t.Errorf("the process ended with code %d and the output %q, want 1 and a message about %s", code, output, c.want)
			}
			if name == "the next log" {
				check(t, os.Remove(filepath.Join(dir, c.want)))
			}
			wantBatches(t, dir, 5)
		})
	}
}

// The gate depends on a message of Badger. If an upgrade changes that, the compaction is not held up.
func TestACompactionWaitsForRoom(t *testing.T) {
	dir, asked := t.TempDir(), make(chan struct{}, 1)
	var free atomic.Int64
	space := func(string) (int64, int64, error) {
		select {
		case asked <- struct{}{}:
		default:
		}
		return free.Load(), 1 << 30, nil
	}
	db, err := badger.Open(badgerdir.WithGate(badger.DefaultOptions(dir), space, nil).WithMemTableSize(1 << 20).WithValueThreshold(64 << 10).
		WithCompression(options.None).WithNumLevelZeroTables(1).WithNumLevelZeroTablesStall(100))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	defer free.Store(1 << 30)
	for i := range 100 {
		if err := db.Update(func(tx *badger.Txn) error { return tx.Set([]byte{byte(i)}, make([]byte, 32<<10)) }); err != nil {
			t.Fatal(err)
		}
	}
	compacted := func() bool {
		return slices.ContainsFunc(db.Tables(), func(t badger.TableInfo) bool { return t.Level > 0 })
	}
	for waits := 0; waits < 5 && !compacted(); {
		select {
		case <-asked:
			waits++
		case <-time.After(50 * time.Millisecond):
		}
	}
	if compacted() {
		t.Fatal("a compaction wrote a table to a full disk")
	}
	for free.Store(1 << 30); !compacted(); {
		time.Sleep(10 * time.Millisecond)
	}
}
