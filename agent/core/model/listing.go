package model

import "time"

// clockTolerance is the largest backward step of a system's clock that is ignored. A larger step matters, because polls ask for
// changes by time, and would skip the changes that are dated before their cursor. It exceeds the error of a clock offset that is
// estimated from HTTP Date headers. It is less than the time by which the connectors' polls overlap.
const clockTolerance = 3 * time.Second

// Listing describes the last poll of a system.
type Listing struct {
	At time.Time // on the local clock; zero before the first listing has ended
	// ClockAhead is how far the system's clock was ahead of the local one.
	ClockAhead time.Duration
}

// SetBack returns how far the system's clock was set back since the poll l. ahead is how far that clock is ahead of the local
// clock now. SetBack returns 0 if the step is within clockTolerance.
func (l Listing) SetBack(ahead time.Duration) time.Duration {
	if back := l.ClockAhead - ahead; !l.At.IsZero() && back > clockTolerance {
		return back
	}
	return 0
}
