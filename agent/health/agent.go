package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

// maxStepDuration is the longest step of an engine that makes progress.
const maxStepDuration = 30 * time.Second

func (l *list) addEngine() {
	switch {
	case l.Engine.Failed:
		l.add(&adminv1.Problem{
			Code: admin.CodeEngineFailed, Severity: problem.Critical, Blocking: true,
			Message: "Entente has stopped", Remedy: "Read the end of its log, and restart it. Nothing is lost.",
		})
	case l.Engine.StepRunning > maxStepDuration:
		l.add(&adminv1.Problem{
			Code: admin.CodeEngineStalled, Severity: problem.Critical, Blocking: true,
			Message: fmt.Sprintf("a sync step has been running for %s", l.Engine.StepRunning.Round(time.Second)),
			Remedy:  "Check the disk of Entente's data directory. Nothing is lost.",
		})
	}
}

// rating is how the reports with one code are listed.
type rating struct {
	severity           adminv1.Problem_Severity
	grace              time.Duration
	blocking, announce bool
	dismissible        bool
	remedy             string
}

// ratings has the codes of reports. Any other is that of a pact's notice, which is a warning whose message has
// the remedy, or of a hub in the same process, which has its severity already.
var ratings = map[string]rating{
	admin.CodeDiskFull: {
		severity: problem.Critical, blocking: true,
		remedy: "Free some space or enlarge the volume. Syncing then resumes by itself, and nothing is lost.",
	},
	admin.CodeConfigRejected: {severity: problem.Warning, remedy: "Ask the person who runs Entente to correct the file, which is then loaded."},
	admin.CodeHubDisconnected: {
		severity: problem.Critical, grace: outageGrace, blocking: true, remedy: "Check the network, or ask the hub's operator.",
	},
	admin.CodeSystemStopped:   {severity: problem.Critical, blocking: true},
	admin.CodeSetupUnfinished: {severity: problem.Warning, remedy: "Nothing is shared until you check the preview and start the sync in the console."},
	admin.CodeKeyMissing:      {severity: problem.Warning, grace: outageGrace, blocking: true},
	admin.CodeWebhookDeleting: {severity: problem.Info},
	admin.CodeWebhookLeft:     {severity: problem.Warning},

	admin.CodeBackupLocal:        {severity: problem.Info, dismissible: true},
	admin.CodeNotificationFailed: {severity: problem.Warning, grace: delayGrace, remedy: "Correct the destination. The message is sent again."},

	admin.CodeInvited:     {severity: problem.Info},
	admin.CodeOwnProposal: {severity: problem.Info},
	admin.CodeMemberGone:  {severity: problem.Info, announce: true},
	"pact.agents_changed": {severity: problem.Info, announce: true},
	admin.CodeRemoved:     {severity: problem.Info, announce: true},
	"pact.keys":           {severity: problem.Warning, grace: delayGrace},
	"pact.upload":         {severity: problem.Warning, grace: delayGrace},
	"pact.suspended":      {severity: problem.Critical},
	"pact.file_write":     {severity: problem.Critical},
}

// WaitsForPact is the Instance of the report about a system that is stopped until its pact, or a version of it, is active.
const WaitsForPact = "binding.waiting"

// PactIsOver is the Instance of the report about a system whose pact has ended. That is no fault, and the other pacts go on.
const PactIsOver = "ended"

func (l *list) addReports() {
	for _, p := range clone(l.Reports) {
		r, known := ratings[p.Code]
		switch {
		case p.Code == admin.CodeBackupLocal && !l.hasLinks(): // there is nothing to lose yet
			continue
		case p.Step.GetEnds():
			r = rating{severity: problem.Warning, dismissible: true, remedy: "The records stay in your systems. Dismiss this in the inbox, or remove the sync."}
		case p.Code == admin.CodeSystemStopped && (p.Instance == PactIsOver || p.Instance == WaitsForPact && l.awaitsPartner(p.Pacts)):
			r = rating{severity: problem.Info, blocking: p.Instance == WaitsForPact}
		case p.Code == admin.CodeSystemStopped && p.Instance == WaitsForPact && !l.runsAny(p.Pacts):
			r.severity, r.grace = problem.Warning, setupGrace
		case p.Code == string(wire.ReasonPactNotListed) && p.Blocking:
			r.severity = problem.Critical
		case !known:
			r.severity = cmp.Or(p.Severity, problem.Warning)
		}
		p.Severity, p.Announce, p.Blocking, p.Remedy = r.severity, r.announce, p.Blocking || r.blocking, cmp.Or(p.Remedy, r.remedy)
		p.Dismissible = p.Dismissible || r.dismissible
		l.addAfter(r.grace, p)
	}
}

// hasLinks reports whether a running system has a linked record.
func (l *list) hasLinks() bool {
	return slices.ContainsFunc(l.Status.Systems, func(s *adminv1.SystemStatus) bool { return s.Linked > 0 })
}

// awaitsPartner reports whether one of the pacts is not active yet, and has an invitation, which explains the wait.
func (l *list) awaitsPartner(pacts []string) bool {
	return !l.runsAny(pacts) && slices.ContainsFunc(l.Reports, func(p *adminv1.Problem) bool {
		return (p.Code == admin.CodeInvited || p.Code == string(wire.ReasonInviteExpired)) && slices.Contains(pacts, p.Subject)
	})
}

// runsAny reports whether one of the pacts is active.
func (l *list) runsAny(pacts []string) bool {
	return slices.ContainsFunc(l.Status.Pacts, func(p *adminv1.PactStatus) bool { return slices.Contains(pacts, p.Pact) })
}

func clone(list []*adminv1.Problem) []*adminv1.Problem {
	return lists.Map(list, proto.CloneOf)
}
