//go:build unix

package rowlog

import (
	"os"
	"syscall"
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
