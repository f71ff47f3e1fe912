package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// openDatabase is badger.Open. Its error wraps ErrDamaged unless the cause is outside the files.
func openDatabase(opts badger.Options) (db *badger.DB, err error) {
	defer func() {
		if p := recover(); p != nil { // Badger panics on some truncated files
			err = fmt.Errorf("%v", p)
		}
		switch {
		case err == nil:
		case isEnvironmental(err):
			err = fmt.Errorf("agent store: %w", err)
		default:
			summary, _, _ := strings.Cut(err.Error(), "\n") // without Badger's stack trace
			err = fmt.Errorf("%w: %s", ErrDamaged, summary)
		}
	}()
	return badger.Open(opts)
}

// verifyError converts an error of verifying data files, which may be nil.
func verifyError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, badgerdir.ErrDamaged):
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return fmt.Errorf("agent store: %w", err)
}

// Verify checks the data files that no read has needed since Open, and compares all rows with their digest, while the store
// is in use. It returns ErrDamaged if a file is corrupt or a row is lost, and nil if ctx ends first. After it has
// succeeded once, it reads nothing again.
func (s *Badger) Verify(ctx context.Context) error {
	if s.verified.Load() {
		return verifyError(s.unverified.Damage())
	}
	err := s.verifyDigest(ctx)
	if err == nil {
		s.verified.Store(true)
	} else if errors.Is(err, ctx.Err()) {
		return nil
	}
	return err
}

// IsVerified reports whether Verify has succeeded.
func (s *Badger) IsVerified() bool { return s.verified.Load() }

// HasDamagedFile reports whether a read or Verify has found a corrupt data file, or Verify a lost row. All further reads
// of the files then return ErrDamaged, and so does the next Open.
func (s *Badger) HasDamagedFile() bool { return s.unverified.Damage() != nil }

// isEnvironmental reports whether the database failed to open because of a lock, permissions
// or exhausted resources. It compares text, because Badger does not wrap its errors.
func isEnvironmental(err error) bool {
	for _, errno := range environmentErrors {
		if strings.Contains(err.Error(), errno.Error()) {
			return true
		}
	}
	return strings.Contains(err.Error(), "Another process is using")
}

const damagedInfix = ".damaged-"

// MoveAside renames the store in dir, which must not be open, to dir.damaged-TIME and returns
// that name. It deletes nothing.
func MoveAside(dir string, now time.Time) (string, error) {
	to := dir + damagedInfix + now.UTC().Format("20060102T150405.000Z")
	if err := atomicfile.Rename(dir, to); err != nil {
		return "", err
	}
	return to, atomicfile.SyncDir(filepath.Dir(dir))
}

// RemoveDamaged deletes the stores that MoveAside has moved away from dir.
func RemoveDamaged(dir string) error {
	entries, err := os.ReadDir(filepath.Dir(dir))
	for i := 0; err == nil && i < len(entries); i++ {
		if name := entries[i].Name(); strings.HasPrefix(name, filepath.Base(dir)+damagedInfix) {
			err = os.RemoveAll(filepath.Join(filepath.Dir(dir), name))
		}
	}
	return err
}
