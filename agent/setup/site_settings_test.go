package setup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type settingsFixture struct {
	*fixture
	settings *Settings
}

// fakeConsole reaches only the identity provider https://id.example.
type fakeConsole struct{}

func (fakeConsole) RedirectURL() string { return "/login/callback" }

func (fakeConsole) CheckIssuer(_ context.Context, issuer string) error {
	if issuer != "https://id.example" {
		return errors.New("no answer")
	}
	return nil
}

func TestIssuerIsTestedWhenSaved(t *testing.T) {
	f := newSettingsFixture(t)
	f.wantUpdate("does not work yet: no answer", settingsRequest("oidc", "console/oidc/", "issuer", "https://typo.example", "client_id", "1", "admins", "group:it"))
	f.wantUpdate("the identity provider answers", settingsRequest("oidc", "console/oidc/", "issuer", "https://id.example"))
}

func newSettingsFixture(t *testing.T) settingsFixture {
	f := newFixture(t)
	return settingsFixture{f, NewSettings(f.Service, nil, fakeConsole{})}
}

// wantUpdate checks that the response or the error contains a text.
func (f settingsFixture) wantUpdate(want string, req *adminv1.UpdateSettingsRequest) {
	f.t.Helper()
	resp, err := f.settings.UpdateSettings(f.t.Context(), req)
	got := fmt.Sprint(resp, err)
	if err == nil && len(resp.Problems) == 0 {
		got += " accepted"
	}
	if !strings.Contains(got, want) {
		f.t.Errorf("%v: got %s, want %q", req, got, want)
	}
}

func settingsRequest(section, prefix string, pairs ...string) *adminv1.UpdateSettingsRequest {
	req := &adminv1.UpdateSettingsRequest{Section: section, Values: map[string]string{}, Remove: len(pairs) == 0}
	for pair := range slices.Chunk(pairs, 2) {
		req.Values[prefix+pair[0]] = pair[1]
	}
	return req
}

func (f settingsFixture) shown() *adminv1.GetSettingsResponse {
	return must(f.settings.GetSettings(f.t.Context(), nil))
}

// onDisk returns the agent's file and the names of the secrets.
func (f settingsFixture) onDisk() string {
	return fmt.Sprint(string(must(os.ReadFile(f.config.File))), must(filepath.Glob(f.path("secrets/*"))))
}

func TestSettingsAreTurnedOnAndOff(t *testing.T) {
	f := newSettingsFixture(t)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	must(0, f.writeSecret("secrets/jira", "token", nil))
	text := strings.Replace(string(must(os.ReadFile(f.config.File))), "connections: {}",
		`connections: {jira.eu: {connector: jira, url: "https://jira.example", auth: {username: a, secret_file: secrets/jira}}}`, 1)
	must(0, os.WriteFile(f.config.File, []byte(text), 0o600))
	before := f.onDisk()

	f.wantUpdate("a test message was sent", settingsRequest("slack", "notifications/", "slack/url_file", server.URL+"/hush", "allow_private", "true"))
	f.wantUpdate("generated_secret", settingsRequest("endpoint", "notifications/webhook/", "url", server.URL))
	f.wantUpdate("not delivered", settingsRequest("email", "notifications/email/",
		"to", "a@acme.example", "from", "b@acme.example", "server", "127.0.0.1:1", "username", "b", "password_file", "hush"))
	f.wantUpdate("enter it again", settingsRequest("email", "notifications/email/", "server", "evil.example:25"))
	f.wantUpdate("accepted", settingsRequest("oidc", "console/oidc/", "issuer", "https://id.example", "client_id", "1", "client_secret_file", "hush", "admins", "group:it"))
	f.wantUpdate("enter it again", settingsRequest("oidc", "console/oidc/", "issuer", "https://evil.example"))
	f.wantUpdate("accepted", settingsRequest("webhooks", "webhooks/", "listen", "127.0.0.1:8443", "public_url", "https://hooks.example"))
	f.wantUpdate("generated_secret", settingsRequest("webhooks-jira.eu", "connections/jira.eu/webhook/", "register", "true"))
	if all := fmt.Sprint(f.shown(), f.onDisk()); strings.Contains(all, "hush") {
		t.Errorf("a secret is visible: %s", all)
	}
	for _, section := range []string{"slack", "endpoint", "email", "oidc", "webhooks"} {
		f.wantUpdate("accepted", settingsRequest(section, ""))
	}
	if after := f.onDisk(); after != before {
		t.Errorf("after turning all off:\n%s\nwant:\n%s", after, before)
	}
}

