//go:build deploy

package helm

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"html"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
)

const consolePassword = "a long walk on the quay"

// TestConsoleSetsUpASyncInThePod installs the chart with nothing but the site's name.
func TestConsoleSetsUpASyncInThePod(t *testing.T) {
	t.Parallel()
	pod := startAgentPod(t, rig.Binary(t), renderForConsole(t), nil)
	pod.await(pod.container.ReadinessProbe.HTTPGet.Path) // so that helm install --wait works before the setup
	wantText(t, pod.visit().get("/setup"), "/login")
	console := pod.signIn()
	console.post("/account", "name", "ana", "password", consolePassword, "repeat", consolePassword)
	s := newEscalation(t)
	s.setUp(console)
	s.escalate("after the setup")
	if log := pod.process.Log(); strings.Contains(log, "/login") || strings.Contains(log, s.desk.Secret) {
		t.Errorf("the log has a login link or a secret:\n%s", log)
	}
	if files := pod.filesWith(s.desk.Secret); len(files) == 0 {
		t.Error("the secret is not on the volume")
	}
	pod.checkFilesArePrivate()

	agentMust(t, pod.process.Kill())
	pod.start()
	s.escalate("after a crash")

	agentMust(t, pod.process.Stop(rig.Timeout))
	pod.configure(renderForConsole(t, "config.journal_days=7"), nil)
	pod.start()
	s.escalate("after an upgrade")
	wantText(t, strings.Join(strings.Fields(pod.exec("config", "show")), " "), "journal_days 7 ")
	console = pod.visit()
	console.post("/login/password", "name", "ana", "password", consolePassword)
	wantText(t, console.get("/"), "Zendesk → Jira OPS")

	// The partners' Service reaches the hub at the pod's address, which is not 127.0.0.1.
	address := "127.0.0.2:" + pod.hubPort
	if conn, err := net.Dial("tcp", address); err == nil {
		t.Error("the hub is open before it has a public address", conn.Close())
	}
	console.submit("/settings/address", "/settings", "cluster/public_addresses", "192.0.2.1")
	conn, err := net.Dial("tcp", address)
	agentMust(t, err)
	agentMust(t, conn.Close())
}

// TestPodJoinsAHubWithAToken also encrypts the secrets, and reaches a system whose certificate has a private CA.
func TestPodJoinsAHubWithAToken(t *testing.T) {
	t.Parallel()
	binary, s := rig.Binary(t), newEscalation(t)
	target, err := url.Parse(s.team.Connect[1])
	agentMust(t, err)
	front := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(target))
	t.Cleanup(front.Close)
	s.team.Connect[1] = front.URL
	key, err := age.GenerateX25519Identity()
	agentMust(t, err)
	secrets := map[string]map[string]string{
		"hub-token": {"token": rig.StartHub(t, binary).Token("acme")},
		"acme-ca":   {"ca.crt": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}))},
	}
	objects := renderForConsole(t, "hubToken.existingSecret=hub-token", "trustedCAs.existingConfigMap=acme-ca",
		"config.encryption_key_from=env:AGENT_KEY", "extraEnv[0].name=AGENT_KEY", "extraEnv[0].value="+key.String())
	pod := startAgentPod(t, binary, objects, secrets)
	s.setUp(pod.signIn())
	s.escalate("after the setup")
	if files := pod.filesWith(s.desk.Secret); len(files) > 0 {
		t.Errorf("the secret is not encrypted in %v", files)
	}
	if _, err := os.Stat(filepath.Join(pod.dir, "data", "hub")); err == nil {
		t.Error("the pod has a hub of its own")
	}

	agentMust(t, pod.process.Stop(rig.Timeout))
	delete(secrets, "hub-token")
	pod.configure(objects, secrets)
	pod.start()
	s.escalate("without the token")
}

func TestPodIsRestoredFromTheClaimOfBackups(t *testing.T) {
	t.Parallel()
	const claim = "backups.existingClaim=backups"
	pod, s := startAgentPod(t, rig.Binary(t), renderForConsole(t, claim), nil), newEscalation(t)
	console := pod.signIn()
	s.setUp(console)
	s.escalate("before the loss")
	secrets := map[string]map[string]string{"recovery": {"recovery": console.post("/settings/recovery-file")}}
	agentMust(t, pod.process.Stop(rig.Timeout))
	agentMust(t, os.RemoveAll(filepath.Join(pod.dir, "data")))

	// Kubernetes starts the pod on a new volume before anybody has noticed the loss.
	pod.configure(renderForConsole(t, claim), nil)
	out, _ := pod.try(pod.container.Args...)
	wantText(t, out, "backups", "entente restore")

	pod.configure(renderForConsole(t, claim, "backups.restoreWithSecret=recovery"), secrets)
	pod.start()
	pod.awaitStatus("paused")
	agentMust(t, pod.process.Stop(rig.Timeout))
	pod.configure(renderForConsole(t, claim), nil)
	pod.start()
	pod.awaitStatus("paused")
	pod.exec("sync", "resume", "--all")
	s.escalate("after the restore")
}

