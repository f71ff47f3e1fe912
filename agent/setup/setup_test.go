package setup

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/connectors/external"
	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/problem"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// fixture is a service with real files, and stands for the agent that loads them. Every built-in pact
// is offered in an invitation.
type fixture struct {
	adminv1.UnimplementedPactServiceHandler
	*Service
	t      *testing.T
	loaded [][]agent.System // at each reload
	reject bool
	amend  func(*pact.Pact) // nil, or changes the terms
	// created has the pacts that the service has created, and left the names of those that it has left.
	created   map[crdt.Pact]*pact.Pact
	left      []string
	proposals []*adminv1.PactVersion
}

func newFixture(t *testing.T) *fixture {
	dir, self, log := t.TempDir(), identity.Agent{Site: "acme", Name: "main"}, slog.New(slog.DiscardHandler)
	data, file := filepath.Join(dir, "data"), filepath.Join(dir, "agent.yaml")
	must(credentials.Issue(data, must(authority.New("test", time.Now)), self, credentials.NewRecovery()))
	template := config.AgentTemplate{Agent: self, Dir: "data", Addresses: []string{"hub.example:7443"}}
	must(0, os.WriteFile(file, template.Text(), 0o600))
	f, specs := &fixture{t: t, created: map[crdt.Pact]*pact.Pact{}}, map[string]connectors.Spec{}
	for _, spec := range []connectors.Spec{jira.Spec(), csv.Spec(), external.Spec(), shopify.Spec()} {
		specs[spec.Name] = spec
	}
	f.Service = New(Config{
		File: file, Runtime: config.Runtime{Specs: specs, Log: log}, Pacts: f, Commit: f.commitFiles, Audit: audit.New(data, log, time.Now), Now: time.Now,
		FormerPairs: func(context.Context, string, []connectors.Key) (map[crdt.RecordID]bool, map[connectors.Key]shadow.Former, error) {
			return nil, nil, nil
		},
		FindLinked:    func(context.Context, []string, []connectors.Key) (map[connectors.Key]bool, error) { return nil, nil },
		Agent:         &admin.API{AgentServiceClient: idleAgent{}},
		CountReceived: func(context.Context, crdt.Pact) (int, error) { return 0, nil },
		WasUsed: func(_ context.Context, system string) (bool, error) {
			return slices.ContainsFunc(slices.Concat(f.loaded...), func(s agent.System) bool { return s.Name == system }), nil
		},
	})
	return f
}

// idleAgent has no active pact.
type idleAgent struct{ adminv1.AgentServiceClient }

func (idleAgent) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: &adminv1.AgentStatus{Site: "acme"}}, nil
}

func (f *fixture) IsOver(name crdt.Pact) bool { return slices.Contains(f.left, string(name)) }

func (f *fixture) Terms(name crdt.Pact) (*pact.Pact, []*adminv1.PactAgent) {
	_, p, err := builtin.Pact(string(name), name, "acme", "globex")
	if err != nil {
		return f.created[name], nil
	}
	if f.amend != nil {
		f.amend(p)
	}
	return p, nil
}

func (f *fixture) GetPact(_ context.Context, req *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	if p, _ := f.Terms(crdt.Pact(req.Pact)); p == nil {
		return nil, adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "no such pact")
	}
	info := &adminv1.PactInfo{State: adminv1.PactState_PACT_STATE_INVITED}
	if p := f.created[crdt.Pact(req.Pact)]; p != nil {
		info.Active, info.Proposals = versionOf(p), f.proposals
	}
	return &adminv1.GetPactResponse{Pact: info, Self: &adminv1.PactAgent{Site: "acme"}}, nil
}

// SetDrafts ignores the drafts. They need a running agent, and are tested with one.
func (*fixture) SetDrafts([]*pact.Pact) {}

func (f *fixture) CreatePact(_ context.Context, req *adminv1.CreatePactRequest) (*adminv1.CreatePactResponse, error) {
	p, err := pact.Decode(req.Document)
	if err == nil {
		f.created[p.Name] = p
	}
	return nil, err
}

func (f *fixture) ErasePact(context.Context, *adminv1.ErasePactRequest) (*adminv1.ErasePactResponse, error) {
	return &adminv1.ErasePactResponse{}, nil
}

func (f *fixture) LeavePact(_ context.Context, req *adminv1.LeavePactRequest) (*adminv1.LeavePactResponse, error) {
	f.left = append(f.left, req.Pact)
	return &adminv1.LeavePactResponse{}, nil
}

