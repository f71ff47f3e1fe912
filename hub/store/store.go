// Package store keeps the rows of the hub's state in Badger, and reads and writes snapshots.
//
// A replica calls LoadInto at startup, after which the state reads and writes its rows here. These writes
// are not synced, because the Raft log has the entries. A checkpoint makes the rows at one log index
// durable, and Open discards all later writes.
//
// A snapshot is the whole state as one stream, for lagging peers and for backups. Stream writes one, and
// Restore replaces the store with one.
//
// Upgrade converts the store of an earlier version, and SnapshotRows its snapshots.
//
// Within hub, it may import state/...
package store

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Format is the format version of the directory layout and of the rows.
const Format = 4

// Errors to be matched with errors.Is.
var (
	// ErrDamaged reports lost or corrupted data. The node must stop and be replaced.
	ErrDamaged = state.ErrDamaged
	// ErrNewer reports data in a newer format. The node must stop and be upgraded.
	ErrNewer = state.ErrNewer
	// ErrLocked reports that the store is already open, usually in another process.
	ErrLocked = badgerdir.ErrLocked
	// ErrClosed is returned after Close, and by a scrub whose database was replaced.
	ErrClosed = errors.New("hub store is closed")
)

const defaultMemTableBytes = 16 << 20

// Options configures a Store.
type Options struct {
	MemTableBytes int64 // size of one Badger memtable; 0 means 16 MiB
	// Rank is the node's place among the nodes of its hub. It selects how often the store compacts.
	Rank int
}

// Store holds the rows of one state.Machine. It is safe for concurrent use.
type Store struct {
	dir     string
	opts    Options
	release func() error // unlocks dir

	db    atomic.Pointer[database] // the active one
	index atomic.Uint64            // of the newest checkpoint; 0 before the first

	mu       sync.Mutex // serializes checkpoints, and replacing and closing the database
	writeErr error      // the first failure of one of them, or ErrClosed; none is allowed after it
	closed   bool
}

// Open opens or creates the store in dir, which it locks, and returns it to its newest checkpoint. The
// caller must Close the store.
func Open(dir string, opts Options) (*Store, error) {
	if opts.MemTableBytes == 0 {
		opts.MemTableBytes = defaultMemTableBytes
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("hub store: %w", err)
	}
	// Badger locks only one database. This lock also covers CURRENT and a restore in progress.
	unlock, err := badgerdir.Lock(dir)
	if err != nil {
		return nil, fmt.Errorf("hub store: lock %s: %w", dir, err)
	}
	s := &Store{dir: dir, opts: opts, release: unlock}
	if err := s.open(); err != nil {
		return nil, fmt.Errorf("hub store: %w", errors.Join(err, unlock()))
	}
	return s, nil
}

// OpenTemp creates a store in the system's temporary directory, for changing a state while no node runs.
// Close removes it.
func OpenTemp(opts Options) (*Store, error) {
	dir, err := os.MkdirTemp("", "entente-state-")
	if err != nil {
		return nil, fmt.Errorf("hub store: %w", err)
	}
	s, err := Open(dir, opts)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	unlock := s.release
	s.release = func() error { return errors.Join(unlock(), os.RemoveAll(dir)) }
	return s, nil
}

func (s *Store) open() error {
	cur, err := readCurrent(s.dir)
	if err != nil {
		return err
	}
	if cur.isOld() {
		return fmt.Errorf("%s has format %d; start the node once, which upgrades it", s.dir, cur.format)
	}
	if cur.generation == 0 {
		cur.generation = 1
		if err := os.MkdirAll(stateDir(s.dir, cur.generation), 0o700); err != nil {
			return err
		}
		if err := writeCurrent(s.dir, cur); err != nil {
			return err
		}
	}
	if err := removeOtherGenerations(s.dir, cur.generation); err != nil {
		return err
	}
	db, err := openCheckpoint(s.dir, cur, s.opts)
	if err != nil {
		return err
	}
	if db.lostTables && cur.index != 0 {
		if err := db.verify(); err != nil {
			return errors.Join(err, db.close())
		}
	}
	s.db.Store(db)
	s.index.Store(cur.index)
	return nil
}

// openCheckpoint opens the database that cur names, and returns it to that checkpoint.
func openCheckpoint(dir string, cur manifest, opts Options) (*database, error) {
	db, err := openDatabase(dir, cur.generation, opts)
	if err != nil {
		return nil, err
	}
	if err := checkCheckpoint(db, cur); err != nil {
		return nil, errors.Join(err, db.close())
	}
	if err := db.rollBack(cur.ts); err != nil {
		return nil, errors.Join(err, db.close())
	}
	return db, nil
}

