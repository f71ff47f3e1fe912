//go:build servers

// Package operate runs the pages about operating a hub and an agent, and the administrator's guides.
// Pages that need the same setup run one after the other in one test.
package operate_test

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

// TestMain runs more tests at once than there are cores, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// sandbox is the web page of a demo system, in which the test acts as a user.
type sandbox struct {
	t         *testing.T
	page      *page.Page
	url, user string
}

// post submits a form. The inputs are pairs of a name and a value.
func (s sandbox) post(path string, inputs ...string) {
	s.t.Helper()
	form := url.Values{"as": {s.user}}
	for i := 0; i < len(inputs); i += 2 {
		form.Set(inputs[i], inputs[i+1])
	}
	s.request(http.MethodPost, path, form.Encode())
}

// list returns the HTML that lists the tickets.
func (s sandbox) list() string { return s.request(http.MethodGet, "/", "") }

func (s sandbox) request(method, path, form string) string {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(form))
	must(s.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := (&http.Client{Timeout: page.Timeout}).Do(req)
	must(s.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		s.t.Fatalf("%s %s: %s, %v: %s", method, path, resp.Status, err, body)
	}
	return string(body)
}

// await waits until the system lists a ticket with the title.
func (s sandbox) await(title string) {
	s.t.Helper()
	s.page.Await(func() error {
		if !strings.Contains(s.list(), title) {
			return fmt.Errorf("%s has no ticket %q", s.url, title)
		}
		return nil
	})
}

// pair is the demo's two systems.
type pair struct{ tracker, desk sandbox }

func newPair(t *testing.T, p *page.Page, trackerURL, deskURL string) pair {
	return pair{sandbox{t, p, trackerURL, "ana@acme.example"}, sandbox{t, p, deskURL, "kim@globex.example"}}
}

// startPair starts the systems and agents of the terminals acme and globex, which join the hub of
// the terminal n1 and agree on the demo's pact.
func startPair(t *testing.T, p *page.Page) pair {
	t.Helper()
	var urls []string
	for _, s := range []struct{ site, system string }{{"acme", "tracker"}, {"globex", "desk"}} {
		site, address := p.Terminal(s.site), freeAddress(t)
		urls = append(urls, "http://"+address)
		for from, to := range map[string]string{"pact.yaml": "pact.yaml", s.site + ".yaml": "bindings/" + s.site + ".yaml"} {
			text, err := os.ReadFile(filepath.Join(p.Root, "cmd/entente/demo/files", from))
			must(t, err)
			site.Write(to, string(text))
		}
		site.Run("entente agent init " + agentToken(p, s.site) + " --connector sandbox --url http://" + address)
		site.Write("secrets/sandbox", "sandbox-token")
		site.Write("agent.yaml", strings.Replace(site.Read("agent.yaml"), "\n  sandbox:", "\n  "+s.system+":", 1))
		site.Start("entente dev system " + s.site + " --token-file secrets/sandbox --listen " + address)
		site.Start("entente agent run")
	}
	code := find(t, p.Terminal("acme").Run("entente pact invite globex --pact pact.yaml"), `entente-invite-\w+`)
	p.Terminal("globex").Run("entente pact accept --yes " + code)
	return newPair(t, p, urls[0], urls[1])
}

// syncFromAcme creates a ticket at Acme, and waits for its copy.
func (p pair) syncFromAcme(title string) {
	p.tracker.post("/tickets", "f-title", title, "f-status", "New", "f-priority", "Normal")
	p.desk.await(title)
}

// syncFromGlobex creates a ticket at Globex, and waits for its copy.
func (p pair) syncFromGlobex(title string) {
	p.desk.post("/tickets", "f-subject", title, "f-status", "open", "f-priority", "2")
	p.tracker.await(title)
}

func agentToken(p *page.Page, site string) string {
	return agentTokenPattern.FindString(p.Terminal("n1").Run("entente hub token create --site " + site))
}

var agentTokenPattern = regexp.MustCompile(`entente-agent-1\.\S+`)

// copyHubFiles copies hub.yaml and the CA from the terminal n1 to others.
func copyHubFiles(p *page.Page, nodes ...string) {
	for _, name := range nodes {
		for _, file := range []string{"hub.yaml", "ca/ca.crt", "ca/issuer.pem", "ca/hub.id"} {
			p.Terminal(name).Write(file, p.Terminal("n1").Read(file))
		}
	}
}

// useFastElections shortens the heartbeat timeout of the nodes in these terminals.
func useFastElections(p *page.Page, nodes ...string) {
	for _, name := range nodes {
		p.Terminal(name).Env = []string{"ENTENTE_TIMING_HEARTBEAT_TIMEOUT=1s"}
	}
}

// setPath replaces an absolute path of the page with another.
func setPath(p *page.Page, documented, actual string) {
	p.Set(documented[1:], actual[1:]) // a placeholder starts with a letter
}

// awaitRefusal repeats a command that must fail, until it fails with the code.
func awaitRefusal(t *testing.T, p *page.Page, terminal, command, code string) {
	t.Helper()
	p.Await(func() error {
		output, err := p.Terminal(terminal).Try(command)
		if err == nil {
			t.Fatalf("%s succeeded, want %s:\n%s", command, code, output)
		}
		if !strings.Contains(output, code) {
			return fmt.Errorf("want %s: %w", code, err)
		}
		return nil
	})
}

// find returns the last group of the first match of pattern, or without groups the match.
func find(t *testing.T, text, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("no %s in:\n%s", pattern, text)
	}
	return m[len(m)-1]
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := rig.ReserveAddress()
	must(t, err)
	return address
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
