//go:build unix

package volume

import (
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives f the owner and the group of like, or only the group, if the process may.
func copyOwner(f *os.File, like fs.FileInfo) {
	if st, ok := like.Sys().(*syscall.Stat_t); ok && f.Chown(int(st.Uid), int(st.Gid)) != nil {
		_ = f.Chown(-1, int(st.Gid))
	}
}
