// Package migrate upgrades the data that an earlier version has stored.
//
// [Formats] lists the steps that convert one kind of data. [Run] applies them to data directories. It converts a copy of each
// store, and then swaps the two by renaming, so the original is never modified. It becomes the saved copy, with which the user can
// go back to the earlier version.
//
// Within proto, it may import atomicfile and badgerdir.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// SavedDir is the subdirectory of a data directory that has the data from before the last upgrade.
const SavedDir = "before-upgrade"

// SavedDays is how long SavedDir is kept.
const SavedDays = 30

// An upgrade works in the subdirectory workDir. That has the converted store under newName, and the future SavedDir. The upgrade
// commits by moving the original store into the latter.
const (
	workDir = "upgrading"
	newName = "new"
)

// spareBytes is the room for a database's logs and compactions, besides two copies of its rows.
const spareBytes = 128 << 20

// Directory is the data directory of an agent or of a hub node.
type Directory struct {
	Path string
	// Store is the name of the subdirectory that is converted. Saved has the names of the other parts that the earlier version
	// needs as they are now. They need not exist.
	Store string
	Saved []string
	// FilesDir is the directory of the configuration file. Only a Convert with edits needs it.
	FilesDir string
	// IsOld reports whether the store at a path needs converting. It changes nothing.
	IsOld func(store string) (bool, error)
	// Convert converts the copy of the store, and makes it durable.
	Convert func(ctx context.Context, u *Upgrade) error
}

// Upgrade is the conversion of one directory.
type Upgrade struct {
	// Store is the path of the copy of the store.
	Store    string
	Progress Progress
	// Edits are the changes of the user's files that Convert asks for. They are made when the store is swapped.
	Edits []Edit
}

// Options configures Run. All fields are required.
type Options struct {
	Space badgerdir.SpaceFunc
	Now   func() time.Time
	// Report receives a sentence for the user at the start, every few seconds, and at the end.
	Report func(string)
}

// Run upgrades the directories that need it. It changes none of them until all are converted. After a kill, the next Run starts
// again, or completes a swap that has begun. Run also deletes each SavedDir that has expired.
//
// An error wraps badgerdir.ErrLocked if a directory is in use, badgerdir.ErrDiskFull if there is no room for the copies, and
// otherwise any error of IsOld and Convert.
func Run(ctx context.Context, o Options, dirs ...Directory) error {
	var due []*Directory
	for i := range dirs {
		d := &dirs[i]
		if isPending, err := d.IsPending(); err != nil {
			return err
		} else if !isPending {
			if err := d.removeExpired(o.Now()); err != nil {
				return err
			}
			continue
		}
		release, err := badgerdir.Lock(d.Path)
		if err != nil {
			return fmt.Errorf("upgrade %s: %w", d.Path, err)
		}
		defer release() //nolint:errcheck // it only closes a file
		if err := d.finish(o); err != nil {
			return fmt.Errorf("finish the upgrade of %s: %w", d.Path, err)
		}
		if isOld, err := d.IsOld(d.path(d.Store)); err != nil {
			return err
		} else if isOld {
			due = append(due, d)
		}
	}
	if err := stageAll(ctx, o, due); err != nil {
		for _, d := range due {
			err = errors.Join(err, os.RemoveAll(d.path(workDir)))
		}
		return err
	}
	for _, d := range due {
		if err := d.commit(o); err != nil {
			return fmt.Errorf("upgrade %s: %w", d.Path, err)
		}
		o.Report(fmt.Sprintf("Upgraded %s. For going back to the earlier version, %s keeps its data for %d days.", d.Path, d.path(SavedDir), SavedDays))
	}
	return nil
}

// IsPending reports whether Run has an upgrade to make or to finish in d. It changes nothing.
func (d *Directory) IsPending() (bool, error) {
	isOld, err := d.IsOld(d.path(d.Store))
	return isOld || exists(d.path(workDir)), err
}

func (d *Directory) path(names ...string) string {
	return filepath.Join(append([]string{d.Path}, names...)...)
}

