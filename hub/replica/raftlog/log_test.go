package raftlog

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
)

// openLog opens a log with small segments.
func openLog(dir string) (*Log, error) { return Open(dir, Options{SegmentBytes: 4 << 10}) }

func closeLog(t *testing.T, l *Log) {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

func entries(from, to uint64) []*raft.Log {
	var out []*raft.Log
	for i := from; i <= to; i++ {
		out = append(out, &raft.Log{Index: i, Term: 7, Data: []byte("the content of one entry"), AppendedAt: time.Unix(1, 0)})
	}
	return out
}

func TestLogRoundTrip(t *testing.T) {
	dir := t.TempDir()
	l, err := openLog(dir)
	if err != nil {
		t.Fatal(err)
	}
	stored := entries(1, 100)
	if err := l.StoreLogs(stored); err != nil {
		t.Fatal(err)
	}
	if err := l.GetLog(100, &raft.Log{}); err != nil {
		t.Errorf("last entry of the batch: %v", err)
	}
	if stored[3].Extensions != nil {
		t.Error("StoreLogs modified the caller's entry")
	}
	if got := l.Bytes(); got != 2400 {
		t.Errorf("log of %d bytes, want 2400", got)
	}
	if got := l.EntriesWithin(240); got != 10 {
		t.Errorf("%d entries within 240 bytes, want 10", got)
	}
	if err := errors.Join(l.DeleteRange(91, 100), l.DeleteRange(1, 10)); err != nil {
		t.Fatal(err)
	}
	if got := l.Bytes(); got != 80*24 {
		t.Errorf("log of %d bytes after truncating both ends, want %d", got, 80*24)
	}
	closeLog(t, l)
	if l, err = openLog(dir); err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	var entry raft.Log
	if err := l.GetLog(90, &entry); err != nil || entry.Extensions != nil || string(entry.Data) != "the content of one entry" {
		t.Errorf("read back %+v, %v", entry, err)
	}
	if err := l.GetLog(91, &entry); err != raft.ErrLogNotFound {
		t.Errorf("truncated entry: %v, want raft.ErrLogNotFound", err)
	}
	if got := l.Bytes(); got != 80*24 {
		t.Errorf("log of %d bytes after reopening, want %d", got, 80*24)
	}
}

// raft-wal does not detect a flipped bit in an entry's data.
func TestFlippedBitInEntry(t *testing.T) {
	dir := t.TempDir()
	l, err := openLog(dir)
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(10) { // the first segments are sealed
		if err := l.StoreLogs(entries(1+20*i, 20+20*i)); err != nil {
			t.Fatal(err)
		}
	}
	closeLog(t, l)
	segments, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(segments) < 2 {
		t.Fatalf("segments %v, %v", segments, err)
	}
	raw, err := os.ReadFile(segments[0])
	if err != nil {
		t.Fatal(err)
	}
	raw[32+8+10] ^= 1 // in the first entry, after the file header and the frame header
	if err := os.WriteFile(segments[0], raw, 0o600); err != nil {
		t.Fatal(err)
	}
	if l, err := openLog(dir); !errors.Is(err, ErrCorrupt) {
		if err == nil {
			closeLog(t, l)
		}
		t.Fatalf("opening: %v, want ErrCorrupt", err)
	}
}

// Reading a damaged entry is a fatal error that stops the node.
func TestCorruptEntryTripsLatch(t *testing.T) {
	l, err := openLog(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	corrupt := entries(1, 1)[0]
	corrupt.Extensions = []byte{checksumVersion, 1, 2, 3, 4}
	if err := l.wal.StoreLog(corrupt); err != nil {
		t.Fatal(err)
	}
	var entry raft.Log
	if err := l.GetLog(1, &entry); !errors.Is(err, ErrCorrupt) {
		t.Fatalf("read: %v, want ErrCorrupt", err)
	}
	if err := l.latch.Err(); !errors.Is(err, failstop.ErrStopped) || !errors.Is(err, ErrCorrupt) {
		t.Fatalf("latch: %v", err)
	}
}

func TestNewerEntryIsNotCorruption(t *testing.T) {
	l, err := openLog(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	newer := entries(1, 1)[0]
	newer.Extensions = []byte{checksumVersion + 1, 1, 2, 3, 4}
	if err := l.wal.StoreLog(newer); err != nil {
		t.Fatal(err)
	}
	var entry raft.Log
	if err := l.GetLog(1, &entry); err == nil || errors.Is(err, ErrCorrupt) {
		t.Fatalf("read: %v, want an error that is not damage", err)
	}
}

// If the newest log file is missing, raft-wal silently creates an empty one.
func TestLostTailIsDetected(t *testing.T) {
	dir := t.TempDir()
	l, err := openLog(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(l.StoreLogs(entries(1, 50)), l.SaveTailHint()); err != nil {
		t.Fatal(err)
	}
	closeLog(t, l)
	segments, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(segments) == 0 {
		t.Fatal(err)
	}
	if err := os.Remove(segments[len(segments)-1]); err != nil {
		t.Fatal(err)
	}
	if l, err := openLog(dir); !errors.Is(err, ErrCorrupt) {
		if err == nil {
			closeLog(t, l)
		}
		t.Fatalf("opening: %v, want ErrCorrupt", err)
	}
}

// Deliberately truncating the tail, or the whole log, lowers the index that SaveTailHint stored, so
// it is not mistaken for data loss.
func TestTruncationLowersHint(t *testing.T) {
	for _, from := range []uint64{1, 30} {
		dir := t.TempDir()
		l, err := openLog(dir)
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(l.StoreLogs(entries(1, 50)), l.SaveTailHint(), l.DeleteRange(from, 50))
		if err != nil {
			t.Fatal(err)
		}
		closeLog(t, l)
		if l, err = openLog(dir); err != nil {
			t.Fatalf("truncated from %d: %v", from, err)
		}
		closeLog(t, l)
	}
}

// brokenWAL fails its failAt-th write and lets later writes succeed.
type brokenWAL struct {
	WAL
	writes, failAt int
}

var errDisk = errors.New("input/output error")

func (b *brokenWAL) StoreLogs(logs []*raft.Log) error {
	if b.writes++; b.writes == b.failAt {
		return errDisk
	}
	return b.WAL.StoreLogs(logs)
}

func TestNoWritesAfterFailedWrite(t *testing.T) {
	exits := 0
	l, err := Open(t.TempDir(), Options{Latch: failstop.New(func(error) { exits++ })})
	if err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	broken := &brokenWAL{WAL: l.wal, failAt: 2}
	l.wal = broken
	if err := l.StoreLogs(entries(1, 1)); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := l.StoreLogs(entries(2, 2)); !errors.Is(err, errDisk) || !errors.Is(err, failstop.ErrStopped) {
			t.Fatalf("write: %v", err)
		}
	}
	if err := l.DeleteRange(1, 1); !errors.Is(err, failstop.ErrStopped) {
		t.Fatalf("truncation: %v", err)
	}
	if err := l.Stable.SetUint64([]byte("CurrentTerm"), 9); !errors.Is(err, failstop.ErrStopped) {
		t.Fatalf("term: %v", err)
	}
	if broken.writes != 2 || exits != 1 {
		t.Fatalf("%d writes reached the disk, want 2; %d exits, want 1", broken.writes, exits)
	}
}

// The index that SaveTailHint stores during a truncation never exceeds the end of the log.
func TestHintDuringTruncation(t *testing.T) {
	l, err := openLog(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	for range 50 {
		if err := l.StoreLogs(entries(1, 20)); err != nil {
			t.Fatal(err)
		}
		saved := make(chan error, 1)
		go func() { saved <- l.SaveTailHint() }()
		if err := l.DeleteRange(1, 20); err != nil {
			t.Fatal(err)
		}
		if err := <-saved; err != nil {
			t.Fatal(err)
		}
		if hint, err := l.Stable.GetUint64(keyLogHint); err != nil || hint != 0 {
			t.Fatalf("the log is empty, but the hint is %d, %v", hint, err)
		}
	}
}

// A snapshot that keeps no trailing entries removes the whole log, while Raft's main loop appends.
func TestAppendDuringCompaction(t *testing.T) {
	l, err := openLog(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	for index := uint64(1); index < 100; index += 2 {
		if err := l.StoreLogs(entries(index, index)); err != nil {
			t.Fatal(err)
		}
		compacted := make(chan error, 1)
		go func() { compacted <- l.DeleteRange(1, index) }()
		time.Sleep(time.Duration(index) * 50 * time.Microsecond) // varies the order of the two calls
		if err := errors.Join(l.StoreLogs(entries(index+1, index+1)), <-compacted); err != nil {
			t.Fatal(err)
		}
		if first, last, err := l.Bounds(); err != nil || first != index+1 || last != first {
			t.Fatalf("the log has the entries %d..%d (%v), want only %d", first, last, err, index+1)
		}
	}
}

// A log reopens and accepts appends after repeated tail truncations across files (raft-wal#31).
func TestReopenAfterTailTruncation(t *testing.T) {
	dir := t.TempDir()
	for _, cut := range []uint64{190, 100, 99, 41, 1} { // a file holds about 40 entries
		l, err := openLog(dir)
		if err != nil {
			t.Fatalf("before the truncation at %d: %v", cut, err)
		}
		last, err := l.LastIndex()
		if err != nil {
			t.Fatal(err)
		}
		if err := l.StoreLogs(entries(last+1, 200)); err != nil {
			t.Fatal(err)
		}
		if err := l.DeleteRange(cut, 200); err != nil {
			t.Fatal(err)
		}
		closeLog(t, l)
		if l, err = openLog(dir); err != nil {
			t.Fatalf("after the truncation at %d: %v", cut, err)
		}
		if last, err = l.LastIndex(); err != nil || last != cut-1 {
			t.Fatalf("after the truncation at %d the log ends at %d, %v", cut, last, err)
		}
		if err := l.StoreLogs([]*raft.Log{{Index: cut, Term: 8, Data: []byte("instead"), AppendedAt: time.Unix(2, 0)}}); err != nil {
			t.Fatal(err)
		}
		closeLog(t, l)
	}
}

// The entries that replace a truncated tail are stored even on a full disk, because Raft assumes
// that they were.
func TestTruncatedTailIsReplacedOnFullDisk(t *testing.T) {
	l, err := openLog(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer closeLog(t, l)
	if err := l.StoreLogs(entries(1, 10)); err != nil {
		t.Fatal(err)
	}
	l.volume = disk.NewVolume(disk.Options{
		Sizes: disk.Sizes{Reserve: 100},
		Log:   slog.New(slog.DiscardHandler), Space: func(string) (free, total int64, err error) { return 0, 1000, nil },
	})
	l.volume.Refresh()
	if err := l.StoreLogs(entries(11, 12)); !errors.Is(err, disk.ErrLow) {
		t.Fatalf("StoreLogs on a full disk = %v, want ErrLow", err)
	}
	if err := l.StoreLogs([]*raft.Log{{Index: 11, Term: 7, Type: raft.LogNoop}}); err != nil {
		t.Fatalf("Raft's internal entry was refused: %v", err)
	}
	if err := l.DeleteRange(1, 3); err != nil { // removing the oldest entries does not permit a write
		t.Fatal(err)
	}
	if err := l.StoreLogs(entries(12, 12)); !errors.Is(err, disk.ErrLow) {
		t.Fatalf("StoreLogs on a full disk = %v, want ErrLow", err)
	}
	if err := l.DeleteRange(9, 11); err != nil {
		t.Fatal(err)
	}
	if err := l.StoreLogs(entries(9, 9)); err != nil {
		t.Fatalf("replacement for the truncated tail: %v", err)
	}
	if err := l.StoreLogs(entries(10, 10)); !errors.Is(err, disk.ErrLow) {
		t.Fatalf("StoreLogs on a full disk = %v, want ErrLow", err)
	}
	if err := l.latch.Err(); err != nil {
		t.Fatal(err)
	}
}
