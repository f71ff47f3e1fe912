package replica

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/store"
)

// errScrubFailed is wrapped by the error with which a scrub stops the replica.
var errScrubFailed = errors.New("the scrub found damaged data on this node's disk")

var errClosing = errors.New("the replica is closing")

// scrubStepBytes is how much a scrub reads at once.
const scrubStepBytes = 1 << 20

// scrubber slowly rereads the checkpoint and the log. Otherwise damage to rarely read
// data would go unnoticed until it is needed, when the other copies may be gone.
type scrubber struct {
	cfg     *Config
	store   *store.Store
	log     *raftlog.Log
	latch   *failstop.Latch
	closing <-chan struct{}

	mu      sync.Mutex
	last    time.Time // end of the last scrub that found no damage
	rows    uint64    // rows and log entries read
	damaged uint64    // scrubs that found damage
}

// run performs one scrub, and trips the latch if it finds damage.
func (s *scrubber) run() {
	err := s.scrubStore()
	if err == nil {
		err = s.scrubLog()
	}
	switch {
	case err == nil:
		s.update(func() { s.last = s.cfg.Now() })
	case errors.Is(err, store.ErrDamaged), errors.Is(err, raftlog.ErrCorrupt):
		s.update(func() { s.damaged++ })
		s.latch.Trip(fmt.Errorf("%w: %w", errScrubFailed, err))
	default:
		s.cfg.Log.Debug("scrub interrupted; will retry", "error", err)
	}
}

func (s *scrubber) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *scrubber) scrubStore() error {
	return s.store.Scrub(scrubStepBytes, func(rows, bytes int) error {
		s.update(func() { s.rows += uint64(rows) })
		return s.throttle(bytes)
	})
}

// scrubLog verifies every entry, skipping those that are truncated meanwhile.
func (s *scrubber) scrubLog() error {
	for next, bytes := uint64(1), 0; ; next++ {
		first, last, err := s.log.Bounds()
		if err != nil {
			return err
		}
		if next = max(next, first); next > last {
			return nil
		}
		var entry raft.Log
		err = s.log.Read(next, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		s.update(func() { s.rows++ })
		if bytes += len(entry.Data); bytes >= scrubStepBytes {
			if err := s.throttle(bytes); err != nil {
				return err
			}
			bytes = 0
		}
	}
}

// throttle sleeps for the time that reading bytes may take at ScrubBytesPerSecond.
func (s *scrubber) throttle(bytes int) error {
	select {
	case <-time.After(time.Duration(float64(bytes) / float64(s.cfg.ScrubBytesPerSecond) * float64(time.Second))):
		return nil
	case <-s.closing:
	case <-s.latch.Done():
	}
	return errClosing
}
