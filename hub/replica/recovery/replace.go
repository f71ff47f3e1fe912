package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// ErrRecoveryIncomplete reports a directory in which Replace was interrupted. FinishReplace
// completes it.
var ErrRecoveryIncomplete = errors.New("the recovery of this directory was interrupted; run `entente hub recover` again")

const (
	// replaceMarker is a file that exists from the moment the replacement data is complete until it
	// is in place. It contains the name of the archive directory.
	replaceMarker  = "recovering"
	replacementDir = "recovered" // holds the replacement data until then
)

// dataDirs are the subdirectories that hold a node's data.
var dataDirs = []string{disk.LogDir, disk.StateDir, disk.SnapshotsDir}

// Replace seeds new data from o, moves the old data to the subdirectory archive, and closes s. The
// old data is untouched until the new data is durable. From then on, CheckComplete rejects the
// directory until FinishReplace has succeeded.
func (s *Survivor) Replace(o SeedOptions, archive string) error {
	if strings.ContainsRune(archive, filepath.Separator) || archive == "" || exists(filepath.Join(s.dir, archive)) {
		return fmt.Errorf("cannot archive %s as %s", s.dir, archive)
	}
	o.Dir = filepath.Join(s.dir, replacementDir)
	if err := os.RemoveAll(o.Dir); err != nil { // left by an interrupted attempt
		return err
	}
	if err := Seed(o); err != nil {
		return err
	}
	if err := atomicfile.WriteFile(filepath.Join(s.dir, replaceMarker), []byte(archive)); err != nil {
		return err
	}
	if err := s.Close(); err != nil {
		return err
	}
	_, err := FinishReplace(s.dir)
	return err
}

// FinishReplace completes an interrupted Replace and reports whether there was one. It is
// idempotent.
func FinishReplace(dir string) (resumed bool, err error) {
	marker := filepath.Join(dir, replaceMarker)
	name, err := os.ReadFile(marker)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	archive := filepath.Join(dir, string(name))
	if err := os.MkdirAll(archive, 0o700); err != nil {
		return false, err
	}
	replacement := filepath.Join(dir, replacementDir)
	for _, sub := range dataDirs {
		if err := swapDir(filepath.Join(replacement, sub), filepath.Join(dir, sub), filepath.Join(archive, sub)); err != nil {
			return false, fmt.Errorf("replace %s: %w", sub, err)
		}
	}
	if exists(replacement) { // otherwise it was removed before the crash
		if err := atomicfile.SyncDir(replacement); err != nil {
			return false, err
		}
	}
	if err := errors.Join(atomicfile.SyncDir(archive), atomicfile.SyncDir(dir)); err != nil {
		return false, err
	}
	if err := os.RemoveAll(replacement); err != nil {
		return false, err
	}
	if err := os.Remove(marker); err != nil {
		return false, err
	}
	return true, atomicfile.SyncDir(dir)
}

// swapDir moves current to archive and replacement to current. As long as replacement exists,
// current can only be the old data.
func swapDir(replacement, current, archive string) error {
	if !exists(replacement) {
		return nil // already moved before the crash
	}
	if exists(current) {
		if err := os.Rename(current, archive); err != nil {
			return err
		}
	}
	return os.Rename(replacement, current)
}

// checkMarker returns an error that wraps incomplete if dir has the marker file.
func checkMarker(dir, marker string, incomplete error) error {
	_, err := os.Lstat(filepath.Join(dir, marker))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return cmp.Or(err, fmt.Errorf("%w: %s", incomplete, dir))
}

// CheckFormat fails if this version can neither open nor upgrade the log or the store in a node's directory. Call it
// before opening either, because opening repairs and rewrites files.
func CheckFormat(dir string) error {
	if err := raftlog.CheckFormat(filepath.Join(dir, disk.LogDir)); err != nil {
		return fmt.Errorf("%s: %w", dir, err)
	}
	_, err := store.IsOld(filepath.Join(dir, disk.StateDir))
	return err
}

// Upgrade describes a node's directory for migrate.Run.
func Upgrade(dir string) migrate.Directory {
	return migrate.Directory{
		Path: dir, Store: disk.StateDir, Saved: []string{disk.LogDir, disk.SnapshotsDir}, IsOld: store.IsOld,
		Convert: func(ctx context.Context, u *migrate.Upgrade) error { return store.Upgrade(ctx, u.Store, u.Progress) },
	}
}
