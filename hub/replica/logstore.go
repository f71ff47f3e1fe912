package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/failstop"
)

// ErrLogCorrupt reports an entry with a bad checksum, or a log that has lost its tail. The node
// must not vote or lead with such a log, and must be replaced under a new name.
var ErrLogCorrupt = errors.New("raft log is damaged")

// checksumVersion is the format byte that precedes each checksum. A higher value is reported as a
// newer format, not as corruption.
const checksumVersion = 1

// WAL is the part of raft-wal that Log uses.
type WAL interface {
	raft.LogStore
	raft.MonotonicLogStore
}

// Log implements raft.LogStore. It is safe for one writer and any number of readers, which is how
// Raft uses it.
type Log struct {
	wal      WAL
	Stable   *StableStore
	latch    *failstop.Latch
	watchdog *stallWatch
	room     func() error
	wrote    func(bytes int64)
	onSync   func(time.Duration)
	// tailTruncated is set from a truncation of the tail until the next write. That write must
	// succeed even on a full disk, because Raft does not handle its failure. Only Raft's main loop
	// truncates the tail and appends.
	tailTruncated bool

	mu    sync.Mutex
	sizes entrySizes // guarded by mu

	tailMu sync.Mutex // serializes SaveTailHint and truncation, so that the hint never exceeds the log
}

// verify reads the whole log at startup, because Raft panics on an entry that it cannot read.
func openLogStore(wal WAL, hints *StableStore, latch *failstop.Latch) (*Log, error) {
	s := &Log{wal: wal, Stable: hints, latch: latch, watchdog: hints.watchdog, room: func() error { return nil }, wrote: func(int64) {}, onSync: func(time.Duration) {}}
	first, err := wal.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := wal.LastIndex()
	if err != nil {
		return nil, err
	}
	hint, err := hints.GetUint64(keyLogHint)
	if err != nil {
		return nil, err
	}
	if last < hint {
		return nil, fmt.Errorf("%w: it ends at entry %d, though %d was written", ErrLogCorrupt, last, hint)
	}
	if last == 0 {
		return s, nil
	}
	for i := first; i <= last; i++ {
		var entry raft.Log
		if err := s.Read(i, &entry); err != nil {
			return nil, err
		}
		s.sizes.add(i, len(entry.Data))
	}
	return s, nil
}

func (s *Log) FirstIndex() (uint64, error) { return s.wal.FirstIndex() }
func (s *Log) LastIndex() (uint64, error)  { return s.wal.LastIndex() }
func (s *Log) IsMonotonic() bool           { return s.wal.IsMonotonic() }

// GetLog implements raft.LogStore. A corrupt entry trips the latch.
func (s *Log) GetLog(index uint64, entry *raft.Log) error {
	err := s.Read(index, entry)
	if errors.Is(err, ErrLogCorrupt) {
		s.latch.Trip(err)
	}
	return err
}

func (s *Log) Read(index uint64, entry *raft.Log) error {
	if err := s.wal.GetLog(index, entry); err != nil {
		return err // not wrapped: Raft compares it with raft.ErrLogNotFound
	}
	sum := entry.Extensions
	entry.Extensions = nil
	if len(sum) == checksumBytes && sum[0] > checksumVersion {
		return fmt.Errorf("log entry %d was written by a newer version (format %d, this software knows %d)",
			index, sum[0], checksumVersion)
	}
	if want := entryChecksum(entry); entry.Index != index || string(sum) != string(want[:]) {
		return fmt.Errorf("%w: checksum of entry %d does not match", ErrLogCorrupt, index)
	}
	return nil
}

