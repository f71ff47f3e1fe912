package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/agent/store/rowlog"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Format is the version of the directory layout and row encodings, and of those files in an agent's data
// directory that have no version of their own. Open refuses a store with another version without modifying it.
const Format = 2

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
	memTableBytes = 8 << 20
	// A compaction holds up to 13 tables in memory, and allocates twice their size.
	tableBytes = 2 << 20
	blockBytes = 4 << 10
	// Record IDs are random, so a compaction rewrites the whole next level. A base level of about the
	// size of level 0 keeps the number of levels low.
	baseLevelBytes = 32 << 20
	// Level 0 is compacted once it has levelZeroTables tables, and never exceeds levelZeroTablesMax.
	// See awaitCompactions.
	levelZeroTables    = 4
	levelZeroTablesMax = levelZeroTables + 3
)

// commitBytesMax leaves room in a frame of the log for the header and checksum of the last row.
const commitBytesMax = rowlog.FrameBytesMax - 64

// logFileBytes is the size of a file of the row log. Tests lower it.
var logFileBytes int64 = 32 << 20

// Badger is a Store in a directory. Every Update is synced before it returns. The rows are in a
// [rowlog.Log], and a Badger database is their ordered index.
type Badger struct {
	dir   string // of the database and the log
	space badgerdir.SpaceFunc
	db    *badger.DB
	log   *rowlog.Log

	stopCollector func()
	written       atomic.Int64 // bytes that updates have written since the collector last checked

	// viewMu makes a view's snapshot of Badger no newer than the two fields below.
	viewMu    sync.RWMutex
	committed *committed
	views     *sync.WaitGroup // the running views that began after the last removal of files

	update       chan struct{} // held by the running update; guards the fields below
	index        *index
	moves        []move          // memory for updateTx.moves
	checkpointed rowlog.Position // Badger has all commits before it
	backlog      backlog
	syncer       dirSyncer
	guard        badgerdir.Guard
	failed       error // set when the files may differ from the state in memory
}

// committed is the part of the index that views need, as of the last commit. It is never modified.
type committed struct {
	changes changes
	starts  startList
}

// Open opens or creates the store in dir. Only one process may have it open. Open verifies the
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
	s := newBadger(filepath.Join(dir, "db"), space)
	if err := s.openVerified(); err != nil {
		return nil, err
	}
	return s, nil
}

func newBadger(dir string, space badgerdir.SpaceFunc) *Badger {
	return &Badger{dir: dir, space: space, index: new(index), update: make(chan struct{}, 1), views: new(sync.WaitGroup), stopCollector: func() {}}
}

// openVerified repairs, opens and verifies the database. The caller has locked the store.
func (s *Badger) openVerified() error {
	if err := finishRewrite(filepath.Dir(s.dir)); err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	if err := badgerdir.RepairVerified(s.dir); errors.Is(err, badgerdir.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	} else if err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	if err := s.open(); err != nil {
		return err
	}
	s.startCollector()
	return nil
}

