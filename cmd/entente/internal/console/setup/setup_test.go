package setup

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/builtin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web/webtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const hostile = webtest.Hostile

type fake struct {
	adminv1.SetupServiceClient
	adminv1.AgentServiceClient
	adminv1.BindingServiceClient
	adminv1.JobServiceClient
	adminv1.PactServiceClient

	setup   *adminv1.PendingSetup
	preview *adminv1.SetupPreview
	plan    *adminv1.Plan
	members []crdt.Site
	active  bool
	listErr error
	created *adminv1.CreateSetupRequest

	readOnly, standby bool
}

func newClient(t *testing.T) (*webtest.Client, *fake) {
	f := &fake{members: []crdt.Site{"acme", "globex"}, setup: &adminv1.PendingSetup{Systems: []string{"jira"}, Connection: "jira", Pact: "ticket", Scope: hostile}}
	c := webtest.New(t)
	Register(c.Site, &admin.API{SetupServiceClient: f, AgentServiceClient: f, BindingServiceClient: f, JobServiceClient: f, PactServiceClient: f})
	return c, f
}

func (f *fake) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: &adminv1.AgentStatus{Systems: []*adminv1.SystemStatus{{System: "jira", Pact: "ticket"}}}}, nil
}

func (f *fake) GetPact(context.Context, *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	_, p, err := builtin.Pact("ticket", "ticket", f.members...)
	if err != nil {
		return nil, err
	}
	return &adminv1.GetPactResponse{Pact: &adminv1.PactInfo{Invitations: []*adminv1.PactInvitation{{Document: p.Encode()}}}}, nil
}

func (f *fake) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return &adminv1.ListConnectionsResponse{
		ReadOnly: f.readOnly, HasStandby: f.standby,
		Connections: []*adminv1.ConnectionInfo{{Name: "jira", Connector: "jira", Settings: map[string]string{"url": hostile}}},
	}, nil
}

func (f *fake) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	return &adminv1.ListConnectorsResponse{Connectors: []*adminv1.ConnectorInfo{{
		Name: "jira", Title: "Jira", Objects: []string{"issue", "epic"}, Scope: []*adminv1.ConnectorSetting{{Key: "project", Label: "Project", Required: true}},
	}}}, nil
}

func (f *fake) ListScopes(context.Context, *adminv1.ListScopesRequest) (*adminv1.ListScopesResponse, error) {
	if f.listErr != nil {
		return nil, f.listErr
	}
	return &adminv1.ListScopesResponse{Scopes: []*adminv1.ScopeChoice{{Value: "OPS", Title: hostile}}}, nil
}

func (f *fake) ListSetups(context.Context, *adminv1.ListSetupsRequest) (*adminv1.ListSetupsResponse, error) {
	if f.setup == nil {
		return &adminv1.ListSetupsResponse{}, nil
	}
	return &adminv1.ListSetupsResponse{Setups: []*adminv1.PendingSetup{f.setup}}, nil
}

func (f *fake) CreateSetup(_ context.Context, req *adminv1.CreateSetupRequest) (*adminv1.CreateSetupResponse, error) {
	if f.created = req; req.Scope["project"] != "OPS" {
		return &adminv1.CreateSetupResponse{Problems: []*adminv1.SettingProblem{{Key: "project", Message: "no such project"}}}, nil
	}
	return &adminv1.CreateSetupResponse{Setup: f.setup}, nil
}

func (f *fake) PreviewSetup(context.Context, *adminv1.PreviewSetupRequest) (*adminv1.PreviewSetupResponse, error) {
	return &adminv1.PreviewSetupResponse{Setup: f.setup, Revision: "r1", PactActive: f.active, Previews: []*adminv1.SetupPreview{f.preview}}, nil
}

func (f *fake) StartSetup(_ context.Context, req *adminv1.StartSetupRequest) (*adminv1.StartSetupResponse, error) {
	if req.Revision != "r1" {
		return nil, adminrpc.Invalidf("the file has changed")
	}
	return &adminv1.StartSetupResponse{Setup: f.setup, Running: f.active}, nil
}

func (f *fake) DiscardSetup(context.Context, *adminv1.DiscardSetupRequest) (*adminv1.DiscardSetupResponse, error) {
	f.setup = nil
	return &adminv1.DiscardSetupResponse{}, nil
}

func (f *fake) StartJob(context.Context, *adminv1.StartJobRequest) (*adminv1.StartJobResponse, error) {
	return &adminv1.StartJobResponse{}, nil
}

func (f *fake) StartPlan(context.Context, *adminv1.StartPlanRequest) (*adminv1.StartPlanResponse, error) {
	return &adminv1.StartPlanResponse{Plan: f.plan}, nil
}

func (f *fake) GetPlan(context.Context, *adminv1.GetPlanRequest) (*adminv1.GetPlanResponse, error) {
	return &adminv1.GetPlanResponse{Plan: f.plan}, nil
}