// stageAll makes the converted and the saved copies. It holds the locks of the stores meanwhile, so that no earlier version can
// run on them.
func stageAll(ctx context.Context, o Options, due []*Directory) error {
	need := int64(spareBytes)
	for _, d := range due {
		release, err := lockTree(d.path(d.Store))
		if err != nil {
			return fmt.Errorf("upgrade %s: %w", d.Path, err)
		}
		defer release()
		need += 2 * treeSize(d.path(d.Store)) // converting can rewrite every row of the copy
		for _, name := range d.Saved {
			need += treeSize(d.path(name))
		}
	}
	for _, d := range due {
		if err := badgerdir.CheckSpace(o.Space, d.Path, need); err != nil {
			return fmt.Errorf("upgrade %s: %w", d.Path, err)
		}
	}
	for _, d := range due {
		o.Report(fmt.Sprintf("Upgrading %s, which an earlier version has written. It is safe to interrupt this.", d.Path))
		if err := d.stage(ctx, &reporter{Options: o, dir: d.Path, last: o.Now()}); err != nil {
			return fmt.Errorf("upgrade %s: %w", d.Path, err)
		}
	}
	return nil
}

func (d *Directory) stage(ctx context.Context, r *reporter) error {
	if err := atomicfile.MakeDirs(d.path(workDir, SavedDir)); err != nil {
		return err
	}
	for _, name := range d.Saved {
		if !exists(d.path(name)) {
			continue
		}
		if err := copyTree(ctx, d.path(workDir, SavedDir, name), d.path(name), r.addBytes); err != nil {
			return err
		}
	}
	if err := copyTree(ctx, d.path(workDir, newName), d.path(d.Store), r.addBytes); err != nil {
		return err
	}
	u := &Upgrade{Store: d.path(workDir, newName), Progress: r.addRows}
	if err := d.Convert(ctx, u); err != nil {
		return err
	}
	return d.stageEdits(u.Edits)
}

func (d *Directory) commit(o Options) error {
	if err := move(d.path(d.Store), d.path(workDir, SavedDir, d.Store)); err != nil {
		return err
	}
	return d.finish(o)
}

// finish completes an upgrade that has committed, and removes what any upgrade has left.
func (d *Directory) finish(o Options) error {
	if exists(d.path(workDir, SavedDir, d.Store)) {
		if exists(d.path(workDir, newName)) {
			if err := move(d.path(workDir, newName), d.path(d.Store)); err != nil {
				return err
			}
		}
		if err := d.applyEdits(o); err != nil {
			return err
		}
		if err := RemoveSaved(d.Path); err != nil {
			return err
		}
		if err := move(d.path(workDir, SavedDir), d.path(SavedDir)); err != nil {
			return err
		}
	}
	return os.RemoveAll(d.path(workDir))
}

func (d *Directory) removeExpired(now time.Time) error {
	if info, err := os.Stat(d.path(SavedDir)); err == nil && now.After(info.ModTime().AddDate(0, 0, SavedDays)) {
		return RemoveSaved(d.Path)
	}
	return nil
}

// IsCopy reports whether a name in a data directory is that of a copy that an upgrade has made. Backups leave those out.
func IsCopy(name string) bool { return name == SavedDir || name == workDir }

// RemoveSaved deletes the SavedDir of a data directory, if there is one. Whoever removes erased data or plain secrets from the
// disk must call it too.
func RemoveSaved(dir string) error {
	if err := os.RemoveAll(filepath.Join(dir, SavedDir)); err != nil {
		return fmt.Errorf("delete the data from before the upgrade: %w", err)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// reportInterval is the shortest time between two reports of progress.
const reportInterval = 2 * time.Second

// reporter tells the user how far the upgrade of one directory is.
type reporter struct {
	Options
	dir         string
	last        time.Time
	bytes, rows int64
}

func (r *reporter) addBytes(n int64) {
	r.bytes += n
	r.report("copied %d MiB", r.bytes>>20)
}

func (r *reporter) addRows(n int) {
	r.rows += int64(n)
	r.report("read %d rows", r.rows)
}

func (r *reporter) report(format string, n int64) {
	if now := r.Now(); now.Sub(r.last) >= reportInterval {
		r.last = now
		r.Report("Upgrading " + r.dir + ": " + fmt.Sprintf(format, n))
	}
}
