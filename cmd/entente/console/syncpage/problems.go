package syncpage

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/codes"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// briefWait is how long a wait such as that for the feed stays off the page, which would otherwise jump with every change.
const briefWait = 10 * time.Second

const codeProposal = "pact.proposal"

// entry is one of the agent's problems, as the list at the top of the page shows it.
type entry struct {
	*adminv1.Problem
	// Name is that of the subject, and Text the cause as a sentence.
	Name, Title, Text string
	// Action labels the link to URL. Both are empty if the console cannot fix the problem.
	Action, URL string
	// AdminOnly hides the link from viewers.
	AdminOnly bool
	// Resume names the system or sync that a button resumes.
	Resume string
}

// Tone returns the entry's color and icon.
func (e entry) Tone() web.Tone {
	switch {
	case e.Resume != "":
		return web.TonePause
	case e.Severity == problem.Critical:
		return web.ToneBad
	case e.Severity == problem.Warning:
		return web.ToneWarn
	}
	return web.ToneWait
}

// affects reports whether the problem concerns a pact.
func (e entry) affects(pact string) bool {
	return len(e.Pacts) == 0 && e.Subject == "" || slices.Contains(e.Pacts, pact)
}

// snapshot is the state of an agent from which the page is built.
type snapshot struct {
	now      time.Time
	status   *adminv1.AgentStatus
	names    *names.Names
	self     *adminv1.PactAgent
	syncs    []*display.Sync
	activity []*adminv1.SystemActivity
	// incomplete is why syncs or activity are missing, or nil.
	incomplete error
}

// problems returns the agent's list with titles and links.
func (s *snapshot) problems() (all []entry) {
	for _, p := range s.status.Problems {
		isBrief := p.Severity == problem.Info && p.Blocking && s.now.Sub(p.Since.AsTime()) < briefWait
		if !isBrief && p.Code != admin.CodeNoPact && p.Code != admin.CodeRecoveryFile { // the page and its frame offer to solve these
			e := entry{Problem: p, Name: s.names.Subject(p), Text: web.Sentence(s.names.Message(p))}
			e.Title = titleOf(p, e.Name)
			if p.Code == admin.CodeSetupUnfinished { // its message only lists the systems
				e.Text = "Nothing is shared until you start the sync."
			}
			s.addLink(&e)
			all = append(all, e)
		}
	}
	for _, sync := range s.syncs {
		all = s.mergePauses(all, sync)
	}
	if s.incomplete != nil {
		all = append(all, entry{Title: "Part of this page could not be loaded", Text: web.Sentence(s.incomplete.Error()), Problem: &adminv1.Problem{
			Severity: problem.Info, Since: timestamppb.New(s.now), Remedy: "Syncs or figures may be missing. This is retried.",
		}})
	}
	return all
}

// mergePauses replaces the entries of a sync's paused systems with one, if the same pause applies to all its systems.
func (s *snapshot) mergePauses(all []entry, sync *display.Sync) []entry {
	isPause := func(e entry) bool { return e.Code == admin.CodeSystemPaused && slices.Contains(e.Pacts, sync.Name) }
	first := slices.IndexFunc(all, isPause)
	if first < 0 {
		return all
	}
	// The predicate of a message has the pause's author, end and reason.
	predicate := func(e entry) string { return strings.TrimPrefix(e.Message, "system "+e.Subject+" ") }
	p := all[first]
	alike := len(lists.Filter(all, func(e entry) bool { return isPause(e) && predicate(e) == predicate(p) }))
	systems := len(lists.FilterBy(s.status.Systems, (*adminv1.SystemStatus).GetPact, sync.Name))
	if systems < 2 || alike != systems {
		return all
	}
	return slices.Insert(slices.DeleteFunc(all, isPause), first, entry{
		Name: sync.Title(), Title: sync.Title() + " is paused", Text: web.Sentence("every system of this sync " + predicate(p)), Resume: sync.Name,
		Problem: &adminv1.Problem{Code: p.Code, Severity: p.Severity, Since: p.Since, Subject: sync.Name, Pacts: p.Pacts, Remedy: p.Remedy},
	})
}

