//go:build unix

package rowlog

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// mapFile maps size bytes of f for reading. It returns nil if that is impossible.
func mapFile(f *os.File, size int64) []byte {
	b, _ := syscall.Mmap(int(f.Fd()), 0, int(size), syscall.PROT_READ, syscall.MAP_SHARED)
	return b
}

func unmapFile(b []byte) error {
	if b == nil {
		return nil
	}
	return syscall.Munmap(b)
}

// willNeed starts to load a part of a mapping, which must begin at a page.
func willNeed(b []byte) { _ = unix.Madvise(b, unix.MADV_WILLNEED) } // the reads report any problem
