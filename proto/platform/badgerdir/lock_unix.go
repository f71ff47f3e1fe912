//go:build unix

package badgerdir

import (
	"errors"
	"os"
	"syscall"
)

// Lock locks dir the way Badger does. It returns ErrLocked at once if dir is already locked.
func Lock(dir string) (release func() error, err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(d.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		if errors.Is(err, syscall.EWOULDBLOCK) {
			err = ErrLocked
		}
		return nil, errors.Join(err, d.Close())
	}
	// Closing is not enough, because a child process that is starting shares the descriptor.
	return func() error { return errors.Join(syscall.Flock(int(d.Fd()), syscall.LOCK_UN), d.Close()) }, nil
}
