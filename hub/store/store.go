// Package store keeps checkpoints of the hub's state on disk, beside the log
// that is the durability until then, and streams snapshots.
package store

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Format is the newest version of the directory's layout and of its rows. Version 1
// had a row for each register; it is read, and the next checkpoint makes it version
// 2. Version 3 has history; version 4 has pages in files of their own, one page after
// the other as they change.
const Format = 4

// Errors, to be matched with errors.Is.
var (
	// ErrDamaged: the disk or the database lost or changed bytes. Stop, and
	// rebuild this node from the others.
	ErrDamaged = state.ErrDamaged
	// ErrNewer: a newer program wrote this. Stop, and upgrade this one.
	ErrNewer = errors.New("hub store is newer than this program")
	// ErrClosed is returned after Close.
	ErrClosed = errors.New("hub store is closed")
)

// Options of a Store.
type Options struct {
	MemTableBytes int64 // 0 means 16 MiB
}

// valueBytesMax keeps every value beside its key: a pact's document is the
// largest, and the value log is never collected.
const valueBytesMax = 1 << 20

// Store is the newest complete checkpoint in a directory of its own. All methods
// may be called concurrently; but for Index, Page and Hold they run one after
// another.
type Store struct {
	dir  string
	opts Options

	index atomic.Uint64 // of the newest complete checkpoint; 0 before the first

	mu        sync.Mutex        // guards everything below; held while reading or writing
	number    uint64            // of the database in force
	db        *badger.DB        // nil after Close
	files     *pageFiles        // beside the database
	ts        uint64            // timestamp of the newest complete checkpoint
	oldest    uint64            // of the checkpoints that may be asked for
	waste     map[uint64]uint64 // page files that no checkpoint names from a timestamp on
	old       bool              // which is one of format 1
	newest    uint64            // timestamp of any row; 0 before look
	leftovers map[string]struct{}
	pages     *pages  // nil before look or LoadInto
	kept      pageSum // the history of the newest checkpoint
	fresh     pageSum // what joined it since verified
	verified  uint64  // timestamp up to which the history was read back, or was there at the start
	pruned    []byte  // key, without its kind, where pruning goes on
	poison    error   // the first failed write: nothing is written after it

	reading sync.RWMutex // held, inside mu, while db and files change

	holding sync.Mutex // guards what follows
	stamps  map[uint64]uint64
	held    map[uint64]int // readers of the checkpoint of an index
}

// Open opens or makes the store in dir, which belongs to one process at a time.
// It removes what a crash left of a restore. The caller must Close it.
func Open(dir string, opts Options) (*Store, error) {
	if opts.MemTableBytes == 0 {
		opts.MemTableBytes = 16 << 20
	}
	s := &Store{dir: dir, opts: opts, stamps: map[uint64]uint64{}, held: map[uint64]int{}}
	if err := s.open(); err != nil {
		return nil, fmt.Errorf("hub store: %w", err)
	}
	return s, nil
}

func (s *Store) open() error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	cur, err := readCurrent(s.dir)
	if err != nil {
		return err
	}
	if cur.number == 0 {
		cur.number = 1
		if err := os.MkdirAll(stateDir(s.dir, cur.number), 0o700); err != nil {
			return err
		}
		if err := writeCurrent(s.dir, cur); err != nil {
			return err
		}
	}
	if err := removeOthers(s.dir, cur.number); err != nil {
		return err
	}
	db, err := openDB(stateDir(s.dir, cur.number), s.opts)
	if err != nil {
		return err
	}
	meta, err := newestMeta(db)
	if err == nil && meta.Index < cur.index {
		err = fmt.Errorf("%w: the checkpoint of index %d is gone, the newest is of %d", ErrDamaged, cur.index, meta.Index)
	}
	if err != nil {
		return errors.Join(err, db.Close())
	}
	if s.files, err = openPageFiles(stateDir(s.dir, cur.number)); err != nil {
		return errors.Join(err, db.Close())
	}
	s.number, s.db, s.old, s.waste = cur.number, db, meta.old, map[uint64]uint64{}
	s.kept, s.verified = meta.kept, meta.ts
	s.advance(meta.Index, meta.ts)
	return nil
}

// advance puts a checkpoint into force in memory. Versions below the one before
// may go; those above it belong to one that is not complete.
func (s *Store) advance(index, ts uint64) {
	before := s.index.Load()
	s.index.Store(index)
	s.ts = ts
	s.oldest = s.stamp(index, ts, before)
	s.db.SetDiscardTs(s.oldest)
}

// Checkpoints come in bursts and write pages all over the keys, so each table of
// level 0 overlaps everything below. Many of them are merged at once, into one
// level as long as the database is no larger than baseLevelBytes: otherwise each
// byte is rewritten on every level, which cost more than all other work of a hub.
const (
	baseLevelBytes = 512 << 20
	zeroTables     = 8 // tables of level 0 that start a merge
	zeroTablesMax  = 24
)

