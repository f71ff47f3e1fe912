//go:build long

package disk

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
	"github.com/entente-sync/entente/proto/platform/badgertest"
)

const compactedRows = 40

// withDatabase repairs and opens the database in root, calls use, and closes it. The database compacts only in Flatten.
func withDatabase(root string, use func(*badger.DB) error) error {
	dir := filepath.Join(root, "db")
	if _, err := badgerdir.RepairVerified(dir); err != nil {
		return err
	}
	db, err := badger.Open(badgerdir.WithGate(badger.DefaultOptions(dir), atomicfile.Space, nil).
		WithCompression(options.None).WithBlockCacheSize(0).WithMemTableSize(1 << 20).WithValueThreshold(1 << 15).
		WithValueLogFileSize(1 << 20).WithBaseTableSize(64 << 10).WithNumLevelZeroTables(1).WithNumCompactors(0))
	if err != nil {
		return err
	}
	return errors.Join(use(db), db.Close(), atomicfile.SyncDir(root))
}

// fillAndCompact writes two overlapping tables, creates ackedFile, and compacts the tables.
func fillAndCompact(root string) error {
	for first := range 2 {
		err := withDatabase(root, func(db *badger.DB) error {
			return db.Update(func(txn *badger.Txn) (err error) {
				for row := first; row < compactedRows; row += 2 {
					err = errors.Join(err, txn.Set([]byte{byte(row)}, make([]byte, 4<<10)))
				}
				return err
			})
		})
		if err != nil {
			return err
		}
	}
	return withDatabase(root, func(db *badger.DB) error {
		if err := atomicfile.WriteFile(filepath.Join(root, ackedFile), nil); err != nil {
			return err
		}
		return db.Flatten(1)
	})
}

func hasCompactedRows(db *badger.DB) error {
	return db.View(func(txn *badger.Txn) error {
		for row := range byte(compactedRows) {
			if _, err := txn.Get([]byte{row}); err != nil {
				return fmt.Errorf("row %d: %w", row, err)
			}
		}
		return nil
	})
}

// Each run makes one more sync of a compaction succeed, and fails the next sync of a file. The power is cut before that sync,
// and after the process has ended.
func TestCompactionSurvivesAFailedSyncAndPowerLoss(t *testing.T) {
	for succeeding, done := 0, false; !done && !t.Failed(); succeeding++ {
		t.Run(fmt.Sprint(succeeding), func(t *testing.T) {
			var f *FS
			var snapshots []*FS
			prepare := func() (root string) {
				done = true // also if mounting fails
				f, root = mounted(t)
				left := succeeding
				f.BeforeSyncs(func(snapshot *FS) {
					if !hasFile(snapshot, ackedFile) {
						return
					}
					if left--; left == -1 {
						snapshots, f.failing = append(snapshots, snapshot), 1
					}
				})
				return root
			}
			_, output, code := badgertest.RunInChild(t, prepare, func(root string) { check(t, fillAndCompact(root)) })
			check(t, f.Unmount())
			done = len(snapshots) == 0
			if (code == 0) != (f.FailedSyncs() == 0) {
				t.Errorf("after %d failed syncs, the process ended with code %d: %s", f.FailedSyncs(), code, output)
			}
			for i, snapshot := range append(snapshots, f) {
				for _, tear := range []Tear{TearNone, TearRandom} {
					left, root := snapshot.clone(), t.TempDir()
					left.PowerOff(tear, rand.New(rand.NewPCG(uint64(succeeding), uint64(i))))
					check(t, left.Export(root))
					check(t, withDatabase(root, hasCompactedRows))
				}
			}
		})
	}
}

func hasFile(f *FS, path string) bool {
	return slices.ContainsFunc(f.Files(), func(file File) bool { return file.Path == path })
}
