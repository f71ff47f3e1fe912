package display

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/admin/names"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// briefWait is how long a wait such as that for the feed stays unmentioned. A page would otherwise jump with every change.
const briefWait = 10 * time.Second

// Overview is what the console's first page and "entente status" say.
type Overview struct {
	// Verdict answers whether anything is wrong. It has no tone if nothing is set up.
	Verdict State
	// Notices has the items of the inbox, followed by the pauses, the waits and the things to do.
	Notices []Notice
	Syncs   []*SyncState
}

// Notice is an item of the inbox, a pause or a wait, as one line of a list.
type Notice struct {
	*adminv1.InboxItem
	Headline, Subtitle, Tone, Icon string
	// Button labels the link to URL, which is a page of the console. Both may be empty.
	Button, URL string
	// Resume is the name of the sync that a button resumes, or "".
	Resume string
	// CanDismiss means that a button beside the line can dismiss it.
	CanDismiss bool
}

// SyncState is a sync with its state and its figures.
type SyncState struct {
	*Sync
	State
	// Summary is a headline such as "212 tickets in sync", and Needs its end, such as "2 need you", or "".
	Summary, Needs string
	// Done and Total are the progress of a load of existing records. Total is 0 if none is running.
	Done, Total uint64
	// Checked is when all systems of the sync had last been polled, or nil.
	Checked *timestamppb.Timestamp
	// CanPause and CanResume mean that one of the systems runs, or is paused.
	CanPause, CanResume bool
}

// LoadInbox returns the items that need a person. If the inbox is unavailable, as with a full disk, it takes them from the status.
func LoadInbox(ctx context.Context, api *admin.API, status *adminv1.AgentStatus) []*adminv1.InboxItem {
	items, err := api.Inbox(ctx)
	if err != nil {
		return lists.Without(problemItems(status), admin.IsToDo)
	}
	return items
}

// problemItems returns the problems that the inbox lists.
func problemItems(status *adminv1.AgentStatus) []*adminv1.InboxItem {
	return lists.Map(lists.Filter(status.Problems, admin.IsInInbox), admin.ProblemItem)
}

// LoadOverview describes the agent that has a status. If a call fails, the overview has a notice about that.
func LoadOverview(ctx context.Context, api *admin.API, status *adminv1.AgentStatus, now time.Time) *Overview {
	o := &Overview{Notices: lists.Map(LoadInbox(ctx, api, status), DescribeItem)}
	needs := len(o.Notices)
	if status.DiskFull && needs > 0 { // the other calls would be refused, and so would the inbox's page
		first := &o.Notices[0]
		first.Subtitle, first.URL = first.Subtitle+" "+inboxtext.Of(first.InboxItem).Advice, ""
		o.judge(needs, status)
		return o
	}
	syncs, syncsErr := ListSyncs(ctx, api)
	jobs, jobsErr := api.Jobs(ctx)
	n := &names.Names{}
	for _, s := range syncs {
		n = s.Names
		o.addPause(s, lists.FilterBy(status.Systems, (*adminv1.SystemStatus).GetPact, s.Name))
	}
	for _, p := range status.Problems {
		isBrief := p.Blocking && now.Sub(p.Since.AsTime()) < briefWait
		isShownElsewhere := slices.Contains([]string{
			admin.CodeNoPact, admin.CodeRecoveryFile, admin.CodeSystemPaused, admin.CodeSetupUnfinished, admin.CodeJobRunning, admin.CodeFirstLoad,
			admin.CodeConflictsOpen, admin.CodeSystemStopped,
		}, p.Code)
		if !isBrief && !isShownElsewhere && !admin.IsInInbox(p) {
			o.addWait(p, n, status)
		}
	}
	if err := errors.Join(syncsErr, jobsErr); err != nil {
		o.Notices = append(o.Notices, Notice{
			InboxItem: &adminv1.InboxItem{Message: err.Error()}, Headline: "Syncs or figures may be missing", Subtitle: "Entente could not load them.", Tone: "wait", Icon: "wait",
		})
	}
	o.Notices = append(o.Notices, lists.Map(lists.Filter(problemItems(status), admin.IsToDo), DescribeItem)...)
	for _, s := range syncs {
		o.Syncs = append(o.Syncs, describeSync(s, status, o.NoticesOf(s.Name), jobs))
	}
	o.judge(needs, status)
	return o
}

