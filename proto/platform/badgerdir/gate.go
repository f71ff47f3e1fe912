package badgerdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// WithGate returns opts with a gate that makes the database keep its rows or end the process, whatever makes a compaction
// or a flush fail. The gate takes the place of the logger, because Badger has no option for a hook in those places.
// Repair or RepairVerified must run before the database is opened.
//
// The gate admits one compaction of the database at a time, and lets it delete its input only if it has created all of its
// tables; see compaction. It also holds up a compaction while the volume has no room for the next table. Writes fail with
// ErrDiskFull meanwhile, because they need more room.
//
// unverified, which may be nil, is verified before a compaction writes anything. The compaction would otherwise copy
// damage to a table with valid checksums.
func WithGate(opts badger.Options, space SpaceFunc, unverified *Unverified) badger.Options {
	hookManifestSyncs()
	return opts.WithLogger(gate{dir: opts.Dir, space: space, unverified: unverified})
}

// gate is the badger.Logger of WithGate.
type gate struct {
	dir        string
	space      SpaceFunc
	unverified *Unverified
}

// These are the beginnings of Badger's log formats.
const (
	// tableBuilt is logged between building a table in memory and creating its file. The first two arguments are the
	// compactor's ID and the number of keys. A table without keys gets no file.
	tableBuilt = "[%d] LOG Compact. Added"

	compactionFailed = "[Compactor: %d] LOG Compact FAILED" // the second argument is the error
	flushFailed      = "error flushing memtable"            // the first argument is the error
	newLogFailed     = "Got error: %v for id"               // likewise
)

// levelsChanged begins the error of a compaction that has lost a race with another one before it wrote anything.
const levelsChanged = "there is a non-empty level"

const gatePause = 100 * time.Millisecond

// Debugf implements badger.Logger.
func (g gate) Debugf(format string, args ...any) {
	if !strings.HasPrefix(format, tableBuilt) {
		return
	}
	compactor, keys := args[0].(int), args[1].(uint64)
	c := joinCompaction(g.dir, compactor)
	for {
		// Damage is on record by now. Any other error, such as too many open files, may pass.
		if err := g.unverified.VerifyAll(context.Background()); err == nil || errors.Is(err, ErrDamaged) {
			break
		}
		time.Sleep(gatePause)
	}
	// Several tables may be written at once. Together they are no larger than those that they replace.
	for CheckSpace(g.space, g.dir, tablesInFlightBytes) != nil && CheckSpace(g.space, g.dir, NeededBytes(g.dir)) != nil {
		time.Sleep(gatePause)
	}
	if err := c.beforeTable(keys > 0); err != nil {
		stop(g.dir, "a compaction failed: "+err.Error())
	}
}

// Infof implements badger.Logger.
func (gate) Infof(string, ...any) {}

// Warningf implements badger.Logger. Badger reports a failed compaction as a warning.
func (g gate) Warningf(format string, args ...any) { g.Errorf(format, args...) }

// Errorf implements badger.Logger. It ends the process after a failed compaction or flush, and after any I/O error.
//
// Badger would try again, which is not safe. Its manifest may be half written, or list a table that it has deleted. And a
// sync after a failed one can succeed for data that the kernel has dropped.
func (g gate) Errorf(format string, args ...any) {
	switch {
	case strings.HasPrefix(format, compactionFailed):
		if text := fmt.Sprint(args[1]); !strings.HasPrefix(text, levelsChanged) {
			// Only the system's error at the end is shown, because the text before it can contain keys.
			stop(g.dir, "a compaction failed: "+lastPart(text))
		}
	case strings.HasPrefix(format, flushFailed), strings.HasPrefix(format, newLogFailed):
		if _, err := os.Stat(g.dir); !errors.Is(err, fs.ErrNotExist) { // a removed database has no rows to keep
			stop(g.dir, "a file could not be written: "+strings.ReplaceAll(fmt.Sprint(args[0]), "\n", "; "))
		}
	case strings.Contains(fmt.Sprintf(format, args...), syscall.EIO.Error()): // Badger does not wrap errors
		stop(g.dir, "the disk failed: "+syscall.EIO.Error())
	}
}

// lastPart returns the text after the last colon of an error message.
func lastPart(text string) string {
	parts := strings.Split(text, ": ")
	return strings.TrimSpace(parts[len(parts)-1])
}

// stop ends the process with code 1, before a failure in the database in dir can cost rows.
func stop(dir, reason string) {
	log.Fatalf("entente: stopping to protect the data in %s, because %s. Check the disk, its free space, inodes, quota and "+
		"permissions, and the limit on open files; then start again", dir, reason)
}