// renderForConsole renders the chart for the site acme. values are arguments of --set.
func renderForConsole(t *testing.T, values ...string) deploytest.Objects {
	return deploytest.RenderChart(t, agentChart, "agent", "--set", strings.Join(append(values, "site=acme"), ","))
}

// escalation is a sync from a simulated Zendesk to a simulated Jira.
type escalation struct {
	t          *testing.T
	desk, team *day.Company
	titles     []string // of the escalated tickets
}

func newEscalation(t *testing.T) *escalation {
	return &escalation{t: t, desk: day.Simulate(t, "zendesk", false), team: day.Simulate(t, "jira", false)}
}

// setUp connects both systems, and starts the sync.
func (e *escalation) setUp(b *browser) {
	e.t.Helper()
	form := []string{"a.auth.client_id", e.desk.Connect[5], "b.auth.username", e.team.Connect[5]}
	for side, c := range map[string]*day.Company{"a": e.desk, "b": e.team} {
		form = append(form, side, "new:"+c.Connector, side+".method", c.Connect[3], side+".url", c.Connect[1], side+".secret", c.Secret)
	}
	const connect, start = "/setup/connect?job=escalate", "/setup/preview?sync=acme-zendesk-jira"
	wantText(e.t, b.post(connect, form...), "Show a preview")
	b.submit(connect, "/setup/preview?", "a", "use:zendesk", "b", "use:jira", "b.project", e.team.Scope["project"])
	_, rest, _ := strings.Cut(b.get(start), `name="revision" value="`)
	revision, _, _ := strings.Cut(rest, `"`)
	b.submit(start, "/syncs/acme-zendesk-jira", "revision", revision)
}

// escalate creates a ticket, and waits until Jira has one copy of it and of each earlier ticket.
func (e *escalation) escalate(title string) {
	e.t.Helper()
	_, err := e.desk.System.Create(e.t.Context(), map[string]string{"title": title, "labels": "escalate"})
	agentMust(e.t, err)
	e.titles = append(e.titles, title)
	rig.Eventually(e.t, "the ticket "+title, func() error {
		tickets, err := e.team.System.Tickets(e.t.Context())
		var got []string
		for _, ticket := range tickets {
			got = append(got, ticket.Fields["title"])
		}
		if err == nil && !slices.Equal(got, e.titles) {
			return fmt.Errorf("the copies are %q, want %q", got, e.titles)
		}
		return err
	})
}

// browser uses a pod's console, and follows no redirect.
type browser struct {
	t *testing.T
	*rig.Console
}

// visit returns a browser that has not signed in.
func (p *agentPod) visit() *browser {
	jar, err := cookiejar.New(nil)
	agentMust(p.t, err)
	return &browser{p.t, &rig.Console{Client: &http.Client{Jar: jar, CheckRedirect: rig.KeepRedirects}, URL: "http://" + p.console}}
}

// signIn follows the chart's notes.
func (p *agentPod) signIn() *browser {
	p.t.Helper()
	console, err := rig.SignIn(nil, p.exec("console"))
	agentMust(p.t, err)
	console.CheckRedirect = rig.KeepRedirects
	return &browser{p.t, console}
}

func (b *browser) get(path string) string {
	b.t.Helper()
	return b.read(b.Get(b.URL + path))
}

// post sends a form of alternating names and values.
func (b *browser) post(path string, pairs ...string) string {
	b.t.Helper()
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Add(pair[0], pair[1])
	}
	return b.read(b.PostForm(b.URL+path, form))
}

var htmlTag = regexp.MustCompile(`(\s*<[^>]*>\s*)+`)

// submit is like post, and ends the test unless the form leads to a path that begins with next.
func (b *browser) submit(path, next string, pairs ...string) {
	b.t.Helper()
	if got := b.post(path, pairs...); !strings.HasPrefix(got, next) {
		b.t.Fatalf("%s does not lead to %s: %s", path, next, htmlTag.ReplaceAllString(got, " "))
	}
}

// read returns the target of a redirect, or else the page.
func (b *browser) read(resp *http.Response, err error) string {
	b.t.Helper()
	agentMust(b.t, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	agentMust(b.t, err)
	return cmp.Or(resp.Header.Get("Location"), html.UnescapeString(string(page)))
}

// filesWith returns the small files on the pod's volume that contain a text.
func (p *agentPod) filesWith(text string) (paths []string) {
	agentMust(p.t, filepath.Walk(filepath.Join(p.dir, "data"), func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() && info.Size() < 1<<20 { // the running agent removes files
			if content, _ := os.ReadFile(path); strings.Contains(string(content), text) {
				paths = append(paths, path)
			}
		}
		return nil
	}))
	return paths
}

// checkFilesArePrivate fails the test if the volume's group or other users may open anything at the top of the volume.
func (p *agentPod) checkFilesArePrivate() {
	entries, err := os.ReadDir(filepath.Join(p.dir, "data"))
	agentMust(p.t, err)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().Perm()&0o077 != 0 {
			p.t.Errorf("%s has the mode %v", entry.Name(), info.Mode())
		}
	}
}

func wantText(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}
