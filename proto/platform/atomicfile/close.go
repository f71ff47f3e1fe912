package atomicfile

import (
	"errors"
	"time"
)

// ErrNotClosed means that closing timed out, usually because the disk is full or gone. Synced data
// is recovered at the next start.
var ErrNotClosed = errors.New("timed out closing the files; synced data is recovered at the next start")

// CloseWithin calls closeFn and returns ErrNotClosed if it takes longer than limit, so that a
// database that retries its last flush forever cannot block shutdown.
func CloseWithin(limit time.Duration, closeFn func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- closeFn() }()
	select {
	case err := <-ended:
		return err
	case <-time.After(limit):
		return ErrNotClosed
	}
}
