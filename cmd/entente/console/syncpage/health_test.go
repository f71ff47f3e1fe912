package syncpage

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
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
	items []*adminv1.InboxItem // besides those of the problems
	*adminv1.AgentStatus
	pact    *adminv1.PactInfo
	err     error // of GetActivity and PauseSystems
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
	Register(c.Site, &admin.API{
		AgentServiceClient: f, PactServiceClient: f, ActivityServiceClient: f, MappingServiceClient: f, SetupServiceClient: f, ScanServiceClient: f,
		InboxServiceClient: f, ErasureServiceClient: f,
	})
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
		{Pact: "tickets", Hours: hours, LastChange: at(-2 * time.Hour)}, {Pact: "tickets", Hours: hours}, {Pact: "other", Hours: hours},
	}}, f.err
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
	c.Get("/").Want("Everything is working", "Jira OPS ⇄ globex", "Up to date", "1,200", "2 hours ago", `href="/syncs/tickets"`, "data-live").WantNot(`id="problems"`)
	c.Get("/syncs/tickets").Want("Jira OPS ⇄ globex", "Up to date", "1,200", "2 hours ago", "Only sends", "25% of the API quota", "Online",
		"4,000 sent", "2 received", `y="0" height="100"`, `y="97" height="3"`, "/pause?back=%2Fsyncs%2Ftickets&amp;name=tickets", "data-live").WantNot(`id="problems"`, "Unknown")
	c.Viewer().Get("/syncs/tickets").WantNot("/pause", "/remove", "/schedule", "/verify", "/fields/new")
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
		"reading the feed": {
			change: func(f *fake) {
				p := f.report(problem.Info, admin.CodeFeedBehind, "tickets")
				f.Pacts[0].Head, p.Blocking, p.Since = 9, true, at(0)
			},
			want: []string{"Everything is working", "Syncing"}, wantNot: []string{`id="problems"`},
		},
		"wait": {
			change: func(f *fake) { f.report(problem.Info, "system.throttled", "cloud") },
			want:   []string{"Everything is working", "cloud is limiting requests", "3 min ago"},
		},
		"stalled writes": {change: func(f *fake) { f.report(problem.Warning, admin.CodeSystemSlow, "jira") }, want: []string{"1 thing needs", "Needs attention", "jira is slow"}},
		"hub": {
			change: func(f *fake) {
				f.report(problem.Critical, admin.CodeHubDisconnected, "").Pacts, f.Hub.Connected = nil, false
			},
			want: []string{"Syncing is interrupted", "1 thing needs", "1,200"}, onPage: []string{"globex Unknown", "cannot reach its sync server"}, banner: "cannot reach its sync server",
		},
		"connecting": {
			change: func(f *fake) {
				p := f.report(problem.Info, admin.CodeHubDisconnected, "")
				f.Hub.Connected, f.Hub.Connecting, p.Blocking, p.Since = false, true, true, at(0)
			},
			want: []string{"Connecting to the hub"}, wantNot: []string{"cannot reach", "nterrupted", `id="problems"`, "Up to date"},
		},
		"hub without pacts": {
			change: func(f *fake) {
				f.report(problem.Warning, admin.CodeHubDisconnected, "east").Pacts, f.FurtherHubs = nil, []*adminv1.UplinkStatus{{Name: "east"}}
			},
			want: []string{"Not connected to hub east", "Up to date"}, onPage: []string{"Online"},
		},
		"credentials": {
			change: func(f *fake) { f.report(problem.Critical, admin.CodeAuthFailed, "cloud") },
			want:   []string{"1 thing needs", `href="/inbox/`}, wantNot: []string{"alert(1)"}, banner: "no longer accepts",
		},
		"system down": {
			change: func(f *fake) { f.report(problem.Critical, "system.unavailable", "cloud").Remedy = "Switch it on." },
			want:   []string{"1 thing needs", "Interrupted", "This sync has stopped."}, wantNot: []string{"Switch it on."}, banner: "cannot reach cloud",
		},
		"disk": {
			change: func(f *fake) { f.report(problem.Critical, admin.CodeDiskFull, ""); f.DiskFull = true },
			want:   []string{"1 thing needs"}, wantNot: []string{"Linked records"}, banner: "disk is full",
		},
		"paused": {
			change: func(f *fake) {
				f.AgentStatus.Systems[0].Pause = &adminv1.Pause{Until: at(3 * time.Hour)}
				f.report(problem.Info, admin.CodeSystemPaused, "jira")
			},
			want: []string{"Syncing is paused", "jira is paused", `action="/resume`}, onPage: []string{"Paused", "Resume Jira OPS ⇄ globex"}, wantNot: []string{"/pause"},
		},
		"setup": {
			change: func(f *fake) {
				f.AgentStatus.Systems[0].Pause = &adminv1.Pause{Reason: admin.ReasonAwaitStart}
				f.report(problem.Warning, admin.CodeSetupUnfinished, "jira")
			},
			want: []string{"/setup?sync=tickets", "Not started"}, wantNot: []string{"/resume"},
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
			want: []string{"Waiting for a partner", "globex is offline", `href="/partners/tickets">View members`},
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
		"failed call":  {change: func(f *fake) { f.err = errors.New("broken") }, want: []string{"could not be loaded", "1,200"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			test.change(f)
			c := f.serve(t)
			c.Get("/").Want(test.want...).WantNot(test.wantNot...)
			c.Viewer().Get("/").WantNot(`action="/resume`, `href="/setup`)
			c.Get("/syncs/tickets").Want(test.onPage...)
			c.Viewer().Get("/syncs/tickets").WantNot(`action="/resume`, `href="/setup`)
			banners := Banners(f.AgentStatus, LoadInbox(t.Context(), &admin.API{InboxServiceClient: f}, f.AgentStatus))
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
	c.Get("/").Want("a private value")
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
	c.Get("/").Want("2 things need", "jira is paused", "jira--kan is paused").WantNot("Resume Jira OPS ⇄ globex")
	pause(f.AgentStatus.Systems[2])
	c.Get("/").Want("1 thing needs", "Jira OPS ⇄ globex is paused", "is paused by ana", "Resume Jira OPS ⇄ globex").WantNot("jira is paused", "jira--kan is", "zendesk is")
	f.Problems[2].Message += ": upgrade"
	c.Get("/").Want("3 things need", "zendesk is paused by ana: upgrade")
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
	if c.Post("/resume", "name", "jira").Follow().Want("Resumed jira."); f.resumed != "jira" {
		t.Errorf("resumed %q", f.resumed)
	}
	f.err = errors.New("the notice is too long")
	c.Post("/pause", "name", "tickets", "notice", webtest.Hostile).Want("The notice is too long.")
}
