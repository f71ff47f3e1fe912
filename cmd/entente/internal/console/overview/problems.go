package overview

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	// maxSendDelay and maxWriteDelay are how long a change may wait before a pact counts as stalled.
	maxSendDelay  = time.Minute
	maxWriteDelay = 5 * time.Minute
	// These match the Prometheus alert EntenteAgentCertificateExpiring. By default, a certificate is
	// renewed eight hours before it expires.
	certificateWarning = 4 * time.Hour
	rootWarning        = 30 * 24 * time.Hour
)

// urgency orders problems, the most urgent first.
type urgency int

const (
	blocking urgency = iota // changes do not sync
	delaying                // changes sync late, or only in part
	deciding                // syncing continues, but something needs a decision
	waiting                 // the administrator need not act
)

// problem is one entry of the list at the top of the page.
type problem struct {
	urgency urgency
	// pacts lists the affected pacts. It is nil if the problem concerns the whole agent.
	pacts []string
	// stopped means that the problem is a system that does not run.
	stopped bool

	Title, Text string
	// Action labels the link to URL. Both are empty if the console cannot fix the problem.
	Action, URL string
	// AdminOnly hides the link from viewers.
	AdminOnly bool
	// Resume names the system that a button resumes.
	Resume string
	// Detail is the agent's own message, for an engineer.
	Detail string
}

// Tone returns the problem's color and icon.
func (p problem) Tone() web.Tone {
	if p.Resume != "" {
		return web.TonePause
	}
	return [...]web.Tone{blocking: web.ToneBad, delaying: web.ToneWarn, deciding: web.ToneWarn, waiting: web.ToneWait}[p.urgency]
}

// affects reports whether the problem concerns a pact.
func (p problem) affects(pact string) bool { return p.pacts == nil || slices.Contains(p.pacts, pact) }

// snapshot is the state of an agent from which the page is built.
type snapshot struct {
	now      time.Time
	status   *adminv1.AgentStatus
	pacts    []*adminv1.PactInfo
	setups   []*adminv1.PendingSetup
	activity []*adminv1.SystemActivity
	// incomplete is why pacts, setups or activity are missing, or nil.
	incomplete error
}

// inSetup reports whether a system waits for the last step of the wizard.
func (s *snapshot) inSetup(system string) bool {
	return slices.ContainsFunc(s.setups, func(setup *adminv1.PendingSetup) bool { return slices.Contains(setup.Systems, system) }) ||
		slices.ContainsFunc(s.status.Systems, func(one *adminv1.SystemStatus) bool {
			return one.System == system && one.Pause.GetReason() == admin.ReasonAwaitStart
		})
}

// pactOf returns the pact of a running or stopped system.
func (s *snapshot) pactOf(system string) string {
	for _, one := range slices.Concat(s.status.Systems, s.status.StoppedSystems) {
		if one.System == system {
			return one.Pact
		}
	}
	return ""
}

// problemList collects the problems of a snapshot.
type problemList struct {
	*snapshot
	all []problem
}

func (l *problemList) add(p problem) { l.all = append(l.all, p) }

// problems returns all problems, the most urgent first.
func (s *snapshot) problems() []problem {
	l := &problemList{snapshot: s}
	for _, p := range slices.Concat(s.status.Problems, s.status.Notices) {
		l.addReported(p)
	}
	l.addCertificates()
	if !s.status.DiskFull { // which makes all counts 0
		for _, system := range s.status.Systems {
			l.addSystem(system)
		}
		for _, p := range s.status.Pacts {
			l.addSync(p)
			l.addPartners(p)
		}
	}
	for _, p := range s.pacts {
		l.addPact(p)
	}
	for _, setup := range s.setups {
		l.add(problem{
			urgency: deciding, pacts: []string{setup.Pact}, Title: "The setup of " + strings.Join(setup.Systems, ", ") + " is not finished",
			Text:   "Nothing is shared until you check the preview and start the sync.",
			Action: "Finish setup", URL: web.URL("/setup/preview", "system", setup.Systems[0]), AdminOnly: true,
		})
	}
	if s.incomplete != nil {
		l.add(problem{urgency: deciding, Title: "Part of this page could not be loaded", Text: "Problems or pacts may be missing. This is retried.", Detail: s.incomplete.Error()})
	}
	slices.SortStableFunc(l.all, func(a, b problem) int { return cmp.Compare(a.urgency, b.urgency) })
	return l.all
}

