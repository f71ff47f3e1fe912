// Package problem has what agents, hubs, checks and setup share about their lists of problems: the order, the start
// times, and the renderings as text, as a Nagios check and as a Prometheus metric.
//
// Each process decides its list in one pure function. Everything else only renders the list, and has no
// thresholds of its own.
//
// Within proto, it may import entente/..., platform/lists and platform/yamlfile.
package problem

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The severities, in ascending order.
const (
	Passed   = adminv1.Problem_SEVERITY_PASSED
	Skipped  = adminv1.Problem_SEVERITY_SKIPPED
	Info     = adminv1.Problem_SEVERITY_INFO
	Warning  = adminv1.Problem_SEVERITY_WARNING
	Critical = adminv1.Problem_SEVERITY_CRITICAL
)

// The parties that may have to act.
const (
	User        = "you"
	NetworkTeam = "your network team"
	HubOperator = "the hub's operator"
	SystemAdmin = "the system's administrator"
)

// InFiles returns findings in configuration files as problems.
func InFiles(findings []yamlfile.Finding) (all []*adminv1.Problem) {
	for _, f := range findings {
		p := &adminv1.Problem{
			Code: f.Code, Severity: Critical, Message: f.Message, Remedy: f.Suggestion, File: f.File, Line: uint32(f.Line), Column: uint32(f.Column), Path: f.Path,
		}
		if f.Warning {
			p.Severity = Warning
		}
		all = append(all, p)
	}
	return all
}

// AsFinding is the inverse of [InFiles].
func AsFinding(p *adminv1.Problem) yamlfile.Finding {
	return yamlfile.Finding{
		Code: p.Code, Warning: p.Severity < Critical, Message: p.Message, Suggestion: p.Remedy, File: p.File, Line: int(p.Line), Column: int(p.Column), Path: p.Path,
	}
}

// SeverityName returns a name such as "info", "warning" or "critical".
func SeverityName(s adminv1.Problem_Severity) string {
	return strings.ToLower(strings.TrimPrefix(s.String(), "SEVERITY_"))
}

// Worst returns the highest severity in a list, or Info if the list is empty.
func Worst(list []*adminv1.Problem) adminv1.Problem_Severity {
	worst := Info
	for _, p := range list {
		worst = max(worst, p.Severity)
	}
	return worst
}

// NeedsAction reports whether a list has a warning or worse. It decides the exit code of "status --exit-code".
func NeedsAction(list []*adminv1.Problem) bool { return Worst(list) >= Warning }

// Blocking returns the problems that make /readyz fail.
func Blocking(list []*adminv1.Problem) []*adminv1.Problem {
	return lists.Filter(list, (*adminv1.Problem).GetBlocking)
}

// Has reports whether a list has a problem with one of the codes.
func Has(list []*adminv1.Problem, codes ...string) bool {
	return slices.ContainsFunc(list, func(p *adminv1.Problem) bool { return slices.Contains(codes, p.Code) })
}

// Sort puts the most severe problems first, and otherwise keeps the order.
func Sort(list []*adminv1.Problem) {
	slices.SortStableFunc(list, func(a, b *adminv1.Problem) int { return cmp.Compare(b.Severity, a.Severity) })
}

// Start returns when p began: the earlier of p.Since and the start of the same problem in the previous
// list, or now if neither is known.
func Start(p *adminv1.Problem, previous []*adminv1.Problem, now time.Time) *timestamppb.Timestamp {
	start := now
	if p.Since != nil && p.Since.AsTime().Before(start) {
		start = p.Since.AsTime()
	}
	for _, old := range previous {
		if old.Code == p.Code && old.Subject == p.Subject && old.Instance == p.Instance && old.Since != nil && old.Since.AsTime().Before(start) {
			start = old.Since.AsTime()
		}
	}
	return timestamppb.New(start)
}