// NoticesOf returns the notices that concern a sync.
func (o *Overview) NoticesOf(sync string) []Notice {
	return lists.Filter(o.Notices, func(n Notice) bool {
		return len(n.Pacts) == 0 && n.Subject == "" && !admin.IsToDo(n.InboxItem) || slices.Contains(n.Pacts, sync)
	})
}

// DescribeItem returns the line for an item of the inbox.
func DescribeItem(item *adminv1.InboxItem) Notice {
	text := inboxtext.Of(item)
	n := Notice{InboxItem: item, Headline: text.Headline, Subtitle: text.Effect, Tone: "warn", Icon: "warn", Button: text.Button, URL: "/inbox/" + item.Id}
	if item.Records == 1 && item.Example.GetTitle() != "" {
		n.Subtitle = item.Example.Title
	}
	switch item.Kind {
	case adminv1.InboxItem_KIND_CREDENTIALS:
		n.Icon = "lock"
	case adminv1.InboxItem_KIND_CONFLICT:
		n.Icon = "edit"
	case adminv1.InboxItem_KIND_PROPOSAL, adminv1.InboxItem_KIND_UNAPPLIED:
		n.Icon = "partner"
	case adminv1.InboxItem_KIND_APPROVAL:
		if n.Icon = "pause"; strings.Contains(item.Code, "delete") {
			n.Icon = "trash"
		}
	}
	if item.Step != nil {
		n.Icon = "partner"
	}
	n.CanDismiss = slices.Contains(item.Actions, admin.Dismiss) && inboxtext.LabelOf(item, nil, admin.Dismiss).Warning == ""
	if item.Code == admin.CodeProposal {
		n.URL = "/partners/" + url.PathEscape(cmp.Or(item.Pacts...)) + "/proposals/" + url.PathEscape(item.Instance)
	}
	switch item.Severity {
	case adminv1.InboxItem_SEVERITY_STOPPED:
		n.Tone = "bad"
	case adminv1.InboxItem_SEVERITY_NONE:
		n.Tone = "wait"
	}
	return n
}

// addWait adds a problem for which nobody has to act.
func (o *Overview) addWait(p *adminv1.Problem, all *names.Names, status *adminv1.AgentStatus) {
	item := admin.ProblemItem(p)
	item.Subject = all.Subject(p)
	n := DescribeItem(item)
	n.Icon, n.URL = "wait", ""
	switch {
	case p.Code == admin.CodePartnerPaused:
		pauses := lists.FindBy(status.Pacts, (*adminv1.PactStatus).GetPact, p.Subject).GetPartnerPauses()
		n.Subtitle += " " + inboxtext.Pause(lists.Find(pauses, func(pause *adminv1.Pause) bool { return pause.Site+"/"+pause.System == p.Instance }))
	case p.Code == admin.CodePartnerUnapplied:
		n.Button, n.URL = "Show the changes", "/inbox/"+item.Id+"?all=1"
	case p.Code == admin.CodeInvited:
		n.Button, n.URL = "See the invitation", "/partners/"+url.PathEscape(p.Subject)
	case p.Code == admin.CodeOwnProposal:
		_, hash, _ := strings.Cut(p.Instance, "/")
		n.Button, n.URL = "See the change", "/partners/"+url.PathEscape(p.Subject)+"/proposals/"+url.PathEscape(hash)
	}
	o.Notices = append(o.Notices, n)
}

// addPause adds one notice for the paused systems of a sync, if it has any.
func (o *Overview) addPause(s *Sync, systems []*adminv1.SystemStatus) {
	paused := lists.Filter(systems, isPaused)
	if len(paused) == 0 {
		return
	}
	n := Notice{
		InboxItem: &adminv1.InboxItem{Pacts: []string{s.Name}}, Tone: "pause", Icon: "pause", Resume: s.Name,
		Headline: s.Title() + " is paused", Subtitle: strings.TrimSpace(inboxtext.Pause(paused[0].Pause) + " Changes wait on both sides."),
	}
	if len(paused) < len(systems) {
		n.Headline = s.Names.Side(paused[0].System).Title + " is paused"
	}
	o.Notices = append(o.Notices, n)
}

