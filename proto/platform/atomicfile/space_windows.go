package atomicfile

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// Space returns the bytes that are free for this process on dir's volume, and the
// volume's size.
func Space(dir string) (free, total int64, err error) {
	var available, size uint64
	name, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &available, &size, nil)
	}
	if err != nil {
		return 0, 0, &os.PathError{Op: "GetDiskFreeSpaceEx", Path: dir, Err: err}
	}
	return int64(available), int64(size), nil
}

// IsNoSpace reports whether err is the system's error for a full volume.
func IsNoSpace(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL)
}
