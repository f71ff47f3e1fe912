package badgerdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	_ "unsafe" // for go:linkname

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// A compaction creates its tables, writes one change to the manifest, syncs the manifest, and deletes its input. Badger
// discards every error from creating a table (badger#2198), and takes the remaining steps without that table's rows.
// So this file adds a commit protocol, which does not depend on the cause of a failure:
//
//  1. Before the first table is created, the manifest is copied to undoFile. Each table that Badger builds is counted.
//  2. Before the manifest is synced, its change must add that many tables. Otherwise the process ends. No read has used
//     the new tables yet, and the input still exists.
//  3. After the sync, undoFile is removed, which commits the compaction.
//
// If undoFile still exists at the next start, undoCompaction puts it in the manifest's place.

// undoFile is the manifest without the change of the running compaction.
const undoFile = "MANIFEST-UNDO"

// badgerSyncManifest is the variable through which Badger syncs each change of a manifest, while it holds the manifest's lock.
// Badger has it for its own tests. No exported hook lies between the creation of the tables and the deletion of the input.
//
//go:linkname badgerSyncManifest github.com/dgraph-io/badger/v4.syncFunc
var badgerSyncManifest func(*os.File) error

// hookManifestSyncs makes all databases of the process use syncManifest.
var hookManifestSyncs = sync.OnceFunc(func() {
	if badgerSyncManifest == nil {
		panic("badgerdir: this version of Badger has no variable syncFunc, so compactions cannot be checked")
	}
	badgerSyncManifest = syncManifest
})

// syncManifest syncs a change of the manifest f, or ends the process. If it returned an error, Badger would delete
// tables that the manifest lists by now.
func syncManifest(f *os.File) error {
	dir, commit := filepath.Dir(f.Name()), (*os.File).Sync
	if c, ok := compactions.Load(dir); ok {
		commit = c.(*compaction).commitChange
	}
	if err := commit(f); err != nil {
		stop(dir, "new data files could not be committed: "+err.Error())
	}
	return nil
}

// compactions holds the running *compaction of each directory. A directory has at most one, because a change of the
// manifest does not show which compactor made it.
var compactions sync.Map

// compaction is a compaction between its first table and its commit.
type compaction struct {
	dir       string
	compactor int           // Badger's ID of the goroutine that runs it
	committed chan struct{} // closed after the commit

	mu     sync.Mutex
	built  int      // the number of tables that it must add
	before tableSet // the tables in undoFile; nil until that is written
}

// tableSet is the list of tables in a manifest, by ID.
type tableSet map[uint64]badger.TableManifest

// countNotIn returns the number of tables in s that other lacks.
func (s tableSet) countNotIn(other tableSet) (n int) {
	for id := range s {
		if _, ok := other[id]; !ok {
			n++
		}
	}
	return n
}

// joinCompaction returns the compaction that a compactor runs in dir. It waits while another compactor runs one.
func joinCompaction(dir string, compactor int) *compaction {
	dir = filepath.Clean(dir)
	for {
		running, _ := compactions.LoadOrStore(dir, &compaction{dir: dir, compactor: compactor, committed: make(chan struct{})})
		c := running.(*compaction)
		if c.compactor == compactor {
			return c
		}
		<-c.committed
	}
}

// beforeTable is called for each table that the compaction has built. needsFile is false for an empty table.
func (c *compaction) beforeTable(needsFile bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if needsFile {
		c.built++
	}
	if c.before != nil {
		return nil
	}
	return c.saveManifest()
}

// saveManifest copies the manifest to undoFile. The caller holds c.mu.
func (c *compaction) saveManifest() error {
	content, err := os.ReadFile(filepath.Join(c.dir, badger.ManifestFilename))
	if err != nil {
		return err
	}
	undo := filepath.Join(c.dir, undoFile)
	if err := atomicfile.WriteFile(undo, content); err != nil {
		return err
	}
	c.before, _, err = listTables(undo) // a flush may be appending; commitChange then saves the manifest again
	return err
}

// commitChange checks and syncs the change that Badger has just written to the manifest f. That change belongs to the
// compaction if it removes tables, and otherwise to a flush.
func (c *compaction) commitChange(f *os.File) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.before == nil {
		return f.Sync()
	}
	after, isTorn, err := listTables(f.Name())
	if err != nil {
		return err
	}
	if isTorn {
		return fmt.Errorf("%s has a half-written change", badger.ManifestFilename)
	}
	isFlush := c.before.countNotIn(after) == 0
	if created := after.countNotIn(c.before); !isFlush && created != c.built {
		return fmt.Errorf("a compaction has created only %d of its %d files", created, c.built)
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if isFlush {
		return c.saveManifest() // Badger deletes the flushed log next, so an undo must keep the table
	}
	if err := removeUndoFile(c.dir); err != nil {
		return err
	}
	compactions.Delete(c.dir)
	close(c.committed)
	return nil
}

// listTables returns the tables of the manifest at path, and whether it ends within a change. The error wraps ErrDamaged
// if the file can be opened but not decoded.
func listTables(path string) (tables tableSet, isTorn bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, false, err
	}
	m, end, err := badger.ReplayManifestFile(f, 0, badger.Options{})
	if err != nil {
		return nil, false, fmt.Errorf("%w: %s: %w", ErrDamaged, filepath.Base(path), err)
	}
	return m.Tables, end < info.Size(), nil
}

// undoCompaction takes back the change of a compaction that did not commit, if there is one. Badger then removes the
// compaction's tables when it opens the database. The caller has locked dir.
func undoCompaction(dir string) error {
	undo, manifest := filepath.Join(dir, undoFile), filepath.Join(dir, badger.ManifestFilename)
	before, _, err := listTables(undo)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// An older version of the program ignores undoFile, and may have used the directory since. Then either the manifest
	// still has all of these tables, or some of their files are gone.
	after, _, err := listTables(manifest)
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	if err == nil && before.countNotIn(after) == 0 {
		return removeUndoFile(dir)
	}
	for id := range before {
		info, err := os.Stat(table.NewFilename(id, dir))
		if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 { // Badger empties a table before removing it
			return removeUndoFile(dir)
		}
		if err != nil {
			return err
		}
	}
	if err := atomicfile.Rename(undo, manifest); err != nil { // Replace would remove undoFile after a failure
		return err
	}
	return atomicfile.SyncDir(dir)
}

func removeUndoFile(dir string) error {
	if err := os.Remove(filepath.Join(dir, undoFile)); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}
