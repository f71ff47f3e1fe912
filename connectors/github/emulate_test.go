//go:build servers

package github_test

import (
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
	"github.com/entente-sync/entente/connectors/github"
)

const emulateSeed = `
tokens:
  sync-token: {login: sync, scopes: [repo, user, "admin:repo_hook"]}
  user-token: {login: person, scopes: [repo, user]}
github:
  users: [{login: sync}, {login: person}]
  repos: [{owner: sync, name: app}, {owner: sync, name: other}]
`

// startEmulate runs Vercel's emulator of GitHub's REST API and returns its URL.
func startEmulate(t *testing.T) string {
	t.Helper()
	node, program := tool(t, "node/bin/node"), tool(t, "node_modules/emulate/dist/index.js")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "seed.yaml"), []byte(emulateSeed), 0o600); err != nil {
		t.Fatal(err)
	}
	listener := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	address := listener.Addr().String()
	listener.Close()
	_, port, _ := net.SplitHostPort(address)
	cmd := exec.CommandContext(t.Context(), node, program, "start", "--port", port, "--service", "github", "--seed", "seed.yaml")
	cmd.Dir, cmd.Stderr = dir, t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed through t.Context
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address); err == nil {
			conn.Close()
			return "http://localhost:" + port // the host in its Link headers
		}
	}
	t.Fatal("emulate did not start")
	return ""
}

// emptyLists stands in for the two documented endpoints that the emulator lacks.
// Without them, no poll could succeed.
type emptyLists struct{ http.RoundTripper }

func (e emptyLists) RoundTrip(r *http.Request) (*http.Response, error) {
	// The emulator compares times as texts, and its own have milliseconds. It would skip the whole first second.
	if query := r.URL.Query(); query.Has("since") && !strings.Contains(query.Get("since"), ".") {
		query.Set("since", strings.Replace(query.Get("since"), "Z", ".000Z", 1))
		r = r.Clone(r.Context())
		r.URL.RawQuery = query.Encode()
	}
	if !strings.HasSuffix(r.URL.Path, "/issues/events") && !strings.HasSuffix(r.URL.Path, "/issues/comments") {
		return e.RoundTripper.RoundTrip(r)
	}
	return handlerTransport(func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat))
		_, _ = io.WriteString(rw, "[]")
	}).RoundTrip(r)
}

func TestEmulate(t *testing.T) {
	transport := &http.Transport{DisableKeepAlives: true}
	env := connectors.Env{
		Name: "emulate", URL: startEmulate(t), Transport: emptyLists{transport}, RatePerSecond: 1e6,
		Options: github.Options{API: "rest", MaxStaleness: time.Millisecond},
		Auth:    connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("sync-token")},
	}
	userEnv := env
	userEnv.Auth.Secret = connectors.NewSecret("user-token")
	scope := github.Scope{Repository: "sync/app"}
	conformance.Run(t, conformance.Driver{
		Spec: github.Spec(), Fields: conformanceFields, ListingDelay: time.Second,
		Scope: conformance.Scope{
			Env: env, Object: connectors.ObjectConfig{Name: "emulate", Scope: scope},
			Other: &connectors.ObjectConfig{Name: "other", Scope: github.Scope{Repository: "sync/other"}},
			Users: conformance.UsersOf(openObject(t, userEnv, scope)),
		},
		Except: map[string]string{
			"history-complete":    "the emulator's timeline has no renamed events",
			"history-actors":      "the emulator's timeline has no renamed events",
			"entry-change-listed": "the emulator cannot list a repository's comments",
		},
	})
}
