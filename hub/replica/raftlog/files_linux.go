package raftlog

import (
	"cmp"
	"errors"
	"os"
	"syscall"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// prepareFiles returns the file system for the log in dir.
func prepareFiles(string) types.VFS { return linuxFS{fs.New()} }

// linuxFS shortens the sync for which an append waits.
type linuxFS struct{ *fs.FS }

func (l linuxFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	return asSegment(l.FS.Create(dir, name, size))
}

func (l linuxFS) OpenWriter(dir, name string) (types.WritableFile, error) {
	return asSegment(l.FS.OpenWriter(dir, name))
}

func asSegment(f types.WritableFile, err error) (types.WritableFile, error) {
	if err != nil {
		return nil, err
	}
	return &segmentFile{WritableFile: f, conn: f.(syscall.Conn)}, nil
}

// segmentFile syncs with fdatasync, which omits the time of modification and so saves a write.
type segmentFile struct {
	types.WritableFile
	conn   syscall.Conn
	synced bool
}

func (f *segmentFile) Sync() error {
	if !f.synced { // raft-wal's first sync of a new file includes the directory
		f.synced = true
		return f.WritableFile.Sync()
	}
	raw, err := f.conn.SyscallConn()
	if err != nil {
		return err
	}
	var syncErr error = syscall.EINTR
	for err == nil && errors.Is(syncErr, syscall.EINTR) {
		err = raw.Control(func(fd uintptr) { syncErr = syscall.Fdatasync(int(fd)) })
	}
	return cmp.Or(err, os.NewSyscallError("fdatasync", syncErr))
}