// isPaused reports whether a system has a pause that Resume ends.
func isPaused(s *adminv1.SystemStatus) bool {
	return s.Pause != nil && s.Pause.Reason != admin.ReasonAwaitStart
}

// judge sets the verdict. needs is the number of the inbox's items. The verdict is green only if the agent's list of
// problems is, and no sync waits for anybody.
func (o *Overview) judge(needs int, status *adminv1.AgentStatus) {
	attention := english.Plural(needs, "thing needs", "things need") + " you"
	syncs := lists.Without(o.Syncs, (*SyncState).IsDraft)
	idle := lists.Find(syncs, func(s *SyncState) bool { return s.Tone == "pause" || s.Tone == "wait" })
	unanswered := lists.Find(o.Notices, func(n Notice) bool { return n.Code == admin.CodeInvited || n.Code == admin.CodeOwnProposal })
	switch {
	case needs > 0 && o.Notices[0].Tone == "bad":
		o.Verdict = State{"bad", "Syncing has stopped", attention + "."}
	case needs > 0:
		o.Verdict = State{Tone: "warn", Text: attention}
	case len(syncs)+len(o.Notices) == 0:
		o.Verdict.Text = "Nothing syncs yet"
	case idle != nil && idle.Tone == "pause":
		o.Verdict = State{Tone: "pause", Text: "A sync is paused"}
	case idle != nil && idle.Pending(), problem.Has(status.Problems, admin.CodeSetupUnfinished):
		o.Verdict = State{Tone: "wait", Text: "A sync waits for its start"}
	case unanswered.InboxItem != nil:
		o.Verdict = State{Tone: "wait", Text: unanswered.Headline}
	case idle != nil:
		o.Verdict = State{Tone: "wait", Text: "Waiting for a partner"}
	case problem.NeedsAction(status.Problems): // the inbox was read a moment later, or cannot list the cause yet
		o.Verdict = State{Tone: "warn", Text: "Something needs your attention"}
	case len(syncs) > 0 && !slices.ContainsFunc(syncs, func(s *SyncState) bool { return !s.IsOver() }):
		o.Verdict = State{"info", "Nothing syncs now", "Every sync has ended."}
	default:
		o.Verdict = State{"ok", "Everything is working", "Nothing needs you."}
	}
}

func describeSync(s *Sync, status *adminv1.AgentStatus, notices []Notice, jobs []*adminv1.Scan) *SyncState {
	out, pact := &SyncState{Sync: s}, lists.FindBy(status.Pacts, (*adminv1.PactStatus).GetPact, s.Name)
	waiting, delayed := pact.GetOutbox(), uint32(0)
	for _, system := range lists.FilterBy(status.Systems, (*adminv1.SystemStatus).GetPact, s.Name) {
		out.CanPause, out.CanResume, waiting = out.CanPause || system.Pause == nil, out.CanResume || isPaused(system), waiting+system.PendingWrites
		delayed += system.Delayed
		if system.LastPoll != nil && (out.Checked == nil || system.LastPoll.AsTime().Before(out.Checked.AsTime())) {
			out.Checked = system.LastPoll
		}
	}
	out.State = out.judge(status.Site, pact != nil, notices)
	out.count(CountLinked(status, s.Name), delayed, notices)
	if delayed > 0 && out.Tone == "ok" {
		out.Reason = english.Plural(int(delayed), "change has", "changes have") + " not arrived yet."
	}
	if waiting > 0 && out.Reason == "" && out.Tone == "ok" {
		out.Reason = "Changes are on their way."
	}
	for _, job := range jobs {
		if job.Pact == s.Name && job.State == adminv1.Scan_STATE_RUNNING && job.Total > 0 && !job.DryRun && out.Tone == "ok" {
			out.Summary, out.Done, out.Total = JobTitle(s.Names, job), uint64(job.Done), uint64(job.Total)
			out.Reason = humanize.Comma(int64(job.Done)) + " done. New edits go first."
		}
	}
	if load := pact.GetFirstLoad(); load != nil {
		out.Summary, out.Done, out.Total = "Copying the existing rows", load.Done, load.Total
		out.Reason = admin.DescribeFirstLoad(load) + ". You can keep writing to the tables."
	}
	return out
}

