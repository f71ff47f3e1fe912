package syncpage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

type fake struct {
	adminv1.AgentServiceClient
	adminv1.PactServiceClient
	adminv1.ErasureServiceClient
	adminv1.ScanServiceClient
	webtest.Systems
	adminv1.InboxServiceClient
	adminv1.HistoryServiceClient
	records []*adminv1.SharedRecord
	jobs    []*adminv1.Scan
	items   []*adminv1.InboxItem // besides those of the problems
	*adminv1.AgentStatus
	pact    *adminv1.PactInfo
	err     error // of ListScans and PauseSystems
	paused  *adminv1.PauseSystemsRequest
	resumed string

	verifications []*adminv1.Scan
	findingReads  int // calls of ListDifferingRecords that ask for all findings
	removed       string
	connection    *adminv1.SaveConnectionRequest
}

func at(d time.Duration) *timestamppb.Timestamp { return timestamppb.New(webtest.Now().Add(d)) }

// newFake returns a healthy agent with one pact.
func newFake() *fake {
	_, terms, err := builtin.Pact(builtin.Ticket, "tickets", "acme", "globex")
	if err != nil {
		panic(err)
	}
	info := &adminv1.PactInfo{
		Name: "tickets", State: adminv1.PactState_PACT_STATE_ACTIVE, Active: &adminv1.PactVersion{Number: 1, Document: terms.Encode(), Members: []string{"acme", "globex"}},
	}
	return &fake{pact: info, Systems: jiraSystem(), AgentStatus: &adminv1.AgentStatus{
		Site: "acme", Hub: &adminv1.UplinkStatus{Connected: true}, CertificateExpires: at(9 * time.Hour), RootExpires: at(9000 * time.Hour),
		Pacts: []*adminv1.PactStatus{{
			Pact: "tickets", Partners: []*adminv1.PartnerStatus{{Site: "globex", Connected: true, Syncing: true}},
			Storage: []*adminv1.MemberStorage{{Site: "acme"}, {Site: "globex"}},
		}},
		Systems:     []*adminv1.SystemStatus{{System: "jira", Connection: "cloud", Pact: "tickets", Up: true, Linked: 1200, SentFields: 3, LastPoll: at(-time.Minute)}},
		Connections: []*adminv1.ConnectionStatus{{Connection: "cloud", Quota: &adminv1.ConnectionQuota{Limit: 200, Remaining: 150}}},
	}}
}

func (f *fake) Propose(context.Context, *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	return &adminv1.ProposeResponse{Proposal: &adminv1.Proposal{Notes: []string{"3 records came from globex."}}}, nil
}

func (f *fake) ListErasures(context.Context, *adminv1.ListErasuresRequest) (*adminv1.ListErasuresResponse, error) {
	return &adminv1.ListErasuresResponse{}, nil
}

func (f *fake) serve(t *testing.T) *webtest.Client {
	c := webtest.New(t)
	api := &admin.API{
		AgentServiceClient: f, PactServiceClient: f, ActivityServiceClient: f, MappingServiceClient: f, SetupServiceClient: f, ScanServiceClient: f,
		InboxServiceClient: f, ErasureServiceClient: f, HistoryServiceClient: f,
	}
	c.Names, _ = names.Load(t.Context(), api)
	Register(c.Site, api)
	return c
}

func (f *fake) report(severity adminv1.Problem_Severity, code, subject string, command ...string) *adminv1.Problem {
	p := &adminv1.Problem{
		Code: code, Severity: severity, Since: at(-3 * time.Minute), Subject: subject, Pacts: []string{"tickets"}, Message: webtest.Hostile, Command: command,
	}
	f.Problems = append(f.Problems, p)
	return p
}

func (f *fake) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: f.AgentStatus}, nil
}

func (f *fake) ListInbox(context.Context, *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	return &adminv1.ListInboxResponse{Items: append(lists.Map(lists.Filter(f.Problems, admin.IsInInbox), admin.ProblemItem), f.items...)}, nil
}

func (f *fake) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{f.pact}, Self: &adminv1.PactAgent{Site: "acme"}}, nil
}

