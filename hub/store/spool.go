package store

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// historySpool holds the history read from a snapshot, which may be many times larger than the
// state. It uses an unlinked file, which is freed when the spool is garbage collected.
type historySpool struct{ file *os.File }

// errSpool is wrapped by I/O errors of a spool, to distinguish them from an invalid snapshot.
var errSpool = errors.New("cannot spool the history to a temporary file")

// spoolWriter creates a historySpool on first use, in dir or, if that is empty, in the system's
// temporary directory.
type spoolWriter struct {
	dir   string
	spool *historySpool
	out   *bufio.Writer
	names *crdt.Interner
}

func (s *spoolWriter) add(message []byte) error {
	if s.spool == nil {
		f, err := createUnlinked(s.dir)
		if err != nil {
			return fmt.Errorf("%w: %w", errSpool, err)
		}
		s.spool, s.out, s.names = &historySpool{f}, bufio.NewWriterSize(f, 256<<10), new(crdt.Interner)
	}
	if _, _, err := decodeHistory(message, s.names); err != nil {
		return err
	}
	var size [4]byte
	binary.BigEndian.PutUint32(size[:], uint32(len(message)))
	_, err := s.out.Write(size[:])
	if err == nil {
		_, err = s.out.Write(message)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errSpool, err)
	}
	return nil
}

// createUnlinked creates a temporary file that disappears when it is closed.
func createUnlinked(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "entente-history-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// finish returns the spooled history, or nil if nothing was added.
func (s *spoolWriter) finish() (state.Archive, error) {
	if s.spool == nil {
		return nil, nil
	}
	return s.spool, s.out.Flush()
}

// Each implements state.Archive.
func (s *historySpool) Each(visit func(message []byte) error) error {
	info, err := s.file.Stat()
	if err != nil {
		return err
	}
	in := bufio.NewReaderSize(io.NewSectionReader(s.file, 0, info.Size()), 256<<10)
	var size [4]byte
	var buf []byte
	for {
		if _, err := io.ReadFull(in, size[:]); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		n := int(binary.BigEndian.Uint32(size[:]))
		if cap(buf) < n {
			buf = make([]byte, n)
		}
		if _, err := io.ReadFull(in, buf[:n]); err != nil {
			return err
		}
		if err := visit(buf[:n]); err != nil {
			return err
		}
	}
}
