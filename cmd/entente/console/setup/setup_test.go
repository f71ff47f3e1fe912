package setup

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

const hostile = webtest.Hostile

// fake is an agent with the connections jira and desk, and the unfinished sync ops between them.
type fake struct {
	adminv1.SetupServiceClient
	adminv1.BindingServiceClient
	adminv1.ScanServiceClient
	adminv1.MappingServiceClient
	adminv1.PactServiceClient

	terms    *pact.Pact
	list     *adminv1.ListConnectionsResponse
	mappings []*adminv1.Mapping
	previews []*adminv1.SetupPreview
	plan     *adminv1.Scan
	load     *adminv1.LoadEstimate
	// The answers to the next requests.
	saveResponse   *adminv1.SaveConnectionResponse
	createResponse *adminv1.Proposal
	// The last requests.
	created  *adminv1.SyncChange
	started  *adminv1.Start
	accepted *adminv1.AcceptInvitationRequest
	removed  string

	moreConnectors []*adminv1.ConnectorInfo
}

func newClient(t *testing.T) (*webtest.Client, *fake) {
	_, terms, err := builtin.Pact("ticket", "ops", "acme", "globex")
	if err != nil {
		t.Fatal(err)
	}
	f := &fake{
		terms: terms, saveResponse: &adminv1.SaveConnectionResponse{}, createResponse: &adminv1.Proposal{Pact: "ops"},
		list: &adminv1.ListConnectionsResponse{Connections: []*adminv1.ConnectionInfo{
			{Name: "jira", Connector: "jira", Title: "Jira", Settings: map[string]string{"url": hostile}}, {Name: "desk", Connector: "zendesk", Title: "Zendesk"},
		}},
		mappings: []*adminv1.Mapping{{System: "desk", Connection: "desk", Pact: "ops", AwaitStart: true}, {System: "jira", Connection: "jira", Pact: "ops", AwaitStart: true}},
		previews: []*adminv1.SetupPreview{
			{System: "desk", Read: 3, Shared: 2, Sends: []string{"title"}, Count: &adminv1.RecordCount{Noun: "ticket", Total: 3, Checked: 3, Unmatched: 1}},
			{System: "jira", Read: 1},
		},
	}
	c := webtest.New(t)
	Register(c.Site, &admin.API{SetupServiceClient: f, BindingServiceClient: f, ScanServiceClient: f, MappingServiceClient: f, PactServiceClient: f})
	return c, f
}

func (f *fake) info() *adminv1.PactInfo {
	return &adminv1.PactInfo{Name: "ops", State: adminv1.PactState_PACT_STATE_ACTIVE, Active: &adminv1.PactVersion{Document: f.terms.Encode()}}
}

func (f *fake) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{f.info()}}, nil
}

func (f *fake) GetPact(context.Context, *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	return &adminv1.GetPactResponse{Pact: f.info()}, nil
}

func (f *fake) PreviewInvitation(context.Context, *adminv1.PreviewInvitationRequest) (*adminv1.PreviewInvitationResponse, error) {
	globex := &adminv1.PactAgent{Site: "globex", Agent: "main", Fingerprint: "bbbb"}
	return &adminv1.PreviewInvitationResponse{Self: &adminv1.PactAgent{Site: "acme"}, Invitation: &adminv1.PactInvitation{
		Pact: "ops", Site: "acme", Hash: "h1", Document: f.terms.Encode(), Inviter: &adminv1.PactSignature{Signer: globex}, Agents: []*adminv1.PactAgent{globex},
	}}, nil
}

func (f *fake) AcceptInvitation(_ context.Context, req *adminv1.AcceptInvitationRequest) (*adminv1.AcceptInvitationResponse, error) {
	f.accepted = req
	return &adminv1.AcceptInvitationResponse{}, nil
}

func (f *fake) CheckPactBindings(context.Context, *adminv1.CheckPactBindingsRequest) (*adminv1.CheckPactBindingsResponse, error) {
	return &adminv1.CheckPactBindingsResponse{}, nil
}

func (f *fake) ListMappings(context.Context, *adminv1.ListMappingsRequest) (*adminv1.ListMappingsResponse, error) {
	return &adminv1.ListMappingsResponse{Mappings: f.mappings}, nil
}

