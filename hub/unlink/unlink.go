// Package unlink removes large files without stalling the other writes to their disk.
//
// Freeing a file's blocks takes time in proportion to its size. On a file system that is mounted
// with the option discard, 64 MiB can block the disk for 40 ms or more, and every sync of the Raft log
// waits for it.
package unlink

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// One file at a time shrinks by stepBytes after each pause. That takes less than a hundredth of a disk's
// time, and keeps up with about 4,000 ops per second. While more than maxBacklogBytes wait, or the disk is
// short of space, there are larger steps and no pauses.
const (
	stepBytes       = 1 << 20
	pause           = 500 * time.Millisecond
	urgentStepBytes = 4 << 20
	maxBacklogBytes = 512 << 20
)

var (
	turn    sync.Mutex   // held while a file shrinks
	backlog atomic.Int64 // bytes that are still to be freed
)

// Gradually removes a file and syncs its directory. It then frees the file's blocks in the background,
// or at once when the process exits. The content is lost even for those who have the file open. A file
// that has another hard link stays intact.
func Gradually(path string) error {
	f := openToShrink(path)
	err := os.Remove(path)
	if err == nil {
		err = atomicfile.SyncDir(filepath.Dir(path))
	}
	switch {
	case f == nil:
	case err != nil:
		f.Close()
	default:
		release(f)
	}
	return err
}

// release closes a removed file, after shrinking it in the background if it is large.
func release(f *os.File) {
	size := unlinkedSize(f)
	if size <= stepBytes {
		f.Close()
		return
	}
	backlog.Add(size)
	go shrink(f, size)
}

func shrink(f *os.File, size int64) {
	turn.Lock()
	defer turn.Unlock()
	defer f.Close()
	for size > 0 {
		step := min(size, urgentStepBytes)
		if !isUrgent(filepath.Dir(f.Name())) {
			time.Sleep(pause)
			step = min(size, stepBytes)
		}
		if f.Truncate(size-step) != nil {
			step = size // closing frees the rest
		}
		size -= step
		backlog.Add(-step)
	}
}

// isUrgent reports whether blocks must be freed quickly. A node rejects ops once at most a tenth of its
// volume is free, or at most 10 GiB, so the limits here are twice that.
func isUrgent(dir string) bool {
	free, total, err := atomicfile.Space(dir)
	return err != nil || free < max(min(total/5, 20<<30), 2*maxBacklogBytes) || backlog.Load() > maxBacklogBytes
}
