package poller

import (
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core"
)

// Failures remembers the last call to a system that failed, for people. The loops of
// one system share it; nil remembers nothing.
type Failures struct {
	Now  func() time.Time
	last atomic.Pointer[Failure]
}

// Failure is one call that failed. It may have been tried again since.
type Failure struct {
	At    time.Time
	Fault core.Fault
}

// Record remembers a fault; nil is none.
func (f *Failures) Record(fault *core.Fault) {
	if f != nil && fault != nil {
		f.last.Store(&Failure{f.Now(), *fault})
	}
}

// Last returns the newest failure, nil if there was none since the agent began.
func (f *Failures) Last() *Failure { return f.last.Load() }