func (f *fake) GetActivity(context.Context, *adminv1.GetActivityRequest) (*adminv1.GetActivityResponse, error) {
	hours := []*adminv1.ActivityHour{{Start: at(-2 * time.Hour), Sent: 2000, Written: 1}, {Start: at(-time.Hour)}}
	return &adminv1.GetActivityResponse{Systems: []*adminv1.SystemActivity{
		{Pact: "tickets", Hours: hours}, {Pact: "tickets", Hours: hours}, {Pact: "other", Hours: hours},
	}}, nil
}

func (f *fake) ListRecords(_ context.Context, req *adminv1.ListRecordsRequest) (*adminv1.ListRecordsResponse, error) {
	return &adminv1.ListRecordsResponse{Records: f.records[:min(len(f.records), int(req.PageSize))]}, nil
}

func (f *fake) TraceRecord(context.Context, *adminv1.TraceRecordRequest) (*adminv1.TraceRecordResponse, error) {
	return &adminv1.TraceRecordResponse{Events: []*adminv1.TraceEvent{{Kind: "shared", System: "jira", At: at(-9 * time.Minute)}}}, nil
}

func (f *fake) PauseSystems(_ context.Context, req *adminv1.PauseSystemsRequest) (*adminv1.PauseSystemsResponse, error) {
	f.paused = req
	return &adminv1.PauseSystemsResponse{}, f.err
}

func (f *fake) ResumeSystems(_ context.Context, req *adminv1.ResumeSystemsRequest) (*adminv1.ResumeSystemsResponse, error) {
	f.resumed = req.Name
	return &adminv1.ResumeSystemsResponse{}, nil
}

func TestIdleAgentIsHealthy(t *testing.T) {
	c := newFake().serve(t)
	c.Get("/").Want("Everything is working", "Jira OPS ⇄ globex", "Running", "1,200 issues in sync.", `href="/syncs/tickets"`, "data-live").WantNot(`id="problems"`)
	c.Get("/syncs/tickets").Want("Jira OPS ⇄ globex", "Running", "1,200 issues in sync", "Checked Jira OPS 1 min ago.", "4,002 changes in 24 hours",
		`y="0" width="5" height="30"`, `y="27" width="5" height="3"`, "/pause?back=%2Fsyncs%2Ftickets&amp;name=tickets", ">Issues<", "data-live").WantNot(`id="problems"`)
	c.Get("/syncs/tickets/settings").Want("Members and keys", "/setup/trial?sync=tickets", "/schedule", "/remove")
	for _, tab := range []string{"", "?earlier=1", "/records", "/fields", "/settings"} {
		c.Viewer().Get("/syncs/tickets"+tab).Want("Fields and rules").WantNot("/pause", "/remove", "/schedule", "/verify", "/fields/new", "/export", "/trial")
	}
}

func TestSyncWithoutAPartnerHasNoMembers(t *testing.T) {
	f := newFake()
	f.pact.Active.Members = []string{"acme"}
	f.serve(t).Get("/syncs/tickets/settings").Want("Remove the sync").WantNot("Members and keys", "/partners")
}

func TestActivityFitsOnOneScreen(t *testing.T) {
	f := newFake()
	for i := range 30 {
		f.records = append(f.records, &adminv1.SharedRecord{Pact: "tickets", Record: fmt.Sprint(i), Title: webtest.Hostile, Copies: []*adminv1.SystemCopy{
			{System: "jira", Number: "OPS-7", State: adminv1.SystemCopy_STATE_SYNCING}, {Site: "globex", Number: "4821"},
		}})
	}
	c := f.serve(t)
	rows := func(path string) int {
		page := c.Get(path).Want("OPS-7 was copied as #4821 at globex.", "9 min ago")
		return strings.Count(page.Body, "<li")
	}
	idle := rows("/syncs/tickets")
	for i := range 9 {
		f.items = append(f.items, &adminv1.InboxItem{Id: fmt.Sprint(i), Severity: adminv1.InboxItem_SEVERITY_ACT, Pacts: []string{"tickets"}, Records: 1, Example: &adminv1.InboxRecord{Record: fmt.Sprint(i)}})
	}
	if busy, earlier := rows("/syncs/tickets"), rows("/syncs/tickets?earlier=1"); busy != idle || earlier <= idle {
		t.Errorf("the page has %d rows, with nine items %d, and the earlier activity %d", idle, busy, earlier)
	}
	c.Get("/syncs/tickets").Want("1,191 issues in sync, 9 need you", "See the rest in the inbox")
	c.Get("/syncs/tickets/records").Want("Recently changed", "OPS-7", "In sync", "/records/links?pact=tickets", "/backfills?pact=tickets")
}

