package unlink

import (
	"os"
	"syscall"
)

// openToShrink opens a file for writing, or returns nil.
func openToShrink(path string) *os.File {
	f, _ := os.OpenFile(path, os.O_WRONLY, 0)
	return f
}

// unlinkedSize returns the size of f if it has no name, and otherwise 0.
func unlinkedSize(f *os.File) int64 {
	info, err := f.Stat()
	if err != nil || info.Sys().(*syscall.Stat_t).Nlink > 0 {
		return 0
	}
	return info.Size()
}
