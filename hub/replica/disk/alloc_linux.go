package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// allocatedBytes returns the disk space used by the files below dir. The store's files are sparse,
// so their lengths overstate it.
func allocatedBytes(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error { // files may be deleted during the walk
		if err != nil || entry.IsDir() {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			if stat, ok := info.Sys().(*syscall.Stat_t); ok {
				bytes += 512 * stat.Blocks
			}
		}
		return nil
	})
	return bytes
}

// preallocate reserves disk blocks for file.
func preallocate(file *os.File, bytes int64) error {
	return syscall.Fallocate(int(file.Fd()), 0, 0, bytes)
}
