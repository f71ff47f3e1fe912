package store

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// ErrDiskFull means that the store's volume has too little free space. Nothing was written.
var ErrDiskFull = badgerdir.ErrDiskFull

// NeededBytes returns the free disk space that the store in dir needs. dir need not exist.
func NeededBytes(dir string) int64 { return badgerdir.NeededBytes(filepath.Join(dir, "db")) }

// These sizes are small because an agent shares its machine with other programs.
const (
	// Badger limits a transaction to 15 percent of this.
	memTableBytes = 8 << 20
	// No value or transaction of Badger reaches valueBytesMax, which leaves its value log unused; see large.go.
	valueBytesMax = memTableBytes / 8
	// A compaction holds up to 13 tables in memory, and allocates twice their size. Badger keeps 8 of those buffers while it
	// is busy, and lets each grow until it holds a memtable.
	tableBytes = 2 << 20
	// A value that exceeds its block takes three times its size in those buffers, so a block exceeds a signed batch.
	blockBytes = 64 << 10
	// Record IDs are random, so a compaction rewrites the whole next level. A base level of about the
	// size of level 0 keeps the number of levels low.
	baseLevelBytes = levelZeroTables * memTableBytes
	// Level 0 is compacted once it has levelZeroTables tables, and never exceeds levelZeroTablesMax.
	// See awaitCompactions.
	levelZeroTables    = 20
	levelZeroTablesMax = levelZeroTables + 3
)

// Badger is a Store in a directory. Every Update is synced before it returns.
type Badger struct {
	dir   string // of the database
	space badgerdir.SpaceFunc
	db    *badger.DB
	// unverified has the data files that no read has needed since Open.
	unverified *badgerdir.Unverified
	verified   atomic.Bool // Verify has succeeded since Open

	// commitMu makes a transaction's snapshot and its fronts belong to the same commit.
	commitMu sync.RWMutex
	fronts   *fronts // never modified; an update has a copy

	update chan struct{} // held by the running update; guards the fields below
	syncer dirSyncer
	guard  badgerdir.Guard
	digest *digest // of the last commit; nil until AddDigest in an old store
	values []byte  // see badgerTx.spare
	failed error   // set when the files may differ from the state in memory
}

// Open opens or creates the store in dir. Only one process may have it open. The caller must Close the store.
//
// Open verifies the newest data files, and returns ErrDamaged if they are corrupt. Every other file is verified before
// the first read that needs it, or by Verify.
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
	return openAnyFormat(dir, space)
}

func openAnyFormat(dir string, space badgerdir.SpaceFunc) (*Badger, error) {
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
	return &Badger{dir: dir, space: space, update: make(chan struct{}, 1), values: make([]byte, valueBytesMax)}
}

// openVerified repairs and opens the database, and verifies its newest files. The caller has locked the store.
func (s *Badger) openVerified() error {
	if err := finishRewrite(filepath.Dir(s.dir)); err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	unverified, err := badgerdir.RepairVerified(s.dir)
	if err != nil {
		return verifyError(err)
	}
	s.unverified = unverified
	return s.open()
}

// open opens or creates the database.
func (s *Badger) open() error {
	db, err := openDatabase(badgerdir.WithGate(databaseOptions(s.dir), s.space, s.unverified))
	if err != nil {
		return err
	}
	s.db, s.fronts = db, new(fronts)
	s.syncer = dirSyncer{dir: s.dir, release: func() {}}
	s.guard = badgerdir.Guard{Dir: s.dir, Space: s.space}
	if err := errors.Join(s.syncer.sync(s.db), atomicfile.SyncDir(filepath.Dir(s.dir))); err != nil {
		return errors.Join(fmt.Errorf("agent store: %w", err), s.Close())
	}
	if err := s.loadDigest(); err != nil {
		return errors.Join(err, s.Close())
	}
	return nil
}

