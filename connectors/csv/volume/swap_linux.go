package volume

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// exchange swaps two files in one step, and reports whether it did. Network file systems cannot.
func (d localDir) exchange(a, b string) bool {
	dir, err := d.Open(".")
	if err != nil {
		return false
	}
	defer dir.Close()
	if fd := int(dir.Fd()); unix.Renameat2(fd, a, fd, b, unix.RENAME_EXCHANGE) != nil {
		return false
	}
	_ = dir.Sync() // as in rename
	return true
}

// use asks for a read lease, which Linux grants only if no process has the file open for writing; see fcntl(2). The
// lease needs the file's owner, and says nothing about other machines.
func (d localDir) use(name string) Use {
	f, err := d.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return MaybeOpen
	}
	defer f.Close() // which ends the lease
	var system unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil {
		return MaybeOpen
	}
	switch uint32(system.Type) { //nolint:gosec // the numbers have 32 bits on every architecture
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.FUSE_SUPER_MAGIC, unix.V9FS_MAGIC, unix.CEPH_SUPER_MAGIC:
		return MaybeOpen
	}
	switch _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK); {
	case err == nil:
		return Closed
	case errors.Is(err, unix.EAGAIN):
		return StillOpen
	}
	return MaybeOpen
}
