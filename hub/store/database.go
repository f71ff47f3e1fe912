package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// database is one Badger database, and implements state.Store. Each write has the next timestamp, and is
// not synced. Badger keeps the rows as they were at the checkpoint, and those that open views can see.
type database struct {
	dir        string
	generation uint64
	badger     *badger.DB
	lostTables bool // files were missing, as after a power loss; only the rows can tell whether the logs had their data

	mu         sync.Mutex
	ts         uint64         // of the last write
	checkpoint uint64         // timestamp
	views      map[uint64]int // the number of open views, by timestamp
	closing    bool
	inUse      sync.WaitGroup // open views and running writes
}

// Records are spread over the key space, so every level 0 table overlaps all of them. Badger is tuned to
// compact many tables at once, and to use few levels.
const (
	baseLevelBytes       = 128 << 20
	levelZeroStallTables = 24
)

// levelZeroTables is the number of tables that starts a compaction, by Options.Rank. All nodes store the same bytes, and a
// compaction slows a node. With numbers that have no common factor, two nodes rarely compact at once, and a majority stays fast.
var levelZeroTables = [...]int{8, 7, 9, 11, 13, 5, 17}

// maxValueBytes keeps the rows out of Badger's value log, which is never garbage collected.
const maxValueBytes = 1 << 20

// openDatabase opens or creates a database of the store in dir.
func openDatabase(dir string, generation uint64, opts Options) (db *database, err error) {
	defer recoverDamage(&err)
	db = &database{dir: stateDir(dir, generation), generation: generation, views: map[uint64]int{}}
	if err := badgerdir.CheckSpace(atomicfile.Space, db.dir, badgerdir.NeededBytes(db.dir)); err != nil {
		return nil, err
	}
	if db.lostTables, err = badgerdir.Repair(db.dir); err != nil {
		return nil, err
	}
	tables, err := memTableSize(db.dir, opts.MemTableBytes)
	if err != nil {
		return nil, err
	}
	// Badger's block checksums stay off. It would skip a damaged block and return older rows, whereas
	// the checksum of a row reports the damage.
	db.badger, err = badger.OpenManaged(badgerdir.WithGate(badger.DefaultOptions(db.dir), atomicfile.Space, nil).
		WithMetricsEnabled(false).
		WithMemTableSize(tables).
		WithNumMemtables(2).
		WithBlockCacheSize(0).
		WithBloomFalsePositive(badgerdir.BloomFalsePositive).
		WithNumCompactors(2).
		WithBaseLevelSize(baseLevelBytes).
		WithNumLevelZeroTables(levelZeroTables[max(opts.Rank, 0)%len(levelZeroTables)]).
		WithNumLevelZeroTablesStall(levelZeroStallTables).
		WithCompression(options.None).
		WithValueThreshold(min(maxValueBytes, opts.MemTableBytes/8)).
		WithValueLogFileSize(16 << 20).
		WithDetectConflicts(false))
	if err != nil {
		return nil, err
	}
	if err := atomicfile.SyncDir(db.dir); err != nil {
		return nil, errors.Join(err, db.badger.Close())
	}
	return db, nil
}

// recoverDamage converts a panic into ErrDamaged. Badger panics on some damaged files.
func recoverDamage(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%w: the database panicked: %v", ErrDamaged, p)
	}
}