// judge returns the state of a sync at a site. isLoaded means that the agent has a status for its pact.
func (s *SyncState) judge(site string, isLoaded bool, notices []Notice) State {
	waitsForPartner := func(n Notice) bool {
		return slices.Contains([]string{admin.CodePartnerOffline, admin.CodePartnerPaused, admin.CodePartnerNotSyncing, admin.CodePartnerOutdated}, n.Code)
	}
	switch state := s.Pact.State; {
	case s.IsOver():
		return State{"info", "Ended", inboxtext.Ending(s.Pact.Ending, site)}
	case len(notices) > 0 && notices[0].Tone == "bad":
		return State{Tone: "bad", Text: "Stopped"}
	case s.Pending():
		return State{"wait", "Not started", "Nothing is shared until you start the sync."}
	case state == adminv1.PactState_PACT_STATE_INVITED, s.IsAlone() && len(s.Invited()) > 0:
		return State{"wait", "Waiting for partner", "Syncing begins when your partner accepts the invitation."}
	case state == adminv1.PactState_PACT_STATE_PENDING, state == adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS:
		return State{"wait", "Waiting for partner", "Syncing begins when your partner has confirmed that you joined."}
	case !isLoaded && state == adminv1.PactState_PACT_STATE_ACTIVE:
		return State{"info", "Starting", "Entente is applying a change."}
	case !isLoaded:
		return State{Tone: "bad", Text: "Stopped"}
	case s.CanResume && s.CanPause:
		return State{Tone: "pause", Text: "Partly paused"}
	case s.CanResume:
		return State{Tone: "pause", Text: "Paused"}
	case s.IsAlone():
		return State{"wait", "Waiting for partner", "Invite a partner, or add another system."}
	case slices.ContainsFunc(notices, waitsForPartner):
		return State{Tone: "wait", Text: "Waiting for partner"}
	}
	return State{Tone: "ok", Text: "Running"}
}

// count sets the summary. Only a running sync without delayed changes can tell that its records are in sync.
func (s *SyncState) count(linked, delayed uint32, notices []Notice) {
	var needs uint32
	inSync, counted := linked, map[string]bool{}
	for _, n := range notices {
		id := n.Example.GetRecord()
		if n.Tone != "warn" || n.Records == 1 && counted[id] { // the record of an item is known only if it is the oldest
			continue
		}
		counted[id] = id != ""
		needs += n.Records
		if id != "" || n.Kind == adminv1.InboxItem_KIND_DIFFERENCE { // others may not be shared yet
			inSync -= min(inSync, n.Records)
		}
	}
	switch {
	case linked == 0 && s.IsOver():
		s.Summary = "No " + english.PluralWord(0, s.Noun(), "")
	case linked == 0:
		s.Summary = "No " + english.PluralWord(0, s.Noun(), "") + " yet"
	case s.IsOver():
		s.Summary = admin.Count(linked, s.Noun()) + english.PluralWord(int(linked), " was linked", " were linked")
	case s.IsAlone():
		s.Summary = admin.Count(linked, s.Noun()) + " ready to send"
	case s.Tone == "ok" && delayed == 0:
		s.Summary = admin.Count(inSync, s.Noun()) + " in sync"
	default:
		s.Summary = admin.Count(linked, s.Noun()) + " linked"
	}
	if needs > 0 {
		s.Needs = humanize.Comma(int64(needs)) + english.PluralWord(int(needs), " needs you", " need you")
	}
}

// JobTitle says what a scan of a system does or did, as in "Copying 36 issues". The first load of a sync is a job of the same
// kind as that after a change of its rules, so only its outcomes tell them apart.
func JobTitle(n *names.Names, job *adminv1.Scan) string {
	verb, noun := "Checking ", n.Side(job.System).Noun()
	switch {
	case job.DryRun:
		verb = "Dry run over "
	case job.State == adminv1.Scan_STATE_DONE:
		verb = "Synced "
	case job.Kind == adminv1.Scan_KIND_BACKFILL, job.Counts.GetShared() > 0:
		verb = "Copying "
	}
	if job.Total == 0 {
		return verb + "the existing " + english.PluralWord(0, noun, "")
	}
	return verb + admin.Count(job.Total-min(job.Total, job.Counts.GetSkipped()), noun)
}
