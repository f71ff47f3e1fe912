package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

func (l *list) addPacts() {
	if len(l.Status.Pacts)+len(l.Status.StoppedSystems) == 0 {
		l.add(&adminv1.Problem{
			Code: admin.CodeNoPact, Severity: problem.Info, Message: "no sync is active",
			Remedy: "Set up a sync, or accept a partner's invitation.",
		})
	}
	for _, p := range l.Status.Pacts {
		up := l.Hubs[p.Hub]
		switch at := up.Pacts[crdt.Pact(p.Pact)]; {
		case at.Refused != "":
			l.add(aboutPact(p, &adminv1.Problem{
				Code: admin.CodePactRefused, Severity: problem.Critical, Blocking: true, Message: "refused: " + at.Refused,
				Remedy: "Nothing syncs. Check the sync's state, or ask the hub's operator.", Command: []string{"sync", "show", p.Pact},
			}))
		case up.Connected:
			l.addSending(p, &at)
			l.addReceiving(p, &at)
			l.addPartners(p)
		}
		l.addAlarms(p)
		l.addSummaries(p)
		l.addStorage(p)
		l.addUnbound(p)
		l.addConflicts(p)
		l.addFirstLoad(p)
	}
}

// addConflicts lists the open conflicts of a pact. They are a warning while the inbox asks for a decision.
func (l *list) addConflicts(pact *adminv1.PactStatus) {
	if pact.Conflicts == 0 {
		return
	}
	p := &adminv1.Problem{
		Code: admin.CodeConflictsOpen, Severity: problem.Info, Count: pact.Conflicts, Command: []string{"inbox", "--kind", "conflict"},
		Remedy: "Both sides changed the same field. One value won, and you can keep it or restore the other.",
	}
	if n := l.Undecided[pact.Pact]; n > 0 {
		p.Severity, p.Count = problem.Warning, n
	}
	p.Message = admin.Count(p.Count, "open conflict")
	systems := lists.FilterBy(l.Status.Systems, (*adminv1.SystemStatus).GetPact, pact.Pact)
	if len(systems) > 0 && !lists.ContainsBy(systems, (*adminv1.SystemStatus).GetTable, false) {
		p.Remedy = "Both sides changed the same value, and one write replaced the other. Keep or restore each value. " +
			"If the column adds up, as a balance does, correct it, and set the sync up again with that column marked as a number that adds up."
	}
	l.add(aboutPact(pact, p))
}

func (l *list) addFirstLoad(pact *adminv1.PactStatus) {
	if pact.FirstLoad != nil {
		l.add(aboutPact(pact, &adminv1.Problem{
			Code: admin.CodeFirstLoad, Severity: problem.Info, Message: "the first load has copied " + admin.DescribeFirstLoad(pact.FirstLoad),
			Remedy: "You can keep writing to the tables meanwhile.",
		}))
	}
}

// aboutPact makes a pact the subject of p.
func aboutPact(pact *adminv1.PactStatus, p *adminv1.Problem) *adminv1.Problem {
	p.Subject, p.Pacts, p.Message = pact.Pact, []string{pact.Pact}, "sync "+pact.Pact+": "+p.Message
	return p
}

// addSending lists why the hub has not accepted this agent's changes.
func (l *list) addSending(pact *adminv1.PactStatus, at *uplink.PactStatus) {
	p := &adminv1.Problem{
		Severity: problem.Warning, Instance: "sending", Blocking: true,
		Remedy: "They are sent again, and nothing is lost. If this lasts, ask the hub's operator to check the hub.",
	}
	lag := pact.Lag.AsDuration()
	overdue := l.isOverdue(wait{since: l.Now.Add(-lag), behind: l.loadOf(pact.Pact)})
	switch {
	case at.Reseeding:
		p.Code, p.Remedy = admin.CodeReseeding, "Nothing is lost. If the numbers stop changing, ask the hub's operator."
		p.Message = fmt.Sprintf("the hub was restored or lost data; edits wait until Entente has uploaded its state: "+
			"%d registers accepted, %d refused, at most %d remaining", pact.ReseedAccepted, pact.ReseedRefused, pact.ReseedRemaining)
		if at.Delayed != "" {
			p.Message += "; the hub defers the upload: " + describeReason(at.Delayed)
		}
	case at.Delayed != "":
		p.Code, p.Message = string(at.Delayed), "the hub defers Entente's edits: "+describeReason(at.Delayed)
		if isRateLimit := at.Delayed == wire.ReasonQuotaOps || at.Delayed == wire.ReasonQuotaBytes; isRateLimit && !overdue {
			p.Severity = problem.Info // as in every large initial sync
		}
	case at.Waiting != "":
		return // addStorage lists the limit
	case lag > maxDelay:
		p.Code, p.Blocking, p.Message = admin.CodeOpsDelayed, false, fmt.Sprintf("the hub has not confirmed a change for %s", lag.Round(time.Second))
	default:
		return
	}
	l.inheritStart(aboutPact(pact, p))
	if p.Severity == problem.Warning && (p.Code == string(wire.ReasonHubDiskLow) || overdue && !at.Reseeding) {
		p.Severity = problem.Critical
	}
	l.addAfter(delayGrace, p)
}

