package badgerdir

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4/table"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Badger's own option to verify blocks as it reads them is no protection: it skips a damaged block without an error, and
// returns older rows or none. So each table is verified as a whole, before the first read that may touch it.

// unverifiedFile exists while an open database has unverified tables. If a process leaves it behind, the next one verifies
// all tables at once, because Badger may have crashed on a damaged table. Once damage is found, the file describes it.
const unverifiedFile = "UNVERIFIED"

// Unverified has the tables of a database that RepairVerified has not read yet. The caller must call VerifyKey or
// VerifyScan before each read, give it to WithGate, and Close it after the database.
//
// An error that wraps ErrDamaged is returned by all later calls too, and by RepairVerified. A nil *Unverified has no
// tables. Its methods are safe for concurrent use.
type Unverified struct {
	dir    string
	levels [][]*unverifiedTable // each in the order of its keys
	done   atomic.Bool          // all tables are intact

	mu     sync.Mutex // guards unverifiedFile
	damage atomic.Pointer[error]
}

type unverifiedTable struct {
	id      uint64
	biggest []byte // its last key, without the version

	mu     sync.Mutex
	intact atomic.Bool
}

// newUnverified returns the tables that have not been verified.
func newUnverified(dir string, tables []tableInfo) *Unverified {
	u := &Unverified{dir: dir}
	slices.SortFunc(tables, func(a, b tableInfo) int { return bytes.Compare(a.biggest, b.biggest) })
	for _, t := range tables {
		if t.verified {
			continue
		}
		for len(u.levels) <= t.level {
			u.levels = append(u.levels, nil)
		}
		u.levels[t.level] = append(u.levels[t.level], &unverifiedTable{id: t.id, biggest: t.biggest})
	}
	u.done.Store(len(u.levels) == 0)
	return u
}

// markOpen creates unverifiedFile if there are unverified tables, and otherwise removes it.
func (u *Unverified) markOpen() error {
	if u.done.Load() {
		return u.Close()
	}
	return os.WriteFile(filepath.Join(u.dir, unverifiedFile), nil, 0o600)
}

// wasInterrupted reports whether the last process ended abruptly while it had unverified tables. It returns ErrDamaged
// if that process found damage.
func wasInterrupted(dir string) (bool, error) {
	damage, err := os.ReadFile(filepath.Join(dir, unverifiedFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case len(damage) > 0:
		return false, fmt.Errorf("%w: %s", ErrDamaged, damage)
	}
	return true, nil
}

// VerifyKey verifies the tables that a lookup of key reads.
func (u *Unverified) VerifyKey(key []byte) error {
	_, err := u.verifyFrom(key, 1)
	return err
}

// VerifyScan verifies the tables that a scan from key reads first. Once the scan returns a key greater than limit, the
// caller must call VerifyScan with that key. limit is nil if no further call is needed.
func (u *Unverified) VerifyScan(key []byte) (limit []byte, err error) {
	return u.verifyFrom(key, 2) // an iterator reads ahead, and would silently skip the rest of a damaged table
}

// verifyFrom verifies, in each level, the first n tables that end at or after key. It returns the least of the first tables' last keys.
func (u *Unverified) verifyFrom(key []byte, n int) (limit []byte, err error) {
	if u == nil || u.done.Load() {
		return nil, u.Damage()
	}
	for _, level := range u.levels {
		i, _ := slices.BinarySearchFunc(level, key, func(t *unverifiedTable, key []byte) int { return bytes.Compare(t.biggest, key) })
		for _, t := range level[i:min(i+n, len(level))] {
			if err := u.verify(t); err != nil {
				return nil, err
			}
			if limit == nil || bytes.Compare(t.biggest, limit) < 0 {
				limit = t.biggest
			}
		}
	}
	return limit, u.Damage()
}

// VerifyAll verifies the remaining tables. It returns ctx.Err() if ctx ends first.
func (u *Unverified) VerifyAll(ctx context.Context) error {
	if u == nil || u.done.Load() {
		return u.Damage()
	}
	for _, t := range slices.Concat(u.levels...) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := u.verify(t); err != nil {
			return err
		}
	}
	u.done.Store(true)
	return u.Close()
}

func (u *Unverified) verify(t *unverifiedTable) error {
	if t.intact.Load() {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := u.Damage(); err != nil || t.intact.Load() {
		return err
	}
	_, err := readTable(u.dir, t.id, true)
	// A compaction deletes a table without passing the gate only if it could read nothing of that table.
	if errors.Is(err, ErrDamaged) || errors.Is(err, fs.ErrNotExist) {
		return u.RecordDamage(table.IDToFilename(t.id) + checksumsDiffer)
	}
	t.intact.Store(err == nil)
	return err
}

// RecordDamage marks the database as damaged, and returns an error that wraps ErrDamaged and contains finding. The mark is
// durable, because a compaction may then copy the damaged rows to a table with valid checksums. u must not be nil.
func (u *Unverified) RecordDamage(finding string) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	err := errors.Join(fmt.Errorf("%w: %s", ErrDamaged, finding), atomicfile.WriteFile(filepath.Join(u.dir, unverifiedFile), []byte(finding)))
	u.damage.Store(&err)
	return err
}

// Damage returns an error that wraps ErrDamaged if damage has been found, and otherwise nil.
func (u *Unverified) Damage() error {
	if u == nil {
		return nil
	}
	if err := u.damage.Load(); err != nil {
		return *err
	}
	return nil
}

// Close records that the database was closed in order. It does not erase the record of damage.
func (u *Unverified) Close() error {
	if u == nil {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.Damage() != nil {
		return nil
	}
	if err := os.Remove(filepath.Join(u.dir, unverifiedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

const checksumsDiffer = " does not match its checksums"

func mismatch(file string) error { return fmt.Errorf("%w: %s", ErrDamaged, file+checksumsDiffer) }