// openDB turns a panic of the database over damaged files into an error.
func openDB(dir string, opts Options) (db *badger.DB, err error) {
	defer rescue(&err)
	if err := badgerdir.CheckSpace(atomicfile.Space, dir, badgerdir.NeededBytes(dir)); err != nil {
		return nil, err
	}
	// Whether a checkpoint is whole is found out later: Open compares its index, LoadInto all of it.
	if err := badgerdir.Repair(dir); err != nil {
		return nil, err
	}
	tables, err := tableBytes(dir, opts.MemTableBytes)
	if err != nil {
		return nil, err
	}
	db, err = badger.OpenManaged(badger.DefaultOptions(dir).
		WithLogger(nil).
		WithSyncWrites(true).
		WithMemTableSize(tables).
		WithNumMemtables(2).
		WithBlockCacheSize(4 << 20).
		WithNumCompactors(2).
		WithBaseLevelSize(baseLevelBytes).
		WithNumLevelZeroTables(zeroTables).
		WithNumLevelZeroTablesStall(zeroTablesMax).
		WithCompression(options.None).
		WithChecksumVerificationMode(options.OnBlockRead). // else it panics, in a goroutine, over a damaged block
		WithValueThreshold(min(valueBytesMax, opts.MemTableBytes/8)).
		WithValueLogFileSize(16 << 20).
		WithDetectConflicts(false))
	if err != nil {
		return nil, err
	}
	if err := atomicfile.SyncDir(dir); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// rescue turns a panic into an error: the database panics over some damaged
// files.
func rescue(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%w: the database panicked: %v", ErrDamaged, p)
	}
}

// Index returns the index of the newest complete checkpoint; 0 before the first.
// It waits for nothing.
func (s *Store) Index() uint64 { return s.index.Load() }

// Restore replaces everything by a full image: in a new directory, which comes
// into force at once when all of it is on stable storage. A crash before that
// leaves what was there. It keeps nothing of the old state. An image of index 0
// is refused.
func (s *Store) Restore(img *state.Image) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return err
	}
	if img.Meta.Index == 0 {
		return fmt.Errorf("hub store: restore: %w: image of index 0", ErrDamaged)
	}
	c, err := state.FullChanges(img)
	if err != nil {
		return fmt.Errorf("hub store: restore: %w", err)
	}
	if err := s.restore(c); err != nil {
		s.poison = fmt.Errorf("hub store: restore: %w", err)
		return s.poison
	}
	return nil
}

func (s *Store) restore(c *state.Changes) error {
	n, err := s.beside(c.Meta.Index)
	if err != nil {
		return err
	}
	if err := n.write(n.dir, c, false); err != nil {
		return errors.Join(err, n.close())
	}
	return s.install(n, c.Meta.Index)
}

// beside is a database that is written beside the one in force.
type beside struct {
	*writer
	number uint64
	dir    string
}

func (s *Store) beside(index uint64) (*beside, error) {
	n := &beside{number: s.number + 1, dir: stateDir(s.dir, s.number+1)}
	if err := errors.Join(os.RemoveAll(n.dir), os.MkdirAll(n.dir, 0o700)); err != nil {
		return nil, err
	}
	db, err := openDB(n.dir, s.opts)
	if err != nil {
		return nil, err
	}
	files, err := openPageFiles(n.dir)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	n.writer = &writer{db: db, files: files, at: index, pages: newPages()}
	return n, nil
}

func (n *beside) close() error { return errors.Join(n.files.close(), n.db.Close()) }

// install puts a database that is whole and synced in the place of the one in force.
func (s *Store) install(n *beside, index uint64) error {
	if err := writeCurrent(s.dir, current{n.number, index}); err != nil {
		return errors.Join(err, n.close())
	}
	s.reading.Lock()
	err := errors.Join(s.files.close(), s.db.Close())
	s.number, s.db, s.files, s.waste = n.number, n.db, n.files, map[uint64]uint64{}
	s.forget()
	s.reading.Unlock()
	s.advance(index, n.at)
	s.old, s.newest, s.leftovers, s.pages = false, n.at, nil, n.pages
	s.kept, s.fresh, s.verified, s.pruned = n.kept, n.fresh, 0, nil
	return errors.Join(err, removeOthers(s.dir, n.number))
}

// closeMax bounds how long Close waits.
const closeMax = 30 * time.Second

// Close flushes and releases the directory. An error wraps durable.ErrNotClosed if its
// disk takes nothing any more.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil
	}
	s.reading.Lock()
	defer s.reading.Unlock()
	db := s.db
	s.db = nil
	if err := errors.Join(s.files.close(), atomicfile.CloseWithin(closeMax, db.Close)); err != nil {
		return fmt.Errorf("hub store: close: %w", err)
	}
	return nil
}

func (s *Store) usable() error {
	switch {
	case s.poison != nil:
		return s.poison
	case s.db == nil:
		return ErrClosed
	}
	return nil
}