func (f *fixture) commitFiles(_ context.Context, c *bindingfile.Change, sign func() error) error {
	if f.reject {
		return errors.New("rejected")
	}
	if err := f.changes().Save(c); err != nil {
		return err
	}
	if c.Terms != nil {
		must(0, sign())
	}
	f.load()
	return nil
}

func (f *fixture) changes() bindingfile.Log {
	return bindingfile.Log{AgentFile: f.config.File, Dir: f.path("data")}
}

func (f *fixture) load() {
	must(f.changes().WriteDue(slices.Collect(maps.Values(f.created))))
	f.loaded = append(f.loaded, must(config.CheckAgent(f.config.File, []byte(f.text()), f.runtime())).Config.Systems)
}

func (f *fixture) apply(ctx context.Context, change *adminv1.SyncChange) (*adminv1.Proposal, error) {
	resp, err := f.Apply(ctx, &adminv1.ApplyRequest{Change: change})
	return resp.GetProposal(), err
}

func (f *fixture) propose(ctx context.Context, change *adminv1.SyncChange) (*adminv1.Proposal, error) {
	resp, err := f.Propose(ctx, &adminv1.ProposeRequest{Change: change})
	return resp.GetProposal(), err
}

func (f *fixture) text() string { return string(must(os.ReadFile(f.config.File))) }

func (f *fixture) secrets() []string { return must(filepath.Glob(f.path("secrets/*"))) }

func (f *fixture) list() *adminv1.ListConnectionsResponse {
	return must(f.ListConnections(f.t.Context(), nil))
}

func (f *fixture) save(req *adminv1.SaveConnectionRequest) (*adminv1.SaveConnectionResponse, error) {
	req.Revision = f.list().Revision
	return f.SaveConnection(f.t.Context(), req)
}

// simulate returns a simulator, and the request that connects to it.
func (f *fixture) simulate(d simkit.Definition) (*simkit.Server, *adminv1.SaveConnectionRequest) {
	sim := simkit.New(d, simkit.Config{Quota: -1})
	server := httptest.NewServer(sim)
	f.t.Cleanup(sim.Close)
	f.t.Cleanup(server.Close)
	settings := map[string]string{"url": server.URL, keyMethod: string(d.SyncAuth.Method)}
	if d.SyncAuth.Username != "" {
		settings["auth.username"] = d.SyncAuth.Username
	}
	if d.SyncAuth.ClientID != "" {
		settings["auth.client_id"] = d.SyncAuth.ClientID
	}
	for key, value := range d.Options {
		settings["options."+key] = value
	}
	return sim, &adminv1.SaveConnectionRequest{Name: d.Connector, Connector: d.Connector, Settings: settings, Secret: d.SyncAuth.Secret.Reveal()}
}

func (f *fixture) connect(d simkit.Definition) *simkit.Server {
	f.t.Helper()
	sim, req := f.simulate(d)
	if resp := must(f.save(req)); resp.Test.GetSeverity() != problem.Passed {
		f.t.Fatal(resp)
	}
	return sim
}

func wantCode(t *testing.T, code string) func(any, error) {
	return func(resp any, err error) {
		t.Helper()
		if adminrpc.CodeOf(err) != code {
			t.Errorf("got %v, %v; want %s", resp, err, code)
		}
	}
}

func wantProblem(t *testing.T, got []*adminv1.Problem, key, text string) {
	t.Helper()
	if len(got) != 1 || got[0].Path != key || !strings.Contains(got[0].Message, text) {
		t.Errorf("got the problems %v, want %s: %s", got, key, text)
	}
}

