//go:build !linux

package volume

import "runtime"

func (localDir) exchange(_, _ string) bool { return false }

// use relies on Windows, which refuses to replace a file that an ordinary program has open.
func (localDir) use(string) Use {
	if runtime.GOOS == "windows" {
		return Closed
	}
	return MaybeOpen
}