// open opens or creates the database.
func (s *Badger) open() error {
	db, err := openDatabase(databaseOptions(s.dir).WithLogger(badgerdir.CompactionGate{Dir: s.dir, Space: s.space}))
	if err != nil {
		return err
	}
	log, err := rowlog.Open(s.dir, logFileBytes)
	if err != nil {
		return errors.Join(fmt.Errorf("agent store: %w", err), db.Close())
	}
	s.db, s.log = db, log
	s.index, s.checkpointed, s.backlog = &index{liveBytes: map[uint32]int64{}, version: s.index.version + 1}, rowlog.Position{}, backlog{}
	s.syncer = dirSyncer{dir: s.dir, release: func() {}}
	s.guard = badgerdir.Guard{Dir: s.dir, Space: s.space}
	if err = errors.Join(s.syncer.sync(s.db), atomicfile.SyncDir(filepath.Dir(s.dir))); err != nil {
		err = fmt.Errorf("agent store: %w", err)
	} else {
		err = s.load()
	}
	if err != nil {
		s.failed = err // so that Close makes no checkpoint
		return errors.Join(err, s.Close())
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
		WithValueThreshold(1 << 10). // leaves Badger's own value log unused
		WithValueLogFileSize(1 << 20).
		WithCompression(options.None).
		WithDetectConflicts(false) // updates are serialized
}

// Update implements Store. It returns ErrTooBig if fn writes more than 16 MiB.
func (s *Badger) Update(fn func(Tx) error) error {
	if s.db.IsClosed() { // a hung Close never releases s.update
		return ErrClosed
	}
	return s.locked(context.Background(), func() error {
		size, err := s.runUpdate(func(tx *updateTx) error { return fn(tx) })
		s.written.Add(int64(size))
		return err
	})
}

// locked calls fn while no update runs, unless ctx ends first or the store is closed or has failed.
func (s *Badger) locked(ctx context.Context, fn func() error) error {
	select {
	case s.update <- struct{}{}:
		defer func() { <-s.update }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if s.db.IsClosed() {
		return ErrClosed
	}
	if s.failed != nil {
		return s.failed
	}
	return fn()
}

// beginUpdate returns a transaction that can write. The caller must hold s.update.
func (s *Badger) beginUpdate() *updateTx {
	tx := &updateTx{log: s.log, index: s.index, moves: s.moves[:0]}
	tx.viewTx = viewTx{db: s.db, changes: &s.index.changes, starts: tx, read: s.log.ReadLatest}
	return tx
}

// runUpdate commits the writes of fn, and returns their size. The caller must hold s.update.
func (s *Badger) runUpdate(fn func(*updateTx) error) (size int, err error) {
	if s.backlog.isFull() {
		if err := s.checkpoint(); err != nil {
			return 0, err
		}
	}
	tx := s.beginUpdate()
	defer tx.discard()
	defer tx.rollBack(&s.committed.changes) // also after a panic
	if err := cmp.Or(fn(tx), tx.failed); err != nil {
		return 0, err
	}
	if size = s.log.PendingBytes(); size > 0 {
		if err := s.commit(size); err != nil {
			return 0, err
		}
	}
	s.backlog.writes, s.backlog.bytes = s.backlog.writes+len(tx.moves), s.backlog.bytes+size
	s.moves, tx.moves = tx.moves, nil
	s.publish()
	return size, nil
}

// commit makes the log's next frame durable, if the disk also has room for the next checkpoint.
func (s *Badger) commit(size int) error {
	if err := s.guard.Reserve(s.syncer.activeLog(), 0, int64(size+2*indexEntryBytes*s.backlog.writes)); err != nil {
		return err
	}
	err := s.log.Commit()
	if atomicfile.IsNoSpace(err) {
		err = fmt.Errorf("%w: %w", ErrDiskFull, err)
	} else if err != nil {
		err = fmt.Errorf("agent store: commit: %w", err)
	}
	if errors.Is(err, rowlog.ErrUncertain) {
		s.failed = err
	}
	return err
}

// publish makes later views read the current index. The caller must hold s.update.
func (s *Badger) publish() {
	next := &committed{s.index.changes, slices.Concat(s.index.starts[:]...)}
	s.viewMu.Lock()
	defer s.viewMu.Unlock()
	s.committed = next
}

// View implements Store.
func (s *Badger) View(fn func(Tx) error) error {
	if s.db.IsClosed() {
		return ErrClosed
	}
	s.viewMu.RLock()
	changes := s.committed.changes // a copy, because a search may sort a table
	tx := &viewTx{txn: s.db.NewTransaction(false), changes: &changes, starts: s.committed.starts, read: s.log.Read}
	s.views.Add(1)
	defer s.views.Done()
	s.viewMu.RUnlock()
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
		if s.db.IsClosed() {
			return nil
		}
		if err := badgerdir.CheckSpace(s.space, s.dir, badgerdir.NeededBytes(s.dir)); err != nil {
			return err // closing writes a data file
		}
		var err error
		if s.failed == nil {
			err = s.checkpoint() // Open then detects the loss of any commit
		}
		if errors.Is(err, ErrDiskFull) {
			return err
		}
		s.stopCollector()
		return errors.Join(err, s.syncer.close(s.db), s.log.Close())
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
// open in another process. The error wraps os.ErrNotExist if there is no store, and ErrNewer or crdt.ErrOlder if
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
	case n < Format:
		return n, fmt.Errorf("%s: %w", dir, crdt.ErrOlder)
	case n > Format:
		return n, fmt.Errorf("%s: %w: format %d, but this version supports %d", dir, ErrNewer, n, Format)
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
