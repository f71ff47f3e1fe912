package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Format is the layout of the directory and of its rows. A store that says a
// greater one was written by a newer program and is refused untouched.
const Format = 1

// ErrNewer means that the directory was written by a newer program.
var ErrNewer = errors.New("agent store is newer than this program")

// ErrDiskFull means that the store's volume has too little free space. Nothing was written.
var ErrDiskFull = badgerdir.ErrDiskFull

// NeededBytes returns the free space that the store in dir needs to work. dir need not exist.
func NeededBytes(dir string) int64 { return badgerdir.NeededBytes(filepath.Join(dir, "db")) }

// formatFile names the format beside the database, so that it can be read
// before any of the database's own files are touched.
const formatFile = "FORMAT"

// Sizes of the small profile: an agent runs beside other programs.
const (
	memTableBytes = 16 << 20
	valueBytesMax = 1 << 20
)

// Badger is a Store in a directory. Every Update is synced before it returns.
type Badger struct {
	db     *badger.DB
	update chan struct{} // held by the one update that runs; it guards the rest
	fronts *fronts
	recent recent
	files  files
	guard  badgerdir.Guard
	failed error // of a sync: what was written since may be gone
}

// Open opens or makes the store in dir, which belongs to one process at a
// time. It reads all of it, and returns ErrDamaged if that is not what was written.
// The caller must Close it.
func Open(dir string) (*Badger, error) { return OpenWithSpace(dir, atomicfile.Space) }

// OpenWithSpace is Open with the function that measures the volume. Open, Update and Close
// return ErrDiskFull instead of writing to a volume that is almost full.
func OpenWithSpace(dir string, space badgerdir.SpaceFunc) (*Badger, error) {
	if err := badgerdir.CheckSpace(space, dir, NeededBytes(dir)); err != nil {
		return nil, err
	}
	if err := atomicfile.MakeDirs(dir); err != nil {
		return nil, fmt.Errorf("agent store: %w", err)
	}
	if err := checkFormat(dir); err != nil {
		return nil, err
	}
	if err := badgerdir.RepairVerified(filepath.Join(dir, "db")); errors.Is(err, badgerdir.ErrDamaged) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	} else if err != nil {
		return nil, fmt.Errorf("agent store: %w", err)
	}
	opts := badger.DefaultOptions(filepath.Join(dir, "db")).
		WithLogger(nil).
		WithSyncWrites(true).
		WithMemTableSize(memTableBytes).
		WithNumMemtables(2).
		WithBlockCacheSize(0). // tables are mapped, and what they hold is not compressed
		WithMetricsEnabled(false).
		WithNumCompactors(2).
		WithValueThreshold(valueBytesMax).
		WithValueLogFileSize(16 << 20).
		WithCompression(options.None).
		WithDetectConflicts(false) // updates run one after another
	db, err := openDatabase(opts)
	if err != nil {
		return nil, err
	}
	s := &Badger{db: db, files: files{dir: filepath.Join(dir, "db"), release: func() {}}, update: make(chan struct{}, 1), fronts: &fronts{}}
	s.guard = badgerdir.Guard{Dir: s.files.dir, Space: space}
	if err := errors.Join(s.files.sync(s.db), atomicfile.SyncDir(dir)); err != nil {
		return nil, errors.Join(fmt.Errorf("agent store: %w", err), s.Close())
	}
	return s, nil
}

// Update implements Store. What fn writes must fit into one transaction of two
// megabytes (15 % of a memory table); more gives ErrTooBig.
func (s *Badger) Update(fn func(Tx) error) error {
	if s.db.IsClosed() { // a Close that hangs never lets go
		return ErrClosed
	}
	s.update <- struct{}{}
	defer func() { <-s.update }()
	if s.db.IsClosed() {
		return ErrClosed
	}
	tx := &badgerTx{txn: s.db.NewTransaction(true), writes: map[string][]byte{}, passed: map[string]string{}, fronts: s.fronts, recent: &s.recent}
	defer tx.end()
	if err := fn(tx); err != nil {
		return err
	}
	if s.failed != nil {
		return s.failed
	}
	tx.rest()
	if err := s.reserve(tx); err != nil {
		return err
	}
	if err := tx.commit(); err != nil {
		s.recent = recent{} // nobody knows what was written
		return err
	}
	for key, value := range tx.writes {
		s.recent.put(key, value)
	}
	if err := s.files.sync(s.db); err != nil {
		s.failed = fmt.Errorf("agent store: the database's files: %w", err)
	}
	return s.failed
}

