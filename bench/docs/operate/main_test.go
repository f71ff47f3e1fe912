//go:build servers

// Package operate runs the pages about operating a hub and an agent, and the administrator's guides.
// Pages that need the same setup run one after the other in one test.
package operate_test

import (
	"flag"
	"fmt"
	"os"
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

// pair is the simulators of Acme and Globex.
type pair struct{ tracker, desk page.System }

// startPair starts the systems and agents of the terminals acme and globex, which join the hub of
// the terminal n1 and agree on a pact.
func startPair(t *testing.T, p *page.Page) pair {
	t.Helper()
	var systems []page.System
	for _, s := range []struct{ site, system string }{{"acme", "tracker"}, {"globex", "desk"}} {
		site, address := p.Terminal(s.site), freeAddress(t)
		systems = append(systems, p.SystemAt("http://"+address))
		site.Write("pact.yaml", rig.PairPact)
		site.Write("bindings/"+s.site+".yaml", strings.ReplaceAll(rig.PairBinding, "tracker", s.system))
		site.Run("entente agent init " + agentToken(p, s.site) + " --connector jira --option deployment=datacenter --auth token --url http://" + address)
		site.Write("secrets/jira", rig.TrackerToken)
		site.Write("agent.yaml", strings.Replace(site.Read("agent.yaml"), "\n  jira:", "\n  "+s.system+":", 1))
		site.Start("entente dev system --connector jira-datacenter --listen " + address)
		site.Start("entente agent run")
	}
	code := find(t, p.Terminal("acme").Run("entente sync invite globex --pact pact.yaml"), `entente-invite-\w+`)
	p.Terminal("globex").Run("entente sync accept --yes " + code)
	return pair{systems[0], systems[1]}
}

// syncFromAcme creates a ticket at Acme, and waits for its copy.
func (p pair) syncFromAcme(title string) {
	p.tracker.Create(page.Fields{"title": title})
	p.desk.Await(regexp.QuoteMeta(title))
}

// syncFromGlobex creates a ticket at Globex, and waits for its copy.
func (p pair) syncFromGlobex(title string) {
	p.desk.Create(page.Fields{"title": title})
	p.tracker.Await(regexp.QuoteMeta(title))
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