// limitToHub makes the problem of one of several hubs name that hub and its pacts.
func (l *problemList) limitToHub(p *problem, hub string) {
	p.Title, p.pacts = strings.Replace(p.Title, "The hub", "Hub "+cmp.Or(hub, admin.FirstHub), 1), []string{}
	for _, pact := range l.status.Pacts {
		if pact.Hub == hub {
			p.pacts = append(p.pacts, pact.Pact)
		}
	}
	if len(p.pacts) == 0 {
		p.urgency, p.Text = deciding, "No active pact is on this hub, so syncing is not affected."
	} else {
		p.Text = "This affects only " + strings.Join(p.pacts, ", ") + ". " + p.Text
	}
}

// addReported rewords a problem or notice of the agent's status. It leaves out those that the other
// methods derive from more exact data.
func (l *problemList) addReported(reported *adminv1.Problem) {
	name := reported.Subject
	p := problem{urgency: blocking, Detail: reported.Message}
	switch reported.Code {
	case admin.CodeEngineFailed, admin.CodeEngineStalled:
		p.Title, p.Text = "The agent has stopped syncing", "Ask the administrator of the agent's server to check its disk and its log. Nothing is lost."
	case admin.CodeDiskFull:
		p.Title, p.Text = "The agent's disk is full", "Ask the administrator of the agent's server to free some space. Syncing then resumes by itself, and nothing is lost."
	case admin.CodeHubDisconnected, admin.CodeHubSilent:
		if admin.HubNamed(l.status, name).GetConnecting() {
			return
		}
		p.Title, p.Text = "The hub is unreachable", "Changes wait on both sides and sync when the connection is back. If this lasts, ask your network team or the hub's operator."
		if admin.HubNamed(l.status, name).GetRevoked() {
			p.Title, p.Text = "The hub has revoked this agent", "Nothing syncs. Ask the hub's operator for a new token."
		}
		if len(l.status.FurtherHubs) > 0 {
			l.limitToHub(&p, name)
		}
	case admin.CodeAuthFailed:
		p.Title, p.Text = "The credentials of "+name+" were rejected", "Its systems do not sync until you sign in again or enter a new token. Nothing is lost."
		p.Action, p.URL = "Update credentials", "/connections/"+url.PathEscape(name)
		for _, system := range l.status.Systems {
			if system.Connection == name {
				p.pacts = append(p.pacts, system.Pact)
			}
		}
	case admin.CodePollFailed, admin.CodePollOverdue:
		l.addPoll(reported)
		return
	case admin.CodeSystemStopped:
		if l.inSetup(name) {
			return
		}
		pact := l.pactOf(name)
		p.pacts, p.stopped, p.Title = []string{pact}, true, name+" is stopped"
		switch {
		case strings.Contains(reported.Message, " binding.waiting: "):
			p.urgency, p.Text = waiting, "It syncs only while the version of the pact that its mapping names is active."
			p.Action, p.URL = "View pact", pactURL(pact)
		case strings.Contains(reported.Message, " connector.not_started: "):
			p.Text, p.Action, p.URL = "Its connection could not be opened.", "Check connections", "/connections"
		default:
			p.Text, p.Action, p.URL = "Its mapping does not fit the pact.", "Fix mapping", "/mappings/"+url.PathEscape(name)
		}
	case admin.CodePactRefused:
		if name == "" { // also a notice of the pact
			return
		}
		p.pacts, p.Title, p.Text = []string{name}, "The hub refuses the pact "+name, "The pact does not sync. Check its state, or ask the hub's operator."
		p.Action, p.URL = "View pact", pactURL(name)
	case admin.CodeKeyMissing:
		p.urgency, p.pacts, p.Title = delaying, []string{name}, "An encryption key of "+name+" is missing"
		p.Text, p.Action, p.URL = "Changes wait until a partner's agent sends the key. Ask your partners to check that their agents are running.", "View partners", pactURL(name)
	case admin.CodeReseeding:
		p.urgency, p.pacts, p.Title = delaying, []string{name}, "The hub is recovering the data of "+name
		p.Text = "The hub was restored from a backup, or the pact has moved to it. New changes sync when this agent has uploaded its copy."
	case admin.CodeOpsDelayed:
		p.urgency, p.pacts, p.Title = delaying, []string{name}, "The hub is delaying your changes in "+name
		p.Text = "They are retried, and nothing is lost. If this lasts, ask the hub's operator to check its limits."
	case admin.CodeFeedAlarm:
		p.urgency, p.pacts, p.Title = deciding, []string{name}, "Your copy of "+name+" may differ from a partner's"
		p.Text = "The hub may have withheld changes. Syncing continues. Send the details to the hub's operator and your partner."
	case admin.CodeConfigRejected:
		p.urgency, p.Title, p.Text = deciding, "A change of the configuration was rejected", "The previous configuration keeps running until the mistake is corrected."
		p.Action, p.URL = "View mappings", "/mappings"
	case admin.CodeWebhookDeleting:
		p.urgency, p.Title, p.Text = deciding, "A webhook is being deleted", "No mapping needs it any more. Keep the agent running until this notice is gone."
	case admin.CodeWebhookLeft:
		p.urgency, p.Title, p.Text = deciding, "A webhook is left in one of your systems", "No mapping needs it, but it may still send events. The details show how to delete it."
	case admin.CodeCopiesDiffer:
		p.urgency, p.Title, p.Text = deciding, "This standby differs from the active copy", "Give both copies the same mappings and logins, so that this one can take over."
	case admin.CodeFeedBehind:
		if !strings.Contains(reported.Message, "has received version") { // reading the feed is normal
			return
		}
		p.urgency, p.pacts, p.Title = delaying, []string{name}, "Incoming changes in "+name+" are waiting"
		p.Text = "They need a newer version of the pact, which has not arrived yet. If this lasts, ask the hub's operator."
	default:
		return
	}
	l.add(p)
}

