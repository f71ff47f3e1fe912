package salesforce

import (
	"sync"
	"time"
)

// activePeriod is how long an object is polled at the agent's pace after a change or a
// write. It also covers the search for an ambiguous create.
const activePeriod = 10 * time.Minute

// pacer tracks whether an object is idle. One poll a minute for each of ten objects
// would use 96% of a Developer Edition's daily limit, so idle objects skip polls.
type pacer struct {
	mu             sync.Mutex
	active, listed time.Time
	signaled       bool
}

func (p *pacer) wake(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.active = now
}

// signal lets the next poll through. It does not end the idle state, because a change
// event may concern a record outside the scope.
func (p *pacer) signal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.signaled = true
}

func (p *pacer) polled(now time.Time, changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listed = now; changed || p.active.IsZero() {
		p.active = now
	}
}

// skipsPoll reports whether Changes should return an empty page without a call, so
// that all idle objects together stay within Options.IdlePercent of the daily limit.
func (o *object) skipsPoll(betweenPasses bool) bool {
	p := &o.pace
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.signaled {
		p.signaled, p.listed = false, time.Time{} // until a poll succeeds
	}
	quota, known := o.Quota()
	if !known || !betweenPasses || p.listed.IsZero() {
		return false
	}
	callsPerDay := max(1, quota.Limit*int64(o.opts.IdlePercent)/100/max(1, o.pollers.Load()))
	now := o.env.Now()
	return now.Sub(p.active) > activePeriod && now.Sub(p.listed) < 24*time.Hour/time.Duration(callsPerDay)
}
