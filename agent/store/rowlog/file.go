package rowlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
)

// file is one file of the log. Reading a row from its mapping takes a quarter of the time of a system call.
type file struct {
	*os.File
	mapped []byte // may extend beyond the file's end; nil if the file is not mapped
	size   int64
}

func openFile(path string) (*file, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &file{File: f, mapped: mapFile(f, info.Size()), size: info.Size()}, nil
}

// createFile creates a file that will have at most sizeMax bytes.
func createFile(path string, sizeMax int64) (*file, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return &file{File: f, mapped: mapFile(f, sizeMax)}, nil
}

// withMapped calls fn with the mapped bytes at p, and reports whether that succeeded.
func (f *file) withMapped(p Pointer, fn func([]byte)) (ok bool) {
	if int(p.Offset)+int(p.Size) > len(f.mapped) {
		return false
	}
	previous := debug.SetPanicOnFault(true) // a disk error or a truncated file causes a fault
	defer func() {
		debug.SetPanicOnFault(previous)
		ok = recover() == nil
	}()
	fn(f.mapped[p.Offset:][:p.Size])
	return true
}

// copyOf returns the bytes at p.
func (f *file) copyOf(p Pointer) (b []byte, err error) {
	if f.withMapped(p, func(mapped []byte) { b = bytes.Clone(mapped) }) {
		return b, nil
	}
	b = make([]byte, p.Size)
	if _, err := f.ReadAt(b, int64(p.Offset)); errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: %s is too short", ErrDamaged, fileName(p.File))
	} else if err != nil {
		return nil, err
	}
	return b, nil
}

func (f *file) close() error { return errors.Join(unmapFile(f.mapped), f.Close()) }