func TestConnectionLifeCycle(t *testing.T) {
	f := newFixture(t)
	before := f.text()
	_, req := f.simulate(jirasim.Cloud())
	secret := req.Secret
	req.Secret = "wrong"
	if resp := must(f.save(req)); resp.Test.GetSeverity() != problem.Critical || f.text() != before || len(f.secrets()) > 0 {
		t.Fatalf("a failed test left %v behind: %v", f.secrets(), resp)
	}
	req.SkipTest = true
	must(f.save(req))
	req.Secret = "another"
	wantProblem(t, must(f.save(req)).Problems, "name", "another system")
	if resp := must(f.TestConnection(t.Context(), &adminv1.TestConnectionRequest{Name: "jira"})); !strings.Contains(resp.Test.Message, "does not accept the credentials") {
		t.Errorf("test with a wrong secret: %v", resp)
	}

	if resp := must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Secret: secret})); resp.Test.GetSeverity() != problem.Passed {
		t.Fatal(resp)
	}
	if files := f.secrets(); len(files) != 1 || runtime.GOOS != "windows" && must(os.Stat(files[0])).Mode().Perm() != 0o600 {
		t.Errorf("want one private secret file, got %v", files)
	}
	events := must(f.config.Audit.ListAuditEvents(t.Context(), &adminv1.ListAuditEventsRequest{}))
	if len(events.Events) != 5 || strings.Contains(f.text()+f.list().String()+events.String(), secret) {
		t.Errorf("the secret is visible, or the audit log is wrong: %v", events)
	}

	wantCode(t, adminrpc.CodeStale)(f.RemoveConnection(t.Context(), &adminv1.RemoveConnectionRequest{Name: "jira", Revision: revisionOf([]byte(before))}))
	must(f.RemoveConnection(t.Context(), &adminv1.RemoveConnectionRequest{Name: "jira", Revision: f.list().Revision}))
	if f.text() != before || len(f.secrets()) > 0 {
		t.Errorf("after the removal, the secrets are %v and the file is\n%s", f.secrets(), f.text())
	}
}

func TestFileIsKeptIfTheChangeCannotBeMade(t *testing.T) {
	f := newFixture(t)
	before := f.text()
	_, req := f.simulate(jirasim.Cloud())
	req.Revision = "stale"
	wantCode(t, adminrpc.CodeStale)(f.SaveConnection(t.Context(), req))
	f.reject = true
	wantCode(t, codeInvalid)(f.save(req))
	must(0, os.Chmod(f.config.File, 0o400))
	wantCode(t, codeReadOnly)(f.save(req))
	if f.text() != before || len(f.secrets()) > 0 || !f.list().ReadOnly {
		t.Errorf("got the secrets %v and\n%s", f.secrets(), f.text())
	}
}

func TestStoredSecretStaysWithItsAddress(t *testing.T) {
	f := newFixture(t)
	f.connect(jirasim.Cloud())
	thief := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the other server was called") }))
	defer thief.Close()
	for _, settings := range []map[string]string{
		{"url": thief.URL},
		{"options.gateway_url": thief.URL, "options.cloud_id": "x"},
		{keyMethod: "oauth2_client_credentials", "auth.client_id": "x", "auth.token_url": thief.URL},
	} {
		wantProblem(t, must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Settings: settings, Secret: " "})).Problems, keySecret, "enter it again")
	}
	unchanged := maps.Clone(f.list().Connections[0].Settings)
	unchanged["options.search_lag"] = "1m"
	if resp := must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Settings: unchanged})); resp.Test.GetSeverity() != problem.Passed {
		t.Errorf("a change of another setting: %v", resp)
	}
	t.Setenv("ENTENTE_CONNECTIONS_JIRA_AUTH_SECRET_FILE", f.secrets()[0])
	wantCode(t, codeFileOnly)(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Settings: map[string]string{"url": thief.URL}, Secret: "x"}))
}

func TestRequestsCannotReachTheHost(t *testing.T) {
	f := newFixture(t)
	add := func(name, connector, key, value string) (*adminv1.SaveConnectionResponse, error) {
		settings := map[string]string{"url": "sftp://files.example/in"}
		settings[key] = value
		return f.save(&adminv1.SaveConnectionRequest{Name: name, Connector: connector, Settings: settings, Secret: "x"})
	}
	wantCode(t, codeFileOnly)(add("x", "external", "options.command", "sh"))
	for _, key := range []string{"auth.secret_file", "ca", "client_key", "proxy", "webhook.secret_file", "connector"} {
		wantCode(t, codeFileOnly)(add("x", "csv", key, "/etc/passwd"))
	}
	wantProblem(t, must(add("../x", "csv", "url", "sftp://files.example/in")).Problems, "name", "letters")
	for _, value := range []string{"${HOME}", "env:HOME", "file:/etc/passwd"} {
		wantProblem(t, must(add("x", "csv", "options.host_keys", value)).Problems, "options.host_keys", "Entente's configuration")
	}
	must(0, os.Mkdir(f.path(filesDir), 0o700))
	inside := "file://" + f.filesURLPath()
	outside := []string{"file:///etc", "FILE:///etc", inside + "/../data", inside + "/%2e%2e/data", inside + "x"}
	if os.Symlink(f.path("data"), f.path(filesDir+"/link")) == nil { // Windows needs a privilege
		outside = append(outside, inside+"/link")
	}
	for _, address := range outside {
		wantProblem(t, must(add("x", "csv", "url", address)).Problems, "url", "agent.yaml")
	}
	if resp := must(add("x", "csv", "url", inside)); resp.Test.GetSeverity() != problem.Passed {
		t.Errorf("the directory for files: %v", resp)
	}
	side := &adminv1.SetupSide{Connection: "x", Scope: map[string]string{"file": "../agent.yaml"}}
	create := &adminv1.SyncChange{Pact: "ticket", Sides: []*adminv1.SetupSide{side}}
	wantProblem(t, must(f.apply(t.Context(), create)).Problems, "file", "without a directory")
	side.System = "../agent"
	wantProblem(t, must(f.apply(t.Context(), create)).Problems, "system", "letters")
}

