package systemio

import (
	"cmp"
	"errors"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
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

// Record stores a connector's error as the last failure. It does nothing if f or err is nil.
func (f *Failures) Record(err error) {
	if f == nil || err == nil {
		return
	}
	fault := *model.FaultOf(err)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Message == "" && e.Err != nil {
		fault.Message = e.Err.Error()
	}
	fault.Message = cmp.Or(fault.Message, "not found")
	f.last.Store(&Failure{f.Now(), fault})
}

// Last returns the last failure, or nil if there was none since the agent started.
func (f *Failures) Last() *Failure { return f.last.Load() }
