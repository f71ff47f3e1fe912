package disk

import (
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// blocks is the free space that statfs reports for a disk without a limit.
const blocks = 1 << 20

// raw serves FUSE requests. Of the others, Open and Flush succeed. The rest return ENOSYS, and the
// kernel either emulates them (locks) or does without.
type raw struct {
	fuse.RawFileSystem
	*FS
}

func (r *raw) String() string { return "crash" }

func (n *inode) attr(out *fuse.Attr) {
	out.Ino = n.id
	out.Mode = n.mode | syscall.S_IFREG
	out.Nlink = 1
	if n.isDir {
		out.Mode = n.mode | syscall.S_IFDIR
		out.Nlink = 2
	}
	out.Size = uint64(n.size)
	out.Blksize = pageBytes
	out.Blocks = uint64(len(n.pages)) * (pageBytes / sectorBytes)
	out.SetTimes(&n.changed, &n.changed, &n.changed)
}

// fillEntry describes an inode to the kernel and counts the new reference.
func (r *raw) fillEntry(n *inode, out *fuse.EntryOut) {
	n.lookups++
	out.NodeId = n.id
	out.SetEntryTimeout(time.Hour)
	out.SetAttrTimeout(time.Hour)
	n.attr(&out.Attr)
}

// Lookup implements fuse.RawFileSystem.
func (r *raw) Lookup(_ <-chan struct{}, header *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, ok := r.inodes[header.NodeId].entries[name]
	if !ok {
		return fuse.ENOENT
	}
	r.fillEntry(r.inodes[id], out)
	return fuse.OK
}

// Forget implements fuse.RawFileSystem.
func (r *raw) Forget(id, lookups uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := r.inodes[id]; n != nil && id != rootID {
		n.lookups -= min(lookups, n.lookups)
		if n.lookups == 0 {
			r.collect()
		}
	}
}

// GetAttr implements fuse.RawFileSystem.
func (r *raw) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inodes[in.NodeId].attr(&out.Attr)
	out.SetTimeout(time.Hour)
	return fuse.OK
}

// SetAttr implements fuse.RawFileSystem.
func (r *raw) SetAttr(_ <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.inodes[in.NodeId]
	if size, ok := in.GetSize(); ok && !n.isDir {
		n.truncate(int64(size))
	}
	if mode, ok := in.GetMode(); ok {
		n.mode = mode
	}
	n.attr(&out.Attr)
	out.SetTimeout(time.Hour)
	return fuse.OK
}

// make adds a new inode under a name.
func (r *raw) make(dir uint64, name string, isDir bool, mode uint32, out *fuse.EntryOut) fuse.Status {
	d := r.inodes[dir]
	if _, ok := d.entries[name]; ok {
		return fuse.Status(syscall.EEXIST)
	}
	r.lastID++
	n := newInode(r.lastID, isDir, mode&0o7777)
	r.inodes[n.id] = n
	d.entries[name] = n.id
	r.journal = append(r.journal, change{added: dirEntry{dir, name}, id: n.id})
	r.fillEntry(n, out)
	return fuse.OK
}

// Mkdir implements fuse.RawFileSystem.
func (r *raw) Mkdir(_ <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.make(in.NodeId, name, true, in.Mode, out)
}

// Create implements fuse.RawFileSystem.
func (r *raw) Create(_ <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.make(in.NodeId, name, false, in.Mode, &out.EntryOut)
}

// Unlink implements fuse.RawFileSystem.
func (r *raw) Unlink(_ <-chan struct{}, header *fuse.InHeader, name string) fuse.Status {
	return r.remove(header.NodeId, name)
}

// Rmdir implements fuse.RawFileSystem.
func (r *raw) Rmdir(_ <-chan struct{}, header *fuse.InHeader, name string) fuse.Status {
	return r.remove(header.NodeId, name)
}

func (r *raw) remove(dir uint64, name string) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.inodes[dir]
	id, ok := d.entries[name]
	switch {
	case !ok:
		return fuse.ENOENT
	case r.inodes[id].isDir && len(r.inodes[id].entries) > 0:
		return fuse.Status(syscall.ENOTEMPTY)
	}
	delete(d.entries, name)
	r.journal = append(r.journal, change{removed: dirEntry{dir, name}})
	return fuse.OK
}

