// Package spool keeps contents of attachments on disk while they are on their way,
// each under its SHA-256. It is a cache of bounded size: whatever is missing is
// fetched again from where it came from, so that nothing here must survive. What it
// gives out is whole.
package spool

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// Errors, to be matched with errors.Is.
var (
	// ErrFull: there is no room until something else has left.
	ErrFull = errors.New("the spool is full")
	// ErrOversize: the content is larger than it may be, or than it was said to be.
	ErrOversize = errors.New("the content is too large")
	// ErrChecksum: what came is not the content that its SHA-256 names.
	ErrChecksum = errors.New("the content does not have its SHA-256")
	// ErrBusy: the same content is being received already.
	ErrBusy = errors.New("the content is on its way already")
)

// keepMax is how long a received content waits for its writing before it may make
// room for others.
const keepMax = time.Hour

const (
	partSuffix = ".part" // received in part; what is there is gone on with
	newSuffix  = ".new"  // of a content whose SHA-256 is not known yet
)

// Sum is a SHA-256.
type Sum [sha256.Size]byte

func (s Sum) String() string { return hex.EncodeToString(s[:]) }

// Spool is one directory. Safe for concurrent use.
type Spool struct {
	// CheckSpace, if set before the first use, returns an error unless the volume has room
	// for so many more bytes.
	CheckSpace func(bytes int64) error

	dir      string
	bytesMax int64
	now      func() time.Time

	mu    sync.Mutex
	bytes int64            // of files, and what is promised to those that grow
	files map[string]*file // by name
}

type file struct {
	bytes int64
	used  time.Time
	keep  bool // no room is made of it before keepMax
	busy  bool // being written
}

// Open takes a directory over, which it makes if need be. It belongs to one Spool.
func Open(dir string, bytesMax int64, now func() time.Time) (*Spool, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("spool: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("spool: %w", err)
	}
	s := &Spool{dir: dir, bytesMax: bytesMax, now: now, files: map[string]*file{}}
	for _, e := range entries {
		info, err := e.Info()
		if strings.HasSuffix(e.Name(), newSuffix) || err != nil || !info.Mode().IsRegular() {
			if err := os.RemoveAll(s.path(e.Name())); err != nil {
				return nil, fmt.Errorf("spool: %w", err)
			}
			continue
		}
		s.files[e.Name()] = &file{bytes: info.Size(), used: info.ModTime()}
		s.bytes += info.Size()
	}
	return s, s.reserve("", 0)
}

func (s *Spool) path(name string) string { return filepath.Join(s.dir, name) }

// reserve promises a file room for more bytes, for which the oldest others go.
func (s *Spool) reserve(name string, more int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	var old []string
	free := s.bytesMax - s.bytes
	for other, f := range s.files {
		if other != name && !f.busy && (!f.keep || now.Sub(f.used) > keepMax) {
			old = append(old, other)
			free += f.bytes
		}
	}
	if more > free {
		return fmt.Errorf("%w: %d of %d bytes are in use, %d more are needed", ErrFull, s.bytesMax-free, s.bytesMax, more)
	}
	slices.SortFunc(old, func(a, b string) int { return cmp.Or(s.files[a].used.Compare(s.files[b].used), strings.Compare(a, b)) })
	for _, other := range old {
		if s.bytes+more <= s.bytesMax && s.checkSpace(name, more) == nil {
			break
		}
		if err := s.remove(other); err != nil {
			return err
		}
	}
	if err := s.checkSpace(name, more); err != nil {
		return fmt.Errorf("%w: %w; the attachment is retried when there is free space", ErrFull, err)
	}
	if f := s.files[name]; f != nil {
		f.bytes += more
	}
	s.bytes += more
	return nil
}

// checkSpace asks whether the volume has room for more bytes of a file, besides what is
// promised to the others that are being written. Under mu.
func (s *Spool) checkSpace(name string, more int64) error {
	if s.CheckSpace == nil {
		return nil
	}
	for other, f := range s.files {
		if f.busy && other != name {
			more += f.bytes
		}
	}
	return s.CheckSpace(more)
}

// remove deletes a file. Under mu.
func (s *Spool) remove(name string) error {
	if f := s.files[name]; f != nil {
		s.bytes -= f.bytes
		delete(s.files, name)
	}
	if err := os.Remove(s.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("spool: %w", err)
	}
	return nil
}

// begin makes a file that only its caller writes until it calls end.
func (s *Spool) begin(name string) (*os.File, int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[name]
	if f != nil && f.busy {
		return nil, 0, ErrBusy
	}
	w, err := os.OpenFile(s.path(name), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, 0, fmt.Errorf("spool: %w", err)
	}
	if f == nil {
		f = &file{}
		s.files[name] = f
	}
	f.busy = true
	return w, f.bytes, nil
}