func TestCommonSettings(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	for key, want := range map[string][2]string{
		"pol": {"5s", `did you mean "poll"`}, "poll": {"soon", "enter a duration"}, "concurrency": {"1000", "want 1 to 64"},
		"auth.client_id": {"x", "method basic has no such setting"},
	} {
		req.Settings[key] = want[0]
		wantProblem(t, must(f.save(req)).Problems, key, want[1])
		delete(req.Settings, key)
	}
	given := map[string]string{
		"poll": "5s", "idle_poll": "2m", "rate": "2.5", "concurrency": "4", "timeout": "1m", "sweep": "12h",
		"backfill_before": "2026-01-31", "ambiguous_wait": "1m", "schedule": "0 2 * * *", "time_zone": "Europe/Berlin",
	}
	maps.Copy(req.Settings, given)
	if resp := must(f.save(req)); resp.Test.GetSeverity() != problem.Passed {
		t.Fatal(resp)
	}
	for key, want := range given {
		if got := f.list().Connections[0].Settings[key]; got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}

func TestUserNameSelectsBasicMethod(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	delete(req.Settings, keyMethod)
	must(f.save(req))
	withoutMethod := regexp.MustCompile(`method: "?basic"?,?`).ReplaceAllString(f.text(), "")
	if withoutMethod == f.text() {
		t.Fatalf("the method is not basic:\n%s", f.text())
	}
	must(0, os.WriteFile(f.config.File, []byte(withoutMethod), 0o600))
	resp := must(f.TestConnection(t.Context(), &adminv1.TestConnectionRequest{Name: "jira"}))
	if method := f.list().Connections[0].Settings[keyMethod]; method != "basic" || resp.Test.GetSeverity() != problem.Passed {
		t.Errorf("a file without a method has the method %s, and its test is %v", method, resp)
	}
}

func TestValuesCannotAddKeys(t *testing.T) {
	f := newFixture(t)
	must(0, os.WriteFile(f.config.File, []byte(strings.ReplaceAll(f.text(), "\n", "\r\n")), 0o600))
	_, req := f.simulate(jirasim.Cloud())
	req.SkipTest = true
	must(f.save(req))
	for _, name := range []string{"a, secret_file: /etc/passwd", "a} # b", "a\u2028  ca: b", `"a\n"`, "*a", "123", "~"} {
		must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Settings: map[string]string{"auth.username": name}, SkipTest: true}))
		if got := f.list().Connections[0].Settings["auth.username"]; got != name {
			t.Errorf("the user name %q became %q", name, got)
		}
	}
}

