package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Rewrite builds its copy in newDB. It commits by renaming the database to oldDB.
const (
	newDB = "db-new"
	oldDB = "db-old"
)

// Rewrite copies the rows to a new database and deletes the old one, so that no file keeps the bytes
// of a deleted or overwritten row. No other method may run meanwhile.
//
// If the copy fails, as with ErrDiskFull, the store is unchanged. After a later failure it is closed.
// Then, as after a crash, the next Open finds all rows.
func (s *Badger) Rewrite() error {
	if err := s.Update(func(Tx) error { return nil }); err != nil {
		return err
	}
	dir := filepath.Dir(s.dir)
	unlock, err := lockStore(dir)
	if err != nil {
		return err
	}
	defer unlock()
	staged := filepath.Join(dir, newDB)
	if err := s.copyTo(staged); err != nil {
		return fmt.Errorf("agent store: rewrite: %w", errors.Join(err, os.RemoveAll(staged)))
	}
	if err := s.Close(); err != nil {
		return errors.Join(err, os.RemoveAll(staged))
	}
	if err := atomicfile.Rename(s.dir, filepath.Join(dir, oldDB)); err != nil {
		return fmt.Errorf("agent store: rewrite: %w", err)
	}
	return s.openVerified()
}

// copyTo writes the rows to a new, durable database in dir.
func (s *Badger) copyTo(dir string) error {
	// Badger crashes on a full disk. The copy needs its rows, tables and logs, and room for a compaction.
	need := 2*badgerdir.NeededBytes(s.dir) + 3*memTableBytes
	for _, table := range s.db.Tables() {
		need += int64(table.OnDiskSize)
	}
	if err := badgerdir.CheckSpace(s.space, s.dir, need); err != nil {
		return err
	}
	if s.digest != nil { // the copy gets a new digest, which would hide a loss
		if err := s.verifyDigest(context.Background()); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	to := newBadger(dir, s.space)
	if err := to.open(); err != nil {
		return err
	}
	if err := errors.Join(s.View(func(from Tx) error { return copyRows(to, from) }), to.Close()); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// copyCommitBytes limits one transaction of copyRows, with 100 bytes for each row.
const copyCommitBytes = memTableBytes / 32

// copyRows copies all rows.
func copyRows(to Store, from Tx) error {
	var batch [][2][]byte
	size := 0
	commit := func() error {
		defer func() { batch, size = batch[:0], 0 }()
		return to.Update(func(tx Tx) error {
			for _, r := range batch {
				if err := tx.Set(r[0], r[1]); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err := from.Scan(nil, nil, func(key, value []byte) error {
		next := len(key) + len(value) + 100
		if size+next > copyCommitBytes {
			if err := commit(); err != nil {
				return err
			}
		}
		batch, size = append(batch, [2][]byte{key, value}), size+next
		return nil
	})
	if err != nil {
		return err
	}
	return commit()
}

// finishRewrite installs the copy of a Rewrite that has committed, and removes what any Rewrite has left.
func finishRewrite(dir string) error {
	current, staged, old := filepath.Join(dir, "db"), filepath.Join(dir, newDB), filepath.Join(dir, oldDB)
	if isMissing(old) {
		return os.RemoveAll(staged)
	}
	if isMissing(current) {
		if err := atomicfile.Rename(staged, current); err != nil {
			return err
		}
	}
	if err := atomicfile.SyncDir(dir); err != nil {
		return err
	}
	return os.RemoveAll(old)
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// lockStore keeps other processes from opening the store while Badger's own lock is not held.
func lockStore(dir string) (unlock func(), err error) {
	release, err := badgerdir.Lock(dir)
	if err != nil {
		return nil, fmt.Errorf("agent store: cannot lock %s, which another process may be using: %w", dir, err)
	}
	return func() { _ = release() }, nil // it only closes a file
}
