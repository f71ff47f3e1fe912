package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/ristretto/v2/z"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Format is the version of the directory layout and row encodings. Open refuses a store with a
// higher version without modifying it.
const Format = 1

// ErrNewer means that the directory was written by a newer program.
var ErrNewer = errors.New("agent store was written by a newer version of Entente")

// ErrDiskFull means that the store's volume has too little free space. Nothing was written.
var ErrDiskFull = badgerdir.ErrDiskFull

// NeededBytes returns the free disk space that the store in dir needs. dir need not exist.
func NeededBytes(dir string) int64 { return badgerdir.NeededBytes(filepath.Join(dir, "db")) }

// formatFile holds the format version. It is outside the database so that it can be checked before
// any database file is touched.
const formatFile = "FORMAT"

// These sizes are small because an agent shares its machine with other programs.
const (
	memTableBytes = 16 << 20
	valueBytesMax = 1 << 20
	// A compaction holds up to 13 tables in memory, and allocates twice their size.
	tableBytes = 2 << 20
	// A block holds several rows of about 1 KiB. With smaller blocks, building a table wastes memory.
	blockBytes = 8 << 10
	// Record IDs are random, so a compaction rewrites the whole next level. A base level of about the
	// size of level 0 keeps the number of levels low.
	baseLevelBytes = 64 << 20
	// Level 0 is compacted once it has levelZeroTables tables, and never exceeds levelZeroTablesMax.
	// See awaitCompactions.
	levelZeroTables    = 8
	levelZeroTablesMax = levelZeroTables + 3
)

// Badger is a Store in a directory. Every Update is synced before it returns.
type Badger struct {
	db       *badger.DB
	builders *z.AllocatorPool
	// commitMu makes a View's snapshot and viewStarts belong to the same commit.
	commitMu   sync.RWMutex
	viewStarts []scanStart // a copy of known.starts; replaced, never modified

	update chan struct{} // held by the running update; guards the fields below
	known  *shortcuts
	writes writeSet // empty between updates
	syncer dirSyncer
	guard  badgerdir.Guard
	failed error // set when a directory sync fails, after which writes may not be durable
}

// Open opens or creates the store in dir. Only one process may have it open. Open verifies Badger's
// data files and returns ErrDamaged if they are corrupt. The caller must Close the store.
func Open(dir string) (*Badger, error) { return OpenWithSpace(dir, atomicfile.Space) }

// OpenWithSpace is like Open but measures free disk space with space. Open, Update and Close return
// ErrDiskFull instead of writing to a volume that is almost full.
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
	unlock, err := lockStore(dir)
	if err != nil {
		return nil, err
	}
	defer unlock()
	s := &Badger{update: make(chan struct{}, 1)}
	if err := s.open(dir, space); err != nil {
		return nil, err
	}
	return s, nil
}

// open opens the database of the store in dir, which the caller has locked.
func (s *Badger) open(dir string, space badgerdir.SpaceFunc) error {
	if err := finishRewrite(dir); err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	if err := badgerdir.RepairVerified(filepath.Join(dir, "db")); errors.Is(err, badgerdir.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	} else if err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	db, err := openDatabase(databaseOptions(filepath.Join(dir, "db")))
	if err != nil {
		return err
	}
	s.db, s.builders, s.known, s.viewStarts = db, builderPool(db), &shortcuts{}, nil
	s.syncer = dirSyncer{dir: filepath.Join(dir, "db"), release: func() {}}
	s.guard = badgerdir.Guard{Dir: s.syncer.dir, Space: space}
	if err := errors.Join(s.syncer.sync(s.db), atomicfile.SyncDir(dir)); err != nil {
		return errors.Join(fmt.Errorf("agent store: %w", err), s.Close())
	}
	return nil
}

func databaseOptions(dir string) badger.Options {
	opts := badger.DefaultOptions(dir)
	opts.TableSizeMultiplier = 1
	return opts.
		WithLogger(nil).
		WithSyncWrites(true).
		WithMemTableSize(memTableBytes).
		WithNumMemtables(1).
		WithBaseTableSize(tableBytes).
		WithBlockSize(blockBytes).
		WithBaseLevelSize(baseLevelBytes).
		WithNumLevelZeroTables(levelZeroTables).
		WithNumLevelZeroTablesStall(levelZeroTablesMax).
		WithBlockCacheSize(0). // the data files are memory-mapped and uncompressed
		WithMetricsEnabled(false).
		WithNumCompactors(2).
		WithValueThreshold(valueBytesMax).
		WithValueLogFileSize(16 << 20).
		WithCompression(options.None).
		WithDetectConflicts(false) // updates are serialized
}