func (f *fake) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return f.list, nil
}

func (f *fake) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	address, tickets := []*adminv1.ConnectorSetting{{Key: "url", Label: "Address", Required: true}}, []string{builtin.Ticket}
	auth := []*adminv1.ConnectorAuth{{Method: "basic", Title: "Basic", SecretLabel: "Password"}, {Method: "app", Title: "App", SecretLabel: "Key", SecretIsKey: true}}
	return &adminv1.ListConnectorsResponse{Connectors: append([]*adminv1.ConnectorInfo{
		{Name: "jira", Title: "Jira", Group: "Issue trackers", Pacts: tickets, Settings: address, Auth: auth, Scope: []*adminv1.ConnectorSetting{{Key: "project", Label: "Project", Required: true}}},
		{Name: "zendesk", Title: "Zendesk", Group: "Help desks", HelpDesk: true, Pacts: tickets, Settings: address, Auth: auth},
	}, f.moreConnectors...)}, nil
}

func (f *fake) SaveConnection(_ context.Context, req *adminv1.SaveConnectionRequest) (*adminv1.SaveConnectionResponse, error) {
	for _, c := range f.list.Connections {
		if c.Name == req.Name && req.Secret != "secret of "+c.Name {
			return &adminv1.SaveConnectionResponse{Problems: []*adminv1.Problem{{Path: "name", Message: "taken"}}}, nil
		}
	}
	return f.saveResponse, nil
}

func (f *fake) ListScopes(context.Context, *adminv1.ListScopesRequest) (*adminv1.ListScopesResponse, error) {
	return &adminv1.ListScopesResponse{Scopes: []*adminv1.ScopeChoice{{Value: "OPS", Title: hostile}}}, nil
}

func (f *fake) Apply(_ context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	if req.Change.Remove == adminv1.SyncChange_REMOVE_SYNC {
		f.removed = req.Change.Pact
		return &adminv1.ApplyResponse{}, nil
	}
	if req.Change.Start == nil {
		f.created = req.Change
		return &adminv1.ApplyResponse{Proposal: f.createResponse}, nil
	}
	if f.started = req.Change.Start; req.Change.Revision != "r1" {
		return nil, adminrpc.Invalidf("the file has changed")
	}
	return &adminv1.ApplyResponse{Proposal: &adminv1.Proposal{PactActive: true}}, nil
}

func (*fake) StartScan(context.Context, *adminv1.StartScanRequest) (*adminv1.StartScanResponse, error) {
	return &adminv1.StartScanResponse{}, nil
}

func (f *fake) Propose(context.Context, *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	return &adminv1.ProposeResponse{Proposal: &adminv1.Proposal{Revision: "r1", PactActive: true, Previews: f.previews, Load: f.load}}, nil
}

func (f *fake) CheckSetup(_ context.Context, req *adminv1.CheckSetupRequest) (*adminv1.CheckSetupResponse, error) {
	check := &adminv1.Problem{Subject: "jira", Severity: problem.Warning, Message: hostile, Remedy: "entente doctor"}
	if req.Trial && !req.Outside {
		return &adminv1.CheckSetupResponse{Outside: []string{"globex"}}, nil
	}
	if req.Trial {
		check.Severity = problem.Critical
	}
	return &adminv1.CheckSetupResponse{Checks: []*adminv1.Problem{check}}, nil
}

func (f *fake) StartPlan(context.Context, *adminv1.StartPlanRequest) (*adminv1.StartPlanResponse, error) {
	return &adminv1.StartPlanResponse{Plan: f.plan}, nil
}

func (f *fake) ListScans(context.Context, *adminv1.ListScansRequest) (*adminv1.ListScansResponse, error) {
	return &adminv1.ListScansResponse{Scans: []*adminv1.Scan{f.plan}}, nil
}

func wantLocation(t *testing.T, r *webtest.Result, want string) {
	t.Helper()
	if got := r.Header.Get("Location"); got != want {
		t.Errorf("the next page is %q, want %q: %s", got, want, r.Text)
	}
}