func (l *problemList) addPoll(reported *adminv1.Problem) {
	p := problem{
		urgency: blocking, Title: reported.Subject + " is unreachable", Detail: reported.Message,
		Text:   "The agent keeps trying. Changes wait on both sides and sync when the system responds.",
		Action: "Check connection", URL: "/connections/" + url.PathEscape(reported.Subject), // a standby names the connection
	}
	for _, system := range l.status.Systems {
		if system.System != reported.Subject {
			continue
		}
		p.pacts, p.URL = []string{system.Pact}, connectionURL(system)
		switch overdue := reported.Code == admin.CodePollOverdue; {
		case overdue && (system.LastPoll == nil || system.Pause != nil):
			return
		case overdue:
			p.urgency, p.Title = delaying, system.System+" is slow to respond"
			p.Text = "The last check for changes finished " + web.Duration(l.now.Sub(system.LastPoll.AsTime())) + " ago."
		case system.LastFailure.GetCode() == "system.throttled":
			p.urgency, p.Title, p.Text = delaying, system.System+" is limiting requests", "Its API quota is used up. Syncing continues as soon as the system allows it."
		case system.Up:
			p.Title, p.Text = "The changes in "+system.System+" cannot be read", "The system responds with an error. Check the permissions of the account. The agent keeps trying."
		}
	}
	l.add(p)
}

func (l *problemList) addCertificates() {
	if at := l.status.CertificateExpires; at != nil && at.AsTime().Sub(l.now) < certificateWarning {
		l.add(problem{
			urgency: deciding, Title: "The agent's certificate " + l.expiry(at.AsTime()),
			Text: "The agent needs it to sync, and renews it as soon as the hub allows. Ask the hub's operator why the renewal fails.",
		})
	}
	if at := l.status.RootExpires; at != nil && at.AsTime().Sub(l.now) < rootWarning {
		l.add(problem{urgency: deciding, Title: "The hub's root certificate " + l.expiry(at.AsTime()), Text: "Nothing syncs without it. Ask the hub's operator to replace it."})
	}
}

