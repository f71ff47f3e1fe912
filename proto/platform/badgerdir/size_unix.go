//go:build unix

package badgerdir

import (
	"io/fs"
	"syscall"
)

// allocatedBytes returns the size of a sparse file on disk.
func allocatedBytes(info fs.FileInfo) int64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return min(512*stat.Blocks, info.Size())
	}
	return info.Size()
}
