package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// dirSyncer makes the directory entries of a database's files durable, which Badger does not do. If
// the entry of a new write-ahead log is lost, so are acknowledged updates. And Badger truncates a
// log after flushing it to a table (an .sst file), so the table's entry must be durable by then.
type dirSyncer struct {
	dir     string
	durable map[string]bool // file names known to be durable
	logs    []int           // the numbers of the logs at the last listing, in order
	release func()          // unpins the logs that existed at the last listing
}

// sync is called after each commit, which may have started a new log. An open iterator pins the
// logs that are not flushed yet, which keeps Badger from truncating them. sync releases the
// previous pin only after it has synced the directory, so the tables of those logs are durable by
// then.
func (f *dirSyncer) sync(db *badger.DB) error {
	if f.isCurrent() {
		return nil
	}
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
	if err = errors.Join(err, d.Close()); err != nil {
		return err
	}
	if f.logs = logNumbers(names); len(f.logs) == 0 {
		return errors.New("the write-ahead log is missing")
	}
	if !slices.ContainsFunc(names, func(name string) bool { return !f.durable[name] }) {
		return nil
	}
	f.durable = make(map[string]bool, len(names))
	for _, name := range names {
		f.durable[name] = true
	}
	return atomicfile.SyncDir(f.dir)
}

// isCurrent reports whether the last listing had only one log, and Badger is still writing it. Then
// there is nothing to sync, because compactions sync the directory themselves. A large database has
// too many files to list them after each commit.
func (f *dirSyncer) isCurrent() bool {
	if len(f.logs) != 1 {
		return false
	}
	_, errThis := os.Lstat(filepath.Join(f.dir, logName(f.logs[0])))
	_, errNext := os.Lstat(filepath.Join(f.dir, logName(f.logs[0]+1)))
	return errThis == nil && errors.Is(errNext, fs.ErrNotExist)
}

// isFlushing reports whether the last listing had the log of a full memtable.
func (f *dirSyncer) isFlushing() bool { return len(f.logs) > 1 }

// activeLog returns the name of the log that the last commit wrote.
func (f *dirSyncer) activeLog() string { return logName(f.logs[len(f.logs)-1]) }

// Badger numbers its logs consecutively.
const logExt = ".mem"

func logName(number int) string { return fmt.Sprintf("%05d%s", number, logExt) }

func logNumbers(names []string) (numbers []int) {
	for _, name := range names {
		if digits, ok := strings.CutSuffix(name, logExt); ok {
			if n, err := strconv.Atoi(digits); err == nil {
				numbers = append(numbers, n)
			}
		}
	}
	slices.Sort(numbers)
	return numbers
}
