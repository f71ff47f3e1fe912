package connections

import (
	"context"
	"net/http"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

const hostile = webtest.Hostile

type fake struct {
	adminv1.SetupServiceClient
	adminv1.AgentServiceClient

	list     *adminv1.ListConnectionsResponse
	status   *adminv1.AgentStatus
	response *adminv1.SaveConnectionResponse
	saved    *adminv1.SaveConnectionRequest
}

func newClient(t *testing.T) (*webtest.Client, *fake) {
	f := &fake{response: &adminv1.SaveConnectionResponse{}, status: &adminv1.AgentStatus{}, list: &adminv1.ListConnectionsResponse{
		Revision: "r1", File: "agent.yaml", Connections: []*adminv1.ConnectionInfo{{
			Name: "jira", Connector: "jira", Title: "Jira", HasSecret: true, Settings: map[string]string{"url": hostile, "auth.method": "basic"},
		}},
	}}
	c := webtest.New(t)
	Register(c.Site, &admin.API{SetupServiceClient: f, AgentServiceClient: f})
	return c, f
}

func (f *fake) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: f.status}, nil
}

func (f *fake) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return f.list, nil
}

func (f *fake) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	return &adminv1.ListConnectorsResponse{Connectors: []*adminv1.ConnectorInfo{
		{Name: "external", FileOnly: "it runs a program", Auth: []*adminv1.ConnectorAuth{{Method: "none"}}},
		{Name: "jira", Title: "Jira", Settings: []*adminv1.ConnectorSetting{
			{Key: "url", Label: "Address", Required: true},
			{Key: "options.mode", Label: "Mode", Values: []string{"a", "b"}, Advanced: true},
			{Key: "allow_private", Label: "Private", Type: "boolean", Advanced: true},
		}, Auth: []*adminv1.ConnectorAuth{
			{Method: "basic", Title: "Basic", SecretLabel: "Password"},
			{Method: "app", Title: "App", SecretLabel: "Key", SecretIsKey: true},
			{Method: "oauth", Title: "OAuth", SecretLabel: "Client secret", Login: true},
		}},
	}}, nil
}

func (f *fake) SaveConnection(_ context.Context, req *adminv1.SaveConnectionRequest) (*adminv1.SaveConnectionResponse, error) {
	f.saved = req
	return f.response, nil
}

func (f *fake) TestConnection(context.Context, *adminv1.TestConnectionRequest) (*adminv1.TestConnectionResponse, error) {
	return &adminv1.TestConnectionResponse{Test: &adminv1.Problem{Severity: problem.Critical, Message: "it is down", Detail: hostile}}, nil
}

func (f *fake) RemoveConnection(context.Context, *adminv1.RemoveConnectionRequest) (*adminv1.RemoveConnectionResponse, error) {
	f.list.Connections = nil
	return &adminv1.RemoveConnectionResponse{}, nil
}

func (f *fake) BeginConnectionLogin(_ context.Context, req *adminv1.BeginConnectionLoginRequest) (*adminv1.BeginConnectionLoginResponse, error) {
	return &adminv1.BeginConnectionLoginResponse{Url: "https://vendor.example/?back=" + req.RedirectUrl}, nil
}

func (f *fake) FinishConnectionLogin(_ context.Context, req *adminv1.FinishConnectionLoginRequest) (*adminv1.FinishConnectionLoginResponse, error) {
	if req.Query != "state=s" {
		return nil, adminrpc.Invalidf("the sign-in has expired")
	}
	return &adminv1.FinishConnectionLoginResponse{Name: "jira"}, nil
}

