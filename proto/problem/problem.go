// Package problem has what agents and hubs share about their lists of problems: the order, the start
// times, and the renderings as text, as a Nagios check and as a Prometheus metric.
//
// Each process decides its list in one pure function. Everything else only renders the list, and has no
// thresholds of its own.
//
// Within proto, it may import entente/...
package problem

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// The severities, in ascending order.
const (
	Info     = adminv1.Problem_SEVERITY_INFO
	Warning  = adminv1.Problem_SEVERITY_WARNING
	Critical = adminv1.Problem_SEVERITY_CRITICAL
)

// SeverityName returns "info", "warning" or "critical".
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
	return slices.DeleteFunc(slices.Clone(list), func(p *adminv1.Problem) bool { return !p.Blocking })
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
