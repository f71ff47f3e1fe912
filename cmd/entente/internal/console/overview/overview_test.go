package overview

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type fake struct {
	adminv1.AgentServiceClient
	adminv1.PactServiceClient
	adminv1.SetupServiceClient
	*adminv1.AgentStatus
	pact    *adminv1.PactInfo
	setups  []*adminv1.PendingSetup
	err     error // of GetActivity and PauseSystems
	paused  *adminv1.PauseSystemsRequest
	resumed string
}

func at(d time.Duration) *timestamppb.Timestamp { return timestamppb.New(webtest.Now().Add(d)) }

// newFake returns a healthy agent with one pact.
func newFake() *fake {
	return &fake{pact: &adminv1.PactInfo{Name: "tickets", State: adminv1.PactState_PACT_STATE_ACTIVE}, AgentStatus: &adminv1.AgentStatus{
		Site: "acme", Hub: &adminv1.UplinkStatus{Connected: true}, CertificateExpires: at(9 * time.Hour), RootExpires: at(9000 * time.Hour),
		Pacts: []*adminv1.PactStatus{{
			Pact: "tickets", Partners: []*adminv1.PartnerStatus{{Site: "globex", Connected: true, Syncing: true}},
			Storage: []*adminv1.MemberStorage{{Site: "acme"}, {Site: "globex"}},
		}},
		Systems:     []*adminv1.SystemStatus{{System: "jira", Connection: "cloud", Pact: "tickets", Up: true, Linked: 1200, SentFields: 3, LastPoll: at(-time.Minute)}},
		Connections: []*adminv1.ConnectionStatus{{Connection: "cloud", Quota: &adminv1.ConnectionQuota{Limit: 200, Remaining: 150}}},
	}}
}

func (f *fake) serve(t *testing.T) *webtest.Client {
	c := webtest.New(t)
	Register(c.Site, &admin.API{AgentServiceClient: f, PactServiceClient: f, SetupServiceClient: f, ActivityServiceClient: f})
	return c
}

func (f *fake) report(kind string, subject string) {
	f.Problems = append(f.Problems, &adminv1.Problem{Code: kind, Subject: subject, Message: webtest.Hostile})
}

func (f *fake) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: f.AgentStatus}, nil
}

func (f *fake) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{f.pact}}, nil
}

func (f *fake) ListSetups(context.Context, *adminv1.ListSetupsRequest) (*adminv1.ListSetupsResponse, error) {
	return &adminv1.ListSetupsResponse{Setups: f.setups}, nil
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
	c.Get("/").Want("Everything is working", "Up to date", "1,200", "2 hours ago", "Only sends", "25% of the API quota", "Online",
		"4,000 sent", "2 received", `y="0" height="100"`, `y="97" height="3"`, `href="/pause?name=tickets"`, "data-live").WantNot(`id="problems"`, "Unknown")
	c.Viewer().Get("/").WantNot("/pause")
}

func TestRecordInTwoSystemsCountsOnce(t *testing.T) {
	f := newFake()
	f.Systems = append(f.Systems,
		&adminv1.SystemStatus{System: "csv", Pact: "tickets", Up: true, Linked: 1100},
		&adminv1.SystemStatus{System: "users", Pact: "tickets", RecordType: "user", Up: true, Linked: 34})
	f.serve(t).Get("/").Want("1,234")
}