func TestHealth(t *testing.T) {
	c, f := newClient(t)
	c.Get("/connections").Want("Not used yet")
	c.Post("/connections/jira/test").Want("It is down.", "Remove system")
	c.Viewer().Get("/connections/jira").WantNot("Test access", "Replace secret", "Remove system", "/edit")
	f.list.Connections[0].Systems = []string{hostile}
	failure := &adminv1.CallFailure{Message: hostile}
	f.status.Systems = []*adminv1.SystemStatus{{Connection: "jira", LastFailure: failure}}
	c.Get("/connections/jira").Want("Unreachable").WantNot("Remove system")
	f.status.Connections = []*adminv1.ConnectionStatus{{Connection: "jira", AuthFailure: failure, Quota: &adminv1.ConnectionQuota{Limit: 5000}}}
	c.Get("/connections/jira").Want("Credentials rejected", "Replace secret", "5,000")
	c.Post("/connections/jira/remove").Follow().Want("Removed", "No system is connected yet")
	if r := c.Get("/connections/jira"); r.Status != http.StatusNotFound {
		t.Errorf("a removed connection has status %d", r.Status)
	}
}

func TestFormKeepsEverythingButTheSecret(t *testing.T) {
	c, f := newClient(t)
	f.response.Problems = []*adminv1.Problem{{Path: "options.mode", Message: "bad mode"}, {Path: "secret", Message: "bad secret"}, {Message: hostile}}
	for _, method := range []string{"basic", "app"} {
		c.Post("/connections/jira/edit?method="+method, "url", "https://typed.example", "secret", "hunter2").
			Want("https://typed.example", "Bad mode.", "Bad secret.", `class="fold" open`).WantNot("hunter2", "Save anyway")
	}
	f.response = &adminv1.SaveConnectionResponse{Test: &adminv1.Problem{Severity: problem.Critical, Message: "it is down", Detail: hostile}}
	c.Post("/connections/jira/edit", "revision", "r0", "secret", "hunter2").Want("It is down.", "Save anyway", `value="r0"`).WantNot("hunter2")
	if f.saved.Revision != "r0" || f.saved.Connector != "" {
		t.Errorf("sent %v", f.saved)
	}
}

func TestMoveNeedsConfirmation(t *testing.T) {
	c, f := newClient(t)
	const path, box = "/connections/jira/edit", `name="same_system"`
	c.Get(path).WantNot(box)
	f.response.Problems = []*adminv1.Problem{{Path: "same_system", Message: "other records overwrite these"}}
	c.Post(path, "url", "https://new.example").Want(box, "Other records overwrite these.", `href="/setup"`).WantNot("checked")
	if f.saved.SameSystem {
		t.Error("the first request has the confirmation")
	}
	f.response.Problems = []*adminv1.Problem{{Path: "secret", Message: "enter it again"}}
	c.Post(path, "url", "https://new.example", "same_system", "true").Want(box, "checked")
	if !f.saved.SameSystem {
		t.Error("the second request lacks the confirmation")
	}
}

func TestSave(t *testing.T) {
	c, f := newClient(t)
	for path, want := range map[string]string{
		"/connections/jira/edit":   "/connections/jira",
		"/connections/jira/secret": "/connections/jira",
	} {
		c.Get(path).Want("f-secret")
		c.Viewer().Get(path).WantNot("f-secret")
		if got := c.Post(path, "secret", "hunter2").Header.Get("Location"); got != want || f.saved.Secret != "hunter2" {
			t.Errorf("%s leads to %q, want %q", path, got, want)
		}
	}
	c.Post("/connections/jira/secret").Want("This field is required.")
	f.list.Connections = append(f.list.Connections, &adminv1.ConnectionInfo{Name: "own", Connector: "external"})
	c.Get("/connections/own/edit").Want("it runs a program", "Ask the person who runs Entente")
	f.list.ReadOnly = true
	c.Get("/connections/jira/edit").Want("cannot write its configuration").WantNot("f-secret")
}

func TestLogin(t *testing.T) {
	c, f := newClient(t)
	f.list.Connections[0].UsesLogin = true
	c.Get("/connections/jira").Want("Sign-in needed", "Sign in with jira")
	if got := c.Post("/connections/jira/login").Header.Get("Location"); got != "https://vendor.example/?back=https://example.com/oauth/callback" {
		t.Errorf("the login leads to %q", got)
	}
	c.Get("/oauth/callback?state=x").Follow().Want("The sign-in has expired.")
	c.Get("/oauth/callback?state=s").Follow().Want("You are signed in")
}
