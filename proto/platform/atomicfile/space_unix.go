//go:build linux || darwin || freebsd

package atomicfile

import (
	"errors"
	"os"
	"syscall"
)

// Space returns the bytes that are free for this process on dir's volume, and the
// volume's size. A size of 0 means that the system does not report it.
func Space(dir string) (free, total int64, err error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, 0, &os.PathError{Op: "statfs", Path: dir, Err: err}
	}
	block := int64(s.Bsize) //nolint:unconvert // the type differs between systems
	return int64(s.Bavail) * block, int64(s.Blocks) * block, nil
}

// IsNoSpace reports whether err is the system's error for a full volume or an exhausted quota.
func IsNoSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