// logEntryBytes bounds what the database's log adds to a key and its value.
const logEntryBytes = 64

// reserve makes room on the disk for a commit.
func (s *Badger) reserve(tx *badgerTx) error {
	if len(tx.writes) == 0 {
		return nil
	}
	bytes := logEntryBytes // the commit's end marker
	for key, value := range tx.writes {
		bytes += len(key) + len(value) + logEntryBytes
	}
	return s.guard.Reserve(s.files.durable, min(int64(bytes), memTableBytes/4)) // more is ErrTooBig
}

// View implements Store.
func (s *Badger) View(fn func(Tx) error) error {
	if s.db.IsClosed() {
		return ErrClosed
	}
	tx := &badgerTx{txn: s.db.NewTransaction(false)}
	defer tx.end()
	return fn(tx)
}

// closeMax bounds how long Close waits; tests make it shorter.
var closeMax = 30 * time.Second

// Close flushes and releases the directory. It waits for an Update or a Close that is under
// way; no View may be. An error wraps durable.ErrNotClosed if its disk takes nothing any more.
// After ErrDiskFull the store is still open; if the process ends then, the next Open recovers it.
func (s *Badger) Close() error {
	err := atomicfile.CloseWithin(closeMax, func() error {
		s.update <- struct{}{}
		defer func() { <-s.update }()
		if !s.db.IsClosed() { // closing writes a table
			if err := badgerdir.CheckSpace(s.guard.Space, s.guard.Dir, badgerdir.NeededBytes(s.guard.Dir)); err != nil {
				return err
			}
		}
		return s.files.close(s.db)
	})
	if err != nil {
		return fmt.Errorf("agent store: close: %w", err)
	}
	return nil
}

// checkFormat reads the format file, or writes it in a new directory.
func checkFormat(dir string) error {
	_, err := FormatOf(dir)
	if errors.Is(err, os.ErrNotExist) {
		return writeFormat(dir, filepath.Join(dir, formatFile))
	}
	return err
}

// FormatOf reads which format the store in dir has, and touches nothing: somebody may
// have it open. Without a store the error is os.ErrNotExist, for one that this program
// cannot read ErrNewer.
func FormatOf(dir string) (int, error) {
	text, err := os.ReadFile(filepath.Join(dir, formatFile))
	if err != nil {
		return 0, fmt.Errorf("agent store: %w", err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	switch {
	case err != nil || n < 1:
		return 0, fmt.Errorf("%w: %s does not hold a number from 1", ErrDamaged, formatFile)
	case n > Format:
		return n, fmt.Errorf("%w: format %d, known up to %d", ErrNewer, n, Format)
	}
	return n, nil
}

// lockFile is where the database says which process has it open.
const lockFile = "LOCK"

// OwnerPID reads which process said last that it opened the store in dir; 0 if that
// closed it. After a crash the number stays and may be another process's by now.
func OwnerPID(dir string) int {
	text, err := os.ReadFile(filepath.Join(dir, "db", lockFile))
	if err != nil {
		return 0
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0
	}
	return pid
}

func writeFormat(dir, path string) error {
	if _, err := os.Stat(filepath.Join(dir, "db")); err == nil {
		return fmt.Errorf("%w: %s is missing beside a database", ErrDamaged, formatFile)
	}
	if err := atomicfile.WriteFile(path, []byte(strconv.Itoa(Format)+"\n")); err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	return nil
}