func TestSystems(t *testing.T) {
	c, f := newClient(t)
	c.Get("/setup").Want("Continue where you left off", "Zendesk ⇄ Jira", "Help desks", "a=use:jira", "b=partner").WantNot("a=partner")
	c.Post("/setup").Want("Choose a system.")
	c.Post("/setup", "a", "new:zendesk", "a.url", "https://old.example", "pick", "a=new:jira").Want("Password").WantNot("old.example")
	c.Post("/setup", "a", "new:jira", "a.url", "https://kept.example", "pick", "a.method=app").Want("<textarea", "kept.example")
	wantLocation(t, c.Post("/setup", "a", "new:jira", "b", "use:desk"), "/setup/records?a=jira-2&b=desk")
	wantLocation(t, c.Post("/setup", "a", "use:jira", "b", "partner", "partner", "Globex Ltd"), "/setup/records?a=jira&partner=globex-ltd")
	wantLocation(t, c.Get("/setup?system=jira"), "/syncs/ops/fields?setup=1")

	f.saveResponse.Test = &adminv1.Problem{Severity: problem.Critical, Message: "it is down", Detail: hostile}
	c.Post("/setup", "a", "new:jira", "a.secret", "hunter2", "b", "new:zendesk", "b.method", "app", "b.secret", "hunter2").Want("It is down.").WantNot("hunter2")
	c.Post("/setup/discard", "sync", "ops").Follow().Want("Discarded")
	if f.removed != "ops" {
		t.Errorf("removed %q", f.removed)
	}
}

func TestSubmittingASystemAgainAddsNoConnection(t *testing.T) {
	c, _ := newClient(t)
	wantLocation(t, c.Post("/setup", "a", "new:jira", "a.secret", "secret of jira", "b", "new:zendesk", "b.secret", "secret of desk"), "/setup/records?a=jira&b=desk")
	wantLocation(t, c.Post("/setup", "a", "new:jira", "a.secret", "secret of jira", "b", "new:jira", "b.secret", "secret of jira"), "/setup/records?a=jira&b=jira-2")
}

func TestNoFormIfItCannotBeSaved(t *testing.T) {
	c, f := newClient(t)
	for _, path := range []string{"/setup", "/setup/invitation", "/setup/records?a=jira&b=desk", "/setup/check?sync=ops", "/setup/start?sync=ops"} {
		c.Viewer().Get(path).Want("Only an administrator").WantNot("Continue")
		f.list.ReadOnly = true
		c.Get(path).Want("cannot write").WantNot("Continue")
	}
}

func TestHelpDeskEscalatesByDefault(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/records?a=jira&b=desk"
	c.Get(path).Want(`value="escalate-reversed" checked`, "Escalate from Zendesk to Jira", `<option value="OPS" selected`).WantNot("Escalate from Jira")
	form := []string{"template", "escalate-reversed", "a.project", "OPS"}
	wantLocation(t, c.Post(path, form...), "/syncs/ops/fields?setup=1")
	if sides := f.created.Sides; f.created.Builtin != "ticket" || sides[0].Connection != "desk" || sides[0].Template != "escalate-from" || sides[1].Scope["project"] != "OPS" {
		t.Errorf("sent %v", f.created)
	}
	f.createResponse = &adminv1.Proposal{Problems: []*adminv1.Problem{{Side: 1, Path: "project", Message: "no such project"}}}
	c.Post(path, append(form, "a.by-name", "NOPE")...).Want("No such project.", `value="NOPE"`, `class="fold" open`)
	f.createResponse = &adminv1.Proposal{Preparations: []*adminv1.Preparation{{Connection: "db", Sql: hostile}}}
	c.Post(path, form...).Want("Run them and continue")
	f.createResponse = &adminv1.Proposal{Pact: "ops", Notes: []string{hostile}}
	if c.Post(path, append(form, "prepare", "PREPARE_RUN")...).Want("Know this", "/syncs/ops/fields"); f.created.Prepare != adminv1.SyncChange_PREPARE_RUN {
		t.Errorf("sent %v", f.created)
	}
}

