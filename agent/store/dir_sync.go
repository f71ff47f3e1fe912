package store

import (
	"errors"
	"os"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// dirSyncer makes the directory entries of a database's files durable, which Badger does not do. If
// the entry of a new write-ahead log is lost, so are acknowledged updates. And Badger truncates a
// log after flushing it to a table (an .sst file), so the table's entry must be durable by then.
type dirSyncer struct {
	dir     string
	durable map[string]bool // file names known to be durable
	release func()          // unpins the logs that existed at the last sync
}

// sync is called after each commit, which may have started a new log. An open iterator pins the
// logs that are not flushed yet, which keeps Badger from truncating them. sync releases the
// previous pin only after it has synced the directory, so the tables of those logs are durable by
// then.
func (f *dirSyncer) sync(db *badger.DB) error {
	defer f.release()
	txn := db.NewTransaction(false)
	pin := txn.NewIterator(badger.IteratorOptions{SinceTs: txn.ReadTs() + 1}) // pins no table
	f.release = func() {
		pin.Close()
		txn.Discard()
	}
	d, err := os.Open(f.dir)
	if err != nil {
		return err
	}
	names, err := d.Readdirnames(-1)
	if err = errors.Join(err, d.Close()); err != nil || !slices.ContainsFunc(names, f.isUnsynced) {
		return err
	}
	f.durable = make(map[string]bool, len(names))
	for _, name := range names {
		f.durable[name] = true
	}
	return atomicfile.SyncDir(f.dir)
}

func (f *dirSyncer) isUnsynced(name string) bool { return !f.durable[name] }

// close closes the database, which flushes its last table and syncs the directory. A second call
// does nothing.
func (f *dirSyncer) close(db *badger.DB) error {
	defer f.release()
	return db.Close()
}
