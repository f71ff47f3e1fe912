// Package badgerdir makes the directory of a Badger database one that opens after a crash
// or a power loss. Badger v4.9.6 refuses three things that these leave, none of which is a
// loss:
//
//   - a log of no length: it makes a log before it sizes it, and empties one before it
//     removes it;
//   - a manifest whose last change is torn;
//   - a manifest that names a table which is not there. When a memory table is full, Badger
//     writes it out as a table of level 0, syncs the manifest, and removes the memory
//     table's log, without a sync of the directory (badger#2110). So where the table's name
//     is lost, the removal is lost too, and the log brings everything back.
//
// All of it is for a database without encryption and compression.
package badgerdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"
)

// ErrDamaged means that the directory lacks something that was on stable storage.
var ErrDamaged = errors.New("the database's files are damaged")

// Repair is called before the database in dir is opened. It does nothing where there is none,
// or where a process has it open. It takes on trust that logs hold what lost tables held:
// the caller must be able to tell whether the database is whole.
func Repair(dir string) error {
	return mend(dir, func(_, _ []uint64) error { return nil })
}

// RepairVerified is Mend for a caller who cannot tell. It reads every table, and returns
// ErrDamaged, now and at each later call, if one does not match its checksums, or is lost
// or unknown to the manifest without its log. The database must number its commits itself
// (not managed mode), and no merge of its newest tables may leave nothing at all.
func RepairVerified(dir string) error {
	tables, _ := tablesIn(dir) // before the manifest is looked for, which is older than each
	if _, err := os.Stat(filepath.Join(dir, badger.ManifestFilename)); errors.Is(err, fs.ErrNotExist) && len(tables) > 0 {
		return fmt.Errorf("%w: %s is missing", ErrDamaged, badger.ManifestFilename) // Badger would remove them all
	}
	return mend(dir, func(tables, lost []uint64) error { return verify(dir, tables, lost) })
}

func mend(dir string, check func(tables, lost []uint64) error) error {
	f, err := os.OpenFile(filepath.Join(dir, badger.ManifestFilename), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	release, err := lock(dir)
	if err != nil {
		return nil //nolint:nilerr // Badger tries the same, and says who has it
	}
	defer release() //nolint:errcheck // Badger finds a lock that stays
	if err := cutTorn(f); err != nil {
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
	if err := check(tables, lost); err != nil {
		return err
	}
	if err := forget(f, end, lost); err != nil {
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