// Write implements state.Store. It must not be called concurrently.
func (d *database) Write(rows []state.Row) error {
	d.mu.Lock()
	if d.closing {
		d.mu.Unlock()
		return ErrClosed
	}
	ts := d.ts + 1
	d.inUse.Add(1)
	d.mu.Unlock()
	defer d.inUse.Done()

	batch := d.badger.NewWriteBatchAt(ts)
	defer batch.Cancel()
	for _, row := range rows {
		var err error
		if row.Value == nil {
			err = batch.Delete(row.Key)
		} else {
			err = batch.Set(row.Key, row.Value)
		}
		if err != nil {
			return fmt.Errorf("hub store: write: %w", err)
		}
	}
	if err := batch.Flush(); err != nil {
		return fmt.Errorf("hub store: write: %w", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ts = ts
	return nil
}

// lastWrite returns the timestamp of the last write.
func (d *database) lastWrite() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ts
}

// setCheckpoint lets Badger discard the rows that were replaced up to ts, once no view can see them.
func (d *database) setCheckpoint(ts uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.checkpoint = ts
	for viewed := range d.views {
		ts = min(ts, viewed)
	}
	d.badger.SetDiscardTs(ts)
}

// sync makes all earlier writes durable. Badger's own Sync omits the logs of the full memtables that it is
// still turning into tables. It syncs such a table before it removes the log, but not the directory.
func (d *database) sync() error {
	files, err := os.ReadDir(d.dir)
	if err != nil {
		return err
	}
	if err := d.badger.Sync(); err != nil {
		return err
	}
	for _, file := range files {
		if ext := filepath.Ext(file.Name()); ext != ".mem" && ext != ".vlog" {
			continue
		}
		if err := syncFile(filepath.Join(d.dir, file.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return atomicfile.SyncDir(d.dir)
}

func syncFile(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// verify checks all rows, which must be a complete state.
func (d *database) verify() error {
	v := d.View()
	defer v.Close()
	_, err := state.Verify(state.RowsOf(v), nil)
	return err
}

// rollBack restores the rows of the checkpoint at ts. A crash can leave any part of the later writes.
func (d *database) rollBack(ts uint64) error {
	d.ts = max(ts, d.badger.MaxVersion())
	if d.setCheckpoint(ts); d.ts == ts {
		return nil
	}
	return d.copyChanged(d, ts, ts)
}

// copyChanged copies the rows that were written or deleted after the timestamp since, as they are at
// the timestamp at. to may be d.
func (d *database) copyChanged(to *database, since, at uint64) error {
	changed, source := d.viewAt(d.lastWrite()), d.viewAt(at)
	defer changed.Close()
	defer source.Close()
	out := &copier{to: to}
	var previous []byte
	err := changed.iterate(badger.IteratorOptions{AllVersions: true, SinceTs: since}, nil, func(item *badger.Item) error {
		if bytes.Equal(item.Key(), previous) {
			return nil
		}
		previous = item.KeyCopy(previous)
		value, err := source.Get(previous)
		if err != nil {
			return err
		}
		return out.add(previous, value)
	})
	if err != nil {
		return err
	}
	return out.flush()
}

// copier writes rows to a database in batches.
type copier struct {
	to    *database
	rows  []state.Row
	bytes int
	err   error // of the first failed write
}

const copyBatchBytes = 1 << 20

func (c *copier) add(key, value []byte) error {
	c.rows = append(c.rows, state.Row{Key: bytes.Clone(key), Value: bytes.Clone(value)})
	if c.bytes += len(key) + len(value); c.bytes < copyBatchBytes {
		return nil
	}
	return c.flush()
}

func (c *copier) flush() error {
	if len(c.rows) > 0 && c.err == nil {
		c.err = c.to.Write(c.rows)
	}
	c.rows, c.bytes = nil, 0
	return c.err
}

const closeTimeout = 30 * time.Second

// close waits for the open views, and closes the database. Later views and writes return ErrClosed.
func (d *database) close() error {
	d.mu.Lock()
	d.closing = true
	d.mu.Unlock()
	d.inUse.Wait()
	return atomicfile.CloseWithin(closeTimeout, d.badger.Close)
}

func (d *database) isClosing() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.closing
}

// memTableSize returns wanted, or a larger size if a crash left logs of larger memtables in dir.
// Badger replays each log into one memtable and exits the process if it does not fit. A log file is
// twice the size of its memtable.
func memTableSize(dir string, wanted int64) (int64, error) {
	logs, err := filepath.Glob(filepath.Join(dir, "*.mem"))
	for _, log := range logs {
		info, err := os.Stat(log)
		if err != nil {
			return 0, err
		}
		wanted = max(wanted, info.Size()/2)
	}
	return wanted, err
}
