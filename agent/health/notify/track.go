package notify

import (
	"slices"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxGrowingChecks limits how many checks a problem may wait while its count grows.
const maxGrowingChecks = 4

// entry is the notification state of one problem at one destination. Entries are stored as JSON.
type entry struct {
	Problem
	// Noticed is when the problem was first seen. It distinguishes occurrences of the same cause.
	Noticed time.Time `json:"noticed"`
	State   state     `json:"state"`
	// Headline is that of the delivered message, for the one that reports the end.
	Headline string `json:"headline,omitempty"`
	// Checks counts the checks in stateGrowing.
	Checks int `json:"checks,omitempty"`
	// Missing counts the consecutive checks that did not show the problem.
	Missing int `json:"missing,omitempty"`
}

type state string

const (
	stateGrowing  state = "growing"  // waiting for the count to stop growing
	stateDue      state = "due"      // its message must be delivered
	stateReported state = "reported" // its message was delivered
)

// cleared reports whether the problem is gone. One check is not enough, because a hold
// disappears briefly while it is retried.
func (e entry) cleared() bool { return e.Missing >= 2 }

// needsMessage reports whether a message about e must be delivered now.
func (e entry) needsMessage() bool { return e.cleared() || e.State == stateDue && e.Missing == 0 }

// track returns the entries after one more check. It does not change its arguments.
func track(entries []entry, o *observation) []entry {
	problems := slices.Clone(o.status.Problems)
	var next []entry
	for _, e := range entries {
		i := slices.IndexFunc(problems, func(p *adminv1.Problem) bool { return continues(p, &e.Problem) })
		switch {
		case e.State == stateGrowing && (i < 0 || !deservesNotification(problems[i])):
			continue // it passed before it was reported
		case i >= 0: // even as information, which it is for a while after a restart
			e = e.seen(problemOf(problems[i]))
			problems = slices.Delete(problems, i, i+1)
		case !e.cleared() && !o.mayPersist(&e):
			e.Missing++
		}
		next = append(next, e)
	}
	for _, p := range problems {
		if deservesNotification(p) {
			next = append(next, entry{Problem: problemOf(p), Noticed: o.at, State: stateGrowing})
		}
	}
	return next
}

// seen returns e after a check that showed its problem as p.
func (e entry) seen(p Problem) entry {
	if e.State == stateGrowing {
		if e.Checks++; p.Count <= e.Count || e.Checks >= maxGrowingChecks {
			e.State, e.Checks = stateDue, 0
		}
	}
	e.Problem, e.Missing = p, 0
	return e
}

// delivered returns the entries after the message about cause was delivered.
func delivered(entries []entry, cause Cause, headline string) []entry {
	var next []entry
	for _, e := range entries {
		if e.Cause == cause {
			if e.cleared() {
				continue
			}
			e.State, e.Headline = stateReported, headline
		}
		next = append(next, e)
	}
	return next
}