// checkCheckpoint returns ErrDamaged if db has silently lost the checkpoint that cur names.
func checkCheckpoint(db *database, cur manifest) error {
	if cur.index == 0 {
		return nil
	}
	v := db.viewAt(cur.ts)
	defer v.Close()
	meta, err := state.ReadMeta(state.RowsOf(v))
	if err != nil {
		return err
	}
	if meta.Index != cur.index {
		return fmt.Errorf("%w: the checkpoint at entry %d is missing; found the one at entry %d", ErrDamaged, cur.index, meta.Index)
	}
	return nil
}

// Index returns the log index of the newest checkpoint, or 0. It never blocks.
func (s *Store) Index() uint64 { return s.index.Load() }

// LoadInto replaces m with the newest checkpoint, or with the empty state if there is none. It must be
// called once, after Open. It reads only what m keeps in memory; Scrub verifies the rest. On error, m is unchanged.
func (s *Store) LoadInto(m *state.Machine) error {
	if err := m.Load(s.db.Load()); err != nil {
		return fmt.Errorf("hub store: load: %w", err)
	}
	return nil
}

// Checkpoint is a complete state in the store, which Commit makes durable.
type Checkpoint struct {
	Index uint64 // of the last applied entry
	db    *database
	ts    uint64
}

// BeginCheckpoint saves m, whose rows must be in s. No entry may be applied meanwhile.
func (s *Store) BeginCheckpoint(m *state.Machine) (Checkpoint, error) {
	db := s.db.Load()
	index, err := m.Save()
	if err != nil {
		return Checkpoint{}, fmt.Errorf("hub store: checkpoint: %w", err)
	}
	return Checkpoint{Index: index, db: db, ts: db.lastWrite()}, nil
}

// Commit makes c durable, atomically, while further entries are applied. It does nothing if the store has
// a later checkpoint or was replaced since BeginCheckpoint. After an error the caller must stop; a restart
// replays the log from the previous checkpoint.
func (s *Store) Commit(c Checkpoint) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writeErr != nil {
		return s.writeErr
	}
	if c.db != s.db.Load() || c.Index <= s.Index() {
		return nil
	}
	if err := s.commit(c); err != nil {
		s.writeErr = fmt.Errorf("hub store: checkpoint: %w", err)
	}
	return s.writeErr
}

func (s *Store) commit(c Checkpoint) error {
	if err := c.db.sync(); err != nil {
		return err
	}
	if err := writeCurrent(s.dir, manifest{Format, c.db.generation, c.Index, c.ts}); err != nil {
		return err
	}
	c.db.setCheckpoint(c.ts)
	s.index.Store(c.Index)
	return nil
}

// Stream writes the newest checkpoint as a snapshot. It verifies the rows, and writes no trailer if they
// are damaged, so that the damage does not spread.
func (s *Store) Stream(w io.Writer) error {
	v := s.db.Load().checkpointView()
	defer v.Close()
	return WriteSnapshot(w, func(visit func(key, value []byte) error) error {
		if v.txn != nil && v.ts == 0 {
			return state.New().Export(visit)
		}
		_, err := state.Verify(state.RowsOf(v), visit)
		return err
	})
}

// Scrub verifies the newest checkpoint, if there is one, while new ones are written. It calls pause after
// about every stepBytes, and at the end, with the amount read since the last call. An error wraps
// ErrDamaged or ErrClosed, or comes from pause.
func (s *Store) Scrub(stepBytes int, pause func(rows, bytes int) error) error {
	db := s.db.Load()
	v := db.checkpointView()
	defer v.Close()
	if v.txn != nil && v.ts == 0 {
		return nil
	}
	rows, bytes := 0, 0
	_, err := state.Verify(state.RowsOf(v), func(key, value []byte) error {
		if rows, bytes = rows+1, bytes+len(key)+len(value); bytes < stepBytes {
			return nil
		}
		if db.isClosing() {
			return ErrClosed
		}
		err := pause(rows, bytes)
		rows, bytes = 0, 0
		return err
	})
	if err != nil {
		return fmt.Errorf("hub store: scrub: %w", err)
	}
	return pause(rows, bytes)
}

// Close flushes and unlocks the store. If the disk does not respond within closeTimeout, the error
// wraps atomicfile.ErrNotClosed.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	s.closed, s.writeErr = true, ErrClosed
	if err := errors.Join(s.db.Load().close(), s.release()); err != nil {
		return fmt.Errorf("hub store: close: %w", err)
	}
	return nil
}
