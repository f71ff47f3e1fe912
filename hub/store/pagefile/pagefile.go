// Package pagefile stores immutable pages in numbered, append-only files.
//
// Append returns a page's Location, Sync makes it durable, and Read returns the page.
// The files have no index: the caller stores the locations, tracks which files are still
// in use, and calls Remove for the others. Pages are kept out of Badger because its log,
// memtables and levels would write each of them four times.
package pagefile

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/entente-sync/entente/hub/codec"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// A file consists of magic, the format byte, and the pages.
const (
	namePrefix  = "pages-"
	magic       = "entente pages\n"
	format      = 1
	headerBytes = len(magic) + 1
)

// Errors of Read and ParseLocation.
var (
	// ErrCorrupt reports a missing, truncated or corrupted file, or a bad location.
	ErrCorrupt = errors.New("page file is corrupt")
	// ErrNewer reports a file in a newer format.
	ErrNewer = errors.New("page file has a newer format")
)

// Set is the page files in one directory. Read may be called concurrently with any
// method. The other methods must not be called concurrently with each other.
type Set struct {
	dir          string
	maxFileBytes int64

	mu   sync.RWMutex // read-locked while a file is being read
	open map[uint64]*os.File

	full     map[uint64]File // all files except the active one
	next     uint64          // number of the next file
	active   *activeFile     // nil before the first Append
	unsynced int64
}

// File describes a file to which no more pages are appended.
type File struct {
	Number uint64
	Size   int64
	Dirty  bool // it was still the active file at or after the last Sync
}

// activeFile is the file being appended to.
type activeFile struct {
	number uint64
	size   int64
	file   *os.File
	buf    *bufio.Writer
}

// Open opens the files in dir. Existing files are never appended to. A new file is
// started whenever the active one has reached maxFileBytes.
func Open(dir string, maxFileBytes int64) (*Set, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	s := &Set{dir: dir, maxFileBytes: maxFileBytes, open: map[uint64]*os.File{}, full: map[uint64]File{}, next: 1}
	for _, entry := range entries {
		n, err := strconv.ParseUint(strings.TrimPrefix(entry.Name(), namePrefix), 16, 64)
		if err != nil || n == 0 || entry.Name() != fileName(n) {
			continue
		}
		info, err := os.Stat(s.path(n))
		if err != nil {
			return nil, err
		}
		s.full[n], s.next = File{Number: n, Size: info.Size()}, max(s.next, n+1)
	}
	return s, nil
}

func fileName(n uint64) string { return fmt.Sprintf("%s%016x", namePrefix, n) }

func (s *Set) path(n uint64) string { return filepath.Join(s.dir, fileName(n)) }

// Append writes a page. It can be read after the next Sync. The checksum covers key, so
// that Read detects a location that belongs to another page.
func (s *Set) Append(key, data []byte) (Location, error) {
	if s.active == nil || s.active.size >= s.maxFileBytes {
		if err := s.startFile(); err != nil {
			return Location{}, err
		}
	}
	loc := Location{File: s.active.number, Offset: s.active.size, Size: len(data), Checksum: codec.Checksum(key, data)}
	n, err := s.active.buf.Write(data)
	s.active.size += int64(n)
	s.unsynced += int64(n)
	return loc, err
}

func (s *Set) startFile() error {
	if a := s.active; a != nil {
		if err := a.sync(); err != nil {
			return err
		}
		s.full[a.number] = File{Number: a.number, Size: a.size, Dirty: true}
	}
	f, err := os.OpenFile(s.path(s.next), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	s.active = &activeFile{number: s.next, size: int64(headerBytes), file: f, buf: bufio.NewWriterSize(&syncingWriter{file: f}, 256<<10)}
	s.next++
	s.mu.Lock()
	s.open[s.active.number] = f
	s.mu.Unlock()
	_, err = s.active.buf.Write(append([]byte(magic), format))
	return err
}

func (a *activeFile) sync() error {
	if err := a.buf.Flush(); err != nil {
		return err
	}
	return a.file.Sync()
}

// Sync makes the contents of all appended pages durable. The caller must also sync the
// directory, for the names of new files.
func (s *Set) Sync() error {
	if s.active == nil {
		return nil
	}
	if err := s.active.sync(); err != nil {
		return err
	}
	for n, f := range s.full {
		s.full[n] = File{Number: n, Size: f.Size}
	}
	s.unsynced = 0
	return nil
}

// UnsyncedBytes returns the size of the pages appended since the last Sync.
func (s *Set) UnsyncedBytes() int64 { return s.unsynced }

// FullFiles returns all files except the active one, in order.
func (s *Set) FullFiles() []File {
	return slices.SortedFunc(maps.Values(s.full), func(a, b File) int { return cmp.Compare(a.Number, b.Number) })
}

// Read returns the page at loc and verifies its checksum. It uses buf if that is large enough.
func (s *Set) Read(key []byte, loc Location, buf []byte) ([]byte, error) {
	data := slices.Grow(buf[:0], loc.Size)[:loc.Size]
	if err := s.readAt(loc, data); err != nil {
		return nil, err
	}
	if codec.Checksum(key, data) != loc.Checksum {
		return nil, fmt.Errorf("%w: %s at %d: checksum mismatch", ErrCorrupt, s.path(loc.File), loc.Offset)
	}
	return data, nil
}

func (s *Set) readAt(loc Location, data []byte) error {
	for {
		s.mu.RLock()
		if f := s.open[loc.File]; f != nil {
			_, err := f.ReadAt(data, loc.Offset)
			s.mu.RUnlock()
			if err != nil {
				return fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, s.path(loc.File), loc.Offset, err)
			}
			return nil
		}
		s.mu.RUnlock()
		if err := s.openFile(loc.File); err != nil {
			return err
		}
	}
}

// openFile opens file n for reading, unless it is open, and checks its header.
func (s *Set) openFile(n uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[n] != nil {
		return nil
	}
	f, err := os.Open(s.path(n))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if err != nil {
		return err
	}
	var header [headerBytes]byte
	_, err = f.ReadAt(header[:], 0)
	switch version := header[len(magic)]; {
	case err != nil || string(header[:len(magic)]) != magic || version < format:
		err = fmt.Errorf("%w: %s has an invalid header", ErrCorrupt, f.Name())
	case version > format:
		err = fmt.Errorf("%w: %s has format %d, but this version supports %d", ErrNewer, f.Name(), version, format)
	default:
		s.open[n] = f
		return nil
	}
	return errors.Join(err, f.Close())
}

// Remove deletes a full file.
func (s *Set) Remove(n uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var closeErr error
	if f := s.open[n]; f != nil {
		closeErr = f.Close()
		delete(s.open, n)
	}
	delete(s.full, n)
	return errors.Join(closeErr, os.Remove(s.path(n)), atomicfile.SyncDir(filepath.Dir(s.path(n))))
}

// Close closes all files, without syncing.
func (s *Set) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, f := range s.open {
		errs = append(errs, f.Close())
	}
	clear(s.open)
	s.active = nil
	return errors.Join(errs...)
}

// syncEveryBytes limits the dirty data of a file. On a file system that writes data before
// metadata (ext4 with data=ordered), the Raft log's small syncs wait for all of it.
const syncEveryBytes = 1 << 20

// syncingWriter syncs its file after every syncEveryBytes.
type syncingWriter struct {
	file  *os.File
	dirty int
}

func (w *syncingWriter) Write(b []byte) (int, error) {
	n, err := w.file.Write(b)
	if w.dirty += n; err == nil && w.dirty >= syncEveryBytes {
		w.dirty, err = 0, w.file.Sync()
	}
	return n, err
}
