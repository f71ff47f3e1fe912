// Package health decides an agent's list of problems. It is the only place that has thresholds and
// severities: status, exit codes, Nagios output, console, notifications and metrics render its result.
//
// Problems is a pure function. To report something new, add the fact to AgentStatus or Facts, add a
// rule to the file of its subject, a row to that file's table test, and the code to codes.txt.
package health

import (
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// Facts is the state of an agent at one time.
type Facts struct {
	Now time.Time
	// Status lacks only its problems.
	Status *adminv1.AgentStatus
	// Previous is the last result of Problems, from which a lasting problem keeps its start.
	Previous []*adminv1.Problem
}

// Problems returns the problems that follow from f, the most severe first.
func Problems(f *Facts) []*adminv1.Problem {
	l := &list{Facts: f}
	for _, p := range f.Status.Pacts {
		l.addAlarms(p)
	}
	problem.Sort(l.all)
	return l.all
}

// list collects the problems of some facts.
type list struct {
	*Facts
	all []*adminv1.Problem
}

// add lists p. If p.Since is unset, the problem starts when it is first listed.
func (l *list) add(p *adminv1.Problem) { l.addAfter(0, p) }

// addAfter lists p, but only as information until it has lasted for grace. Most faults pass by
// themselves, and should not wake anybody.
func (l *list) addAfter(grace time.Duration, p *adminv1.Problem) {
	p.Since = problem.Start(p, l.Previous, l.Now)
	if l.Now.Sub(p.Since.AsTime()) < grace {
		p.Severity = problem.Info
	}
	l.all = append(l.all, p)
}
