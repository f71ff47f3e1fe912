// Package raftlog stores Raft's log, term and vote on top of hashicorp/raft-wal.
//
// Open returns a Log, which is Raft's LogStore; its Stable field is Raft's StableStore. They add
// what raft-wal lacks:
//
//   - A checksum on every entry, verified on every read. raft-wal returns an entry with a flipped
//     bit as if it were intact.
//   - Fail-stop after a failed write, because a later fsync may falsely succeed.
//   - The tail hint, a separately stored lower bound of the last index. Without it, a log whose
//     newest file was lost looks like a shorter, valid log.
//   - Atomic votes, and repair of a segment that was being sealed during a crash.
//
// Within hub, it may import state/..., disk and failstop.
package raftlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/state/command"
)

// ErrCorrupt reports an entry with a bad checksum, or a log that has lost its tail. The node
// must not vote or lead with such a log, and must be replaced under a new name.
var ErrCorrupt = errors.New("raft log is damaged")

// checksumVersion is the format byte that precedes each checksum. A higher value is reported as a
// newer format, not as corruption.
const checksumVersion = 1

// WAL is the part of raft-wal that Log uses.
type WAL interface {
	raft.LogStore
	raft.MonotonicLogStore
}

// Log implements raft.LogStore. It is safe for one writer, one compaction and any number of readers,
// which is how Raft uses it.
type Log struct {
	// Stable holds Raft's term and vote. Callers may store small values of their own in it.
	Stable *StableStore

	wal      WAL
	closers  []io.Closer
	latch    *failstop.Latch
	watchdog *disk.Watchdog
	volume   *disk.Volume
	onSync   func(time.Duration)
	// tailTruncated is set from a truncation of the tail until the next write. That write must
	// succeed even on a full disk, because Raft does not handle its failure. A snapshot can remove
	// the whole log, and so its tail, while Raft's main loop appends.
	tailTruncated atomic.Bool

	mu    sync.Mutex
	sizes entrySizes // guarded by mu

	appendMu sync.Mutex // serializes StoreLogs and Seal; acquired after tailMu
	tailMu   sync.Mutex // serializes SaveTailHint and truncation, so that the hint never exceeds the log
}

// Options configures a Log. All fields are optional.
type Options struct {
	SegmentBytes int             // size of one log file; default 64 MiB
	Latch        *failstop.Latch // tripped by a failed write or a corrupt entry
	Watchdog     *disk.Watchdog  // observes every write
	Volume       *disk.Volume    // consulted before commands are written
	Logger       hclog.Logger

	OnSync  func(time.Duration) // called with the duration of each append
	WrapWAL func(WAL) WAL       // for fault injection
}

