// Package unlink removes large files without stalling the other writes to their disk.
//
// Freeing a file's blocks takes time in proportion to its size. On a file system that is mounted
// with the option discard, 64 MiB can block the disk for 40 ms or more, and every sync of the Raft log
// waits for it.
package unlink

import (
	"os"
	"path/filepath"
	"time"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// A file shrinks by stepBytes after each pause. Files shrink independently of each other, so that the
// rate rises with the number of removals.
const (
	stepBytes = 1 << 20
	pause     = 20 * time.Millisecond
)

// Gradually removes a file and syncs its directory. It then frees the file's blocks in the background,
// at about 50 MiB per second, or at once when the process exits. The content is lost even for those who
// have the file open. A file that has another hard link stays intact.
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
		go shrink(f)
	}
	return err
}

// shrink frees the blocks of a removed file, and closes it. After an error, closing frees the rest.
func shrink(f *os.File) {
	defer f.Close()
	for size := unlinkedSize(f) - stepBytes; size > 0; size -= stepBytes {
		if f.Truncate(size) != nil {
			return
		}
		time.Sleep(pause)
	}
}
