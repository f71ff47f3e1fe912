package health

import (
	"slices"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// maxWait is how long anything may wait while its systems answer.
const maxWait = 10 * time.Minute

// Waits has the facts about a system for judging its waits. A time is zero if that has not happened since the agent started.
type Waits struct {
	// Stopped is when the system was last paused or did not answer.
	Stopped time.Time
	// Loaded is when a first load or other bulk work last advanced, and Linked when the number of linked records last changed.
	Loaded, Linked time.Time
	// Unfinished names the work that has been in flight or retried for the longest time, or is "".
	Unfinished       string
	UnfinishedSince  time.Time
	UnfinishedReason string // what it waits for, or ""
	// AfterRestore counts the records whose creates wait until RestoreUntil, in case the lost store has created them.
	AfterRestore uint32
	RestoreUntil time.Time
}

// A wait is something that is expected to end by itself.
type wait struct {
	since time.Time
	// system is the one that has to answer, or nil.
	system *adminv1.SystemStatus
	// behind is when the load that it may be queued behind last advanced, or zero.
	behind time.Time
}

// isOverdue is the rule for all waits: one that has lasted for maxWait is a problem. It is not while its system is paused
// or does not answer, which is reported by itself, nor while it is behind a load that advances.
func (l *list) isOverdue(w wait) bool {
	stopped := l.Now.Sub(l.Systems[w.system.GetSystem()].Stopped) < delayGrace // the work needs a moment to resume
	return l.Now.Sub(w.since) >= maxWait && l.Now.Sub(w.behind) >= maxWait && !stopped
}

// loadOf returns when a load last advanced in one of the systems of a pact. The records of one may wait for those of another.
func (l *list) loadOf(pact string) (last time.Time) {
	for _, s := range l.Status.Systems {
		if at := l.Systems[s.System].Loaded; s.Pact == pact && at.After(last) {
			last = at
		}
	}
	return last
}

// ListsAsOverdue reports whether a list of problems includes a quiet hold with the given cause, which has lasted for age.
func ListsAsOverdue(list []*adminv1.Problem, cause string, age time.Duration) bool {
	return age >= maxWait && slices.ContainsFunc(list, func(p *adminv1.Problem) bool { return p.Instance == cause && p.Severity >= problem.Warning })
}
