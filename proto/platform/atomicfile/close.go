package atomicfile

import (
	"errors"
	"time"
)

// ErrNotClosed reports files that do not close: a disk that is gone or full. What was
// synced is there at the next start.
var ErrNotClosed = errors.New("the files do not close; what was synced is read at the next start")

// CloseWithin calls shut, and gives up waiting for it after limit with ErrNotClosed:
// a database that tries for ever to write its last table holds up no stop.
func CloseWithin(limit time.Duration, shut func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- shut() }()
	select {
	case err := <-ended:
		return err
	case <-time.After(limit):
		return ErrNotClosed
	}
}
