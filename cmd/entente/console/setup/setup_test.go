package setup

import (
	"context"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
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
	example  *adminv1.PreviewCopyResponse
	load     *adminv1.LoadEstimate
	// The answers to the next requests.
	saveResponse   *adminv1.SaveConnectionResponse
	createResponse *adminv1.Proposal
	// The last requests.
	created  *adminv1.SyncChange // or edited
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
		example: &adminv1.PreviewCopyResponse{
			Examples: 2, Original: &adminv1.PreviewedRecord{System: "desk", Noun: "ticket", Number: hostile}, Copy: &adminv1.PreviewedRecord{System: "jira"},
		},
	}
	c := webtest.New(t)
	api := &admin.API{SetupServiceClient: f, BindingServiceClient: f, ScanServiceClient: f, MappingServiceClient: f, PactServiceClient: f}
	c.Site = web.NewSite(web.Config{Now: webtest.Now, Names: func(ctx context.Context) *names.Names {
		loaded, _ := names.Load(ctx, api) // the fake does not fail
		return loaded
	}})
	Register(c.Site, api)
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
	if f.saveResponse.Test == nil && !lists.ContainsBy(f.list.Connections, (*adminv1.ConnectionInfo).GetName, req.Name) {
		f.list.Connections = append(f.list.Connections, &adminv1.ConnectionInfo{Name: req.Name, Connector: req.Connector, Title: req.Connector})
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
	proposal := &adminv1.Proposal{Revision: "r1", PactActive: true, Previews: f.previews, Load: f.load, SetupNotes: f.createResponse.Notes}
	proposal.Warnings, proposal.Phrases = f.createResponse.Warnings, f.createResponse.Phrases
	if f.created.GetDraft() {
		proposal.Choices = proto.CloneOf(f.created)
	}
	return &adminv1.ProposeResponse{Proposal: proposal}, nil
}

func (f *fake) CheckSetup(_ context.Context, req *adminv1.CheckSetupRequest) (*adminv1.CheckSetupResponse, error) {
	check := &adminv1.Problem{Subject: "jira", Severity: problem.Warning, Message: hostile, Remedy: "grant it", Command: []string{"doctor"}}
	if req.Trial && !req.Outside {
		return &adminv1.CheckSetupResponse{Outside: []string{"globex"}}, nil
	}
	if req.Trial {
		check.Severity = problem.Critical
	}
	return &adminv1.CheckSetupResponse{Checks: []*adminv1.Problem{check}}, nil
}

func (f *fake) PreviewCopy(context.Context, *adminv1.PreviewCopyRequest) (*adminv1.PreviewCopyResponse, error) {
	if f.example == nil {
		return nil, adminrpc.Invalidf("%s", hostile)
	}
	return f.example, nil
}

// wantPreview fails unless the next page is the preview of the sync ops. It returns that page's parameters.
func wantPreview(t *testing.T, r *webtest.Result) url.Values {
	t.Helper()
	next, err := url.Parse(r.Header.Get("Location"))
	if err != nil || next.Path != "/setup/preview" || next.Query().Get("sync") != "ops" {
		t.Fatalf("the next page is %q, want the preview: %s", next, r.Text)
	}
	return next.Query()
}

func wantLocation(t *testing.T, r *webtest.Result, want string) {
	t.Helper()
	if got := r.Header.Get("Location"); got != want {
		t.Errorf("the next page is %q, want %q: %s", got, want, r.Text)
	}
}

// both is the part of a form in which Zendesk and Jira are connected.
func both(more ...string) []string {
	return append([]string{"a", "use:desk", "b", "use:jira", "b.project", "OPS"}, more...)
}

