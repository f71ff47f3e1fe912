// Package rowlog stores the rows of a database in append-only files. The files are both its write-ahead
// log and the only copy of its values, so an index needs just a [Pointer] for each key, and never copies
// a value (Lu et al., "WiscKey", FAST 2016).
//
// Badger has such a log too, but its garbage collection can bring back a deleted row, and it ignores
// a failed sync.
//
// A file is a sequence of frames, one for each [Log.Commit], and may end with an incomplete one.
// docs/develop/formats.md specifies both. Only the index records which rows are current.
//
// It imports nothing else of agent.
package rowlog

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

var (
	// ErrDamaged means that a file is missing or too short, or does not match its checksums.
	ErrDamaged = errors.New("damaged row log")
	// ErrUncertain means that a failed commit may be in the log anyway. The log must be closed.
	ErrUncertain = errors.New("the state of the row log is unknown")
)

// FrameBytesMax limits the rows of one commit.
const FrameBytesMax = 16 << 20

const (
	fileExt = ".rows"
	// bufferBytesMax limits the memory that is kept between commits.
	bufferBytesMax = 4 << 20
)

// Log is the files of one directory. Read and Walk are safe for concurrent use. Only one goroutine at
// a time may call the other methods.
type Log struct {
	dir       string
	fileBytes int64
	files     atomic.Pointer[map[uint32]*file] // replaced, never modified

	end   Position // its file may not exist yet
	frame []byte   // the next one
}

// Open opens the log in dir, which must exist. It modifies nothing. Call Replay before Add. Commits go to
// new files of about fileBytes each, which must be below 1 GiB.
func Open(dir string, fileBytes int64) (*Log, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	l, files := &Log{dir: dir, fileBytes: fileBytes, end: Position{File: 1}}, map[uint32]*file{}
	l.files.Store(&files)
	for _, entry := range entries {
		digits, ok := strings.CutSuffix(entry.Name(), fileExt)
		n, invalid := strconv.ParseUint(digits, 10, 31)
		if !ok || invalid != nil {
			continue
		}
		if files[uint32(n)], err = openFile(filepath.Join(dir, entry.Name())); err != nil {
			delete(files, uint32(n))
			return nil, errors.Join(err, l.Close())
		}
		l.end.File = max(l.end.File, uint32(n)+1)
	}
	return l, nil
}

func fileName(number uint32) string { return fmt.Sprintf("%06d%s", number, fileExt) }

// file returns the file with a number. The error wraps ErrDamaged.
func (l *Log) file(number uint32) (*file, error) {
	if f := (*l.files.Load())[number]; f != nil {
		return f, nil
	}
	return nil, fmt.Errorf("%w: %s is missing", ErrDamaged, fileName(number))
}

// setFile adds a file, or forgets its number if f is nil.
func (l *Log) setFile(number uint32, f *file) {
	files := maps.Clone(*l.files.Load())
	if files[number] = f; f == nil {
		delete(files, number)
	}
	l.files.Store(&files)
}

// End returns the position after the last commit.
func (l *Log) End() Position { return l.end }

// Add adds a row to the next frame. The caller must keep PendingBytes below FrameBytesMax.
func (l *Log) Add(r Row) Pointer {
	if len(l.frame) == 0 {
		l.frame = append(l.frame, make([]byte, headerBytes)...)
	}
	start := len(l.frame)
	l.frame = r.appendTo(l.frame)
	return Pointer{l.end.File, l.end.Offset + uint32(start), uint32(len(l.frame) - start)}
}

// PendingBytes returns the size of the next frame, or 0 if it has no rows.
func (l *Log) PendingBytes() int { return len(l.frame) }

// Discard drops the rows that were added since the last Commit.
func (l *Log) Discard() {
	if l.frame = l.frame[:0]; cap(l.frame) > bufferBytesMax {
		l.frame = nil
	}
}

