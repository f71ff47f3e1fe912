package notify

import (
	"cmp"
	"strings"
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
	// Syncs names the affected syncs. It is empty if the problem affects all.
	Syncs []string `json:"syncs,omitempty"`
	// Arguments are those of the entente command that shows more.
	Arguments []string `json:"arguments,omitempty"`
}

func problemOf(p *adminv1.Problem) Problem {
	return Problem{
		Cause: Cause{p.Code, p.Subject, p.Instance}, Severity: problem.SeverityName(p.Severity), Count: int(p.Count),
		Since: p.Since.AsTime(), Message: p.Message, Remedy: p.Remedy, Syncs: p.Pacts, Arguments: p.Command,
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

// asListed is the inverse of problemOf, as far as the wording needs it.
func (p *Problem) asListed() *adminv1.Problem {
	return &adminv1.Problem{
		Code: p.Code, Subject: p.Subject, Instance: p.Instance, Count: uint32(p.Count), Command: p.Arguments, Pacts: p.Syncs,
		Severity: adminv1.Problem_Severity(adminv1.Problem_Severity_value["SEVERITY_"+strings.ToUpper(p.Severity)]),
	}
}

const maxExamples = 5

// examples returns the numbers of a few records, or the IDs of those that have none.
func examples(records []*adminv1.InboxRecord) (names []string) {
	for _, r := range records {
		if name := cmp.Or(cmp.Or(r.Copies...).GetNumber(), r.Record); name != "" && len(names) < maxExamples {
			names = lists.Add(names, name)
		}
	}
	return names
}