func TestStates(t *testing.T) {
	for name, test := range map[string]struct {
		change        func(*fake)
		want, wantNot []string
		banner        string
	}{
		"empty": {change: func(f *fake) { f.Pacts, f.Systems = nil, nil; f.pact.State = adminv1.PactState_PACT_STATE_LEFT }, want: []string{"Nothing syncs yet", `href="/setup"`}},
		"invited": {
			change: func(f *fake) { f.Pacts, f.Systems = nil, nil; f.pact.State = adminv1.PactState_PACT_STATE_INVITED },
			want:   []string{"Waiting for a partner", "accepts the invitation"},
		},
		"reading the feed": {
			change: func(f *fake) { f.Pacts[0].Head = 9; f.report(admin.CodeFeedBehind, "tickets") },
			want:   []string{"Everything is working", "Syncing"},
		},
		"stalled writes": {change: func(f *fake) { f.Systems[0].PendingAge = durationpb.New(time.Hour) }, want: []string{"Delayed", "waited for 60 minutes"}},
		"stalled outbox": {change: func(f *fake) { f.Pacts[0].Lag = durationpb.New(time.Hour) }, want: []string{"Delayed", "waiting for the hub"}},
		"hub": {
			change: func(f *fake) {
				f.report(admin.CodeHubDisconnected, "")
				f.Hub.Connected, f.Pacts[0].Lag = false, durationpb.New(time.Hour)
			},
			want: []string{"Syncing is interrupted", "1 thing needs", "1,200", "globex Unknown"}, banner: "The hub is unreachable",
		},
		"connecting": {
			change: func(f *fake) {
				f.report(admin.CodeHubDisconnected, "")
				f.Hub.Connected, f.Hub.Connecting, f.Pacts[0].Lag = false, true, durationpb.New(time.Hour)
				f.pact.Connecting, f.pact.Notices = true, []*adminv1.PactNotice{{Code: "hub.unreachable"}}
			},
			want: []string{"Connecting to the hub"}, wantNot: []string{"unreachable", "nterrupted", `id="problems"`, "Up to date"},
		},
		"further hub": {
			change: func(f *fake) {
				f.report(admin.CodeHubDisconnected, "east")
				f.FurtherHubs, f.Pacts[0].Hub = []*adminv1.UplinkStatus{{Name: "east"}}, "east"
			},
			want: []string{"This affects only tickets", "globex Unknown", "Not connected to hub east"}, banner: "Hub east is unreachable",
		},
		"hub without pacts": {
			change: func(f *fake) {
				f.report(admin.CodeHubDisconnected, "east")
				f.FurtherHubs = []*adminv1.UplinkStatus{{Name: "east"}}
			},
			want: []string{"syncing is not affected", "Up to date", "Online"},
		},
		"credentials": {
			change: func(f *fake) {
				f.report(admin.CodeAuthFailed, "cloud")
				f.Systems[0].WritesFailing = true
			},
			want: []string{"1 thing needs", `href="/connections/cloud">Update credentials`}, banner: "were rejected",
		},
		"system down": {
			change: func(f *fake) { f.report(admin.CodePollFailed, "jira"); f.Systems[0].Up = false },
			want:   []string{"1 thing needs", "Interrupted"}, banner: "jira is unreachable",
		},
		"disk": {
			change: func(f *fake) {
				f.report(admin.CodeDiskFull, "")
				f.DiskFull, f.Systems[0].Up = true, false
			},
			want: []string{"1 thing needs"}, wantNot: []string{"Linked records"}, banner: "disk is full",
		},
		"standby": {
			change: func(f *fake) {
				f.Pacts, f.Systems, f.Failover = nil, nil, &adminv1.FailoverStatus{Standby: true, ActiveCopy: "east"}
			},
			want: []string{"This standby is ready"}, wantNot: []string{"/setup"}, banner: "Use the console of east",
		},
		"paused": {
			change: func(f *fake) {
				f.Systems[0].Pause = &adminv1.Pause{By: "bob", Reason: webtest.Hostile, Until: at(3 * time.Hour)}
			},
			want: []string{"jira was paused by bob", "in 3 hours", `action="/resume"`}, wantNot: []string{"/pause"},
		},
		"setup": {
			change: func(f *fake) {
				f.Systems[0].Pause, f.setups = &adminv1.Pause{Reason: admin.ReasonAwaitStart}, []*adminv1.PendingSetup{{Systems: []string{"jira"}, Pact: "tickets"}}
			},
			want: []string{"/setup/preview?system=jira", "Not started"}, wantNot: []string{"/resume"},
		},
		"stopped": {
			change: func(f *fake) {
				f.Systems, f.StoppedSystems = nil, f.Systems
				f.report(admin.CodeSystemStopped, "jira")
			},
			want: []string{"jira is stopped", `href="/mappings/jira"`}, wantNot: []string{"No system is connected"},
		},
		"no system":       {change: func(f *fake) { f.Systems = nil }, want: []string{"/setup?pact=tickets"}},
		"partner offline": {change: func(f *fake) { f.Pacts[0].Partners[0].Connected = false }, want: []string{"Waiting for a partner", "globex is offline"}},
		"partner paused": {
			change: func(f *fake) { f.Pacts[0].PartnerPauses = []*adminv1.Pause{{Site: "globex", Notice: webtest.Hostile}} },
			want:   []string{"globex has paused syncing", "alert(1)"},
		},
		"proposal": {
			change: func(f *fake) {
				f.pact.Proposals = []*adminv1.PactVersion{{Proposer: "globex", NeedsAcceptance: true}}
				f.pact.Notices = []*adminv1.PactNotice{{Code: "pact.proposal"}, {Code: "pact.no_consent", Message: webtest.Hostile, Alarm: true}}
			},
			want: []string{"2 things need", "globex proposes a change", "security team", "Up to date"},
		},
		"rejected files": {change: func(f *fake) { f.report(admin.CodeConfigRejected, "") }, want: []string{"configuration was rejected"}},
		"certificates": {
			change: func(f *fake) { f.CertificateExpires, f.RootExpires = at(-time.Hour), at(72*time.Hour) },
			want:   []string{"certificate has expired", "expires in 3 days"},
		},
		"failed call": {change: func(f *fake) { f.err = errors.New("broken") }, want: []string{"could not be loaded", "1,200"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			test.change(f)
			c := f.serve(t)
			c.Get("/").Want(test.want...).WantNot(test.wantNot...)
			c.Viewer().Get("/").WantNot(`action="/resume"`, `href="/setup`)
			banners := Banners(f.AgentStatus, webtest.Now())
			if len(banners) != min(len(test.banner), 1) || len(banners) > 0 && !strings.Contains(banners[0].Text, test.banner) {
				t.Errorf("banners = %v, want %q", banners, test.banner)
			}
		})
	}
}