// The Helm chart sets the listener in this way.
func TestWebhooksOfASystemUseAListenerFromTheEnvironment(t *testing.T) {
	f := newSettingsFixture(t)
	must(0, f.writeSecret("secrets/jira", "token", nil))
	text := strings.Replace(string(must(os.ReadFile(f.config.File))), "connections: {}",
		`connections: {jira: {connector: jira, url: "https://jira.example", auth: {username: a, secret_file: secrets/jira}}}`, 1)
	must(0, os.WriteFile(f.config.File, []byte(text), 0o600))
	t.Setenv("ENTENTE_WEBHOOKS_LISTEN", ":8080")
	t.Setenv("ENTENTE_WEBHOOKS_PUBLIC_URL", "https://hooks.example")
	f.wantUpdate("generated_secret", settingsRequest("webhooks-jira", "connections/jira/webhook/", "register", "true"))
	if shown := f.shown().String(); !strings.Contains(shown, "https://hooks.example/webhooks/jira") {
		t.Errorf("the webhook's address is not shown: %s", shown)
	}
}

func TestRefusedSettingsChangeNothing(t *testing.T) {
	f := newSettingsFixture(t)
	req := settingsRequest("name", "metadata/", "display_name", `Acme", site: "other`)
	req.Revision = f.shown().Sections[0].Revision
	f.wantUpdate("accepted", req)
	before := f.onDisk()
	f.wantUpdate("in the meantime", req)
	f.wantUpdate("no setting", settingsRequest("name", "", "encryption_key_from", "x"))
	f.wantUpdate("no setting", settingsRequest("slack", "notifications/", "ca", "/etc/passwd"))
	f.wantUpdate("the URL must be", settingsRequest("slack", "notifications/", "slack/url_file", "/etc/passwd"))
	f.wantUpdate("references to files", settingsRequest("name", "metadata/", "display_name", "${HOME}"))
	f.wantUpdate("no user could sign in", settingsRequest("oidc", "console/oidc/", "issuer", "https://id.example", "client_id", "c"))
	f.reject = true
	f.wantUpdate("nothing was changed", settingsRequest("slack", "notifications/", "slack/url_file", "https://slack.example/x"))
	t.Setenv("ENTENTE_METADATA_DISPLAY_NAME", "hush")
	f.wantUpdate("environment variables", settingsRequest("name", "metadata/", "display_name", "x"))
	if after := f.onDisk(); after != before || strings.Contains(f.shown().String(), "hush") {
		t.Errorf("the files have changed, or a variable is shown:\n%s\n%v", after, f.shown())
	}
	if _, err := f.settings.GetSettings(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true}), nil); err == nil {
		t.Error("a viewer gets the settings")
	}
}

func TestPortInUseMarksItsField(t *testing.T) {
	f := newSettingsFixture(t)
	taken := must(net.Listen("tcp", "127.0.0.1:0"))
	defer taken.Close()
	f.config.Commit = func(context.Context, *bindingfile.Change, func() error) error {
		_, err := net.Listen("tcp", taken.Addr().String())
		return fmt.Errorf("webhooks.listen: %w", err)
	}
	resp := must(f.settings.UpdateSettings(t.Context(), settingsRequest("webhooks", "webhooks/", "listen", taken.Addr().String(), "public_url", "https://hooks.example")))
	wantProblem(t, resp.Problems, "webhooks/listen", "a port that is free")
}

// fakeHub accepts any file.
type fakeHub struct{ OwnHub }

func (fakeHub) File() string                 { return "hub/hub.yaml" }
func (fakeHub) Check([]byte) error           { return nil }
func (fakeHub) Reload(context.Context) error { return nil }
func (fakeHub) Describe() *adminv1.OwnHub    { return &adminv1.OwnHub{} }

func TestBackupSettings(t *testing.T) {
	f := newSettingsFixture(t)
	f.settings.hub = fakeHub{}
	must(0, os.Mkdir(f.path("hub"), 0o700))
	must(0, os.WriteFile(f.path("hub/hub.yaml"), []byte("backup: {to: ../backups, every: 1h, keep: {count: 6}}\n"), 0o600))
	if got := f.shown().Hub.BackupDestination; got != f.path("backups") {
		t.Errorf("the backups are in %s", got)
	}
	for _, interval := range []string{"0s", "-1h"} {
		wantProblem(t, must(f.settings.UpdateSettings(t.Context(), settingsRequest("backups", "backup/", "every", interval))).Problems, "backup/every", "longer than zero")
	}
}
