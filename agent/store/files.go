package store

import (
	"errors"
	"os"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// files makes the names of a database's files durable, which Badger does not. Without the
// name of a new log an update that was acknowledged is gone; and a log is emptied once its
// table is written, whose name must be durable by then.
type files struct {
	dir     string
	durable map[string]bool // names that are
	release func()          // lets go of the logs that there were at the last sync
}

// sync is called after each commit, which may have begun a log. An iterator keeps the logs
// that have no table yet: so those that are let go had theirs before the names were read.
func (f *files) sync(db *badger.DB) error {
	defer f.release()
	txn := db.NewTransaction(false)
	keeper := txn.NewIterator(badger.IteratorOptions{SinceTs: txn.ReadTs() + 1}) // and no table
	f.release = func() {
		keeper.Close()
		txn.Discard()
	}
	d, err := os.Open(f.dir)
	if err != nil {
		return err
	}
	names, err := d.Readdirnames(-1)
	if err = errors.Join(err, d.Close()); err != nil || !slices.ContainsFunc(names, f.isNew) {
		return err
	}
	f.durable = make(map[string]bool, len(names))
	for _, name := range names {
		f.durable[name] = true
	}
	return atomicfile.SyncDir(f.dir)
}

func (f *files) isNew(name string) bool { return !f.durable[name] }

// close closes the database, which writes its last table and syncs the directory.
// A second call does nothing.
func (f *files) close(db *badger.DB) error {
	defer f.release()
	return db.Close()
}