func TestProgressOfAJob(t *testing.T) {
	f := newFake()
	job := &adminv1.Scan{Pact: "tickets", System: "jira", Kind: adminv1.Scan_KIND_REBIND, State: adminv1.Scan_STATE_RUNNING}
	f.jobs = []*adminv1.Scan{job}
	f.report(problem.Info, admin.CodeJobRunning, "jira")
	c := f.serve(t)
	c.Get("/syncs/tickets").Want("1,200 issues in sync").WantNot("<progress", `id="problems"`)
	job.Done, job.Total, job.Counts = 12, 36, &adminv1.RecordCounts{Shared: 12}
	c.Get("/syncs/tickets").Want("Copying 36 issues", "12 done", `max="36" value="12"`)
}

func TestRecordInTwoSystemsCountsOnce(t *testing.T) {
	f := newFake()
	f.AgentStatus.Systems = append(f.AgentStatus.Systems,
		&adminv1.SystemStatus{System: "csv", Pact: "tickets", Up: true, Linked: 1100},
		&adminv1.SystemStatus{System: "users", Pact: "tickets", RecordType: "user", Up: true, Linked: 34})
	f.serve(t).Get("/").Want("1,234")
}

func TestStates(t *testing.T) {
	for name, test := range map[string]struct {
		change        func(*fake)
		want, wantNot []string
		banner        string
		// onPage is wanted on the page of the sync.
		onPage []string
	}{
		"empty": {change: func(f *fake) {
			f.Pacts, f.AgentStatus.Systems, f.Drafts = nil, nil, nil
			f.pact.State = adminv1.PactState_PACT_STATE_LEFT
		}, want: []string{"Nothing syncs yet", `href="/setup"`}},
		"invited": {
			change: func(f *fake) {
				f.Pacts, f.AgentStatus.Systems = nil, nil
				f.pact.State = adminv1.PactState_PACT_STATE_INVITED
			},
			want: []string{"Waiting for a partner", "accepts the invitation"},
		},
		"invited to a sync that has started": {
			change: func(f *fake) {
				f.pact.Active.Members, f.pact.Invitations = []string{"acme"}, []*adminv1.PactInvitation{{Site: "globex"}}
				f.report(problem.Info, admin.CodeInvited, "tickets").Step = &adminv1.PartnerStep{Site: "globex"}
			},
			want: []string{"Waiting for globex to join", "ready to send"}, wantNot: []string{"Running", "Everything is working"}, onPage: []string{"See the invitation"},
		},
		"own proposal": {
			change: func(f *fake) {
				p := f.report(problem.Info, admin.CodeOwnProposal, "tickets")
				p.Instance, p.Step = "globex/h2", &adminv1.PartnerStep{Site: "globex"}
			},
			want: []string{"Waiting for globex to accept your change", "Running", "/partners/tickets/proposals/h2"}, wantNot: []string{"Everything is working"},
		},
		"local backups": {
			change: func(f *fake) {
				p := f.report(problem.Info, admin.CodeBackupLocal, "")
				p.Pacts, p.Dismissible = nil, true
			},
			want: []string{"Everything is working", "Your backups are only on this machine", `value="dismiss"`},
		},
		"refused change": {
			change: func(f *fake) { f.AgentStatus.Systems[0].Delayed = 1 },
			want:   []string{"1,200 issues linked", "1 change has not arrived yet"}, wantNot: []string{"in sync"},
		},
		"reading the feed": {
			change: func(f *fake) {
				p := f.report(problem.Info, admin.CodeFeedBehind, "tickets")
				f.Pacts[0].Head, p.Blocking, p.Since = 9, true, at(0)
			},
			want: []string{"Everything is working", "Running"}, wantNot: []string{`id="problems"`},
		},
		"wait": {
			change: func(f *fake) { f.report(problem.Info, "system.throttled", "cloud") },
			want:   []string{"Everything is working", "Jira is limiting requests"},
		},
		"stalled writes": {change: func(f *fake) { f.report(problem.Warning, admin.CodeSystemSlow, "jira") }, want: []string{"1 thing needs", "Running", "is slow"}},
		"hub": {
			change: func(f *fake) {
				f.report(problem.Critical, admin.CodeHubDisconnected, "").Pacts, f.Hub.Connected = nil, false
			},
			want: []string{"Syncing has stopped", "1 thing needs", "1,200 issues linked"}, onPage: []string{"Stopped", "cannot reach its sync server"}, banner: "cannot reach its sync server",
		},
		"connecting": {
			change: func(f *fake) {
				p := f.report(problem.Info, admin.CodeHubDisconnected, "")
				f.Hub.Connected, f.Hub.Connecting, p.Blocking, p.Since = false, true, true, at(0)
			},
			want: []string{"Running"}, wantNot: []string{"cannot reach", "Stopped", `id="problems"`},
		},
		"hub without pacts": {
			change: func(f *fake) {
				f.report(problem.Warning, admin.CodeHubDisconnected, "east").Pacts, f.FurtherHubs = nil, []*adminv1.UplinkStatus{{Name: "east"}}
			},
			want: []string{"east: not connected", "Running"},
		},
		"credentials": {
			change: func(f *fake) { f.report(problem.Critical, admin.CodeAuthFailed, "cloud") },
			want:   []string{"1 thing needs", `href="/inbox/`}, wantNot: []string{"alert(1)"}, banner: "no longer accepts",
		},
		"system down": {
			change: func(f *fake) { f.report(problem.Critical, "system.unavailable", "cloud").Remedy = "Switch it on." },
			want:   []string{"1 thing needs", "Stopped", "This sync has stopped."}, wantNot: []string{"Switch it on."}, banner: "cannot reach cloud",
		},
		"disk": {
			change: func(f *fake) { f.report(problem.Critical, admin.CodeDiskFull, ""); f.DiskFull = true },
			want:   []string{"1 thing needs"}, wantNot: []string{"in sync", "/inbox/"}, banner: "disk is full",
		},
		"paused": {
			change: func(f *fake) {
				f.AgentStatus.Systems[0].Pause = &adminv1.Pause{Until: at(3 * time.Hour)}
				f.report(problem.Info, admin.CodeSystemPaused, "jira")
			},
			want: []string{"A sync is paused", "Jira OPS ⇄ globex is paused", `action="/resume`}, onPage: []string{"Paused", `action="/resume`}, wantNot: []string{"/pause"},
		},
		"setup": {
			change: func(f *fake) {
				f.AgentStatus.Systems[0].Pause = &adminv1.Pause{Reason: admin.ReasonAwaitStart}
				f.report(problem.Warning, admin.CodeSetupUnfinished, "jira")
				f.Drafts[0].Mapping.AwaitStart = true
			},
			want: []string{"/setup/preview?sync=tickets", "Not started"}, onPage: []string{"/setup/preview?sync=tickets"}, wantNot: []string{"/resume"},
		},
		"stopped": {
			change: func(f *fake) { f.report(problem.Critical, admin.CodeSystemStopped, "jira") },
			want:   []string{`href="/inbox/`}, banner: "cannot start syncing jira",
		},
		"no system": {change: func(f *fake) { f.report(problem.Warning, admin.CodeNoBinding, "tickets") }, want: []string{"No system of yours"}},
		"partner offline": {
			change: func(f *fake) {
				f.report(problem.Info, admin.CodePartnerOffline, "tickets", "pact").Instance, f.Pacts[0].Partners[0].Connected = "globex", false
			},
			want: []string{"Waiting for a partner", "globex is offline"},
		},
		"inbox": {
			change: func(f *fake) {
				f.items = []*adminv1.InboxItem{{
					Id: "0a1b2c3d", Kind: adminv1.InboxItem_KIND_CHANGE, Severity: adminv1.InboxItem_SEVERITY_ACT, Code: "create.refused", Since: at(0),
					Pacts: []string{"tickets"}, System: &adminv1.InboxSystem{Title: "Jira"}, Noun: "issue", Records: 10000,
				}}
			},
			want: []string{"1 thing needs", "10,000 issues are waiting.", `href="/inbox/0a1b2c3d"`}, onPage: []string{"Jira refused to create 10,000 issues"},
		},
		"unknown code": {change: func(f *fake) { f.report(problem.Warning, "new.code", "jira") }, want: []string{"jira needs your attention"}},
		"failed call":  {change: func(f *fake) { f.err = errors.New("broken") }, want: []string{"may be missing", "1,200"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			test.change(f)
			c := f.serve(t)
			c.Get("/").Want(test.want...).WantNot(test.wantNot...)
			c.Viewer().Get("/").WantNot(`action="/resume`, `href="/setup`)
			c.Get("/syncs/tickets").Want(test.onPage...)
			c.Viewer().Get("/syncs/tickets").WantNot(`action="/resume`, `href="/setup`)
			banners := Banners(f.AgentStatus, display.LoadInbox(t.Context(), &admin.API{InboxServiceClient: f}, f.AgentStatus))
			if len(banners) != min(len(test.banner), 1) || len(banners) > 0 && !strings.Contains(banners[0].Text, test.banner) {
				t.Errorf("banners = %v, want %q", banners, test.banner)
			}
		})
	}
}

