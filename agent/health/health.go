package health

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// How long a problem is only information. A breakage must be a warning after three minutes, which leaves two
// for a scrape, an alert rule or a notification.
const (
	// outageGrace covers a failed call that works at its retry, and the election of a hub's leader.
	outageGrace = 15 * time.Second
	// delayGrace covers a burst of changes and a short rate limit.
	delayGrace = 2 * time.Minute
	// setupGrace covers steps that people take one after another, such as a pact and then its binding.
	setupGrace = 30 * time.Minute
)

const (
	// maxDelay is how long a change may wait before the wait is listed.
	maxDelay = 30 * time.Second
	// maxLag is how long a person's edit may wait even if others make progress.
	maxLag = 3 * time.Minute
	// MaxClockSkew is the largest clock difference that is not reported.
	MaxClockSkew = time.Minute
)

// Facts is the state of an agent at one time.
type Facts struct {
	Now time.Time
	// Status lacks only its problems. That of an agent whose disk is full needs no other facts than Reports.
	Status *adminv1.AgentStatus
	Engine Engine
	// CertificateLifetime is that of the certificate that expires at Status.CertificateExpires, or 0 if it is unknown.
	CertificateLifetime time.Duration
	// Hubs is keyed by UplinkStatus.Name, and Systems by SystemStatus.System.
	Hubs    map[string]uplink.Status
	Systems map[string]System
	Holds   []Holds
	// Undecided counts, by pact, the open conflicts that this site can decide and has not decided yet.
	Undecided map[string]uint32
	// Dismissed has the inbox IDs of the problems that a person has dismissed.
	Dismissed []string
	// Reports are what other parts of the agent have found, such as a rejected file or a notice about a pact.
	// They have no severity yet.
	Reports []*adminv1.Problem
	// Previous is the last result of Problems, from which a lasting problem keeps its start.
	Previous []*adminv1.Problem
}

// Engine is the state of the sync engine.
type Engine struct {
	Failed bool
	// StepRunning is how long the current step has been running.
	StepRunning time.Duration
}

// System has the facts about a running system that SystemStatus lacks.
type System struct {
	// AwaitStart means that its setup is not finished.
	AwaitStart bool
	// Poll and IdlePoll are the shortest and the longest interval between polls.
	Poll, IdlePoll time.Duration
	// PollFailure is why the last poll failed. PollIsBulk means that it was a listing of all records that
	// waits for its share of a rate limit.
	PollFailure *connectors.Error
	PollIsBulk  bool
	// Outage is why the system counts as down, WriteFailure the last error if all recent writes have
	// failed, and Hidden why the account cannot see comments or files. Each may be nil.
	Outage, WriteFailure, Hidden error
	// HiddenRows says why the account may see only some of a table's rows, and how to change that.
	HiddenRows []string
	// LastProgress is when a change was last read or written.
	LastProgress time.Time
	// LiveAge is how long the oldest edit that is not part of a backfill has waited.
	LiveAge    time.Duration
	ClockAhead time.Duration
	Verified   Verified
	Waits
	// FailingNote is why the link or note that has failed for the longest time cannot be written, or nil.
	FailingNote      error
	FailingNoteSince time.Time
}

// Verified counts the records of the last comparison of a system with its pact. It is zero if there was none. Differing leaves out
// the records whose holds are problems of their own.
type Verified struct {
	At                             time.Time
	Checked, Differing, Unreadable uint64
}

// Holds describes the holds of one cause.
type Holds struct {
	System, Code, Cause string
	// Field is the pact's field, or "".
	Field string
	// Message is that of one hold.
	Message string
	Since   time.Time
	// Alerting holds need an operator. Pending ones are quiet, but neither intended nor acknowledged.
	Alerting, Pending int
	// PendingMessage and PendingSince are those of the oldest pending hold.
	PendingMessage string
	PendingSince   time.Time
}

// Problems returns the problems that follow from f, the most severe first.
func Problems(f *Facts) []*adminv1.Problem {
	l := &list{Facts: f}
	l.addEngine()
	l.addReports()
	if !f.Status.DiskFull {
		l.addHubs()
		l.addCertificates()
		l.addConnections()
		for _, s := range f.Status.Systems {
			l.addSystem(s)
		}
		l.addHolds()
		l.addPacts()
	}
	l.all = slices.DeleteFunc(l.all, func(p *adminv1.Problem) bool { return p.Dismissible && slices.Contains(f.Dismissed, admin.ItemIDOf(p)) })
	problem.Sort(l.all)
	return l.all
}

// Liveness returns the problems that a restart might fix. It needs no other facts, which a stuck agent could not provide.
func Liveness(e Engine, now time.Time) []*adminv1.Problem {
	l := &list{Facts: &Facts{Now: now, Engine: e}}
	l.addEngine()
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
	if l.age(p) < grace {
		p.Severity = problem.Info
	}
	l.all = append(l.all, p)
}

// age returns how long p has lasted.
func (l *list) age(p *adminv1.Problem) time.Duration {
	return l.Now.Sub(problem.Start(p, l.Previous, l.Now).AsTime())
}

// inheritStart gives p the start of the previous problem with its subject and instance, whatever its code was.
// An outage often changes its symptom, such as from a refused connection to a timeout.
func (l *list) inheritStart(p *adminv1.Problem) {
	if old := lists.Find(l.Previous, func(old *adminv1.Problem) bool { return old.Subject == p.Subject && old.Instance == p.Instance }); old != nil {
		p.Since = old.Since
	}
}
