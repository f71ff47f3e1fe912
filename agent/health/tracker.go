package health

import (
	"sync"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// Interval is how often a process must decide its problems even if nobody asks, so that their starts are known.
const Interval = 10 * time.Second

// Tracker remembers the last list of a process, so that problems keep their starts across reloads. The zero
// value is ready to use. It is safe for concurrent use.
type Tracker struct {
	mu   sync.Mutex
	last []*adminv1.Problem
}

// Decide sets Problems and Ready in f.Status.
func (t *Tracker) Decide(f *Facts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f.Previous = t.last
	t.last = Problems(f)
	f.Status.Problems, f.Status.Ready = clone(t.last), len(problem.Blocking(t.last)) == 0
}

// Last returns the list of the last call of Decide. The caller must not change it.
func (t *Tracker) Last() []*adminv1.Problem {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last
}
