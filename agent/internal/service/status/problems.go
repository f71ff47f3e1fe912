package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/internal/driver/authgate"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// Health depends on progress. These are the longest delays that still count as progress.
const (
	maxStepDuration = 30 * time.Second
	maxHubSilence   = time.Minute
	maxPollAge      = time.Minute // longer if the system has a long poll interval
)

func problemf(kind string, subject, format string, args ...any) *adminv1.Problem {
	return &adminv1.Problem{Code: kind, Severity: adminv1.Problem_SEVERITY_CRITICAL, Blocking: true, Subject: subject, Message: fmt.Sprintf(format, args...)}
}

// LivenessProblems returns the problems that a restart might fix.
func (s *Service) LivenessProblems() []*adminv1.Problem {
	if s.Engine.Failed() {
		return []*adminv1.Problem{problemf(admin.CodeEngineFailed, "", "the agent has stopped; see its log")}
	}
	if _, stuck := s.Engine.Progress(); stuck > maxStepDuration {
		return []*adminv1.Problem{
			problemf(admin.CodeEngineStalled, "", "a sync step has been running for %s; check the disk", stuck.Round(time.Second)),
		}
	}
	return nil
}

// Problems returns all reasons why edits cannot sync now. The agent is ready if there
// are none. A pause is not a problem.
func (s *Service) Problems() []*adminv1.Problem {
	problems := s.LivenessProblems()
	for _, h := range s.Hubs {
		up, label := h.Uplink.Status(), "the hub"
		if len(s.Hubs) > 1 {
			label = "hub " + cmp.Or(h.Name, admin.FirstHub)
		}
		switch silence := s.Env.Now().Sub(time.Unix(h.Uplink.LastContactUnix(), 0)); {
		case up.AllRefused: // reported for each pact
		case !up.Connected:
			problems = append(problems, problemf(admin.CodeHubDisconnected, h.Name, "not connected to %s: %s", label, up.Problem))
		case silence > maxHubSilence:
			problems = append(problems, problemf(admin.CodeHubSilent, h.Name, "no message from %s for %s", label, silence.Round(time.Second)))
		}
		for _, name := range h.Pacts {
			problems = append(problems, pactProblem(string(name), up.Pacts[name], up.Connected), s.keyProblem(name))
		}
	}
	if s.PactProblems != nil {
		for _, line := range s.PactProblems() {
			problems = append(problems, problemf(admin.CodePactRefused, "", "%s", line))
		}
	}
	problems = append(problems, s.Stopped()...)
	for _, c := range s.Connections {
		if f := c.Gate.Failure(); f != nil {
			problems = append(problems, problemf(admin.CodeAuthFailed, c.Name,
				"%s: %s; the connection is paused and resumes when the credentials work", c.Name, describeAuthFailure(f)))
		}
	}
	for _, system := range s.Systems {
		problems = append(problems, pollProblem(system, s.Env.Now()))
	}
	return slices.DeleteFunc(problems, func(p *adminv1.Problem) bool { return p == nil })
}

// pactProblem returns the reason why a pact does not sync, or nil.
func pactProblem(name string, up uplink.PactStatus, connected bool) *adminv1.Problem {
	var delay string
	if up.Delayed != "" {
		delay = fmt.Sprintf(": %s: %s", up.Delayed, wire.Describe(up.Delayed).Text)
	}
	switch {
	case up.Refused != "":
		return problemf(admin.CodePactRefused, name, "pact %s: refused: %s", name, up.Refused)
	case !connected:
	case up.Reseeding:
		if delay != "" {
			delay = "; the hub defers the upload" + delay
		}
		return problemf(admin.CodeReseeding, name,
			"pact %s: the hub was restored or lost data, or the pact has moved; edits wait until this agent has uploaded its state%s", name, delay)
	case up.AwaitedVersion != 0:
		return problemf(admin.CodeFeedBehind, name,
			"pact %s: incoming edits wait until this agent has received version %d of the pact; if this lasts, ask the hub's operator", name, up.AwaitedVersion)
	case delay != "":
		return problemf(admin.CodeOpsDelayed, name, "pact %s: the hub defers this agent's edits, which are retried%s", name, delay)
	case up.Waiting != "":
		return problemf(admin.CodeOpsDelayed, name, "pact %s: this site's edits wait until there is room at the hub: %s: %s",
			name, up.Waiting, wire.Describe(up.Waiting).Text)
	case up.Cursor < up.Head:
		return problemf(admin.CodeFeedBehind, name, "pact %s: reading the feed, at %d of %d", name, up.Cursor, up.Head)
	}
	return nil
}

// pollProblem returns the reason why the changes of a system are not detected, or nil.
func pollProblem(s *System, now time.Time) *adminv1.Problem {
	lastPoll := s.Poller.ListedUnix()
	age := now.Sub(time.Unix(lastPoll, 0))
	switch failure := s.Poller.ListFailure(); {
	case s.AwaitStart: // it is not polled
	case s.Gate.Failure() != nil: // reported for the connection
	case failure != nil:
		return problemf(admin.CodePollFailed, s.Name, "system %s: polling failed and is retried (system.%s): %v", s.Name, failure.Class, failure)
	case lastPoll == 0:
		return problemf(admin.CodePollOverdue, s.Name, "system %s: the first poll has not finished", s.Name)
	case age > max(maxPollAge, 10*s.Poll, 3*s.IdlePoll):
		return problemf(admin.CodePollOverdue, s.Name, "system %s: the last poll finished %s ago", s.Name, age.Round(time.Second))
	}
	return nil
}

func describeAuthFailure(f *authgate.Failure) string {
	text := "authentication failed"
	if f.Status != 0 {
		text += fmt.Sprintf(" (HTTP %d)", f.Status)
	}
	return text + ": " + cmp.Or(f.Message, "the system rejected the credentials")
}