func TestJobs(t *testing.T) {
	c, f := newClient(t)
	page := c.Get("/setup").Want("Zendesk ⇄ Jira", "Escalate tickets to developers", "Your CRM as SQL tables", "job=switch", "/setup/code")
	if n := strings.Count(page.Body, "job-card"); n != 10 {
		t.Errorf("%d cards, want 10", n)
	}
	c.Get("/setup?a=jira").Want("b=jira&amp;job=escalate", "a=jira&amp;job=trackers")
	wantLocation(t, c.Get("/setup?system=jira"), "/setup/preview?sync=ops")
	c.Post("/setup/discard", "sync", "ops").Follow().Want("Discarded")
	if f.removed != "ops" {
		t.Errorf("removed %q", f.removed)
	}
	for _, j := range jobs() {
		c.Get("/setup/connect?job="+j.Name).Want(j.Heading).WantNot("{a}", "{b}", "Show a preview")
		c.Get("/setup/connect?a=desk&b=jira&job="+j.Name).Want("Show a preview").WantNot("{a}", "{b}")
	}
}

func TestSystemsAreConnectedOneAtATime(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/connect?job=escalate"
	c.Get(path).Want("from your help desk to your tracker", "a=use:desk", "a=new:zendesk", "b=partner").WantNot("a=partner")
	c.Post(path, "a", "new:zendesk", "a.url", "https://old.example", "pick", "a=new:jira").Want("Password", "Other ways to sign in").WantNot("old.example")
	c.Post(path, "a", "new:jira", "a.url", "https://kept.example", "pick", "a.method=app").Want("<textarea", "kept.example")
	c.Post(path, "a", "new:zendesk", "b", "new:jira", "b.url", "https://half.example", "connect", "a").Want(`value="use:zendesk"`, "Connect Jira").WantNot("Show a preview")
	f.saveResponse.Project = "OPS"
	if c.Post(path, "a", "use:desk", "b", "new:jira", "b.url", "https://jira.example").Want(`value="use:jira-2"`, `<option value="OPS" selected`, "Show a preview"); f.created != nil {
		t.Errorf("created the sync before the user has seen its choices: %v", f.created)
	}

	f.saveResponse.Test = &adminv1.Problem{Severity: problem.Critical, Message: "it is down", Detail: hostile}
	c.Post(path, "a", "new:jira", "a.secret", "hunter2", "b", "new:zendesk", "b.method", "app", "b.secret", "hunter2", "connect", "a").Want("It is down.").WantNot("hunter2")
}

func TestSubmittingASystemAgainAddsNoConnection(t *testing.T) {
	c, _ := newClient(t)
	const path = "/setup/connect?job=trackers"
	c.Post(path, "a", "new:jira", "a.secret", "secret of jira", "connect", "a").Want(`value="use:jira"`)
	c.Post(path, "a", "use:jira", "b", "new:jira", "b.secret", "secret of jira", "connect", "b").Want(`value="use:jira-2"`)
}

func TestNoFormIfItCannotBeSaved(t *testing.T) {
	c, f := newClient(t)
	for _, path := range []string{"/setup", "/setup/invitation", "/setup/connect?a=jira&b=desk", "/setup/preview?sync=ops"} {
		f.list.ReadOnly = false
		c.Viewer().Get(path).Want("Only an administrator").WantNot("<form method=\"post\" action=\"/setup")
		f.list.ReadOnly = true
		c.Get(path).Want("cannot write").WantNot("<form method=\"post\" action=\"/setup")
	}
	if c.Viewer().Post("/setup/preview?sync=ops", "direction", "send"); f.created != nil {
		t.Errorf("a viewer has sent %v", f.created)
	}
}

func TestJobPicksTheTemplate(t *testing.T) {
	for _, c := range []struct{ job, template, first, second string }{
		{"escalate", "", "desk escalate-from", "jira escalate-to"},
		{"trackers", "", "desk mirror", "jira mirror"},
		{"trackers", "copy-reversed", "jira copy-from", "desk copy-to"},
		{"track", "", "desk track-from", "jira track-to"},
		{"other", "", "desk escalate-from", "jira escalate-to"},
	} {
		client, f := newClient(t)
		wantPreview(t, client.Post("/setup/connect?job="+c.job, both("template", c.template)...))
		got := lists.Map(f.created.Sides, func(s *adminv1.SetupSide) string { return s.Connection + " " + s.Template })
		if f.created.Builtin != "ticket" || got[0] != c.first || got[1] != c.second {
			t.Errorf("%s sent %v", c.job, f.created)
		}
	}
}

