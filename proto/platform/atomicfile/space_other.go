//go:build !linux && !darwin && !freebsd && !windows

package atomicfile

// Space returns a size of 0: the volume is not watched on this system.
func Space(string) (free, total int64, err error) { return 0, 0, nil }

// IsNoSpace reports false on this system.
func IsNoSpace(error) bool { return false }