// Update implements Store. The writes of fn must fit in one Badger transaction, about 2 MB (15% of
// a memtable); otherwise Update returns ErrTooBig.
func (s *Badger) Update(fn func(Tx) error) error {
	if s.db.IsClosed() { // a hung Close never releases s.update
		return ErrClosed
	}
	s.update <- struct{}{}
	defer func() { <-s.update }()
	if s.db.IsClosed() {
		return ErrClosed
	}
	if s.syncer.isFlushing() {
		awaitCompactions(s.db)
	}
	tx := &badgerTx{txn: s.db.NewTransaction(true), writes: &s.writes, skipTo: map[string]string{}, shortcuts: s.known}
	defer tx.discard()
	defer s.writes.reset()
	if err := fn(tx); err != nil {
		return err
	}
	if s.failed != nil {
		return s.failed
	}
	tx.closeIterator()
	if err := s.reserve(tx); err != nil {
		return err
	}
	if err := s.commit(tx); err != nil {
		s.known.cache = rowCache{} // it has rows that may not be in the database
		return err
	}
	releaseBuilders(s.builders)
	if slices.ContainsFunc(s.writes.rows, isInValueLog) {
		s.syncer.invalidate() // the commit may have started a new value log
	}
	if err := s.syncer.sync(s.db); err != nil {
		s.failed = fmt.Errorf("agent store: sync directory: %w", err)
	}
	return s.failed
}

// isInValueLog reports whether Badger stores r in its value log instead of a table.
func isInValueLog(r row) bool { return len(r.stored()) >= valueBytesMax }

// commit commits tx, and passes the start keys on to later views. Badger makes a new snapshot wait
// for a running commit anyway.
func (s *Badger) commit(tx *badgerTx) error {
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	s.viewStarts = slices.Concat(s.known.starts[:]...)
	return tx.commit()
}

// logEntryBytes is an upper bound on the write-ahead log's overhead per row.
const logEntryBytes = 64

// reserve reserves disk space for the commit of tx.
func (s *Badger) reserve(tx *badgerTx) error {
	if len(tx.writes.rows) == 0 {
		return nil
	}
	bytes := logEntryBytes // the commit's end marker
	for _, r := range tx.writes.rows {
		bytes += len(r.data) + logEntryBytes
	}
	return s.guard.Reserve(s.syncer.activeLog(), min(int64(bytes), memTableBytes/4)) // larger commits fail with ErrTooBig
}

// View implements Store.
func (s *Badger) View(fn func(Tx) error) error {
	if s.db.IsClosed() {
		return ErrClosed
	}
	s.commitMu.RLock()
	tx := &badgerTx{txn: s.db.NewTransaction(false), viewStarts: s.viewStarts}
	s.commitMu.RUnlock()
	defer tx.discard()
	return fn(tx)
}

// closeTimeout limits how long Close waits. Tests shorten it.
var closeTimeout = 30 * time.Second

// Close flushes the database and releases the directory. It waits for a running Update or Close; no
// View may be running. If the disk stops responding, the error wraps atomicfile.ErrNotClosed. After
// ErrDiskFull the store is still open; if the process then exits, the next Open recovers it.
func (s *Badger) Close() error {
	err := atomicfile.CloseWithin(closeTimeout, func() error {
		s.update <- struct{}{}
		defer func() { <-s.update }()
		if !s.db.IsClosed() { // closing writes a data file
			if err := badgerdir.CheckSpace(s.guard.Space, s.guard.Dir, badgerdir.NeededBytes(s.guard.Dir)); err != nil {
				return err
			}
		}
		return s.syncer.close(s.db)
	})
	if err != nil {
		return fmt.Errorf("agent store: close: %w", err)
	}
	return nil
}

// checkFormat validates the format file, or creates it in a new directory.
func checkFormat(dir string) error {
	_, err := FormatOf(dir)
	if errors.Is(err, os.ErrNotExist) {
		return writeFormat(dir, filepath.Join(dir, formatFile))
	}
	return err
}

// FormatOf returns the format version of the store in dir. It modifies nothing, so the store may be
// open in another process. The error wraps os.ErrNotExist if there is no store, and ErrNewer if
// this program cannot read it.
func FormatOf(dir string) (int, error) {
	text, err := os.ReadFile(filepath.Join(dir, formatFile))
	if err != nil {
		return 0, fmt.Errorf("agent store: %w", err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	switch {
	case err != nil || n < 1:
		return 0, fmt.Errorf("%w: %s does not contain a positive integer", ErrDamaged, formatFile)
	case n > Format:
		return n, fmt.Errorf("%w: format %d, known up to %d", ErrNewer, n, Format)
	}
	return n, nil
}

// lockFile is the file in which Badger records the ID of the process that has it open.
const lockFile = "LOCK"

// OwnerPID returns the ID of the process that last opened the store in dir, or 0 if the store was
// closed. After a crash the ID is stale and may belong to another process.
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
		return fmt.Errorf("%w: %s is missing but a database exists", ErrDamaged, formatFile)
	}
	if err := atomicfile.WriteFile(path, []byte(strconv.Itoa(Format)+"\n")); err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	return nil
}
