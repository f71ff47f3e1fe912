package poller

import (
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
)

// Failures holds the last failed call to a system, for status output. The system's read and write
// loops share it.
type Failures struct {
	Now  func() time.Time
	last atomic.Pointer[Failure]
}

// Failure is a failed call. It may have been retried since.
type Failure struct {
	At    time.Time
	Fault model.Fault
}

// Record stores fault as the last failure. It does nothing if f or fault is nil.
func (f *Failures) Record(fault *model.Fault) {
	if f != nil && fault != nil {
		f.last.Store(&Failure{f.Now(), *fault})
	}
}

// Last returns the last failure, or nil if there was none since the agent started.
func (f *Failures) Last() *Failure { return f.last.Load() }