func (s *Log) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore. It returns once the entries are durable.
func (s *Log) StoreLogs(entries []*raft.Log) error {
	if err := s.latch.Err(); err != nil {
		return err
	}
	if err := s.room(); err != nil && !s.tailTruncated && slices.ContainsFunc(entries, isCommand) {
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
	written, began := s.watchdog.begin("write log entries"), time.Now()
	err := s.wal.StoreLogs(refs)
	written()
	s.onSync(time.Since(began))
	if err != nil {
		return s.latch.Poison(fmt.Errorf("write %d log entries: %w", len(entries), err))
	}
	s.tailTruncated = false
	s.wrote(s.addSizes(entries))
	return nil
}

func (s *Log) addSizes(entries []*raft.Log) (bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, entry := range entries {
		s.sizes.add(entry.Index, len(entry.Data))
		bytes += int64(len(entry.Data))
	}
	return bytes
}

// DeleteRange implements raft.LogStore. It lowers the tail hint before it truncates the tail.
func (s *Log) DeleteRange(first, last uint64) error {
	if err := s.latch.Err(); err != nil {
		return err
	}
	s.tailMu.Lock()
	defer s.tailMu.Unlock()
	truncatesTail, err := s.lowerHint(first, last)
	if err != nil {
		return err
	}
	cut := s.watchdog.begin("truncate the log")
	err = s.wal.DeleteRange(first, last)
	cut()
	if err != nil {
		return s.latch.Poison(fmt.Errorf("truncate log entries %d..%d: %w", first, last, err))
	}
	if truncatesTail {
		s.tailTruncated = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sizes.remove(first, last)
	return nil
}

// DropIfBefore empties the log if it ends before index, the end of a snapshot. Otherwise the next
// append would leave a gap, which the WAL rejects.
func (s *Log) DropIfBefore(index uint64) error {
	first, err := s.wal.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.wal.LastIndex()
	if err != nil || last == 0 || last >= index {
		return err
	}
	return s.DeleteRange(first, last)
}

// lowerHint prepares the removal of entries first..last and reports whether they include the tail.
func (s *Log) lowerHint(first, last uint64) (truncatesTail bool, err error) {
	begin, err := s.wal.FirstIndex()
	if err != nil {
		return false, err
	}
	end, err := s.wal.LastIndex()
	switch {
	case err != nil:
		return false, err
	case last < end:
		return false, nil
	case first <= begin:
		return true, s.setHint(0) // the log becomes empty
	default:
		return true, s.setHint(first - 1)
	}
}

// SaveTailHint durably records the current last index. Open fails if the log ends before it.
func (s *Log) SaveTailHint() error {
	s.tailMu.Lock()
	defer s.tailMu.Unlock()
	last, err := s.wal.LastIndex()
	if err != nil {
		return err
	}
	return s.setHint(last)
}

func (s *Log) setHint(last uint64) error { return s.Stable.SetUint64(keyLogHint, last) }

// EntriesWithin returns how many of the newest entries fit in maxBytes.
func (s *Log) EntriesWithin(maxBytes int64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sizes.countNewest(maxBytes)
}

// Bytes returns the total size of the entries' data.
func (s *Log) Bytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sizes.total
}

const checksumBytes = 5

func isCommand(entry *raft.Log) bool { return entry.Type == raft.LogCommand }

// entryChecksum returns the format byte and the CRC32C of the entry's index, term, type and data.
func entryChecksum(entry *raft.Log) [checksumBytes]byte {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[0:], entry.Index)
	binary.LittleEndian.PutUint64(head[8:], entry.Term)
	head[16] = byte(entry.Type)
	table := crc32.MakeTable(crc32.Castagnoli)
	sum := crc32.Update(crc32.Checksum(head[:], table), table, entry.Data)
	out := [checksumBytes]byte{checksumVersion}
	binary.LittleEndian.PutUint32(out[1:], sum)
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

func (l *entrySizes) countNewest(maxBytes int64) uint64 {
	var n, bytes int64
	for i := len(l.sizes) - 1; i >= 0; i-- {
		if bytes += int64(l.sizes[i]); bytes > maxBytes {
			break
		}
		n++
	}
	return uint64(n)
}