// Commit writes the added rows to stable storage. If it fails, they are discarded, unless the error
// wraps ErrUncertain.
func (l *Log) Commit() error {
	if len(l.frame) == 0 {
		return nil
	}
	defer l.Discard()
	f, err := l.activeFile()
	if err != nil {
		return err
	}
	finishFrame(l.frame, l.end)
	if _, err := f.WriteAt(l.frame, int64(l.end.Offset)); err != nil {
		l.startFile() // no frame may follow an incomplete one
		return err
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("%w: %w", ErrUncertain, err)
	}
	f.size += int64(len(l.frame))
	l.end.Offset, l.end.Frame = uint32(f.size), l.end.Frame+1
	if f.size >= l.fileBytes {
		l.startFile()
	}
	return nil
}

func (l *Log) startFile() { l.end.File, l.end.Offset = l.end.File+1, 0 }

// activeFile returns the file for the next frame, which it may create.
func (l *Log) activeFile() (*file, error) {
	if f, missing := l.file(l.end.File); missing == nil {
		return f, nil
	}
	f, err := createFile(filepath.Join(l.dir, fileName(l.end.File)), l.fileBytes+2*FrameBytesMax)
	if err != nil {
		return nil, err
	}
	l.setFile(l.end.File, f)
	if err := atomicfile.SyncDir(l.dir); err != nil {
		l.startFile()
		return nil, err
	}
	return f, nil
}

// Read returns a copy of a committed row after verifying its checksum.
func (l *Log) Read(p Pointer) (Row, error) {
	f, err := l.file(p.File)
	if err != nil {
		return Row{}, err
	}
	b, err := f.copyOf(p)
	if err != nil {
		return Row{}, err
	}
	return verifyRow(b)
}

// ReadLatest is like Read, but also finds the rows that were added since the last Commit.
func (l *Log) ReadLatest(p Pointer) (Row, error) {
	if b := l.pending(p); b != nil {
		return verifyRow(append([]byte(nil), b...))
	}
	return l.Read(p)
}

// Compare compares r with the row that ReadLatest would return, and is faster.
func (l *Log) Compare(p Pointer, r Row) (m Match, err error) {
	if b := l.pending(p); b != nil {
		return r.compare(b), nil
	}
	f, err := l.file(p.File)
	if err != nil {
		return m, err
	}
	if f.withMapped(p, func(b []byte) { m = r.compare(b) }) && m != OtherKey {
		return m, nil
	}
	other, err := l.Read(p) // the keys may differ because of damage
	return r.compareRow(other), err
}

// pending returns the bytes at p if they are in the next frame.
func (l *Log) pending(p Pointer) []byte {
	if p.File != l.end.File || p.Offset < l.end.Offset || int(p.Offset-l.end.Offset)+int(p.Size) > len(l.frame) {
		return nil
	}
	return l.frame[p.Offset-l.end.Offset:][:p.Size]
}

// FullFiles returns the sizes in bytes of the files that get no further frames, by their numbers.
func (l *Log) FullFiles() map[uint32]int64 {
	sizes := map[uint32]int64{}
	for number, f := range *l.files.Load() {
		if number != l.end.File {
			sizes[number] = f.size
		}
	}
	return sizes
}

// Remove deletes one of the FullFiles, which nothing may read meanwhile. The file may reappear after a
// power loss. If it cannot be deleted now, as on Windows while another program has it open, it stays
// one of the FullFiles.
func (l *Log) Remove(number uint32) error {
	f, err := l.file(number)
	if err != nil {
		return err
	}
	l.setFile(number, nil)
	if err := f.close(); err != nil { // first, because Windows cannot delete an open file
		return err
	}
	if err := os.Remove(f.Name()); err == nil || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if f, err := openFile(f.Name()); err == nil { // otherwise the next Open lists it again
		l.setFile(number, f)
	}
	return nil
}

// Close closes the files.
func (l *Log) Close() (err error) {
	for _, f := range *l.files.Swap(&map[uint32]*file{}) {
		err = errors.Join(err, f.close())
	}
	return err
}
