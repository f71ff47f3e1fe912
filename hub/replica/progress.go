package replica

import (
	"sync"
	"time"
)

// progress tracks pending proposals, to detect a leader that commits nothing.
type progress struct {
	mu      sync.Mutex
	pending int       // entries proposed but not completed
	since   time.Time // time of the last completion, or of the first proposal after being idle
}

func (p *progress) recordProposal(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending == 0 {
		p.since = now
	}
	p.pending++
}

func (p *progress) recordResult(now, began time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending--
	p.since = now
	return now.Sub(began)
}

// stalledFor returns how long entries have been pending without any of them completing.
func (p *progress) stalledFor(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending == 0 {
		return 0
	}
	return now.Sub(p.since)
}

// isIdle reports whether no entry is pending.
func (p *progress) isIdle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pending == 0
}
