package store

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/entente-sync/entente/hub/codec"
)

// Pages stand in files of their own, one behind the other, and the database says
// where: through its log, its memory tables and its levels each page would be
// written four times. A file is written by one process, from its beginning to its
// end, and never changed; what is not named by a checkpoint in it is waste. It
// begins with pageMagic and the format.
const (
	pagePrefix      = "pages-"
	pageMagic       = "entente pages\n"
	pageFileFormat  = 1
	pageHeaderBytes = len(pageMagic) + 1
)

// pageFileBytes ends a file: a file system frees one of this size at once. Tests
// make it smaller.
var pageFileBytes int64 = 32 << 20

// steadyBytes is how much of what was written waits for the disk at most. A file system
// that orders data before names (ext4's data=ordered) lets the log's small syncs wait
// for all of it.
const steadyBytes = 1 << 20

// steadyFile is a file whose writes go on to the disk a little at a time.
type steadyFile struct {
	*os.File
	waiting int // bytes since Sync
}

func (f *steadyFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b)
	if f.waiting += n; err == nil && f.waiting >= steadyBytes {
		f.waiting, err = 0, f.Sync()
	}
	return n, err
}

// pageLocation is where a page stands.
type pageLocation struct {
	file uint64
	at   int64
	size int
	sum  uint32 // CRC32C of the page's key and bytes
}

func appendPlace(b []byte, p pageLocation) []byte {
	b = codec.AppendUvarint(b, p.file)
	b = codec.AppendUvarint(b, uint64(p.at))
	b = codec.AppendUvarint(b, uint64(p.size))
	return binary.BigEndian.AppendUint32(b, p.sum)
}

func readPlace(b []byte) (pageLocation, error) {
	r := codec.NewReader(b)
	file, at, size, sum := r.Uvarint(math.MaxUint64), r.Uvarint(math.MaxInt64), r.Uvarint(pageBytesMax), r.Take(4)
	if !r.Done() || file == 0 || at < uint64(pageHeaderBytes) {
		return pageLocation{}, fmt.Errorf("%w: a page's place is malformed", ErrDamaged)
	}
	return pageLocation{file: file, at: int64(at), size: int(size), sum: binary.BigEndian.Uint32(sum)}, nil
}

// pageBytesMax bounds one page: it ends with the version that fills it.
const pageBytesMax = 1 << 20

// pageFiles are the files of one directory. Reading is safe for concurrent use,
// beside one writer.
type pageFiles struct {
	dir string

	mu    sync.RWMutex // held while a file is read; guards files
	files map[uint64]*os.File

	// The rest is the writer's.
	next   uint64 // number of the next file
	number uint64 // of the file that is written
	out    *os.File
	buf    *bufio.Writer
	size   int64
	fresh  []*os.File       // that were filled since sync
	sizes  map[uint64]int64 // of the files that are full
	added  int64            // bytes of pages since sync
	// settled is the first file that was written since sync, or may be: what is in the
	// ones before stood there at the last sync.
	settled uint64
}

// openPageFiles looks which files there are; a new one is begun by the first page.
func openPageFiles(dir string) (*pageFiles, error) {
	numbers, err := pageNumbers(dir)
	if err != nil {
		return nil, err
	}
	p := &pageFiles{dir: dir, files: map[uint64]*os.File{}, sizes: map[uint64]int64{}, next: 1}
	for _, n := range numbers {
		info, err := os.Stat(p.path(n))
		if err != nil {
			return nil, err
		}
		p.sizes[n], p.next = info.Size(), n+1
	}
	p.settled = p.next
	return p, nil
}