func (l *problemList) expiry(at time.Time) string {
	if at.After(l.now) {
		return "expires in " + web.Duration(at.Sub(l.now))
	}
	return "has expired"
}

// has reports whether a problem at least as urgent as u already explains a delay in a pact.
func (l *problemList) has(u urgency, pact string) bool {
	return slices.ContainsFunc(l.all, func(p problem) bool { return p.urgency <= u && p.affects(pact) })
}

func (l *problemList) addSystem(s *adminv1.SystemStatus) {
	if l.inSetup(s.System) {
		return
	}
	name, inbox := s.System, web.URL("/inbox", "system", s.System)
	failing := problem{pacts: []string{s.Pact}, Action: "Check connection", URL: connectionURL(s), Detail: s.LastFailure.GetMessage()}
	switch explained := l.has(delaying, s.Pact); {
	case s.Pause != nil:
		text := "Changes wait on both sides until it is resumed."
		if s.Pause.Until != nil {
			text = "It resumes by itself in " + web.Duration(s.Pause.Until.AsTime().Sub(l.now)) + "."
		}
		if s.Pause.Reason != "" {
			text += " Reason: " + s.Pause.Reason
		}
		l.add(problem{urgency: deciding, pacts: []string{s.Pact}, Title: name + " was paused by " + cmp.Or(s.Pause.By, "an administrator"), Text: text, Resume: name})
	case slices.ContainsFunc(l.all, func(p problem) bool { return p.URL == failing.URL && p.affects(s.Pact) }):
	case !s.Up:
		failing.Title, failing.Text = name+" is unreachable", "The agent keeps trying. Changes wait and sync when the system responds."
		l.add(failing)
	case s.WritesFailing:
		failing.Title, failing.Text = "Changes cannot be written to "+name, "All recent writes have failed. Check the permissions of the account."
		l.add(failing)
	case s.PendingAge.AsDuration() > maxWriteDelay && !explained:
		failing.urgency, failing.Title = delaying, "Changes are waiting to be written to "+name
		failing.Text = "The oldest has waited for " + web.Duration(s.PendingAge.AsDuration()) + "."
		l.add(failing)
	}
	for _, kind := range s.ActiveBrakes {
		l.add(problem{
			urgency: delaying, pacts: []string{s.Pact}, Title: "A brake in " + name + " is holding " + cmp.Or(admin.DescribeBrake(kind).Changes, "changes"),
			Text: "There were more than usual. They wait until you release or discard them.", Action: "Review brake", URL: web.URL("/inbox/brake", "system", name, "kind", kind),
		})
	}
	if s.Holds > 0 {
		l.add(problem{
			urgency: deciding, pacts: []string{s.Pact}, Title: web.Count(s.HoldCauses, "problem") + " in " + name + ": " + web.Count(s.Holds, "change") + " on hold",
			Text: "The inbox shows the cause and the fix. Everything else keeps syncing.", Action: "Fix in inbox", URL: inbox,
		})
	}
	if len(s.MissingFields) > 0 {
		l.add(problem{
			urgency: deciding, pacts: []string{s.Pact}, Title: name + " no longer has " + web.Count(len(s.MissingFields), "mapped field"),
			Text: "These fields are deleted or hidden, and do not sync: " + strings.Join(s.MissingFields, ", ") + ".", Action: "Fix mapping", URL: "/mappings/" + url.PathEscape(name),
		})
	}
}