func wantLocation(t *testing.T, r *webtest.Result, want string) {
	t.Helper()
	if got := r.Header.Get("Location"); got != want {
		t.Errorf("the next page is %q, want %q: %s", got, want, r.Text)
	}
}

func TestIndex(t *testing.T) {
	c, _ := newClient(t)
	c.Get("/setup").Want("Continue where you left off", "/mappings/jira?setup=1", "/setup/pact?connection=jira", "/setup/connect?connector=jira")
	c.Get("/setup?pact=ticket").Want("/setup/scope?connection=jira&amp;pact=ticket")
	c.Viewer().Get("/setup").Want("Only an administrator").WantNot("Discard")
	c.Post("/setup/discard", "system", "jira").Follow().Want("Discarded").WantNot("Continue where you left off")
}

func TestNoFormIfItCannotBeSaved(t *testing.T) {
	c, f := newClient(t)
	for _, reason := range []string{"cannot write", "has a standby"} {
		f.readOnly, f.standby = reason == "cannot write", reason == "has a standby"
		c.Get("/setup").Want(reason).WantNot("/setup/connect")
		c.Get("/setup/scope?connection=jira&pact=ticket").Follow().Want(reason)
		c.Get("/setup/start?system=jira").Follow().Want(reason)
	}
}

func TestScope(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/scope?connection=jira&pact=ticket"
	c.Get(path).Want(`<option value="OPS"`, "Another project")
	c.Post(path, "project", "OPS", "by-name", "NOPE").Want("No such project.", `value="NOPE"`, `class="fold" open`)
	wantLocation(t, c.Post(path, "project", "OPS", fieldSystem, "ops"), "/mappings/jira?setup=1")
	if f.created.System != "ops" || f.created.Pact != "ticket" {
		t.Errorf("sent %v", f.created)
	}
	f.listErr = adminrpc.Invalidf("%s", hostile)
	c.Get(path).Want("The choices cannot be listed", `type="text" id="f-project"`)
}

func TestPreview(t *testing.T) {
	c, f := newClient(t)
	f.preview = &adminv1.SetupPreview{System: "jira", Sends: []string{"title"}, Read: 100, More: true, Untimed: true, Warnings: []string{hostile}, Samples: []*adminv1.SetupSample{
		{Number: hostile, Values: map[string]string{"title": hostile}, Problems: map[string]string{"priority": hostile}},
	}}
	c.Get("/setup/preview?system=jira").Want("Records sampled", "has not joined yet", "revision=r1", "untimed=1").WantNot("dry run")
	f.active = true
	c.Get("/setup/preview?system=jira").Want("Run a full dry run")
	c.Viewer().Get("/setup/preview?system=jira").WantNot("dry run", "revision=r1")
	f.preview = &adminv1.SetupPreview{System: "jira", Errors: []string{hostile}}
	c.Get("/setup/preview?system=jira").Want("must be corrected").WantNot("revision=r1")

	f.plan = &adminv1.Plan{Id: "1", System: "jira", State: adminv1.Plan_STATE_RUNNING}
	started := c.Post("/setup/dry-run", "system", "jira", "revision", "r1", "untimed", "1")
	wantLocation(t, started, "/setup/dry-run?plan=1&revision=r1&untimed=1")
	started.Follow().Want("Reading the records", "data-live").WantNot("Continue")
	f.plan.State, f.plan.Outcome = adminv1.Plan_STATE_DONE, &adminv1.PlanOutcome{
		Incoming: &adminv1.PlanTotals{Creates: 1200}, Warnings: []*adminv1.NotificationWarning{{Site: "globex", Advice: hostile}},
	}
	c.Get("/setup/dry-run?plan=1").Want("Created in jira", "1,200").WantNot("Continue")
	c.Get("/setup/dry-run?plan=1&revision=r0").Want("Continue", "/setup/start?", "revision=r0")
	f.plan.State, f.plan.Error = adminv1.Plan_STATE_FAILED, hostile
	c.Get("/setup/dry-run?plan=1").Want("did not finish")
}

func TestStart(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/start?system=jira&revision=r1"
	wantLocation(t, c.Get("/setup/start?system=jira"), "/setup/preview?system=jira")
	c.Get(path + "&untimed=1").Want("All existing records").WantNot("Only from now on")
	c.Post("/setup/start?system=jira&revision=r0", "existing", "yes").Want("The file has changed.", `value="yes" checked`)
	wantLocation(t, c.Post(path, "existing", "yes"), "/")
	f.active = true
	wantLocation(t, c.Post(path, "existing", "no"), "/")
	wantLocation(t, c.Post(path, "existing", "yes"), "/backfills")
	f.members = f.members[:1]
	wantLocation(t, c.Post(path, "existing", "no"), "/setup?pact=ticket")
}