// end closes a file: under its content's name if there is one, else as it is, or
// away with it.
func (s *Spool) end(w *os.File, name string, as *Sum, away, keep bool) error {
	info, err := w.Stat()
	if as != nil {
		err = errors.Join(err, w.Sync()) // before it has a name that promises the whole
	}
	err = errors.Join(err, w.Close())
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[name]
	if err != nil || away {
		return errors.Join(err, s.remove(name))
	}
	s.bytes += info.Size() - f.bytes // what was promised and is not there
	f.bytes, f.used, f.busy = info.Size(), s.now(), false
	if as == nil {
		return nil
	}
	if old := s.files[as.String()]; old != nil {
		s.bytes -= old.bytes
		keep = keep || old.keep
	}
	delete(s.files, name)
	f.keep = keep
	s.files[as.String()] = f
	if err := os.Rename(s.path(name), s.path(as.String())); err != nil {
		return fmt.Errorf("spool: %w", err)
	}
	return nil
}

// bounded refuses more than it has room for.
type bounded struct {
	to   io.Writer
	left int64
}

func (b *bounded) Write(p []byte) (int, error) {
	if int64(len(p)) > b.left {
		return 0, ErrOversize
	}
	n, err := b.to.Write(p)
	b.left -= int64(n)
	return n, err
}

// growing gets room as it is written to, and refuses more than it may have.
type growing struct {
	s          *Spool
	name       string
	to         io.Writer
	room, left int64
}

const roomStep = 1 << 20

func (g *growing) Write(p []byte) (int, error) {
	n := int64(len(p))
	if n > g.left {
		return 0, ErrOversize
	}
	if n > g.room {
		more := min(max(n, roomStep), g.left) - g.room
		if err := g.s.reserve(g.name, more); err != nil {
			return 0, err
		}
		g.room += more
	}
	g.room -= n
	g.left -= n
	return g.to.Write(p)
}

// Add reads a content to its end, of which most bytes are allowed, and says what
// it is.
func (s *Spool) Add(from io.Reader, most int64) (sum Sum, bytes int64, err error) {
	made, err := os.CreateTemp(s.dir, "*"+newSuffix)
	if err != nil {
		return sum, 0, fmt.Errorf("spool: %w", err)
	}
	name := filepath.Base(made.Name())
	_ = made.Close() // nothing was written to it
	w, _, err := s.begin(name)
	if err != nil {
		return sum, 0, err
	}
	h := sha256.New()
	to := &growing{s: s, name: name, to: io.MultiWriter(w, h), left: min(most, s.bytesMax)}
	if bytes, err = io.Copy(to, from); err != nil {
		return sum, bytes, errors.Join(err, s.end(w, name, nil, true, false))
	}
	sum = Sum(h.Sum(nil))
	return sum, bytes, s.end(w, name, &sum, false, false)
}

// Receive makes sure that a content of so many bytes is here, and stays for a while.
// fetch writes it from a place on; what it did not finish is gone on with the next
// time.
func (s *Spool) Receive(sum Sum, size int64, fetch func(from int64, to io.Writer) error) error {
	if size > s.bytesMax {
		return ErrOversize
	}
	if f, err := s.Open(sum); err == nil {
		s.keep(sum, true)
		return f.Close()
	}
	name := sum.String() + partSuffix
	w, have, err := s.begin(name)
	if err != nil {
		return err
	}
	if have > size { // of somebody who said otherwise
		return errors.Join(ErrChecksum, s.end(w, name, nil, true, false))
	}
	if err = s.reserve(name, size-have); err == nil && have < size {
		err = fetch(have, &bounded{w, size - have})
	}
	if err != nil {
		return errors.Join(err, s.end(w, name, nil, errors.Is(err, ErrOversize), false))
	}
	if got, err := sumOf(w); err != nil || got != sum {
		return errors.Join(ErrChecksum, err, s.end(w, name, nil, true, false))
	}
	return s.end(w, name, &sum, false, true)
}

// Open opens a content that is here, whole: it is read once and compared before.
// The error is fs.ErrNotExist if it is not.
func (s *Spool) Open(sum Sum) (*os.File, error) {
	f, err := os.Open(s.path(sum.String()))
	if err != nil {
		return nil, err
	}
	if got, err := sumOf(f); err != nil || got != sum {
		s.mu.Lock()
		defer s.mu.Unlock()
		return nil, errors.Join(fs.ErrNotExist, err, f.Close(), s.remove(sum.String()))
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.files[sum.String()]; known != nil {
		known.used = s.now()
	}
	return f, nil
}

// Release says that a received content was written where it belongs: it may make
// room for others.
func (s *Spool) Release(sum Sum) { s.keep(sum, false) }

func (s *Spool) keep(sum Sum, keep bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.files[sum.String()]; f != nil {
		f.keep = keep
	}
}

// Bytes returns how much is here or promised.
func (s *Spool) Bytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes
}

func sumOf(f *os.File) (Sum, error) {
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return Sum{}, err
	}
	h := sha256.New()
	_, err := io.Copy(h, f)
	return Sum(h.Sum(nil)), err
}