func TestMostUrgentProblemComesFirst(t *testing.T) {
	f := newFake()
	f.Pacts[0].Conflicts, f.Pacts[0].Partners[0].Syncing = 2, false
	f.Systems[0].Holds, f.Systems[0].HoldCauses, f.Systems[0].ActiveBrakes = 10000, 1, []string{"delete_out"}
	f.report(admin.CodeConfigRejected, "")
	f.report(admin.CodeAuthFailed, "cloud")
	rest := f.serve(t).Get("/").Want("/inbox?system=jira", "/inbox?pact=tickets").Text
	for _, next := range []string{"5 things need", "credentials", "holding local deletions", "1 problem in", "2 conflicts", "globex is not syncing"} {
		var found bool
		if _, rest, found = strings.Cut(rest, next); !found {
			t.Fatalf("%q is missing or out of order", next)
		}
	}
}

func TestEveryReportedProblemIsShown(t *testing.T) {
	for _, code := range []string{
		admin.CodeEngineFailed, admin.CodeEngineStalled, admin.CodeDiskFull, admin.CodeHubDisconnected, admin.CodeHubSilent, admin.CodePactRefused,
		admin.CodeReseeding, admin.CodeOpsDelayed, admin.CodeAuthFailed, admin.CodePollFailed, admin.CodePollOverdue, admin.CodeKeyMissing,
		admin.CodeSystemStopped, admin.CodeConfigRejected, admin.CodeFeedAlarm, admin.CodeCopiesDiffer, admin.CodeWebhookDeleting, admin.CodeWebhookLeft,
	} {
		f := newFake()
		f.report(code, "jira")
		if s := (&snapshot{now: webtest.Now(), status: f.AgentStatus}); len(s.problems()) != 1 {
			t.Errorf("%s: problems = %v, want one", code, s.problems())
		}
	}
}

func TestPauseAndResume(t *testing.T) {
	f := newFake()
	c := f.serve(t)
	c.Get("/pause?name=tickets").Want("Pause tickets", "Until I resume it")
	c.Post("/pause", "name", "tickets", "for", "soon", "reason", "upgrade").Want("Choose how long", `value="upgrade"`)
	c.Post("/pause", "name", "")
	c.Post("/resume", "name", "").Want("Not found")
	if r := c.Viewer().Post("/pause", "name", "tickets"); r.Status != http.StatusForbidden || f.paused != nil {
		t.Fatalf("a viewer got status %d; invalid requests paused %v", r.Status, f.paused)
	}
	c.Post("/pause", "name", "tickets", "for", "4h", "reason", "upgrade", "notice", "back at four").Follow().Want("Paused tickets.")
	if p := f.paused; p.Name != "tickets" || p.Reason != "upgrade" || p.Notice != "back at four" || !p.Until.AsTime().Equal(at(4*time.Hour).AsTime()) {
		t.Errorf("request = %v", p)
	}
	if c.Post("/resume", "name", "jira").Follow().Want("Resumed jira."); f.resumed != "jira" {
		t.Errorf("resumed %q", f.resumed)
	}
	f.err = errors.New("the notice is too long")
	c.Post("/pause", "name", "tickets", "notice", webtest.Hostile).Want("The notice is too long.")
}
