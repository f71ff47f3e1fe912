// Package valuelog stores values in append-only files, so that a database needs to hold only a
// [Pointer] for each. Its compactions then do not copy the values (Lu et al., "WiscKey", FAST 2016).
//
// Badger has such a log too, but its garbage collection can bring back a deleted row, and it ignores
// a failed sync.
//
// A file is a sequence of frames, one for each [Log.Commit]: the length of the frame's values, their
// CRC32C, both as 4 big-endian bytes, and the values without separators. A file may end with an
// incomplete frame, to which no pointer refers. Only the database records which values are in use.
package valuelog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// ErrDamaged means that a file is missing or too short, or does not match its checksums.
var ErrDamaged = errors.New("damaged value log")

const (
	fileExt     = ".values"
	headerBytes = 8
	// bufferBytesMax limits the memory that is kept between commits.
	bufferBytesMax = 2 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Pointer is the location of a value.
type Pointer struct{ File, Offset, Size uint32 }

// Bytes returns the encoding of p: its three numbers as varints.
func (p Pointer) Bytes() []byte {
	b := binary.AppendUvarint(make([]byte, 0, 12), uint64(p.File))
	return binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.Offset)), uint64(p.Size))
}

// ParsePointer reverses [Pointer.Bytes]. Its error wraps ErrDamaged.
func ParsePointer(b []byte) (p Pointer, err error) {
	for _, part := range [...]*uint32{&p.File, &p.Offset, &p.Size} {
		n, size := binary.Uvarint(b)
		if size <= 0 || n >= 1<<31 {
			return Pointer{}, fmt.Errorf("%w: invalid pointer", ErrDamaged)
		}
		*part, b = uint32(n), b[size:]
	}
	return p, nil
}

// Log is the files of one directory. Only one goroutine at a time may call Add, Commit, Discard and
// FullFiles. The other methods are safe for concurrent use.
type Log struct {
	dir       string
	fileBytes int64

	active uint32 // the file for the next frame, which may not exist yet
	end    int64  // the size of that file
	frame  []byte

	mu    sync.RWMutex
	files map[uint32]*os.File
}

// Open opens the log in dir, which must exist. It modifies nothing. Later commits go to new files of
// about fileBytes each, which must be below 1 GiB.
func Open(dir string, fileBytes int64) (*Log, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	l := &Log{dir: dir, fileBytes: fileBytes, active: 1, files: map[uint32]*os.File{}}
	for _, entry := range entries {
		digits, ok := strings.CutSuffix(entry.Name(), fileExt)
		n, invalid := strconv.ParseUint(digits, 10, 31)
		if !ok || invalid != nil {
			continue
		}
		f, err := os.Open(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, errors.Join(err, l.Close())
		}
		l.files[uint32(n)], l.active = f, max(l.active, uint32(n)+1)
	}
	return l, nil
}

func fileName(number uint32) string { return fmt.Sprintf("%06d%s", number, fileExt) }

// Add adds a copy of value to the next frame. The result is valid once Commit has succeeded. A frame
// must stay below 1 GiB.
func (l *Log) Add(value []byte) Pointer {
	if len(l.frame) == 0 {
		if l.end >= l.fileBytes {
			l.active, l.end = l.active+1, 0
		}
		l.frame = append(l.frame, make([]byte, headerBytes)...)
	}
	p := Pointer{l.active, uint32(l.end) + uint32(len(l.frame)), uint32(len(value))}
	l.frame = append(l.frame, value...)
	return p
}

// Discard drops the values that were added since the last Commit.
func (l *Log) Discard() {
	if l.frame = l.frame[:0]; cap(l.frame) > bufferBytesMax {
		l.frame = nil
	}
}

// Commit writes the added values to stable storage, or discards them if it fails.
func (l *Log) Commit() error {
	if len(l.frame) == 0 {
		return nil
	}
	defer l.Discard()
	values := l.frame[headerBytes:]
	binary.BigEndian.PutUint32(l.frame, uint32(len(values)))
	binary.BigEndian.PutUint32(l.frame[4:], crc32.Checksum(values, castagnoli))
	if err := l.writeFrame(); err != nil {
		l.active, l.end = l.active+1, 0 // no frame may follow an incomplete one
		return err
	}
	l.end += int64(len(l.frame))
	return nil
}

func (l *Log) writeFrame() error {
	if l.end == 0 {
		if err := l.createActive(); err != nil {
			return err
		}
	}
	f := l.file(l.active)
	if _, err := f.WriteAt(l.frame, l.end); err != nil {
		return err
	}
	return f.Sync()
}

func (l *Log) createActive() error {
	f, err := os.OpenFile(filepath.Join(l.dir, fileName(l.active)), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	l.mu.Lock()
	l.files[l.active] = f
	l.mu.Unlock()
	return atomicfile.SyncDir(l.dir)
}

// file returns the file with a number, or nil.
func (l *Log) file(number uint32) *os.File {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.files[number]
}

// AppendValue appends the value at p to b. It does not verify a checksum.
func (l *Log) AppendValue(b []byte, p Pointer) ([]byte, error) {
	f := l.file(p.File)
	if f == nil {
		return nil, fmt.Errorf("%w: %s is missing", ErrDamaged, fileName(p.File))
	}
	b = append(b, make([]byte, p.Size)...)
	if _, err := f.ReadAt(b[len(b)-int(p.Size):], int64(p.Offset)); errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: %s is too short", ErrDamaged, fileName(p.File))
	} else if err != nil {
		return nil, err
	}
	return b, nil
}

// Verify checks the frames of a file that begin before the offset end.
func (l *Log) Verify(file, end uint32) error {
	var b []byte
	for at := uint32(0); at < end; {
		header, err := l.AppendValue(nil, Pointer{file, at, headerBytes})
		if err != nil {
			return err
		}
		size, sum := binary.BigEndian.Uint32(header), uint32(0)
		at += headerBytes
		for left := size; left > 0; { // in parts, because size may be damaged
			part := min(left, bufferBytesMax)
			if b, err = l.AppendValue(b[:0], Pointer{file, at, part}); err != nil {
				return err
			}
			sum, at, left = crc32.Update(sum, castagnoli, b), at+part, left-part
		}
		if size == 0 || sum != binary.BigEndian.Uint32(header[4:]) {
			return fmt.Errorf("%w: %s does not match its checksums", ErrDamaged, fileName(file))
		}
	}
	return nil
}

// FullFiles returns the sizes in bytes of the files that get no further frames, by their numbers.
func (l *Log) FullFiles() (map[uint32]int64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	sizes := map[uint32]int64{}
	for number, f := range l.files {
		if number == l.active {
			continue
		}
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}
		sizes[number] = info.Size()
	}
	return sizes, nil
}

// Remove deletes one of the FullFiles. The file may reappear after a power loss. If it cannot be deleted
// now, as on Windows while another program has it open, it stays one of the FullFiles.
func (l *Log) Remove(file uint32) error {
	l.mu.Lock()
	f := l.files[file]
	delete(l.files, file)
	l.mu.Unlock()
	if err := f.Close(); err != nil { // first, because Windows cannot delete an open file
		return err
	}
	if err := os.Remove(f.Name()); err == nil || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	f, err := os.Open(f.Name())
	if err != nil {
		return nil //nolint:nilerr // the file is only garbage, and the next Open lists it again
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files[file] = f
	return nil
}

// Close closes the files.
func (l *Log) Close() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		err = errors.Join(err, f.Close())
	}
	clear(l.files)
	return err
}
