package badgerdir

import (
	"errors"
	"path/filepath"
	"syscall"
)

const errSharingViolation syscall.Errno = 32 // ERROR_SHARING_VIOLATION

// Lock locks dir the way Badger does. It returns ErrLocked at once if dir is already locked.
func Lock(dir string) (release func() error, err error) {
	name, err := syscall.UTF16PtrFromString(filepath.Join(dir, "LOCK"))
	if err != nil {
		return nil, err
	}
	const exclusive = 0 // share mode
	h, err := syscall.CreateFile(name, syscall.GENERIC_WRITE, exclusive, nil, syscall.OPEN_ALWAYS, syscall.FILE_ATTRIBUTE_NORMAL, 0)
	if errors.Is(err, errSharingViolation) {
		return nil, ErrLocked
	}
	if err != nil {
		return nil, err
	}
	return func() error { return syscall.CloseHandle(h) }, nil
}