// pageNumbers lists the files in a directory, in order.
func pageNumbers(dir string) (out []uint64, err error) {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		digits, ok := strings.CutPrefix(f.Name(), pagePrefix)
		n, err := strconv.ParseUint(digits, 16, 64)
		if ok && err == nil && n > 0 && f.Name() == pageFileName(n) {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return out, err
}

func pageFileName(n uint64) string { return fmt.Sprintf("%s%016x", pagePrefix, n) }

func (p *pageFiles) path(n uint64) string { return filepath.Join(p.dir, pageFileName(n)) }

// add writes a page, which is on stable storage after sync. Its key is part of its
// checksum: a page in another one's place is found.
func (p *pageFiles) add(key, data []byte) (pageLocation, error) {
	if p.out == nil || p.size >= pageFileBytes {
		if err := p.begin(); err != nil {
			return pageLocation{}, err
		}
	}
	at := pageLocation{file: p.number, at: p.size, size: len(data), sum: codec.Checksum(key, data)}
	n, err := p.buf.Write(data)
	p.size += int64(n)
	p.added += int64(n)
	return at, err
}

func (p *pageFiles) begin() error {
	if p.out != nil {
		if err := p.buf.Flush(); err != nil {
			return err
		}
		p.fresh, p.sizes[p.number] = append(p.fresh, p.out), p.size
	}
	f, err := os.OpenFile(p.path(p.next), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	p.number, p.out, p.size = p.next, f, int64(pageHeaderBytes)
	p.next++
	p.buf = bufio.NewWriterSize(&steadyFile{File: f}, 256<<10)
	p.mu.Lock()
	p.files[p.number] = f
	p.mu.Unlock()
	_, err = p.buf.WriteString(pageMagic + string(rune(pageFileFormat)))
	return err
}

// sync puts every page that was added on stable storage, but for the names of new
// files: the caller syncs the directory.
func (p *pageFiles) sync() error {
	if p.out == nil {
		return nil
	}
	if err := p.buf.Flush(); err != nil {
		return err
	}
	for _, f := range append(p.fresh, p.out) {
		if err := f.Sync(); err != nil {
			return err
		}
	}
	p.fresh, p.added, p.settled = p.fresh[:0], 0, p.number
	return nil
}

// read returns a page, checked against its place, in memory if that is large enough.
// An error wraps ErrDamaged, or fs.ErrNotExist if the file is gone.
func (p *pageFiles) read(key []byte, at pageLocation, memory []byte) ([]byte, error) {
	f, release, err := p.file(at.file)
	if err != nil {
		return nil, err
	}
	defer release()
	if cap(memory) < at.size {
		memory = make([]byte, at.size)
	}
	data := memory[:at.size]
	if _, err := f.ReadAt(data, at.at); err != nil {
		return nil, fmt.Errorf("%w: page file %s at %d: %w", ErrDamaged, p.path(at.file), at.at, err)
	}
	if codec.Checksum(key, data) != at.sum {
		return nil, fmt.Errorf("%w: page file %s at %d: %d bytes do not match their checksum", ErrDamaged, p.path(at.file), at.at, at.size)
	}
	return data, nil
}

// file returns an open file, which stays until release.
func (p *pageFiles) file(n uint64) (f *os.File, release func(), err error) {
	p.mu.RLock()
	if f = p.files[n]; f != nil {
		return f, p.mu.RUnlock, nil
	}
	p.mu.RUnlock()
	p.mu.Lock()
	if p.files[n] == nil {
		if f, err = openPageFile(p.path(n)); err == nil {
			p.files[n] = f
		}
	}
	p.mu.Unlock()
	if err != nil {
		return nil, nil, err
	}
	p.mu.RLock()
	if f = p.files[n]; f == nil {
		p.mu.RUnlock()
		return nil, nil, fmt.Errorf("page file %s: %w", p.path(n), fs.ErrNotExist)
	}
	return f, p.mu.RUnlock, nil
}

func openPageFile(path string) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	head := make([]byte, pageHeaderBytes)
	_, err = f.ReadAt(head, 0)
	switch {
	case err != nil || string(head[:len(pageMagic)]) != pageMagic:
		err = fmt.Errorf("%w: page file %s does not begin like one", ErrDamaged, path)
	case head[len(pageMagic)] > pageFileFormat:
		err = fmt.Errorf("%w: page file %s has format %d, but this version supports %d", ErrNewer, path, head[len(pageMagic)], pageFileFormat)
	default:
		return f, nil
	}
	return nil, errors.Join(err, f.Close())
}

// remove deletes a file that no checkpoint names which anybody may ask for.
func (p *pageFiles) remove(n uint64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var err error
	if f := p.files[n]; f != nil {
		err = f.Close()
		delete(p.files, n)
	}
	delete(p.sizes, n)
	return errors.Join(err, os.Remove(p.path(n)))
}

// close lets go of every file. Nothing is written any more.
func (p *pageFiles) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var err error
	for n, f := range p.files {
		err = errors.Join(err, f.Close())
		delete(p.files, n)
	}
	p.out = nil
	return err
}