func TestLogin(t *testing.T) {
	f := newFixture(t)
	var exchanges atomic.Int32
	vendor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.PostFormValue("code") != "granted" || r.PostFormValue("code_verifier") == "" {
			t.Errorf("unexpected request %s %v", r.URL, r.PostForm)
		}
		exchanges.Add(1)
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"access_token": "a", "refresh_token": "r", "token_type": "Bearer"}`)
	}))
	defer vendor.Close()
	resp := must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Connector: "jira", Settings: map[string]string{
		"url": vendor.URL, keyMethod: "oauth2_authorization_code", "auth.client_id": "app", "auth.token_url": vendor.URL + "/token", "options.cloud_id": "x",
	}}))
	if resp.Test.GetSeverity() != problem.Skipped {
		t.Fatal(resp)
	}
	ana := adminrpc.WithCaller(t.Context(), adminrpc.Caller{Name: "ana"})
	begin := func() *adminv1.FinishConnectionLoginRequest {
		resp := must(f.BeginConnectionLogin(ana, &adminv1.BeginConnectionLoginRequest{Name: "jira", RedirectUrl: "https://console.example/back"}))
		return &adminv1.FinishConnectionLoginRequest{Query: "code=granted&state=" + must(url.Parse(resp.Url)).Query().Get("state")}
	}
	finish := begin()
	wantCode(t, codeLogin)(f.FinishConnectionLogin(ana, &adminv1.FinishConnectionLoginRequest{Query: "code=granted&state=forged"}))
	wantCode(t, codeLogin)(f.FinishConnectionLogin(adminrpc.WithCaller(t.Context(), adminrpc.Caller{Name: "eve"}), finish))
	must(f.FinishConnectionLogin(ana, finish))
	wantCode(t, codeLogin)(f.FinishConnectionLogin(ana, finish))
	if !f.list().Connections[0].HasLogin {
		t.Fatal("the login was not stored")
	}

	finish = begin()
	must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Settings: map[string]string{"auth.token_url": vendor.URL + "/other"}}))
	wantCode(t, codeLogin)(f.FinishConnectionLogin(ana, finish))
	if f.list().Connections[0].HasLogin || exchanges.Load() != 1 {
		t.Errorf("the login has survived a change of the token URL; %d token requests", exchanges.Load())
	}
}

func TestListScopes(t *testing.T) {
	for _, d := range []simkit.Definition{jirasim.Cloud(), jirasim.DataCenter()} {
		f := newFixture(t)
		f.connect(d)
		scopes := must(f.ListScopes(t.Context(), &adminv1.ListScopesRequest{Connection: "jira"})).Scopes
		if !slices.ContainsFunc(scopes, func(s *adminv1.ScopeChoice) bool { return s.Value == jirasim.Project }) {
			t.Errorf("%s: got %v", d.Name, scopes)
		}
	}
}

func TestSetupWaitsUntilItIsStarted(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	f.connect(jirasim.Cloud()).Use(func(tracker simkit.Tracker) {
		must(tracker.Create(map[string]string{"title": "Printer jams"}))
		must(tracker.Create(map[string]string{"title": "Scanner hums"}))
	})
	create := func(project string) *adminv1.Proposal {
		return f.create("jira", map[string]string{"project": project})
	}
	wantProblem(t, create("").Problems, "project", "name the project; Jira has ")
	wantProblem(t, create("NOPE").Problems, "project", `Jira has no project "NOPE" that its account can use; it has `)
	create(jirasim.Project)
	wantProblem(t, create(jirasim.Project).Problems, "", "has the same records")
	must(f.apply(ctx, &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_WAITING, Pact: "ticket"}))
	create(jirasim.Project)
	if got := f.waiting(); !slices.Equal(got, []string{"jira-2"}) {
		t.Fatalf("got the setups %v, want one with a name that has not been used", got)
	}
	for _, s := range slices.Concat(f.loaded...) {
		if !s.AwaitStart {
			t.Errorf("system %s was loaded without await_start", s.Name)
		}
	}
	wantCode(t, codeInUse)(f.RemoveConnection(ctx, &adminv1.RemoveConnectionRequest{Name: "jira", Revision: f.list().Revision}))

	preview := must(f.propose(ctx, &adminv1.SyncChange{Sample: true, Pact: "ticket"}))
	if p := preview.Previews[0]; p.Shared != 2 || len(p.Errors) > 0 || len(p.Samples) > 0 || !slices.Contains(p.Sends, "comments") {
		t.Errorf("preview: %v", preview)
	}
	viewer := adminrpc.WithCaller(ctx, adminrpc.Caller{ReadOnly: true})
	if p := must(f.propose(viewer, &adminv1.SyncChange{Sample: true, Pact: "ticket"})).Previews[0]; p.Shared != 2 || len(p.Samples) > 0 {
		t.Errorf("a viewer's preview: %v", p)
	}
	wantCode(t, adminrpc.CodeReadOnly)(f.PreviewCopy(viewer, &adminv1.PreviewCopyRequest{Pact: "ticket"}))
	wantCode(t, adminrpc.CodeReadOnly)(f.ListScopes(viewer, &adminv1.ListScopesRequest{Connection: "jira"}))
	wantCode(t, adminrpc.CodeStale)(f.apply(ctx, &adminv1.SyncChange{Pact: "ticket", Revision: "stale", Start: &adminv1.Start{}}))
	must(f.apply(ctx, &adminv1.SyncChange{Pact: "ticket", Revision: preview.Revision, Start: &adminv1.Start{}}))
	if got := f.loaded[len(f.loaded)-1]; len(got) != 1 || got[0].AwaitStart || got[0].BackfillBefore.IsZero() {
		t.Errorf("after the start, the file is\n%s", f.text())
	}
	wantProblem(t, create(jirasim.Project).Problems, "", "has the same records")
	wantCode(t, adminrpc.CodeNotFound)(f.apply(ctx, &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_WAITING, Pact: "ticket"}))
}

func TestSetupWithSeveralRecordTypes(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	f.connect(shopifysim.Definition())
	name := builtin.Supported(shopify.Spec())[0]
	for _, other := range builtin.Supported(shopify.Spec()) {
		if len(shopify.Spec().Bindings(other, nil)) > 1 {
			name = other
		}
	}
	resp := must(f.apply(ctx, &adminv1.SyncChange{Sides: []*adminv1.SetupSide{{Connection: "shopify"}}, Pact: name}))
	systems := f.waiting()
	if len(systems) < 2 {
		t.Fatal(resp)
	}
	preview := func() *adminv1.Proposal {
		return must(f.propose(ctx, &adminv1.SyncChange{Sample: true, Pact: name}))
	}
	file := must(filepath.Glob(f.path("bindings/*.yaml")))[0]
	text := must(os.ReadFile(file))
	must(0, os.WriteFile(file, []byte(strings.Replace(string(text), "\nfields:\n", "\nfields:\n  unknown: x\n", 1)), 0o600))
	wantCode(t, codeInvalid)(f.apply(ctx, &adminv1.SyncChange{Pact: name, Revision: preview().Revision, Start: &adminv1.Start{}}))
	must(0, os.WriteFile(file, text, 0o600))
	must(f.apply(ctx, &adminv1.SyncChange{Pact: name, Revision: preview().Revision, Start: &adminv1.Start{Existing: true}}))
	got := f.loaded[len(f.loaded)-1]
	if len(got) != len(systems) || slices.ContainsFunc(got, func(s agent.System) bool { return s.AwaitStart || !s.BackfillBefore.IsZero() }) {
		t.Errorf("after the start, the file is\n%s", f.text())
	}
}

func TestSecretsAreWrittenEncrypted(t *testing.T) {
	f := newFixture(t)
	text := must(config.SetKeySource(f.config.File, []byte(f.text()), "file:"+filepath.Join(t.TempDir(), "key")))
	must(0, os.WriteFile(f.config.File, text, 0o600))
	f.connect(jirasim.Cloud())
	state := stateOf(must(config.ReadAgentFiles(f.config.File)), "jira")
	must(0, state.Set("login", []byte("refresh token")))
	if got := must(state.Get("login")); string(got) != "refresh token" {
		t.Errorf("the state has %q", got)
	}
	for _, path := range []string{f.secrets()[0], f.path("data/connections/jira/login")} {
		if !strings.HasPrefix(string(must(os.ReadFile(path))), "age-encryption.org/") {
			t.Errorf("%s is not encrypted", path)
		}
	}
}

func TestCreatingTheSameConnectionAgainChangesNothing(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	must(f.save(req))
	before, secret := f.text(), req.Secret
	if resp := must(f.save(req)); resp.Test.GetSeverity() != problem.Passed {
		t.Errorf("the same request again: %v", resp)
	}
	req.Secret = "of another account"
	wantProblem(t, must(f.save(req)).Problems, "name", "another system")
	req.Secret, req.Settings["auth.username"] = secret, "another"
	wantProblem(t, must(f.save(req)).Problems, "name", "another system")
	if f.text() != before || len(f.secrets()) != 1 {
		t.Errorf("the secrets are %v, and the file:\n%s", f.secrets(), f.text())
	}
}

// waiting returns the loaded systems that wait for their start.
func (f *fixture) waiting() (names []string) {
	for _, s := range f.loaded[len(f.loaded)-1] {
		if s.AwaitStart {
			names = append(names, s.Name)
		}
	}
	return names
}
