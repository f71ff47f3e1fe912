package notify

import (
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// Cause identifies a problem.
type Cause struct {
	Code     string `json:"code"`
	Subject  string `json:"subject"`
	Instance string `json:"instance,omitempty"`
}

// Problem is an entry of the agent's list of problems; see adminv1.Problem. It lacks the detail, which may
// quote a value.
type Problem struct {
	Cause
	// Severity is "info", "warning" or "critical".
	Severity string    `json:"severity"`
	Count    int       `json:"count"`
	Since    time.Time `json:"since"`
	Message  string    `json:"message"`
	Remedy   string    `json:"remedy,omitempty"`
	// Arguments are those of the entente command that shows more.
	Arguments []string `json:"arguments,omitempty"`
}

func problemOf(p *adminv1.Problem) Problem {
	return Problem{
		Cause: Cause{p.Code, p.Subject, p.Instance}, Severity: problem.SeverityName(p.Severity), Count: int(p.Count),
		Since: p.Since.AsTime(), Message: p.Message, Remedy: p.Remedy, Arguments: p.Command,
	}
}

// continues reports whether p is the same problem as earlier. An outage may change its code, but keeps its start.
func continues(p *adminv1.Problem, earlier *Problem) bool {
	return p.Subject == earlier.Subject && p.Instance == earlier.Instance && (p.Code == earlier.Code || p.Instance != "" && p.Since.AsTime().Equal(earlier.Since))
}

// observation is the state of an agent at one time.
type observation struct {
	at     time.Time
	status *adminv1.AgentStatus
}

// deservesNotification reports whether p is severe enough, or asks to be announced.
func deservesNotification(p *adminv1.Problem) bool {
	return p.Severity >= problem.Warning || p.Announce
}

// mayPersist reports whether a problem that is missing from o may still exist. An agent that does not sync knows few
// of its problems, and a restarted one detects bad credentials only when it uses them again.
func (o *observation) mayPersist(e *entry) bool {
	if o.status.DiskFull {
		return true
	}
	if e.Code != admin.CodeAuthFailed {
		return false
	}
	inUse := false
	for _, s := range o.status.Systems {
		if s.Connection != e.Subject {
			continue
		}
		inUse = true
		if s.Written > 0 || s.PendingWrites == 0 && s.LastPoll != nil && s.LastPoll.AsTime().After(e.Since) {
			return false
		}
	}
	return inUse
}

// hasHolds reports whether p stands for holds, of one cause or of a brake.
func (p *Problem) hasHolds() bool {
	return len(p.Arguments) > 0 && (p.Arguments[0] == "holds" || p.Arguments[0] == "brakes")
}

const maxExamples = 5

// examples returns the names of a few records whose holds need an operator.
func examples(holds []*adminv1.Hold) []string {
	var names []string
	for _, h := range holds {
		name := admin.RecordName(h)
		waits := !h.Quiet && h.Resolution == nil
		if waits && len(names) < maxExamples {
			names = lists.Add(names, name)
		}
	}
	return names
}
