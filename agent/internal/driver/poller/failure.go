package poller

import (
	"errors"
	"fmt"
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
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Message == "" {
		fault.Message = describeCause(e)
	}
	f.last.Store(&Failure{f.Now(), fault})
}

// describeCause describes an error without a message, such as a response with an empty body.
func describeCause(e *connectors.Error) string {
	switch {
	case e.Err != nil:
		return e.Err.Error()
	case e.Status != 0:
		return fmt.Sprintf("HTTP %d", e.Status)
	}
	return "the connector gave no reason"
}

// Last returns the last failure, or nil if there was none since the agent started.
func (f *Failures) Last() *Failure { return f.last.Load() }
