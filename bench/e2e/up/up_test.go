//go:build servers

// Package up_test runs "entente up" as a process.
package up_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/hub/cluster"
)

// TestMain runs more tests at once than there are cores, because they mostly wait for polls.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	m.Run()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// instance is a running "entente up", with a session in its console.
type instance struct {
	*rig.Server
	t       testing.TB
	binary  string
	console *rig.Console // follows no redirect
	output  string       // up to the link
}

// start runs "entente up" until the test ends, and signs in with the link that it prints.
func start(t testing.TB, binary, dir string, flags ...string) *instance {
	t.Helper()
	in := &instance{Server: rig.NewServer(t, binary, "agent"), t: t, binary: binary}
	in.Dir = dir
	in.output = in.Up(flags...)
	var err error
	in.console, err = rig.SignIn(nil, in.output)
	must(t, err)
	in.console.CheckRedirect = rig.KeepRedirects
	return in
}

// post submits a form of alternating names and values, and returns the target of the redirect or else the page.
func (in *instance) post(path string, pairs ...string) string {
	in.t.Helper()
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Add(pair[0], pair[1])
	}
	return in.read(in.console.PostForm(in.console.URL+path, form))
}

// read returns the target of a redirect, or else the page.
func (in *instance) read(resp *http.Response, err error) string {
	in.t.Helper()
	must(in.t, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	must(in.t, err)
	return cmp.Or(resp.Header.Get("Location"), html.UnescapeString(string(page)))
}

// connect adds a company's system to the agent.
func (in *instance) connect(c *day.Company) {
	in.t.Helper()
	rig.WriteFile(in.t, filepath.Join(in.Dir, "secrets", "jira"), c.Secret)
	rig.WriteFile(in.t, filepath.Join(in.Dir, "agent.yaml"), strings.Replace(in.Read("agent.yaml"), "connections: {}", fmt.Sprintf(
		"connections: {jira: {connector: jira, url: %q, poll: 1s, auth: {username: %q, secret_file: secrets/jira}}}", c.Connect[1], c.Connect[5]), 1))
	c.Agent = in.Server
	c.Agent.Entente("agent", "reload")
}

func wantText(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

// wantRefusal checks that "entente up" fails with the message, and prints no invitation code.
func wantRefusal(t *testing.T, binary, dir, message string, flags ...string) {
	t.Helper()
	out, err := rig.Try(t, dir, binary, rig.UpCommand(flags)...)
	if err == nil || strings.Count(out, message) != 1 || strings.Contains(out, "entente-invite-") {
		t.Errorf("entente up: %v, want %q once:\n%s", err, message, out)
	}
}

func only(t *testing.T, pattern ...string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(pattern...))
	if err != nil || len(files) != 1 {
		t.Fatalf("%v matches %v, want one file (%v)", pattern, files, err)
	}
	return files[0]
}

func awaitTitles(t *testing.T, c *day.Company, want string) {
	t.Helper()
	rig.Eventually(t, "the tickets of "+c.Name, func() error {
		tickets, err := c.System.Tickets(t.Context())
		var titles []string
		for _, ticket := range tickets {
			titles = append(titles, ticket.Fields["title"])
		}
		if got := strings.Join(titles, ", "); err == nil && got != want {
			return fmt.Errorf("%q, want %q", got, want)
		}
		return err
	})
}

func awaitBackup(t *testing.T, dir string) {
	t.Helper()
	rig.Eventually(t, "a backup", func() error {
		if receipts, _ := filepath.Glob(filepath.Join(dir, "backups", "*.verified")); len(receipts) == 0 { // the pattern is valid
			return errors.New("none")
		}
		return nil
	})
}

func TestUpSurvivesACrashAndALostDisk(t *testing.T) {
	t.Parallel()
	binary, dir := rig.Binary(t), rig.Dir(t)
	p := start(t, binary, dir, "--site", "acme")
	recovery := filepath.Join(t.TempDir(), "recovery.txt")
	must(t, os.Rename(only(t, dir, "entente-recovery-*"), recovery))
	wantRefusal(t, binary, dir, "already running")
	ca, err := cluster.CADir(filepath.Join(dir, "hub", "ca")).Load()
	must(t, err)
	if issuer, root := ca.Certificate().NotAfter, ca.Root().NotAfter; !issuer.Equal(root) {
		t.Errorf("the intermediate expires on %v, before the root on %v, but no operator will renew it", issuer, root)
	}

	// Acme connects its system, and invites a partner to its hub.
	acme, globex := day.Simulate(t, "jira", false), day.Simulate(t, "servicenow", false)
	p.connect(acme)
	hub := rig.NewServer(t, binary, "hub")
	hub.Dir = filepath.Join(dir, "hub")
	globex.Join(t, hub, "globex")
	key, err := acme.System.Create(t.Context(), map[string]string{"title": "first"})
	must(t, err)
	globex.Pact("accept", rig.InvitationCode(acme.Pact("invite", "globex", "--pact", "ticket")))
	awaitTitles(t, globex, "first")

	must(t, p.Kill())
	wantRefusal(t, binary, dir, "cannot be renamed", "--site", "initech")
	must(t, os.RemoveAll(filepath.Join(dir, "backups"))) // so that the next backup is due at once
	must(t, acme.System.Edit(t.Context(), key, map[string]string{"title": "second"}))
	p = start(t, binary, dir)
	awaitTitles(t, globex, "second")
	awaitBackup(t, dir)
	must(t, p.Stop(time.Minute))
	backups, _ := filepath.Glob(filepath.Join(dir, "backups", "*.backup")) // two at the turn of an hour
	acme.Agent.Entente("hub", "backup", "verify", backups[0], "--identity", recovery)
	acme.Agent.Entente("hub", "cert", "renew", "--dir", "hub/ca", "--root-key-file", recovery)

	restore := []string{"restore", filepath.Join(dir, "backups"), "--recovery-key-file", recovery}
	wantRefusal(t, binary, dir, "--dir", restore...)
	acme.Agent = rig.NewServer(t, binary, "agent")
	wantRefusal(t, binary, acme.Agent.Dir, "subdirectory backups", "restore", dir, "--recovery-key-file", recovery)
	must(t, acme.System.Edit(t.Context(), key, map[string]string{"title": "third"}))
	start(t, binary, acme.Agent.Dir, restore...)
	rig.Eventually(t, "the resumed system", func() error {
		_, err := rig.Try(t, acme.Agent.Dir, binary, "sync", "resume", "jira")
		return err
	})
	awaitTitles(t, globex, "third")
	awaitTitles(t, acme, "third")
}

func TestUpJoinsAHubWithAToken(t *testing.T) {
	t.Parallel()
	binary, dir, file := rig.Binary(t), rig.Dir(t), filepath.Join(t.TempDir(), "token")
	wantRefusal(t, binary, dir, "--token-file: cannot open", "--token-file", file)
	rig.WriteFile(t, file, rig.StartHub(t, binary).Token("acme"))
	wantRefusal(t, binary, dir, "named acme", "--token-file", file, "--site", "initech")
	must(t, start(t, binary, dir, "--token-file", file).Stop(time.Minute))
	if _, err := os.Stat(filepath.Join(dir, "hub")); err == nil {
		t.Error("the directory has a hub")
	}
	must(t, os.Remove(file))
	wantText(t, start(t, binary, dir, "--token-file", file).Entente("config", "show"), "acme")
}

// Both the agent and the hub have the keys that these variables set.
func TestVariablesSetThePortsOfTheAgentOnly(t *testing.T) {
	metrics, console := rig.FreeAddress(t), rig.FreeAddress(t)
	t.Setenv("ENTENTE_METRICS", metrics)
	t.Setenv("ENTENTE_CONSOLE_LISTEN", console)
	wantText(t, start(t, rig.Binary(t), rig.Dir(t)).output, "http://"+console+"/login")
	text, err := rig.Get("http://" + metrics + "/metrics")
	must(t, err)
	wantText(t, text, "\nentente_agent_info{", "\nentente_hub_ready ")
}
