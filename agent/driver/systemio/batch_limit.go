package systemio

import (
	"errors"
	"slices"
	"sync"

	"github.com/entente-sync/entente/connectors"
)

// Bounds of the number of successful calls after which a Limit doubles.
const (
	minPatience = 4
	maxPatience = 256
)

// BatchLimit finds the size of pages or batches that a system can handle. It halves the size after a call that may
// have been too large, and doubles it after a series of successes. That series gets longer each time the larger
// size fails again. The zero value is ready to use, and is safe for concurrent use.
type BatchLimit struct {
	mu        sync.Mutex
	size      int // 0 means no limit
	successes int
	patience  int
	grown     bool // the last change was an increase
}

// Size returns the size for the next call, given the usual one.
func (l *BatchLimit) Size(usual int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.size == 0 {
		return usual
	}
	return min(l.size, usual)
}

// Report takes the result of a call of the given size. It reports whether the call may have been too large and the
// next one will be smaller.
func (l *BatchLimit) Report(size, usual int, err error) (halved bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case connectors.IsTooLarge(err) && size > 1:
		if l.grown {
			l.patience = min(2*l.patience, maxPatience)
		}
		if l.size == 0 || size/2 < l.size { // an earlier call of this size may have failed already
			l.size = size / 2
		}
		l.successes, l.patience, l.grown = 0, max(l.patience, minPatience), false
		return true
	case err != nil || l.size == 0 && !l.grown:
		return false
	}
	if l.successes++; l.successes < l.patience {
		return false
	}
	if l.grown { // the larger size has worked
		l.patience = minPatience
	}
	l.successes, l.grown, l.size = 0, l.size != 0, 2*l.size
	if l.size >= usual {
		l.size = 0
	}
	return false
}

// ReportBatch is Report for a call with one error per record. If the next call will be smaller, it passes those
// errors through [Retryable].
func (l *BatchLimit) ReportBatch(usual int, errs []*error) {
	if len(errs) == 0 {
		return
	}
	// A connector may split a batch into several requests.
	worst := max(slices.IndexFunc(errs, func(err *error) bool { return connectors.IsTooLarge(*err) }), 0)
	if l.Report(len(errs), usual, *errs[worst]) {
		for _, err := range errs {
			*err = Retryable(*err)
		}
	}
}

// Retryable returns the error of a call for which Report returned true. Its records are not at fault, so a
// rejection becomes ClassUnavailable, and the agent repeats the call.
func Retryable(err error) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || !connectors.IsTooLarge(err) || e.Class != connectors.ClassInvalid && e.Class != connectors.ClassMalformed {
		return err
	}
	copied := *e // the records of a batch may share one error
	copied.Class = connectors.ClassUnavailable
	return &copied
}
