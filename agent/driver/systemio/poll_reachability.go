package systemio

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// maxCallDuration is how long a call may take before its system counts as down. Most connectors give
// up earlier.
const maxCallDuration = 2 * time.Minute

// Reachability records whether a system answers. It is safe for concurrent use, and a nil
// Reachability records nothing.
type Reachability struct {
	now func() time.Time

	mu      sync.Mutex
	up      bool
	last    error     // the result of the call that last set up
	decided time.Time // when a call last set up
	calls   int       // in progress
	waiting time.Time // since when calls have been in progress without any returning
}

// NewReachability returns a Reachability whose state is up until the first call returns.
func NewReachability(now func() time.Time, up bool) *Reachability {
	return &Reachability{now: now, up: up}
}

// Inherit takes over the state of previous, which is no longer used. It must be called before r is used.
func (r *Reachability) Inherit(previous *Reachability) {
	r.up, r.last = previous.Up(), previous.Outage()
}

// Begin records the start of a call. Pass its result to End.
func (r *Reachability) Begin() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.calls++; r.calls == 1 {
		r.waiting = r.now()
	}
}

// End records the result of a call. A refusal, such as of the credentials, shows that the system is up.
func (r *Reachability) End(err error) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls, r.waiting = r.calls-1, r.now()
	e, classified := errors.AsType[*connectors.Error](err)
	switch {
	case err == nil:
		r.up = true
	case errors.Is(err, context.Canceled), classified && e.Class == connectors.ClassThrottled && e.Status == 0:
		return // the system was not asked, or the agent is stopping
	default:
		r.up = classified && e.Status < 500 &&
			e.Class != connectors.ClassUnavailable && e.Class != connectors.ClassAmbiguous && e.Class != connectors.ClassMalformed
	}
	r.decided, r.last = r.now(), err
}

// Up reports whether the last call got an answer other than a server error, and no call hangs.
func (r *Reachability) Up() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.up && (r.calls == 0 || r.now().Sub(r.waiting) < maxCallDuration)
}

// Outage returns why the system is not up. It returns nil if it is, or if the first call has only just begun.
func (r *Reachability) Outage() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if waited := r.now().Sub(r.waiting); r.calls > 0 && waited >= maxCallDuration {
		return &connectors.Error{Class: connectors.ClassUnavailable, Op: "call", Message: fmt.Sprintf("no call has returned for %s", waited.Round(time.Second))}
	}
	if r.up {
		return nil
	}
	return r.last
}

// LastResult returns when a call last showed whether the system is up, or the zero time.
func (r *Reachability) LastResult() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.decided
}