// Rename implements fuse.RawFileSystem.
func (r *raw) Rename(_ <-chan struct{}, in *fuse.RenameIn, from, to string) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	source, target := r.inodes[in.NodeId], r.inodes[in.Newdir]
	id, ok := source.entries[from]
	switch {
	case in.Flags != 0:
		return fuse.EINVAL
	case !ok:
		return fuse.ENOENT
	}
	delete(source.entries, from)
	target.entries[to] = id
	r.journal = append(r.journal, change{removed: dirEntry{in.NodeId, from}, added: dirEntry{in.Newdir, to}, id: id})
	return fuse.OK
}

// OpenDir implements fuse.RawFileSystem.
func (r *raw) OpenDir(<-chan struct{}, *fuse.OpenIn, *fuse.OpenOut) fuse.Status { return fuse.OK }

// Read implements fuse.RawFileSystem.
func (r *raw) Read(_ <-chan struct{}, in *fuse.ReadIn, buf []byte) (fuse.ReadResult, fuse.Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.inodes[in.NodeId].read(int64(in.Offset), buf[:in.Size])
	return fuse.ReadResultData(buf[:n]), fuse.OK
}

// Write implements fuse.RawFileSystem.
func (r *raw) Write(_ <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.inodes[in.NodeId]
	if !r.hasRoom(n.missing(int64(in.Offset), int64(len(data)))) {
		return 0, fuse.Status(syscall.ENOSPC)
	}
	n.write(int64(in.Offset), data)
	return uint32(len(data)), fuse.OK
}

// Fallocate implements fuse.RawFileSystem.
func (r *raw) Fallocate(_ <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	n, off, size := r.inodes[in.NodeId], int64(in.Offset), int64(in.Length)
	const keepSize = 1
	switch {
	case in.Mode&^keepSize != 0:
		return fuse.ENOTSUP
	case !r.hasRoom(n.missing(off, size)):
		return fuse.Status(syscall.ENOSPC)
	}
	for i := off / pageBytes; i*pageBytes < off+size; i++ {
		if n.pages[i] == nil {
			n.touch(i)
		}
	}
	if in.Mode&keepSize == 0 {
		n.size = max(n.size, off+size)
	}
	return fuse.OK
}

// Fsync implements fuse.RawFileSystem.
func (r *raw) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	r.wait(cancel)
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.inodes[in.NodeId]
	if r.failing > 0 {
		r.failing--
		r.failed++
		n.drop()
		return fuse.EIO
	}
	r.beforeSync()
	n.sync()
	return fuse.OK
}

// FsyncDir implements fuse.RawFileSystem.
func (r *raw) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	r.wait(cancel)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.beforeSync()
	r.syncDir(in.NodeId)
	return fuse.OK
}

// wait sleeps for the sync delay, or until the delay changes or the request is canceled.
func (f *FS) wait(cancel <-chan struct{}) {
	f.mu.Lock()
	delay, changed := f.delay, f.delayed
	f.mu.Unlock()
	if delay == 0 {
		return
	}
	select {
	case <-time.After(delay):
	case <-changed:
	case <-cancel:
	}
}

// ReadDir implements fuse.RawFileSystem. Names are sorted, so that an offset is an index.
func (r *raw) ReadDir(_ <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	entries := r.inodes[in.NodeId].entries
	for i, name := range lists.SortedKeys(entries) {
		if uint64(i) < in.Offset {
			continue
		}
		n := r.inodes[entries[name]]
		mode := uint32(syscall.S_IFREG)
		if n.isDir {
			mode = syscall.S_IFDIR
		}
		if !out.AddDirEntry(fuse.DirEntry{Name: name, Mode: mode, Ino: n.id, Off: uint64(i) + 1}) {
			break
		}
	}
	return fuse.OK
}

// StatFs implements fuse.RawFileSystem.
func (r *raw) StatFs(_ <-chan struct{}, _ *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	total, used := r.capacity, r.used()
	if total == 0 {
		total = used + blocks
	}
	out.Bsize, out.Frsize, out.NameLen = pageBytes, pageBytes, 255
	out.Blocks = uint64(total)
	out.Bfree = uint64(max(total-used, 0))
	out.Bavail = out.Bfree
	out.Files, out.Ffree = 1<<20, 1<<19
	return fuse.OK
}
