//go:build !windows

package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// SyncDir makes the creations, renames and removals in a directory durable.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Rename is os.Rename. On Windows it also waits for other processes to close the files.
func Rename(from, to string) error { return os.Rename(from, to) }

// MakePrivateDir creates a directory that only this user can use, and its parents. On Windows it also
// restricts an existing one.
func MakePrivateDir(path string) error { return MakeDirs(path) }

// Owner returns the ID of a file's owner, or -1 if the system has none.
func Owner(info fs.FileInfo) int {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(st.Uid)
	}
	return -1
}

// CopyOwner gives f the owner and the group of like, as far as the process may.
func CopyOwner(f *os.File, like fs.FileInfo) {
	if st, ok := like.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(-1, int(st.Gid))
		_ = f.Chown(int(st.Uid), -1)
	}
}