func TestViewersDoNotSeeTheDetail(t *testing.T) {
	f := newFake()
	f.report(problem.Info, "ref.waiting", "jira").Detail = "a private value"
	c := f.serve(t)
	c.Viewer().Get("/").WantNot("a private value")
	c.Viewer().Get("/syncs/tickets").WantNot("a private value")
}

func TestPauseOfASyncIsOneProblem(t *testing.T) {
	f := newFake()
	f.AgentStatus.Systems = append(f.AgentStatus.Systems, &adminv1.SystemStatus{System: "jira--kan", Pact: "tickets"}, &adminv1.SystemStatus{System: "zendesk", Pact: "tickets"})
	pause := func(systems ...*adminv1.SystemStatus) {
		for _, s := range systems {
			s.Pause = &adminv1.Pause{By: "ana"}
			f.report(problem.Warning, admin.CodeSystemPaused, s.System).Message = "system " + s.System + " is paused by ana"
		}
	}
	c := f.serve(t)
	pause(f.AgentStatus.Systems[:2]...)
	c.Get("/").Want("Jira OPS is paused", "Partly paused")
	pause(f.AgentStatus.Systems[2])
	c.Get("/").Want("Jira OPS ⇄ globex is paused", "Paused by ana.").WantNot("Jira OPS is paused", "zendesk")
	f.AgentStatus.Systems[0].Pause = &adminv1.Pause{By: "agent", Reason: admin.ReasonRestored}
	c.Get("/").Want("Restored from a backup.").WantNot("Paused by")
}

