//go:build servers

package slack_test

import (
	"cmp"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/slack"
)

const emulateSeed = `
tokens:
  xoxb-sync: {login: sync}
slack:
  team: {name: Acme, domain: acme}
  users: [{name: sync}]
  channels: [{name: leads}, {name: other}]
`

// startEmulate runs Vercel's emulator of Slack's Web API and returns its URL.
func startEmulate(t *testing.T) string {
	t.Helper()
	home, _ := os.UserHomeDir()
	tools := filepath.Join(cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(home, ".cache/entente-tools")), "github")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "seed.yaml"), []byte(emulateSeed), 0o600); err != nil {
		t.Fatal(err)
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	listener.Close()
	_, port, _ := net.SplitHostPort(address)
	cmd := exec.CommandContext(t.Context(), filepath.Join(tools, "node/bin/node"), filepath.Join(tools, "node_modules/emulate/dist/index.js"),
		"start", "--port", port, "--service", "slack", "--seed", "seed.yaml")
	cmd.Dir, cmd.Stderr = dir, t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v; run .ci/setup-github to install the emulator", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed through t.Context
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address); err == nil {
			conn.Close()
			return "http://" + address
		}
	}
	t.Fatal("emulate did not start")
	return ""
}

// postOnly turns GET into POST. Slack accepts both, and the emulator only POST.
type postOnly struct{ http.RoundTripper }

func (p postOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet {
		r = r.Clone(r.Context())
		r.Method, r.Body, r.ContentLength = http.MethodPost, io.NopCloser(strings.NewReader(r.URL.RawQuery)), int64(len(r.URL.RawQuery))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return p.RoundTripper.RoundTrip(r)
}

func TestEmulate(t *testing.T) {
	env := connectors.Env{
		Name: "emulate", URL: startEmulate(t), Transport: postOnly{&http.Transport{DisableKeepAlives: true}}, RatePerSecond: 1e6,
		Options: slack.Options{MaxStaleness: time.Millisecond},
		Auth:    connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("xoxb-sync")},
	}
	client, err := httpx.New(httpx.Config{Env: env})
	if err != nil {
		t.Fatal(err)
	}
	var list struct{ Channels []struct{ ID string } }
	if _, err := client.JSON(t.Context(), httpx.Request{Path: "api/conversations.list"}, &list); err != nil || len(list.Channels) < 2 {
		t.Fatalf("channels %v, error %v", list.Channels, err)
	}
	object := connectors.ObjectConfig{Scope: conformanceScope(list.Channels[0].ID)}
	conformance.Run(t, conformance.Driver{
		Spec: slack.Spec(), Fields: conformance.Fields{Text: "title"}, Except: exceptions, ListingDelay: time.Second,
		Scope: conformance.Scope{
			Env: env, Object: object, Other: &connectors.ObjectConfig{Scope: conformanceScope(list.Channels[1].ID)},
			Users: conformance.Users{Read: threadReader(env)},
		},
	})
}