func databaseOptions(dir string) badger.Options {
	opts := badger.DefaultOptions(dir)
	opts.TableSizeMultiplier = 1
	return opts.
		WithSyncWrites(true).
		WithMemTableSize(memTableBytes).
		WithNumMemtables(1).
		WithBaseTableSize(tableBytes).
		WithBlockSize(blockBytes).
		WithBaseLevelSize(baseLevelBytes).
		WithNumLevelZeroTables(levelZeroTables).
		WithNumLevelZeroTablesStall(levelZeroTablesMax).
		WithBlockCacheSize(0). // the data files are memory-mapped and uncompressed
		WithBloomFalsePositive(badgerdir.BloomFalsePositive).
		WithMetricsEnabled(false).
		WithNumCompactors(2).
		WithValueThreshold(valueBytesMax).
		WithValueLogFileSize(1 << 20).
		WithCompression(options.None).
		WithDetectConflicts(false) // updates are serialized
}

// Update implements Store. It returns ErrTooBig if fn writes more than TxBytesMax, or more than about 10,000 rows.
func (s *Badger) Update(fn func(Tx) error) error {
	if s.db.IsClosed() { // a hung Close never releases s.update
		return ErrClosed
	}
	s.update <- struct{}{}
	defer func() { <-s.update }()
	if s.db.IsClosed() {
		return ErrClosed
	}
	if s.failed != nil {
		return s.failed
	}
	tx := s.beginUpdate()
	defer tx.discard()
	tx.spare = s.values
	if err := cmp.Or(fn(tx), s.failed); err != nil {
		return err
	}
	return s.commit(tx.badgerTx)
}

// updateTx is the transaction of an Update.
type updateTx struct {
	*badgerTx
	store *Badger
}

func (s *Badger) beginUpdate() updateTx {
	tx := s.begin()
	tx.writes, tx.written, tx.fronts = map[string][]byte{}, map[byte]*writtenKeys{}, new(*tx.fronts)
	tx.stored = map[string]storedRow{}
	return updateTx{tx, s}
}

// CommitRow implements EarlyTx.
func (t updateTx) CommitRow(key, value []byte) error {
	single := t.store.beginUpdate()
	defer single.discard()
	if err := single.Set(key, value); err != nil {
		return err
	}
	single.fronts = t.fronts
	if err := t.store.commit(single.badgerTx); err != nil {
		return err
	}
	t.discard()
	next := t.store.begin()
	t.txn, t.iter, t.fronts = next.txn, nil, new(*next.fronts)
	delete(t.stored, string(key))
	return nil
}

func (s *Badger) begin() *badgerTx {
	s.commitMu.RLock()
	defer s.commitMu.RUnlock()
	return &badgerTx{txn: s.db.NewTransaction(false), fronts: s.fronts, unverified: s.unverified}
}

// commit makes the writes of tx durable. The caller must hold s.update.
func (s *Badger) commit(tx *badgerTx) error {
	changes, err := tx.changes()
	if err == nil && len(changes) > 0 {
		changes, err = s.fit(tx, changes)
	}
	if err != nil {
		return err
	}
	next := s.digest
	if next != nil && len(changes) > 0 {
		next = next.after(changes)
		changes = append(changes, next.change())
	}
	tx.fronts.commit(tx)
	if err := s.write(changes, tx.fronts); err != nil {
		return err
	}
	s.digest = next
	return nil
}

// write commits and syncs one transaction of Badger, after which the store has the fronts next.
func (s *Badger) write(changes []change, next *fronts) (err error) {
	txn := s.db.NewTransaction(true)
	defer txn.Discard()
	for i := range changes {
		if err := changes[i].stage(txn); err != nil {
			return err
		}
	}
	if len(changes) > 0 {
		if s.syncer.isFlushing() {
			awaitCompactions(s.db)
		}
		if err := s.guard.Reserve(s.syncer.activeLog(), int64(sizeOf(changes))); err != nil {
			return err
		}
	}
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	if err = txn.Commit(); err == nil && len(changes) > 0 {
		err = s.syncer.sync(s.db)
	}
	if s.fronts = next; err != nil {
		s.fronts, s.failed = new(fronts), fmt.Errorf("agent store: commit: %w", err)
	}
	return s.failed
}

// View implements Store.
func (s *Badger) View(fn func(Tx) error) error {
	if s.db.IsClosed() {
		return ErrClosed
	}
	tx := s.begin()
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
		defer s.syncer.release()
		if err := s.db.Close(); err != nil { // flushes the last table and syncs the directory
			return err
		}
		return s.unverified.Close()
	})
	if err != nil {
		return fmt.Errorf("agent store: close: %w", err)
	}
	return nil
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