func TestPauseAndResume(t *testing.T) {
	f := newFake()
	c := f.serve(t)
	c.Get("/pause?name=tickets").Want("Pause Jira OPS ⇄ globex", "Until I resume it")
	c.Post("/pause", "name", "tickets", "for", "soon", "reason", "upgrade").Want("Choose how long", `value="upgrade"`)
	c.Post("/pause", "name", "")
	c.Post("/resume", "name", "").Want("Not found")
	if r := c.Viewer().Post("/pause", "name", "tickets"); r.Status != http.StatusForbidden || f.paused != nil {
		t.Fatalf("a viewer got status %d; invalid requests paused %v", r.Status, f.paused)
	}
	c.Post("/pause", "name", "tickets", "for", "4h", "reason", "upgrade", "notice", "back at four").Follow().Want("Paused Jira OPS ⇄ globex.")
	if p := f.paused; p.Name != "tickets" || p.Reason != "upgrade" || p.Notice != "back at four" || !p.Until.AsTime().Equal(at(4*time.Hour).AsTime()) {
		t.Errorf("request = %v", p)
	}
	if c.Post("/resume", "name", "jira").Follow().Want("Resumed Jira OPS."); f.resumed != "jira" {
		t.Errorf("resumed %q", f.resumed)
	}
	f.err = errors.New("the notice is too long")
	c.Post("/pause", "name", "tickets", "notice", webtest.Hostile).Want("The notice is too long.")
}
