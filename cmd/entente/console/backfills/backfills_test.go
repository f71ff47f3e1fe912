package backfills

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type fake struct {
	adminv1.ScanServiceClient
	adminv1.AgentServiceClient
	status  *adminv1.AgentStatus
	jobs    []*adminv1.Scan
	err     error
	started *adminv1.StartScanRequest
	state   adminv1.Scan_State
}

func serve(t *testing.T, jobs ...*adminv1.Scan) (*fake, *webtest.Client) {
	f, c := &fake{jobs: jobs, status: &adminv1.AgentStatus{
		Hub: &adminv1.UplinkStatus{Connected: true}, Pacts: []*adminv1.PactStatus{{Pact: "tickets"}},
		Systems: []*adminv1.SystemStatus{{System: "jira", Pact: "tickets", Connection: "cloud"}, {System: "draft", Pause: &adminv1.Pause{Reason: admin.ReasonAwaitStart}}},
	}}, webtest.New(t)
	c.Names = names.New("acme", []*adminv1.PactInfo{{Name: "tickets"}}, []*adminv1.Mapping{{System: "jira", Connection: "cloud", Pact: "tickets"}}, []*adminv1.ConnectionInfo{{Name: "cloud", Title: "jira"}})
	Register(c.Site, &admin.API{AgentServiceClient: f, ScanServiceClient: f})
	return f, c
}

func (f *fake) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: f.status}, nil
}

func (f *fake) ListScans(context.Context, *adminv1.ListScansRequest) (*adminv1.ListScansResponse, error) {
	return &adminv1.ListScansResponse{Scans: f.jobs}, nil
}

func (f *fake) StartScan(_ context.Context, req *adminv1.StartScanRequest) (*adminv1.StartScanResponse, error) {
	f.started = req
	return &adminv1.StartScanResponse{}, f.err
}

func (f *fake) SetScanState(_ context.Context, req *adminv1.SetScanStateRequest) (*adminv1.SetScanStateResponse, error) {
	f.state = req.State
	return &adminv1.SetScanStateResponse{}, f.err
}

func runningJob() *adminv1.Scan {
	return &adminv1.Scan{
		System: "jira", Pact: "tickets", Kind: adminv1.Scan_KIND_BACKFILL, State: adminv1.Scan_STATE_RUNNING, Started: timestamppb.New(webtest.Now()),
		Done: 1500, Total: 100000, PerSecond: 12.5, Remaining: durationpb.New(3 * time.Hour), Counts: &adminv1.RecordCounts{Shared: 1490, Held: 10}, Filter: webtest.Hostile,
	}
}

func TestProgressAndReasonsForWaiting(t *testing.T) {
	j := runningJob()
	_, c := serve(t, j)
	c.Get("/backfills").Want("Running", "1,500 of 100,000 records", "12.5 records a second", "3 hours left", `max="100000" value="1500"`, "data-live")
	c.Viewer().Get("/backfills").WantNot("/backfills/state", "/backfills/new")
	c.Get("/backfills?system=other").Want("Nothing has been started")
	for code, want := range map[string]string{
		"job.rate": "Running", "system.throttled": "API quota of jira. Next attempt: in 5 min", "system.paused": "jira is paused",
		"hub.catching_up": "from the other side", "system.unauthenticated": "/connections/cloud", "system.unavailable": "does not respond",
	} {
		j.WaitCode, j.WaitUntil = code, timestamppb.New(webtest.Now().Add(5*time.Minute))
		c.Get("/backfills").Want(want)
	}
}

func TestDryRunComesFirst(t *testing.T) {
	f, c := serve(t)
	c.Get("/backfills/new?rate=7").Want("jira (jira)", `value="7"`).WantNot("draft")
	c.Post("/backfills/new", "system", "jira", "since", "yesterday", "rate", "-1").Want("date in the past", "whole number", `value="yesterday"`)
	if r := c.Viewer().Post("/backfills/new", "system", "jira"); r.Status != http.StatusForbidden || f.started != nil {
		t.Fatalf("a viewer got status %d; invalid requests started %v", r.Status, f.started)
	}
	c.Post("/backfills/new", "system", "jira", "since", "2020-01-31", "rate", "5", "filter", "true").Follow().Want("Started a dry run")
	if r := f.started; !r.DryRun || r.Name != "jira" || r.Rate != 5 || r.Filter != "true" || r.Since.AsTime().Day() != 31 {
		t.Errorf("request = %v", r)
	}

	j := runningJob()
	j.DryRun, j.State, j.Since, j.Rate, j.BeyondBrake = true, adminv1.Scan_STATE_DONE, f.started.Since, 5, 490
	j.Warnings = []*adminv1.NotificationWarning{{Site: "globex", System: "desk", Records: 2, Advice: webtest.Hostile}}
	f.jobs = []*adminv1.Scan{j}
	c.Get("/backfills").Want("Nothing was changed", "may stop 490", "may get an e-mail", "Sync these records", `name="since" value="2020-01-31"`, `name="rate" value="5"`)
	c.Get("/backfills/report.csv?system=jira").Want(",New,1490,", "'=cmd").WantNot(`"=cmd`, "\u202e")
	c.Get("/backfills/report.csv?system=other").Want("Not found")
	if c.Post("/backfills/new", "system", "jira", "confirmed", "true").Follow().Want("Started to sync the existing records"); f.started.DryRun {
		t.Error("the confirmed job is a dry run")
	}

	f.err = adminrpc.Errorf(adminrpc.Invalid, "job.filter", "unknown field")
	c.Post("/backfills/new", "system", "jira", "filter", "it.nope").Want("Unknown field.", `value="it.nope"`, `aria-invalid="true"`)
	f.err = adminrpc.Errorf(adminrpc.Invalid, "job.filter", "column 3: Syntax error: expecting NUM_FLOAT")
	c.Post("/backfills/new", "system", "jira", "filter", "it.").Want("Column 3: the condition is incomplete").WantNot("NUM_FLOAT")
}

func TestPauseResumeAndCancel(t *testing.T) {
	f, c := serve(t, runningJob())
	for action, want := range map[string]adminv1.Scan_State{"pause": adminv1.Scan_STATE_PAUSED, "resume": adminv1.Scan_STATE_RUNNING, "cancel": adminv1.Scan_STATE_CANCELED} {
		f.jobs[0].State = want
		if c.Post("/backfills/state", "system", "jira", "action", action).Follow().Want("the job of jira."); f.state != want {
			t.Errorf("%s set the state %s", action, f.state)
		}
	}
	c.Post("/backfills/state", "system", "jira", "action", "finish").Want("Invalid request")
	f.err = adminrpc.Errorf(adminrpc.Refused, "job.ended", "ended")
	c.Post("/backfills/state", "system", "jira", "action", "pause").Follow().Want("had already ended")
}

func TestChecksAreListedWhileTheyRun(t *testing.T) {
	running, done := runningJob(), runningJob()
	running.Counts = nil
	running.Kind, done.Kind, done.State = adminv1.Scan_KIND_VERIFY, adminv1.Scan_KIND_PLAN, adminv1.Scan_STATE_DONE
	_, c := serve(t, running, done)
	if page := c.Get("/backfills").Text; !strings.Contains(page, "jira: Checking 100,000 records") || strings.Contains(page, "mapping change") {
		t.Error(page)
	}
}