func TestCRMAsTables(t *testing.T) {
	c, f := newClient(t)
	f.list.Connections = append(f.list.Connections,
		&adminv1.ConnectionInfo{Name: "crm", Connector: "hubspot", Title: "HubSpot"}, &adminv1.ConnectionInfo{Name: "db", Connector: "postgres", Title: "PostgreSQL"})
	f.moreConnectors = []*adminv1.ConnectorInfo{
		{
			Name: "hubspot", Title: "HubSpot", Pacts: []string{"contact"}, Scope: []*adminv1.ConnectorSetting{{Key: "pipeline", Label: "Pipeline"}},
			Objects: []string{"contact", "company", "deal"}, DefaultTables: []string{"company", "contact"},
		},
		{Name: "postgres", Title: "PostgreSQL", Database: true, Scope: []*adminv1.ConnectorSetting{{Key: "table", Label: "Table"}}},
	}
	const path = "/setup/records?a=db&b=crm"
	c.Get(path).Want("The objects of HubSpot as tables", `value="deal"`, "Deleting a row deletes its record")
	c.Post(path, "template", "mirror", "objects", "contact", "objects", "deal", "send_deletes", "true")
	if crm := f.created.Sides[0]; f.created.Builtin != "" || crm.Connection != "crm" || crm.Scope["pipeline"] != "contact,deal" || !f.created.GetSendDeletes() {
		t.Errorf("sent %v", f.created)
	}
}

func TestInvitation(t *testing.T) {
	c, f := newClient(t)
	f.mappings = nil
	title, _ := f.terms.Field("title")
	title.Conflict, title.Default, title.Writers = pact.Prefer("globex"), hostile, []crdt.Site{"globex"}
	f.terms.Limits.HistoryDays, f.terms.Deletes, f.terms.Unencrypted = pact.HistoryDaysMax, []crdt.Site{"globex"}, true
	c.Get("/setup/invitation").Want("Invitation from globex", "the edit of globex wins", "for 36525 days", "Deletes by globex", "Encryption is off", `value="h1"`)
	if c.Post("/setup/invitation", "hash", "h0").Want("Choose a system."); f.accepted != nil {
		t.Error("accepted without a system")
	}
	const next = "/setup/records?a=jira&invited=1&sync=ops"
	if wantLocation(t, c.Post("/setup/invitation", "hash", "h0", "a", "use:jira"), next); f.accepted.GetHash() != "h0" {
		t.Errorf("accepted %v, want the hash that was shown", f.accepted)
	}
	c.Get(next).Want(`value="escalate-to" checked`)
	c.Get(next+"&theirs=copy-from").Want(`value="copy-to" checked`, "This matches the choice")
	c.Get(next + "&theirs=track-linked-from").Want(`value="track-linked-to" checked`)
	c.Get(next + "&theirs=track-linked-to").Want(`value="track-linked-from" checked`)
	c.Get(next + "&theirs=unknown").Want(`value="escalate-to" checked`)
	wantLocation(t, c.Post(next, "template", "escalate-to"), "/setup/check?invited=1&sync=ops")
}

func TestCheck(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/check?sync=ops"
	f.previews[0].Samples = []*adminv1.RecordPreview{{Record: hostile, Fields: []*adminv1.FieldPreview{{Field: "title", Sent: hostile}, {Field: "priority", SendProblem: hostile, Held: true}}}}
	c.Get(path).Want("1 problem", "/setup/start?sync=ops").WantNot("entente doctor", "Start syncing", "anyway")
	c.Get(path+"&invited=1").Want("Start syncing", `value="r1"`)
	f.previews[1].Errors = []string{hostile}
	c.Get(path).Want("must be corrected").WantNot("/setup/start")

	f.plan = &adminv1.Scan{Id: "1", System: "jira", State: adminv1.Scan_STATE_RUNNING}
	c.Post("/setup/dry-run?sync=ops", "system", "jira").Follow().Want("Reading the records", "data-live", path)
	f.plan.State, f.plan.Outcome = adminv1.Scan_STATE_DONE, &adminv1.PlanOutcome{
		Incoming: &adminv1.PlanTotals{Creates: 1200}, Warnings: []*adminv1.NotificationWarning{{Site: "globex", Advice: hostile}},
	}
	c.Get("/setup/dry-run?plan=1").Want("Created in jira", "1,200")
	f.plan.State, f.plan.ErrorMessage = adminv1.Scan_STATE_FAILED, hostile
	c.Get("/setup/dry-run?plan=1").Want("did not finish")
}

