package badgerdir

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// allocate preallocates the first bytes of a file without changing its size.
//
// It also reads the last of them into the cache, which uses single pages. Page faults would use folios of half a megabyte or
// more, and each commit would then write a whole folio to the disk.
func allocate(path string, bytes int64) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	_ = unix.Fadvise(int(f.Fd()), bytes-allocationStep, allocationStep, unix.FADV_WILLNEED) // only a hint
	return errors.Join(unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, bytes), f.Close())
}