func TestHelpDeskEscalatesByDefault(t *testing.T) {
	c, _ := newClient(t)
	c.Get("/setup/connect?a=jira&b=desk").Want(`value="escalate-reversed" checked`, "Escalate from Zendesk to Jira").WantNot("Escalate from Jira")
}

func TestAgentsAnswersAreShownInPlace(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/connect?job=escalate"
	c.Post(path, both("template", "mirror")...).Want("Choose how the systems work together.")
	f.createResponse = &adminv1.Proposal{Problems: []*adminv1.Problem{{Side: 1, Path: "project", Message: "no such project"}}}
	c.Post(path, both("b.by-name", "NOPE")...).Want("No such project.", `value="NOPE"`, `class="fold" open`)
	f.createResponse = &adminv1.Proposal{Preparations: []*adminv1.Preparation{{Connection: "db", Sql: hostile}}}
	c.Post(path, both()...).Want("Run them and continue")
	c.Post(path, both("back", "true")...).WantNot("Run them and continue")
	f.createResponse = &adminv1.Proposal{Pact: "ops", Notes: []string{"desk: the table logs is left out", hostile}}
	f.createResponse.Phrases = map[string]*adminv1.Phrase{f.createResponse.Notes[0]: phrase.Format("%s: the table logs is left out", phrase.Connection("desk"))}
	page := c.Post(path, both("prepare", "PREPARE_RUN")...)
	if page.Follow().Want("Zendesk: the table logs is left out."); f.created.Prepare != adminv1.SyncChange_PREPARE_RUN {
		t.Errorf("sent %v", f.created)
	}
	page.Follow().Want(`href="/setup/connect?setup=ops"`)
	c.Get("/setup/connect?setup=ops").Want("from Zendesk to Jira", `<option value="OPS" selected`)
}

func TestPartner(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/connect?job=partner"
	c.Get(path+"&a=jira").Want(`value="escalate-from" checked`, "We are their provider", "Other ways to work together")
	c.Post(path, "a", "use:jira").Want("This field is required.")
	next := wantPreview(t, c.Post(path, "a", "use:jira", "partner", "Globex Ltd", "template", "copy-to"))
	if next.Get("partner") != "globex-ltd" || f.created.Partner != "globex-ltd" || len(f.created.Sides) != 1 || f.created.Sides[0].Template != "copy-to" {
		t.Errorf("sent %v, and went on with %v", f.created, next)
	}
}

func TestPartnerThatRunsNothing(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/connect?job=account"
	c.Get("/setup/connect?job=partner&a=desk").Want("a=desk&amp;job=account")
	c.Post(path, both()...).Want("Who owns Jira?", "This field is required.")
	wantPreview(t, c.Post(path, both("owner", "Umbrella")...))
	if own, other := f.created.Sides[0], f.created.Sides[1]; own.Template != "provider" || own.Owner != "" || other.Owner != "Umbrella" {
		t.Errorf("sent %v", f.created)
	}
}