func TestTrialAsksBeforeItReachesAPartner(t *testing.T) {
	c, _ := newClient(t)
	const path = "/setup/trial?sync=ops"
	c.Get(path).Want("Run the trial").WantNot(`name="outside"`)
	c.Post(path).Want("would reach globex", `name="outside"`)
	c.Post(path, "outside", "true").Want("The trial has failed").WantNot("entente doctor")
	c.Post("/setup/start?sync=ops", "revision", "r1", "trial", "true").Want("would reach globex")
}

func TestStart(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/start?sync=ops"
	c.Get(path).Want("Syncs 2 of the 3 tickets of Zendesk", `value="later" checked`).WantNot("the same records")
	c.Post(path, "revision", "r0", "existing", "copy").Want("The file has changed.", `value="copy" checked`)
	f.previews[1].Shared = 1
	c.Get(path).Want("the same records")
	for answer, want := range map[string][2]bool{"later": {false, false}, "copy": {true, true}, "decide": {true, false}} {
		if wantLocation(t, c.Post(path, "revision", "r1", "existing", answer), "/syncs/ops"); [2]bool{f.started.Existing, f.started.Distinct} != want {
			t.Errorf("%s sent %v", answer, f.started)
		}
	}
	f.previews[0].Untimed = true
	c.Get(path).Want("All existing records", `value="decide" checked`).WantNot("Only from now on")
	f.mappings = f.mappings[:1]
	wantLocation(t, c.Post(path+"&partner=globex", "revision", "r1"), "/syncs/ops/invite?partner=globex")
}

func TestSecondScreenIsSubmittedAgain(t *testing.T) {
	c, f := newClient(t)
	f.terms.Members, f.mappings[1].Scope = []crdt.Site{"acme"}, map[string]string{"project": "OPS"}
	const path = "/setup/records?a=jira&b=desk"
	form := []string{"template", "mirror", "a.project", "OPS"}
	if c.Post(path, form...).Want("You have already begun", "/syncs/ops/fields?setup=1", `name="replace" value="ops"`); f.created != nil {
		t.Fatalf("created a second sync: %v", f.created)
	}
	if c.Post(path, "template", "mirror", "a.project", "DEV", "replace", "ops"); f.created == nil || f.removed != "" {
		t.Errorf("for another project, created %v and removed %q", f.created, f.removed)
	}
	if wantLocation(t, c.Post(path, append(form, "replace", "ops")...), "/syncs/ops/fields?setup=1"); f.removed != "ops" {
		t.Errorf("removed %q", f.removed)
	}
}

func TestNumbersThatAddUpAreChosenBeforeTheSyncIsCreated(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/records?a=jira&b=desk"
	form := []string{"template", "mirror", "a.project", "OPS"}
	f.createResponse = &adminv1.Proposal{PossibleCounters: []string{"accounts.balance", hostile}}
	if c.Post(path, form...).Want("Which numbers add up?", `value="accounts.balance"`, "counters-shown"); !f.created.AskCounters {
		t.Errorf("sent %v", f.created)
	}
	f.createResponse = &adminv1.Proposal{Pact: "ops"}
	wantLocation(t, c.Post(path, append(form, "counters-shown", "true", "counters", "accounts.balance")...), "/syncs/ops/fields?setup=1")
	if f.created.AskCounters || len(f.created.Counters) != 1 {
		t.Errorf("sent %v", f.created)
	}
}

func TestTablesThatDoNotFitNeedAConfirmation(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/start?sync=ops"
	f.load = &adminv1.LoadEstimate{
		Rows: 2_000_000, Duration: durationpb.New(28 * time.Minute), DiskBytes: 9e9, FreeBytes: 5e9,
		Shortages: []*adminv1.Problem{{Message: hostile, Remedy: "Enlarge the disk."}},
	}
	c.Get(path).Want("about 2,000,000 rows takes about 28 minutes, and about 9.0 GB", "Enlarge the disk.", "Start anyway")
	form := []string{"revision", "r1", "existing", "copy"}
	if c.Post(path, form...).Want("do not fit"); f.started != nil {
		t.Error("started without a confirmation")
	}
	if c.Post(path, append(form, "ignore-size", "true")...); f.started == nil {
		t.Error("not started after the confirmation")
	}
}
