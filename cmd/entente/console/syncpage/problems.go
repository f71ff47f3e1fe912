package syncpage

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// briefWait is how long a wait such as that for the feed stays off the page, which would otherwise jump with every change.
const briefWait = 10 * time.Second

// entry is an item of the inbox or one of the agent's other problems, as the list at the top of the page shows it.
type entry struct {
	*adminv1.Problem
	// Name is that of the subject.
	Name string
	// Title and Text are the headline and its effect.
	Title, Text string
	// InInbox means that the entry has no technical details of its own.
	InInbox bool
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
	inbox    []*adminv1.InboxItem
	// incomplete is why syncs or activity are missing, or nil.
	incomplete error
}

// LoadInbox returns the items that need a person. If the inbox is unavailable, as with a full disk, it takes them from the status.
func LoadInbox(ctx context.Context, api *admin.API, status *adminv1.AgentStatus) []*adminv1.InboxItem {
	items, err := api.Inbox(ctx)
	if err != nil {
		return lists.Map(lists.Filter(status.Problems, admin.IsInInbox), admin.ProblemItem)
	}
	return items
}

// problems returns the items of the inbox, followed by the pauses, the waits and the other problems that need nobody.
func (s *snapshot) problems() (all []entry) {
	for _, item := range s.inbox {
		text := inboxtext.Of(item)
		e := entry{Title: text.Headline, Text: text.Effect, InInbox: true, Action: "Resolve", URL: "/inbox/" + item.Id, Problem: &adminv1.Problem{
			Code: item.Code, Severity: problem.Warning, Since: item.Since, Subject: item.Subject, Pacts: item.Pacts,
		}}
		if item.Severity == adminv1.InboxItem_SEVERITY_STOPPED {
			e.Severity = problem.Critical
		}
		if s.status.DiskFull {
			e.Text, e.URL = text.Effect+" "+text.Advice, ""
		}
		all = append(all, e)
	}
	for _, p := range s.status.Problems {
		isBrief := p.Severity == problem.Info && p.Blocking && s.now.Sub(p.Since.AsTime()) < briefWait
		if !isBrief && !admin.IsInInbox(p) && p.Code != admin.CodeNoPact && p.Code != admin.CodeRecoveryFile { // the page and its frame offer to solve these
			text := inboxtext.OfProblem(named(p, s.names))
			e := entry{Problem: p, Name: s.names.Subject(p), Title: text.Headline, Text: strings.TrimSpace(inboxtext.Pause(s.pauseOf(p)) + " " + text.Effect)}
			addLink(&e)
			all = append(all, e)
		}
	}
	for _, sync := range s.syncs {
		all = s.mergePauses(all, sync)
	}
	if s.incomplete != nil {
		all = append(all, entry{Title: "Part of this page could not be loaded", Text: "Syncs or figures may be missing. This is retried.", Problem: &adminv1.Problem{
			Severity: problem.Info, Since: timestamppb.New(s.now), Message: s.incomplete.Error(),
		}})
	}
	return all
}

// pauseOf returns the pause that a problem reports, or nil.
func (s *snapshot) pauseOf(p *adminv1.Problem) *adminv1.Pause {
	switch p.Code {
	case admin.CodeSystemPaused:
		return lists.FindBy(s.status.Systems, (*adminv1.SystemStatus).GetSystem, p.Subject).GetPause()
	case admin.CodePartnerPaused:
		pauses := lists.FindBy(s.status.Pacts, (*adminv1.PactStatus).GetPact, p.Subject).GetPartnerPauses()
		return lists.Find(pauses, func(pause *adminv1.Pause) bool { return pause.Site+"/"+pause.System == p.Instance })
	}
	return nil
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
	return slices.Insert(slices.DeleteFunc(all, isPause), first, entry{Name: sync.Title(), Title: sync.Title() + " is paused", Text: p.Text, Resume: sync.Name, Problem: &adminv1.Problem{
		Code: p.Code, Severity: p.Severity, Since: p.Since, Subject: sync.Name, Pacts: p.Pacts, Message: "every system of this sync " + predicate(p), Remedy: p.Remedy,
	}})
}

// named returns a copy of p that has the display name of its subject.
func named(p *adminv1.Problem, all *names.Names) *adminv1.Problem {
	copied := proto.CloneOf(p)
	copied.Subject = all.Subject(p)
	return copied
}

// addLink adds the page that ends a state, or shows more about it.
func addLink(e *entry) {
	switch {
	case e.Code == admin.CodeSystemPaused:
		e.Resume = e.Subject
	case e.Code == admin.CodeSetupUnfinished && len(e.Pacts) > 0:
		e.Action, e.URL, e.AdminOnly = "Finish setup", web.URL("/setup", "sync", e.Pacts[0]), true
	case e.Code == admin.CodePartnerUnapplied:
		e.Action, e.URL = "Show the changes", "/inbox/"+admin.ItemIDOf(e.Problem)+"?all=1"
	case e.Code == admin.CodeSystemStopped && e.Instance == "ended" && len(e.Pacts) > 0:
		e.Title, e.Action, e.URL, e.AdminOnly = "This sync has ended", "Remove the sync", display.SyncPath(e.Pacts[0])+"/remove", true
	case e.Code == admin.CodeJobRunning:
		e.Action, e.URL = "View progress", "/backfills"
	case cmp.Or(e.Command...) == "sync" && e.Command[1] == "show":
		e.Action, e.URL = "View members", "/partners/"+url.PathEscape(e.Subject)
	}
}
