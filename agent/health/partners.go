package health

import (
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// partnerGrace covers the restart of a partner's agent.
const partnerGrace = time.Minute

// addPartners lists the other members of a pact that do not sync, according to the hub.
func (l *list) addPartners(pact *adminv1.PactStatus) {
	show := []string{"sync", "show", pact.Pact}
	for _, pause := range pact.PartnerPauses {
		p := &adminv1.Problem{
			Code: admin.CodePartnerPaused, Severity: problem.Warning, Since: pause.Since, Instance: pause.Site + "/" + pause.System, Command: show,
			Message: pause.Site + " has paused " + pause.System + describePause(pause), Remedy: "Its changes and yours sync when it resumes.",
		}
		if l.awaitsRun(pause) {
			p.Severity, p.Message = problem.Info, pause.Site+" syncs "+pause.System+" on a schedule; the next run is at "+formatTime(pause.Until.AsTime())
		}
		l.addAfter(maxPlannedPause, aboutPact(pact, p))
	}
	for _, partner := range pact.Partners {
		p := &adminv1.Problem{Severity: problem.Warning, Instance: partner.Site, Command: show}
		grace := partnerGrace
		switch {
		case partner.NeededVersion != "":
			p.Code, p.Message, grace = admin.CodePartnerOutdated, partner.Site+" must upgrade Entente to version "+partner.NeededVersion+" or later", 0
			p.Remedy = "Its changes and yours wait until then, and nothing is lost. Tell its administrator."
		case lists.ContainsBy(pact.PartnerPauses, (*adminv1.Pause).GetSite, partner.Site):
			continue
		case !partner.Connected:
			p.Code, p.Since, p.Message = admin.CodePartnerOffline, partner.LastSeen, partner.Site+" is not connected to the hub"
			p.Remedy = "Its changes and yours sync when it is back. If this lasts, contact its administrator."
		case !partner.Syncing:
			p.Code, p.Since, p.Message = admin.CodePartnerNotSyncing, partner.LastSyncing, partner.Site+" is connected but does not sync"
			p.Remedy = "Its system is down, paused or not set up. Your changes wait for it at the hub. If this lasts, contact its administrator."
			if cause := obstacleOf(pact, partner.Site); cause != "" {
				p.Message, p.Remedy = p.Message+": "+cause, "Your changes wait for it. If this lasts, contact its administrator."
			}
			if partner.LastSyncing == nil {
				grace = setupGrace
			}
		default:
			continue
		}
		l.addAfter(grace, aboutPact(pact, p))
	}
}