func (l *problemList) addSync(p *adminv1.PactStatus) {
	if lag := p.Lag.AsDuration(); lag > maxSendDelay && !admin.HubNamed(l.status, p.Hub).GetConnecting() && !l.has(delaying, p.Pact) {
		l.add(problem{
			urgency: delaying, pacts: []string{p.Pact}, Title: "Your changes in " + p.Pact + " are waiting for the hub",
			Text: "The oldest has waited for " + web.Duration(lag) + ". If this lasts, ask the hub's operator.",
		})
	}
	for _, m := range p.Storage {
		if m.Dropping || m.HubRefusal != "" {
			l.add(problem{
				urgency: delaying, pacts: []string{p.Pact}, Title: m.Site + " has reached its storage limit in " + p.Pact,
				Text: "Its changes do not sync until the limit is raised or records are deleted.", Action: "View pact", URL: pactURL(p.Pact), Detail: cmp.Or(m.HubRefusal, "op.over_limit"),
			})
		}
	}
	if p.Conflicts > 0 {
		l.add(problem{
			urgency: deciding, pacts: []string{p.Pact}, Title: web.Count(p.Conflicts, "conflict") + " in " + p.Pact,
			Text:   "Both sides changed the same field. One value won, and you can keep it or restore the other.",
			Action: "Review conflicts", URL: web.URL("/inbox", "pact", p.Pact),
		})
	}
	inPact := func(s *adminv1.SystemStatus) bool { return s.Pact == p.Pact }
	inSetup := func(s *adminv1.PendingSetup) bool { return s.Pact == p.Pact }
	if !slices.ContainsFunc(slices.Concat(l.status.Systems, l.status.StoppedSystems), inPact) && !slices.ContainsFunc(l.setups, inSetup) {
		l.add(problem{
			urgency: deciding, pacts: []string{p.Pact}, Title: "No system is connected to " + p.Pact, Text: "Nothing syncs here until you choose a system for this pact.",
			Action: "Connect a system", URL: web.URL("/setup", "pact", p.Pact), AdminOnly: true,
		})
	}
}

func (l *problemList) addPartners(p *adminv1.PactStatus) {
	for _, partner := range l.partnersOf(p) {
		if partner.problem != "" {
			l.add(problem{urgency: waiting, pacts: []string{p.Pact}, Title: partner.Site + " " + partner.problem, Text: partner.advice, Action: "View partner", URL: pactURL(p.Pact)})
		}
	}
}

// noticeTitles rewords the notices of a pact. The argument of each format is the pact's name.
var noticeTitles = map[string]string{
	"pact.member_gone":    "A partner no longer takes part in %s",
	"pact.agents_changed": "The agents of %s have changed",
	"pact.removed":        "You were removed from %s",
	"pact.revoked":        "An agent of %s was revoked",
	"pact.keys":           "%s is waiting for an encryption key",
	"pact.suspended":      "%s is suspended",
	"invite.expired":      "An invitation to %s has expired",
	"invite.lapsed":       "Your invitation to %s is no longer valid",
}

func (l *problemList) addPact(p *adminv1.PactInfo) {
	base := problem{urgency: deciding, pacts: []string{p.Name}, Action: "View pact", URL: pactURL(p.Name)}
	for _, v := range p.Proposals {
		if v.NeedsAcceptance {
			one := base
			one.Title, one.Text, one.Action = v.Proposer+" proposes a change to "+p.Name, "The current version keeps syncing until you accept or reject it.", "Review proposal"
			l.add(one)
		}
	}
	for _, n := range p.Notices {
		if n.Code == "pact.proposal" || n.Code == "hub.unreachable" && p.Connecting {
			continue
		}
		one := base
		one.Title, one.Detail = fmt.Sprintf(cmp.Or(noticeTitles[n.Code], "%s needs your attention"), p.Name), n.Code+": "+n.Message
		one.Text = "The pact's page has the details."
		switch {
		case p.State == adminv1.PactState_PACT_STATE_SUSPENDED || p.State == adminv1.PactState_PACT_STATE_NOT_LISTED:
			one.urgency, one.Text = blocking, "The pact does not sync. Its page has the details."
		case n.Alarm:
			one.Text = "The hub or a partner behaved in an unexpected way. Send the details to your security team."
		case n.Code == "pact.member_gone" || n.Code == "pact.agents_changed" || n.Code == "pact.removed" || n.Code == "pact.keys":
			one.urgency = waiting
		}
		l.add(one)
	}
}

func pactURL(name string) string { return "/partners/" + url.PathEscape(name) }

func connectionURL(s *adminv1.SystemStatus) string {
	return "/connections/" + url.PathEscape(s.Connection)
}