// titles has a headline for each common code. %s stands for the subject, and %i for the instance.
var titles = map[string]string{
	admin.CodeEngineFailed:        "Entente has stopped syncing",
	admin.CodeEngineStalled:       "Entente has stopped syncing",
	admin.CodeDiskFull:            "Entente's disk is full",
	admin.CodeHubDisconnected:     "The hub is unreachable",
	admin.CodeHubSilent:           "The hub is unreachable",
	"agent.revoked":               "The hub has revoked this installation",
	"leader.none":                 "The hub has no leader",
	"hub.disk_low":                "The hub's disk is full",
	admin.CodeCertificateExpiring: "A certificate expires soon",
	admin.CodeCertificateExpired:  "A certificate has expired",
	admin.CodeClockSkew:           "A clock is wrong",
	admin.CodeConfigRejected:      "A change of the configuration was rejected",
	admin.CodeNoBinding:           "No system is connected to %s",
	admin.CodePactRefused:         "The hub refuses the sync %s",
	admin.CodeReseeding:           "The hub is recovering the data of %s",
	admin.CodeOpsDelayed:          "Your changes in %s are waiting for the hub",
	admin.CodeFeedBehind:          "Incoming changes in %s are waiting",
	admin.CodeKeyMissing:          "An encryption key of %s is missing",
	admin.CodeConflictsOpen:       "%s has conflicts to review",
	admin.CodePartnerOffline:      "%i is offline",
	admin.CodePartnerUnapplied:    "%i has not applied some of your changes",
	admin.CodePartnerDiffers:      "Some records differ at %i",
	admin.CodePartnerNotSyncing:   "%i is not syncing",
	admin.CodePartnerPaused:       "%i is paused",
	codeProposal:                  "A partner proposes a change to %s",
	"pact.member_gone":            "A partner no longer takes part in %s",
	"pact.agents_changed":         "The installations of %s have changed",
	"pact.removed":                "You were removed from %s",
	"pact.suspended":              "%s is suspended",
	admin.CodeAuthFailed:          "The credentials of %s were rejected",
	"system.unavailable":          "%s is unreachable",
	"system.throttled":            "%s is limiting requests",
	"system.denied":               "The account in %s lacks a permission",
	admin.CodeSystemStopped:       "%s is stopped",
	admin.CodeSystemPaused:        "%s is paused",
	admin.CodeSystemSlow:          "%s is slow to respond",
	admin.CodeEntriesHidden:       "Comments or files of %s are hidden",
	admin.CodeFieldMissing:        "%s no longer has a mapped field",
	admin.CodeVerifyDifferent:     "Records in %s differ",
	admin.CodeVerifyUnreadable:    "Records in %s could not be checked",
	admin.CodeJobRunning:          "The existing records of %s are being synced",
	admin.CodeFirstLoad:           "The existing rows of %s are being copied",
	admin.CodeSetupUnfinished:     "The setup of %s is not finished",
}

func titleOf(p *adminv1.Problem, subject string) string {
	title, known := titles[p.Code]
	switch {
	case hasCommand(p, "holds"):
		return fmt.Sprintf("%s waiting in %s: %s", web.Count(p.Count, "change"), subject, codes.ForHold(p.Code).Title)
	case hasCommand(p, "brakes"):
		return "A safety check in " + subject + " has stopped changes"
	case hasCommand(p, "sync", "edit"):
		return "The tables of " + subject + " have changed"
	case admin.IsAtLimit(p):
		return "A storage limit has been reached"
	case known:
		return strings.NewReplacer("%s", subject, "%i", p.Instance).Replace(title)
	case p.Severity == problem.Info:
		return "A note about " + cmp.Or(subject, "Entente")
	}
	return cmp.Or(subject, "Entente") + " needs your attention"
}

// hasCommand reports whether the command for a problem is the given one, or one of that group.
func hasCommand(p *adminv1.Problem, words ...string) bool {
	return len(p.Command) >= len(words) && slices.Equal(p.Command[:len(words)], words)
}

// addLink adds the page that takes the place of the problem's command.
func (s *snapshot) addLink(e *entry) {
	name := url.PathEscape(e.Subject)
	isConnection := lists.ContainsBy(s.status.Connections, (*adminv1.ConnectionStatus).GetConnection, e.Subject)
	switch {
	case e.Code == admin.CodeSystemPaused:
		e.Resume = e.Subject
	case e.Code == admin.CodeSetupUnfinished && len(e.Pacts) > 0:
		e.Action, e.URL, e.AdminOnly = "Finish setup", web.URL("/setup", "sync", e.Pacts[0]), true
	case e.Code == admin.CodeNoBinding:
		e.Action, e.URL, e.AdminOnly = "Connect a system", web.URL("/setup", "sync", e.Subject), true
	case e.Code == admin.CodePartnerUnapplied:
		e.Action, e.URL = "Show the changes", "/syncs/"+name+"#not-in-sync"
	case admin.IsAtLimit(e.Problem):
		e.Action, e.URL = "Fix in inbox", "/inbox"
	case e.Code == admin.CodeAuthFailed:
		e.Action, e.URL = "Update credentials", "/connections/"+name
	case e.Code == codeProposal:
		e.Action, e.URL = "See the change", "/syncs/"+name
	case e.Code == admin.CodeSystemStopped && e.Instance == "ended" && len(e.Pacts) > 0:
		e.Action, e.URL, e.AdminOnly = "Remove the sync", display.SyncPath(e.Pacts[0])+"/remove", true
	case e.Code == admin.CodeSystemStopped && e.Instance == "connector.not_started":
		e.Action, e.URL = "Check systems", "/connections"
	case e.Code == admin.CodeSystemStopped, e.Code == admin.CodeFieldMissing:
		e.Action, e.URL = "View rules", "/mappings/"+name
	case hasCommand(e.Problem, "sync", "edit"):
		e.Action, e.URL, e.AdminOnly = "Follow the databases", display.SyncPath(e.Command[2])+"/follow", true
	case hasCommand(e.Problem, "holds"):
		e.Action, e.URL = "Fix in inbox", web.URL("/inbox", "system", e.Subject)
	case hasCommand(e.Problem, "brakes"):
		e.Action, e.URL = "Review changes", web.URL("/inbox/brake", "system", e.Subject, "kind", strings.TrimPrefix(e.Code, "brake."))
	case hasCommand(e.Problem, "conflicts"):
		e.Action, e.URL = "Review conflicts", web.URL("/inbox", "pact", e.Subject)
	case hasCommand(e.Problem, "backfill"):
		e.Action, e.URL = "View progress", "/backfills"
	case hasCommand(e.Problem, "pact"):
		e.Action, e.URL = "View members", "/partners/"+name
	case isConnection:
		e.Action, e.URL = "Check system", "/connections/"+name
	}
}
