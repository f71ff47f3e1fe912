package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/driver/uplink"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	maxHubSilence = time.Minute
	// refusalMemory is how long a node's refusal explains an outage. The agent dials the nodes in turn, and
	// only those that run can tell that the hub has no leader.
	refusalMemory              = 2 * time.Minute
	defaultCertificateLifetime = 24 * time.Hour
	rootWarning                = 30 * 24 * time.Hour
)

func (l *list) addHubs() {
	for _, h := range admin.Hubs(l.Status) {
		up, label := l.Hubs[h.Name], "the hub"
		p := &adminv1.Problem{Severity: problem.Critical, Subject: h.Name, Instance: "session", Blocking: true, Command: []string{"doctor"}}
		if len(l.Status.FurtherHubs) > 0 {
			label = "hub " + cmp.Or(h.Name, admin.FirstHub)
			p.Pacts = lists.Map(lists.FilterBy(l.Status.Pacts, (*adminv1.PactStatus).GetHub, h.Name), (*adminv1.PactStatus).GetPact)
			if len(p.Pacts) == 0 {
				p.Severity = problem.Warning
			}
		}
		l.inheritStart(p)
		switch silence := l.Now.Sub(h.LastContact.AsTime()); {
		case up.AllRefused: // reported for each pact
		case !up.Connected:
			l.addDisconnected(p, label, &up)
		case silence > maxHubSilence && h.LastContact != nil: // the session may be newer than the status
			p.Code, p.Message = admin.CodeHubSilent, fmt.Sprintf("no message from %s for %s", label, silence.Round(time.Second))
			p.Remedy = "Changes wait on both sides. Ask your network team or the hub's operator."
			l.add(p)
		case up.ClockAhead.Abs() > MaxClockSkew:
			l.addSkew(h.Name, label, up.ClockAhead, p.Pacts)
		}
	}
}

// addDisconnected completes and lists the problem of a hub with which the agent has no session.
func (l *list) addDisconnected(p *adminv1.Problem, label string, up *uplink.Status) {
	p.Code, p.Message = admin.CodeHubDisconnected, fmt.Sprintf("not connected to %s: %s", label, up.Problem)
	p.Remedy = "Changes wait on both sides, and sync when the hub is back. If this lasts, ask your network team or the hub's operator."
	grace := outageGrace
	switch {
	case up.Revoked:
		p.Code, p.Remedy, grace = string(wire.ReasonAgentRevoked), "Nothing syncs. Ask the hub's operator for a new token.", 0
	case strings.Contains(up.Problem, admin.CodeCertificateExpired): // gRPC keeps only the text of a dialer's error
		p.Code, p.Remedy = admin.CodeCertificateExpired, "Entente renews its certificate as soon as the hub allows. If this lasts, ask the hub's operator."
	case up.Refusal == wire.ReasonVersionNewer:
		p.Code, p.Message, grace = admin.CodeHubOutdated, label+" runs a version of Entente that is too old for this one", 0
		p.Remedy = "Changes wait on both sides, and nothing is lost. Ask the company that runs the hub to upgrade it."
	case up.Refusal != "" && l.Now.Sub(up.RefusedAt) < refusalMemory:
		p.Code, p.Remedy = string(up.Refusal), "Changes wait on both sides, and nothing is lost. Ask the hub's operator to check the hub."
		if !strings.Contains(up.Problem, p.Code) {
			p.Message += fmt.Sprintf("; another attempt got %s: %s", up.Refusal, wire.Describe(up.Refusal).Text)
		}
	}
	l.addAfter(grace, p)
}

// addSkew lists that the clock of a hub or a system is ahead by the given time, which may be negative.
func (l *list) addSkew(subject, label string, ahead time.Duration, pacts []string) {
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	l.addShared(label, outageGrace, &adminv1.Problem{
		Code: admin.CodeClockSkew, Severity: problem.Warning, Subject: subject, Pacts: pacts,
		Message: fmt.Sprintf("the clock of %s is %s %s Entente's", label, ahead.Abs().Round(time.Second), direction),
		Remedy:  "Enable NTP on both machines. With a wrong clock, the older of two concurrent edits can win.",
	})
}

func (l *list) addCertificates() {
	// A certificate is renewed when a third of its lifetime is left. Half of that may pass without a warning.
	certificateWarning := cmp.Or(l.CertificateLifetime, defaultCertificateLifetime) / 6
	if at := l.Status.CertificateExpires; at != nil && at.AsTime().Sub(l.Now) < certificateWarning {
		l.addExpiry("Entente's certificate", at.AsTime(), "Entente renews it as soon as the hub allows. Its log tells why the renewal fails.")
	}
	if at := l.Status.RootExpires; at != nil && at.AsTime().Sub(l.Now) < rootWarning {
		l.addExpiry("the hub's root certificate", at.AsTime(), "Nothing syncs without it. Ask the hub's operator to replace it.")
	}
}

func (l *list) addExpiry(name string, at time.Time, remedy string) {
	p := &adminv1.Problem{
		Code: admin.CodeCertificateExpiring, Severity: problem.Warning, Instance: name,
		Message: name + " expires at " + formatTime(at), Remedy: remedy,
	}
	if !at.After(l.Now) {
		p.Code, p.Severity, p.Message = admin.CodeCertificateExpired, problem.Critical, name+" expired at "+formatTime(at)
	}
	l.addAfter(outageGrace, p) // an agent that was off renews its certificate when it starts
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