func describeReason(r wire.Reason) string { return string(r) + ": " + wire.Describe(r).Text }

// addReceiving lists why this agent has not read the changes of its partners.
func (l *list) addReceiving(pact *adminv1.PactStatus, at *uplink.PactStatus) {
	p := &adminv1.Problem{Code: admin.CodeFeedBehind, Severity: problem.Warning, Blocking: true, Remedy: "If this lasts, ask the hub's operator."}
	switch {
	case at.Reseeding:
		return
	case at.AwaitedVersion != 0:
		p.Message = fmt.Sprintf("incoming edits wait until Entente has received version %d of the sync", at.AwaitedVersion)
	case at.Cursor < at.Head:
		p.Instance = fmt.Sprint(at.Cursor) // so that the wait starts anew with each step
		p.Message = fmt.Sprintf("reading the feed, at %d of %d", at.Cursor, at.Head)
	default:
		return
	}
	l.addAfter(delayGrace, aboutPact(pact, p))
}

func (l *list) addAlarms(pact *adminv1.PactStatus) {
	for _, a := range pact.Alarms {
		l.add(aboutPact(pact, &adminv1.Problem{Code: a.Code, Severity: problem.Critical, Since: a.Since, Instance: a.Partner, Message: a.Message}))
	}
}

func (l *list) addStorage(pact *adminv1.PactStatus) {
	for _, m := range pact.Storage {
		if m.HubRefusal != "" {
			l.addFull(pact, m)
		}
		if m.Dropping {
			l.add(aboutPact(pact, &adminv1.Problem{
				Code: admin.CodeOverLimit, Severity: problem.Warning, Instance: m.Site, Command: []string{"sync", "show", pact.Pact},
				Message: fmt.Sprintf("%s has reached Entente's limit of %d bytes, and its changes are dropped", m.Site, m.LimitBytes),
				Remedy:  "Its changes do not sync until the limit is raised or records are deleted.",
			}))
		}
	}
}

// addFull lists the limit for which the hub refuses a member's changes. The limit of a site is listed once for all its pacts.
func (l *list) addFull(pact *adminv1.PactStatus, m *adminv1.MemberStorage) {
	p := &adminv1.Problem{
		Code: m.HubRefusal, Severity: problem.Warning, Instance: m.Site, Blocking: m.Site == l.Status.Site,
		Message: "the changes of " + m.Site + " wait, because it has reached " + admin.DescribeLimit(m.HubRefusal, m.HubLimit),
		Remedy:  admin.AdviseOnLimit(m.HubRefusal) + " Syncing then continues by itself, and nothing is lost.",
	}
	if m.HubRefusal == quota.CodeSite {
		p.Subject, p.Instance, p.Pacts = m.Site, pact.Hub, []string{pact.Pact}
	} else {
		aboutPact(pact, p).Command = []string{"sync", "show", pact.Pact}
	}
	if first := lists.Find(l.all, func(o *adminv1.Problem) bool {
		return o.Code == p.Code && o.Subject == p.Subject && o.Instance == p.Instance
	}); first != nil {
		first.Pacts = append(first.Pacts, pact.Pact)
		return
	}
	if p.Blocking && l.age(p) >= maxWait {
		p.Severity = problem.Critical
	}
	l.add(p)
}

// addUnbound lists a pact that has no binding.
func (l *list) addUnbound(pact *adminv1.PactStatus) {
	inPact := func(s *adminv1.SystemStatus) bool { return s.Pact == pact.Pact }
	if slices.ContainsFunc(l.Status.Systems, inPact) || slices.ContainsFunc(l.Status.StoppedSystems, inPact) {
		return
	}
	l.add(&adminv1.Problem{
		Code: admin.CodeNoBinding, Severity: problem.Warning, Subject: pact.Pact, Pacts: []string{pact.Pact},
		Message: "sync " + pact.Pact + " has no system, so nothing syncs here",
		Remedy:  "Connect a system, or restore the one that was removed.",
	})
}
