package health

import (
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// These are how long a partner may leave a change unapplied before that is a warning.
const (
	unappliedGrace = 2 * time.Minute
	pausedGrace    = time.Hour
)

// addSummaries lists what follows from the partners' summaries. None of it is critical, because this site cannot fix it.
func (l *list) addSummaries(p *adminv1.PactStatus) {
	for _, s := range p.PartnerSummaries {
		about := func(code, text string) *adminv1.Problem {
			return aboutPact(p, &adminv1.Problem{Code: code, Severity: problem.Warning, Instance: s.Partner, Message: s.Partner + ": " + text})
		}
		if c := s.Check; c.GetDiffering()+c.GetUnreadable() > 0 {
			differs := about(admin.CodePartnerDiffers, admin.CheckText(s, l.Now))
			differs.Since, differs.Count = c.At, uint32(min(c.Differing+c.Unreadable, 1<<31))
			differs.Remedy = "Ask " + s.Site + " to verify the sync, which lists the records and the remedies."
			l.add(differs)
		}
		if len(s.Unapplied) > 0 {
			l.addUnapplied(about(admin.CodePartnerUnapplied, admin.UnappliedText(s, l.Now)), s)
		}
	}
}

func (l *list) addUnapplied(p *adminv1.Problem, s *adminv1.PartnerSummary) {
	p.Since, p.Severity, p.Command = s.Unapplied[0].Oldest, problem.Info, admin.ShowItem(admin.ItemIDOf(p))
	p.Remedy = "You need not enter them again. If this lasts, ask " + s.Site + " to check its inbox and status."
	for _, n := range s.Unapplied {
		if p.Count += n.Changes; l.isUnappliedTooLong(n.Reason, n.Oldest.AsTime()) {
			p.Severity = problem.Warning
		}
		if n.Reason == adminv1.UnappliedReason_UNAPPLIED_REASON_NOT_RECEIVED {
			p.Remedy = "Ask " + s.Site + " to check its status. If it is up to date, the hub withholds changes or reports."
		}
	}
	l.add(p)
}

func (l *list) isUnappliedTooLong(reason adminv1.UnappliedReason, since time.Time) bool {
	switch waited := l.Now.Sub(since); reason {
	case adminv1.UnappliedReason_UNAPPLIED_REASON_DECLINED:
		return false
	case adminv1.UnappliedReason_UNAPPLIED_REASON_QUEUED:
		return l.isOverdue(wait{since: since}) // the partner restarts this wait while its load advances
	case adminv1.UnappliedReason_UNAPPLIED_REASON_PAUSED:
		return waited >= pausedGrace
	default:
		return waited >= unappliedGrace
	}
}

// obstacleOf returns why a partner does not sync according to its summary, or "" if that is not known.
func obstacleOf(p *adminv1.PactStatus, site string) string {
	for _, s := range p.PartnerSummaries {
		if s.Site == site && s.Obstacle != adminv1.UnappliedReason_UNAPPLIED_REASON_UNSPECIFIED {
			return admin.ReasonText(s.Obstacle)
		}
	}
	return ""
}
