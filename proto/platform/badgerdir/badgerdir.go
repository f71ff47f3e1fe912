// Package badgerdir repairs the directory of a Badger database after a crash or power loss, and
// guards it against a full disk and against failing compactions; see [WithGate].
//
// Badger v4.9.6 refuses to open three states that a crash can leave, although none of them loses data:
//
//   - An empty log file. Badger creates a log before sizing it, and truncates a log before removing
//     it.
//   - A manifest whose last change is torn.
//   - A manifest that lists a missing table. Badger flushes a full memtable to a level 0 table,
//     syncs the manifest, and removes the memtable's log without syncing the directory
//     (badger#2110). If the table's directory entry is lost, so is the removal, and the log
//     restores the data.
//
// The package supports only databases without encryption and compression.
//
// Within proto, it may import atomicfile.
package badgerdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// ErrDamaged means that the directory has lost data that was on stable storage.
var ErrDamaged = errors.New("the database's files are damaged")

// ErrLocked means that the directory is already locked.
var ErrLocked = errors.New("another process is using the directory")

// Repair prepares the database in dir for opening. It does nothing if there is no database or a
// process has it open. It assumes that the logs hold the data of missing tables. If it reports that tables
// were missing, the caller must therefore verify that the database is complete.
func Repair(dir string) (missing bool, err error) {
	err = repair(dir, func(_ *badger.Manifest, _, lost []uint64) error {
		missing = len(lost) > 0
		return nil
	})
	return missing, err
}

// RepairVerified is like Repair for callers that cannot verify the database. It reads the newest tables
// and the index of every table, and returns the rest for verifying before their first use.
//
// It returns ErrDamaged, now and on later calls, if what it reads fails its checksums. It also does so
// if a table is missing from the directory or from the manifest, and the log with its data is gone.
// The database must not use Badger's managed mode, and a compaction of its newest tables must never
// produce empty output. RepairVerified also removes the logs that were already flushed.
func RepairVerified(dir string) (rest *Unverified, err error) {
	rest = newUnverified(dir, nil)
	files, _ := tablesIn(dir) // listed first, because the manifest is created before any table
	if _, err := os.Stat(filepath.Join(dir, badger.ManifestFilename)); errors.Is(err, fs.ErrNotExist) && len(files) > 0 {
		return nil, fmt.Errorf("%w: %s is missing", ErrDamaged, badger.ManifestFilename) // Badger would delete all tables
	}
	err = repair(dir, func(m *badger.Manifest, ids, lost []uint64) error {
		interrupted, err := wasInterrupted(dir)
		if err != nil {
			return err
		}
		tables, err := readTables(dir, m, ids, interrupted)
		if err != nil {
			return err
		}
		last, err := verifyComplete(dir, tables, lost)
		if err != nil {
			return err
		}
		rest = newUnverified(dir, tables)
		if err := rest.markOpen(); err != nil {
			return err
		}
		return removeFlushedLogs(dir, last)
	})
	return rest, err
}

// removeFlushedLogs removes the logs whose commits are in the tables, the newest of which is last. An
// open iterator keeps such a log while later ones are removed. Badger would replay it into level 0,
// above the tombstones of its rows, and a row would return once a compaction drops its tombstone.
func removeFlushedLogs(dir string, last uint64) error {
	files, err := os.ReadDir(dir)
	for _, file := range files {
		if filepath.Ext(file.Name()) != logExt {
			continue
		}
		path := filepath.Join(dir, file.Name())
		first, err := firstCommit(path)
		if err != nil {
			return err
		}
		if first == 0 || first > last {
			continue
		}
		if err := syncTableList(dir); err != nil {
			return err
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return err
}

// syncTableList syncs the manifest and the directory, which a killed process may not have done.
func syncTableList(dir string) error {
	f, err := os.OpenFile(filepath.Join(dir, badger.ManifestFilename), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), atomicfile.SyncDir(dir))
}

func repair(dir string, check func(m *badger.Manifest, tables, lost []uint64) error) error {
	path := filepath.Join(dir, badger.ManifestFilename)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	release, err := Lock(dir)
	if errors.Is(err, ErrLocked) {
		return nil // Badger takes the same lock and reports its holder
	}
	if err != nil {
		return err
	}
	defer release() //nolint:errcheck // Badger reports a lock that was not released
	if err := undoCompaction(dir); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := truncateTorn(f); err != nil {
		return err
	}
	manifest, end, err := badger.ReplayManifestFile(f, 0, badger.DefaultOptions(dir))
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, badger.ManifestFilename, err)
	}
	tables, lost, err := tablesOf(dir, &manifest)
	if err != nil {
		return err
	}
	if err := check(&manifest, tables, lost); err != nil {
		return err
	}
	if err := removeFromManifest(f, end, lost); err != nil {
		return err
	}
	return removeEmptyLogs(dir)
}

func removeEmptyLogs(dir string) error {
	files, err := os.ReadDir(dir)
	for _, file := range files {
		if ext := filepath.Ext(file.Name()); ext != logExt && ext != ".vlog" {
			continue
		}
		info, err := file.Info()
		if err == nil && info.Size() == 0 {
			err = os.Remove(filepath.Join(dir, file.Name()))
		}
		if err != nil {
			return err
		}
	}
	return err
}