func TestEscalationAsksWhoseTheSystemIs(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/connect?job=escalate"
	f.createResponse = &adminv1.Proposal{Problems: []*adminv1.Problem{{Side: 1, Path: "owner", Message: "whose is it?"}}}
	c.Post(path, both()...).Want("Who owns Jira?", `name="owned" value="jira"`)
	f.createResponse = &adminv1.Proposal{Pact: "ops"}
	if wantPreview(t, c.Post(path, both("owned", "jira", "owner", "own")...)); f.created.Sides[1].Owner != "own" {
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
	c.Get("/setup/connect?job=tables&a=crm&b=db").Want(`value="company" checked`, `value="deal">`, "Deleting a row deletes its record")
	c.Post("/setup/connect?job=other", "a", "use:db", "b", "use:crm", "kind", "tables", "objects", "contact", "objects", "deal", "send_deletes", "true")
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
	c.Get("/setup/invitation").Want("Invitation from globex", "the edit of globex wins", "for 36,525 days", "Deletes by globex", "Encryption is off", `value="h1"`)
	if wantLocation(t, c.Post("/setup/invitation", "hash", "h0"), "/setup/connect?sync=ops"); f.accepted.GetHash() != "h0" {
		t.Errorf("accepted %v, want the hash that was shown", f.accepted)
	}
	const next = "/setup/connect?sync=ops&a=jira"
	c.Get(next).Want(`value="escalate-to" checked`)
	for theirs, ours := range map[string]string{
		"copy-from": "copy-to", "track-linked-from": "track-linked-to", "track-linked-to": "track-linked-from", "unknown": "escalate-to",
	} {
		c.Get(next + "&theirs=" + theirs).Want(`value="` + ours + `" checked`)
	}
	if wantPreview(t, c.Post(next, "a", "use:jira")); f.created.Pact != "ops" || f.created.Builtin != "" || f.created.Sides[0].Template != "escalate-to" {
		t.Errorf("sent %v", f.created)
	}
}

func TestPreview(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/preview?sync=ops"
	formatted := &adminv1.PreviewValue{
		Label: "Description", Form: adminv1.PreviewValue_FORM_MARKDOWN,
		Text: "# Steps\n\n**Billing** [fails](https://evil.example) ![shot](https://evil.example/a.png) <https://evil.example/b>\n\na|b\n-|-\n1|2\n\n" + hostile,
	}
	f.example.Copy.Type, f.example.Copy.TypeField = "Bug", "issuetype"
	f.example.Copy.Types = []*adminv1.ValueChoice{{Value: "Bug", Label: "Bug"}, {Value: "Task", Label: hostile}}
	f.example.Rows = []*adminv1.PreviewRow{
		{Field: "description", Original: formatted, Copy: formatted, Direction: "send", Directions: []string{"send", "both"}},
		{
			Field: "priority", Direction: "both", Directions: []string{"both"}, Removable: true,
			Original: &adminv1.PreviewValue{Label: hostile, Choices: []string{"Urgent"}}, Copy: &adminv1.PreviewValue{Choices: []string{"Highest", hostile}},
		},
		{
			Kind: adminv1.PreviewRow_KIND_COMMENT, Stays: adminv1.PreviewRow_STAYS_INTERNAL,
			Original: &adminv1.PreviewValue{Author: "Elif Patel", Internal: true, Text: hostile},
		},
	}
	page := c.Get(path).Want("your tickets will look in Jira", "<strong>Billing</strong>", "Highest", "Internal note by Elif Patel", "stay in Zendesk", "Example 1 of 2", "example=2")
	page.WantNot(`="https://evil.example`, `value="receive"`, "entente doctor")
	if n := strings.Count(page.Body, `value="none"`); n != 1 {
		t.Errorf("offers to remove %d fields, want 1", n)
	}
	c.Get(path + "&example=2").WantNot("example=3")

	c.Post(path, "system", "desk", "field", "description", "direction", "both").Want("Start syncing")
	if e := f.created.Fields[0]; f.started != nil || e.Kind != adminv1.FieldEdit_KIND_DIRECTION || e.Direction != "both" || e.Choices[0].System != "desk" {
		t.Errorf("sent %v and %v", f.created, f.started)
	}
	if c.Post(path, "system", "desk", "field", "priority", "direction", "none"); f.created.Fields[0].Kind != adminv1.FieldEdit_KIND_REMOVE {
		t.Errorf("sent %v", f.created)
	}
	if c.Post(path, "system", "jira", "field", "issuetype", "type", "Task"); f.created.Bindings[0].Edits[0].Value != "Task" {
		t.Errorf("sent %v", f.created)
	}

	f.example.Copy = &adminv1.PreviewedRecord{}
	c.Get(path+"&partner=globex").Want("exactly what globex will get", "Sent to globex")
	f.example = nil
	c.Get(path).Want("could not read a record", "Technical details", "Start syncing")
	f.previews[1].Errors = []string{hostile}
	c.Get(path).Want("do not fit Jira").WantNot("Start syncing")
}

func TestTrialAsksBeforeItReachesAPartner(t *testing.T) {
	c, _ := newClient(t)
	const path = "/setup/trial?sync=ops"
	c.Get(path).Want("Run the trial").WantNot(`name="outside"`)
	c.Post(path).Want("would reach globex", `name="outside"`)
	c.Post(path, "outside", "true").Want("The trial has failed").WantNot("entente doctor")
}

func TestStart(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/preview?sync=ops"
	c.Get(path).Want("Syncs 2 of the 3 tickets of Zendesk", `value="later" checked`) // the job is not known
	for _, job := range [][2]string{{"switch", "match"}, {"escalate", "copy"}} {
		c.Post("/setup/connect?job="+job[0], both()...)
		c.Get(path).Want(`value="` + job[1] + `" checked`)
	}
	f.previews[1].Read, f.previews[1].ReadError = 0, hostile
	c.Get(path).Want("could not read Jira", `value="match"`)
	f.previews[1].Read, f.previews[1].ReadError = 1, ""
	c.Post(path, "revision", "r0", "existing", "later").Want("The file has changed.", `value="later" checked`)
	f.previews[1].Shared = 1 // copying could now duplicate records
	c.Get(path).Want(`value="later" checked`)
	for answer, want := range map[string]bool{"later": false, "copy": true} {
		if wantLocation(t, c.Post(path, "revision", "r1", "existing", answer), "/syncs/ops"); f.started.Existing != want || f.started.Distinct != want {
			t.Errorf("%s sent %v", answer, f.started)
		}
	}
	f.started = nil
	if wantLocation(t, c.Post(path, "revision", "r1", "existing", "match"), "/setup/match?sync=ops"); f.started != nil {
		t.Errorf("started before the records were matched: %v", f.started)
	}
	f.previews[0].Untimed = true
	c.Get(path).Want(`value="match" checked`).WantNot(`value="later"`)
	f.mappings, f.previews[0].Untimed = f.mappings[:1], false
	c.Get(path+"&partner=globex").Want(`value="later" checked`, "Start and invite globex")
	wantLocation(t, c.Post(path+"&partner=globex", "revision", "r1"), "/syncs/ops/invite?partner=globex")
}

func TestSecondStepIsSubmittedAgain(t *testing.T) {
	c, f := newClient(t)
	f.terms.Members, f.mappings[1].Scope = []crdt.Site{"acme"}, map[string]string{"project": "OPS"}
	const path = "/setup/connect?job=trackers"
	if c.Post(path, both()...).Want("You have already begun", "/setup/preview?", `name="replace" value="ops"`); f.created != nil {
		t.Fatalf("created a second sync: %v", f.created)
	}
	if c.Post(path, both("b.by-name", "DEV", "replace", "ops")...); f.created == nil || f.removed != "" {
		t.Errorf("for another project, created %v and removed %q", f.created, f.removed)
	}
	if wantPreview(t, c.Post(path, both("replace", "ops")...)); f.removed != "ops" {
		t.Errorf("removed %q", f.removed)
	}
}

func TestNumbersThatAddUpAreChosenBeforeTheSyncIsCreated(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/connect?job=databases"
	f.createResponse = &adminv1.Proposal{PossibleCounters: []string{"accounts.balance", hostile}}
	if c.Post(path, both()...).Want("Which numbers add up?", `value="accounts.balance"`, "counters-shown"); !f.created.AskCounters {
		t.Errorf("sent %v", f.created)
	}
	f.createResponse = &adminv1.Proposal{Pact: "ops"}
	wantPreview(t, c.Post(path, both("counters-shown", "true", "counters", "accounts.balance")...))
	if f.created.AskCounters || len(f.created.Counters) != 1 {
		t.Errorf("sent %v", f.created)
	}
}

func TestTablesThatDoNotFitNeedAConfirmation(t *testing.T) {
	c, f := newClient(t)
	const path = "/setup/preview?sync=ops"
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

func TestWarningsAndChecksHaveNamesAndAdvice(t *testing.T) {
	c, f := newClient(t)
	warning := phrase.Format("Before you share the files of %s: anybody can add files to jira.", phrase.System("desk"))
	f.createResponse.Warnings, f.createResponse.Phrases = []string{phrase.Text(warning)}, map[string]*adminv1.Phrase{phrase.Text(warning): warning}
	c.Get("/setup/preview?sync=ops").Want("Before you share the files of Zendesk: anybody can add files to jira.", "Grant it.").WantNot("doctor")
}