// Open opens or creates the log in the existing directory dir, and verifies all
// entries. It blocks while another process has the log open.
func Open(dir string, o Options) (*Log, error) {
	meta := &metadb.BoltMetaDB{} // closed here, because the WAL's Close leaves it locked
	l := newLog(meta, o)
	if err := l.open(dir, meta, o); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// SeedTerm creates the stable store of a new log in dir and sets its current term.
func SeedTerm(dir string, term uint64) error {
	meta := &metadb.BoltMetaDB{}
	if _, err := meta.Load(dir); err != nil {
		return err
	}
	l := newLog(meta, Options{})
	return errors.Join(l.Stable.SetUint64([]byte(keyCurrentTerm), term), l.Close())
}

func newLog(meta *metadb.BoltMetaDB, o Options) *Log {
	l := &Log{
		closers: []io.Closer{meta}, latch: cmp.Or(o.Latch, failstop.New(func(error) {})),
		watchdog: cmp.Or(o.Watchdog, disk.NewWatchdog()), volume: cmp.Or(o.Volume, disk.Unmonitored()), onSync: o.OnSync,
	}
	l.Stable = &StableStore{meta: meta, latch: l.latch, watchdog: l.watchdog}
	return l
}

func (l *Log) open(dir string, meta *metadb.BoltMetaDB, o Options) error {
	files := prepareFiles(dir)
	if err := repairTail(dir, files, meta); err != nil {
		return fmt.Errorf("repair the newest segment: %w", err)
	}
	w, err := wal.Open(dir, wal.WithMetaStore(meta), wal.WithSegmentFiler(segment.NewFiler(dir, files)), wal.WithSegmentSize(cmp.Or(o.SegmentBytes, wal.DefaultSegmentSize)),
		wal.WithLogger(cmp.Or(o.Logger, hclog.NewNullLogger())))
	if err != nil {
		return err
	}
	l.wal, l.closers = w, []io.Closer{w, meta}
	if o.WrapWAL != nil {
		l.wal = o.WrapWAL(w)
	}
	if err := writeFormat(dir); err != nil {
		return err
	}
	if err := l.removeMarker(); err != nil {
		return err
	}
	return l.verify()
}

// verify reads the whole log, because Raft panics on an entry that it cannot read.
func (l *Log) verify() error {
	first, last, err := l.Bounds()
	if err != nil {
		return err
	}
	hint, err := l.Stable.GetUint64(keyLogHint)
	if err != nil {
		return err
	}
	if last < hint {
		return fmt.Errorf("%w: it ends at entry %d, but entry %d was written", ErrCorrupt, last, hint)
	}
	for i := max(first, 1); i <= last; i++ {
		var entry raft.Log
		if err := l.Read(i, &entry); err != nil {
			return err
		}
		l.sizes.add(i, len(entry.Data))
	}
	return nil
}

// Close closes the log's files.
func (l *Log) Close() error {
	var errs []error
	for _, c := range l.closers {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}

// Bounds returns the first and last index. Both are 0 if the log is empty.
func (l *Log) Bounds() (first, last uint64, err error) {
	if first, err = l.wal.FirstIndex(); err != nil {
		return 0, 0, err
	}
	last, err = l.wal.LastIndex()
	return first, last, err
}

// FirstIndex implements raft.LogStore.
func (l *Log) FirstIndex() (uint64, error) { return l.wal.FirstIndex() }

// LastIndex implements raft.LogStore.
func (l *Log) LastIndex() (uint64, error) {
	l.appendMu.Lock() // hides the marker of Seal
	defer l.appendMu.Unlock()
	return l.wal.LastIndex()
}

// IsMonotonic implements raft.MonotonicLogStore.
func (l *Log) IsMonotonic() bool { return l.wal.IsMonotonic() }

// GetLog implements raft.LogStore. A corrupt entry trips the latch.
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	err := l.Read(index, entry)
	if errors.Is(err, ErrCorrupt) {
		l.latch.Trip(err)
	}
	return err
}

// Read is GetLog without tripping the latch.
func (l *Log) Read(index uint64, entry *raft.Log) error {
	if err := l.wal.GetLog(index, entry); err != nil {
		return err // not wrapped: Raft compares it with raft.ErrLogNotFound
	}
	sum := entry.Extensions
	entry.Extensions = nil
	if len(sum) == checksumBytes && sum[0] > checksumVersion {
		return fmt.Errorf("log entry %d was written by a newer version (format %d, this version supports %d)",
			index, sum[0], checksumVersion)
	}
	if want := entryChecksum(entry); entry.Index != index || string(sum) != string(want[:]) {
		return fmt.Errorf("%w: checksum of entry %d does not match", ErrCorrupt, index)
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (l *Log) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore. It returns once the entries are durable.
func (l *Log) StoreLogs(entries []*raft.Log) error {
	if err := l.latch.Err(); err != nil {
		return err
	}
	if err := l.volume.CheckStore(); err != nil && !l.tailTruncated.Load() && slices.ContainsFunc(entries, isCommand) {
		return err // Raft retries, or the leader steps down
	}
	copies := make([]raft.Log, len(entries))
	refs := make([]*raft.Log, len(entries))
	sums := make([]byte, 0, len(entries)*checksumBytes)
	for i, entry := range entries {
		sum := entryChecksum(entry)
		sums = append(sums, sum[:]...)
		copies[i] = *entry // Raft still uses the original
		copies[i].Extensions = sums[len(sums)-checksumBytes:]
		refs[i] = &copies[i]
	}
	end, began := l.watchdog.Begin("write log entries"), time.Now()
	l.appendMu.Lock()
	err := l.wal.StoreLogs(refs)
	l.appendMu.Unlock()
	end()
	if l.onSync != nil {
		l.onSync(time.Since(began))
	}
	if err != nil {
		return l.latch.Poison(fmt.Errorf("write %d log entries: %w", len(entries), err))
	}
	l.tailTruncated.Store(false)
	l.volume.RecordWrite(l.addSizes(entries))
	return nil
}

func (l *Log) addSizes(entries []*raft.Log) (bytes int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, entry := range entries {
		l.sizes.add(entry.Index, len(entry.Data))
		bytes += int64(len(entry.Data))
	}
	return bytes
}

// DeleteRange implements raft.LogStore. It lowers the tail hint before it truncates the tail.
func (l *Log) DeleteRange(first, last uint64) error {
	if err := l.latch.Err(); err != nil {
		return err
	}
	l.tailMu.Lock()
	defer l.tailMu.Unlock()
	truncatesTail, err := l.lowerHint(first, last)
	if err != nil {
		return err
	}
	end := l.watchdog.Begin("truncate the log")
	err = l.wal.DeleteRange(first, last)
	end()
	if err != nil {
		return l.latch.Poison(fmt.Errorf("truncate log entries %d..%d: %w", first, last, err))
	}
	if truncatesTail {
		l.tailTruncated.Store(true)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sizes.remove(first, last)
	return nil
}

// DropIfSuperseded empties the log if it does not continue the snapshot that ends at the given entry,
// as after a crash during the snapshot's installation. A log that ends before that entry would get a
// gap, which the WAL rejects. A log that has another term there would not match any leader's.
func (l *Log) DropIfSuperseded(index, term uint64) error {
	first, last, err := l.Bounds()
	if err != nil {
		return err
	}
	if last == 0 || first > index {
		return nil
	}
	if last >= index {
		var entry raft.Log
		if err := l.Read(index, &entry); err != nil {
			return err
		}
		if entry.Term == term {
			return nil
		}
	}
	return l.DeleteRange(first, last)
}

// lowerHint lowers the tail hint if the entries first..last, which are about to be removed, include
// the newest entry. It reports whether they do.
func (l *Log) lowerHint(first, last uint64) (truncatesTail bool, err error) {
	begin, end, err := l.Bounds()
	switch {
	case err != nil:
		return false, err
	case last < end:
		return false, nil
	case first <= begin:
		return true, l.setHint(0) // the log becomes empty
	default:
		return true, l.setHint(first - 1)
	}
}

// SaveTailHint durably records the current last index. Open fails if the log ends before it.
func (l *Log) SaveTailHint() error {
	l.tailMu.Lock()
	defer l.tailMu.Unlock()
	last, err := l.wal.LastIndex()
	if err != nil {
		return err
	}
	return l.setHint(last)
}

func (l *Log) setHint(last uint64) error { return l.Stable.SetUint64(keyLogHint, last) }

// EntriesWithin returns how many of the newest entries fit in maxBytes.
func (l *Log) EntriesWithin(maxBytes int64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	var n uint64
	for _, size := range slices.Backward(l.sizes.sizes) {
		if maxBytes -= int64(size); maxBytes < 0 {
			break
		}
		n++
	}
	return n
}

// Bytes returns the total size of the entries' data.
func (l *Log) Bytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sizes.total
}

const checksumBytes = 5

func isCommand(entry *raft.Log) bool { return entry.Type == raft.LogCommand }

// entryChecksum returns the format byte and the CRC32C of the entry's index, term, type and data.
func entryChecksum(entry *raft.Log) [checksumBytes]byte {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[0:], entry.Index)
	binary.LittleEndian.PutUint64(head[8:], entry.Term)
	head[16] = byte(entry.Type)
	out := [checksumBytes]byte{checksumVersion}
	binary.LittleEndian.PutUint32(out[1:], command.Checksum(head[:], entry.Data))
	return out
}

// entrySizes holds the sizes of a contiguous range of entries.
type entrySizes struct {
	first uint64
	sizes []uint32
	total int64
}

func (l *entrySizes) add(index uint64, bytes int) {
	if index != l.first+uint64(len(l.sizes)) { // the first entry, or the first after a snapshot
		*l = entrySizes{first: index}
	}
	size := uint32(min(bytes, math.MaxUint32))
	l.sizes = append(l.sizes, size)
	l.total += int64(size)
}

func (l *entrySizes) remove(first, last uint64) {
	first, last = max(first, l.first), min(last, l.first+uint64(len(l.sizes))-1)
	if len(l.sizes) == 0 || first > last {
		return
	}
	for _, size := range l.sizes[first-l.first : last-l.first+1] {
		l.total -= int64(size)
	}
	if first == l.first {
		l.sizes = append([]uint32(nil), l.sizes[last-l.first+1:]...)
		l.first = last + 1
		return
	}
	l.sizes = l.sizes[:first-l.first]
}
