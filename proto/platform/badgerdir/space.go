package badgerdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Badger writes its logs and tables through memory maps of sparse files. On a full volume the
// kernel answers such a write with SIGBUS, which ends the process. So free space is checked
// before the database is opened, written or closed, and before each table of a compaction.

// ErrDiskFull means that a database's volume has too little free space. Nothing was written.
var ErrDiskFull = errors.New("the disk is full")

const (
	// slackBytes covers one transaction and the small files of a database.
	slackBytes = 8 << 20
	// compactionBytesMax bounds the bytes that one compaction writes before it deletes its inputs.
	compactionBytesMax = 384 << 20
	// tablesInFlightBytes covers the tables that the compactions of a database write at the same time.
	tablesInFlightBytes = 64 << 20
)

// SpaceFunc has the signature of atomicfile.Space, which tests replace.
type SpaceFunc func(dir string) (free, total int64, err error)

// NeededBytes returns the free space that the database in dir needs for a transaction, for flushing
// its logs, and for a compaction. dir need not exist.
func NeededBytes(dir string) int64 {
	var logs, tables int64
	files, _ := os.ReadDir(dir) // a new database has none
	for _, file := range files {
		info, err := file.Info()
		if err != nil {
			continue // a compaction removed it
		}
		switch filepath.Ext(file.Name()) {
		case logExt:
			logs += allocatedBytes(info)
		case ".sst":
			tables += info.Size()
		}
	}
	return slackBytes + logs + min(tables, compactionBytesMax)
}

// CheckSpace returns an error that wraps ErrDiskFull unless need bytes are free on the volume
// of dir, or of its nearest parent that exists. A volume of unknown size passes.
func CheckSpace(space SpaceFunc, dir string, need int64) error {
	at := dir
	free, total, err := space(at)
	for errors.Is(err, os.ErrNotExist) && at != filepath.Dir(at) {
		at = filepath.Dir(at)
		free, total, err = space(at)
	}
	if err != nil || total == 0 || free >= need {
		return nil //nolint:nilerr // the write itself reports a volume that is gone
	}
	const mib = 1 << 20
	return fmt.Errorf("%w: %s has %d MiB free and needs %d MiB", ErrDiskFull, dir, free/mib, (need+mib-1)/mib)
}

// Guard checks the free space of an open database before each commit. If the file system supports
// it, Guard also preallocates the log's blocks, so that the commit succeeds even if another process
// fills the volume right after the check. It is not safe for concurrent use.
type Guard struct {
	Dir   string
	Space SpaceFunc

	log       string // the newest log's name
	written   int64  // an upper bound of the bytes in that log
	allocated int64
	last      int64 // the size of the previous commit
	need      int64 // NeededBytes, plus the commits since that call
}

// allocationStep is how far ahead of a commit the log is allocated.
const allocationStep = 1 << 20

// Reserve makes room for a commit that adds at most the given bytes to the log,
// or returns an error that wraps ErrDiskFull. log is the name of the newest log after the previous commit.
func (g *Guard) Reserve(log string, bytes int64) error {
	if log != g.log { // the previous commit started a new log
		g.log, g.written, g.allocated, g.need = log, g.last, 0, 0
	}
	// NeededBytes examines every file, so it is called only for a new log, and before a refusal.
	if g.need == 0 || CheckSpace(g.Space, g.Dir, g.need) != nil {
		g.need = NeededBytes(g.Dir)
		if err := CheckSpace(g.Space, g.Dir, g.need); err != nil {
			return err
		}
	}
	end := g.written + bytes
	if end >= g.allocated {
		if err := allocate(filepath.Join(g.Dir, g.log), end+allocationStep); atomicfile.IsNoSpace(err) {
			return fmt.Errorf("%w: %s: %w", ErrDiskFull, g.Dir, err)
		} // if allocation fails for another reason, rely on CheckSpace alone
		g.allocated = end + allocationStep
	}
	g.written, g.last, g.need = end, bytes, g.need+bytes
	return nil
}

// BloomFalsePositive is the option of that name. Badger's filters miss their stated rate: the default, 0.01, gives over 3 percent, and
// this one about 0.1. A read asks every table of level 0, and each false positive costs as much as the hit.
const BloomFalsePositive = 0.0001
