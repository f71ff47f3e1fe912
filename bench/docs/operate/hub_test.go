//go:build servers

package operate_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/bench/docs/page"
)

// TestOperatePages runs the hub's page, and then the pages that need its hub and its two agents.
func TestOperatePages(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/operate/hub.md")
	systems := runHubPage(t, p)
	p.Next("docs/operate/agent.md")
	runAgentPage(t, p)

	acme := p.Terminal("acme")
	p.Next("docs/operate/repair.md")
	p.Run(nil)

	p.Next("docs/operate/upgrade.md")
	p.Run(page.Hooks{
		"the nodes restart one at a time": func() {
			for _, name := range []string{"n2", "n3", "n1"} {
				node := p.Terminal(name)
				node.Process("hub run").Stop()
				node.Process("hub run").Start()
				node.Await("entente hub members", "failure tolerance 1")
			}
		},
		"the agent restarts": func() {
			acme.Process("agent run").Stop()
			acme.Process("agent run").Start()
		},
		"syncing continues": func() { systems.syncFromAcme("Scanner") },
	})
}

func runHubPage(t *testing.T, p *page.Page) (systems pair) {
	n1 := p.Terminal("n1")
	var crashed string // the full name of n2
	p.Run(page.Hooks{
		"fast elections": func() { useFastElections(p, "n1", "n2", "n3") },
		"copy the files": func() { copyHubFiles(p, "n2", "n3") },
		"founded":        func() { n1.Await("entente hub members", `n1-\w+ +leader +yes(?s:.*)failure tolerance 0`) },
		"n3 starts": func() {
			n3 := p.Terminal("n3")
			n3.Run(`sed -i '/^listen:/{s/7401/7403/;s/7501/7503/};s/name: n1/name: n3/' hub.yaml`)
			n3.Start("entente hub run")
		},
		"acme and globex pair": func() {
			systems = startPair(t, p)
			systems.syncFromAcme("Printer")
			n1.Await("entente hub agents", `acme +main +active.*\nglobex +main +active`)
			n1.Await("entente hub pacts", `tickets +1 +acme,globex +active`)
		},
		"initech joins":      func() { p.Terminal("initech").Run("entente agent init " + agentToken(p, "initech")) },
		"initech is revoked": func() { n1.Await("entente hub agents", `initech +main +revoked`) },
		"n2 crashes": func() {
			crashed = find(t, n1.Await("entente hub transfer n2; entente hub members", `n2-\w+ +leader +yes`), `n2-\w+`)
			p.Terminal("n2").Process("hub run").Kill()
			n1.Await("entente hub members", `n2-\w+ +voter +no`)
		},
		"the removal is refused": func() { awaitRefusal(t, p, "n1", "entente hub remove n2 --yes", "member.tolerance") },
		"n2 was replaced": func() {
			n1.Await("entente hub members", `\nn1-.*\nn2-.*\nn3-.*\nhub \w+: failure tolerance 1`)
			if strings.Contains(n1.Run("entente hub members"), crashed) {
				t.Errorf("%s is still a member", crashed)
			}
			systems.syncFromGlobex("Router")
		},
	})
	return systems
}

func runAgentPage(t *testing.T, p *page.Page) {
	acme := p.Terminal("acme")
	p.Run(page.Hooks{
		"a token":        func() { p.Set("TOKEN", agentToken(p, "umbrella")) },
		"the credential": func() { p.Terminal("main").Write("secrets/redmine", "api-key") },
		"continue with a paired agent": func() {
			p.Terminal("main").Process("agent run").Stop()
			p.Terminals["main"] = acme
			acme.Await("entente status -o nagios", "ENTENTE OK - ")
			var sockets []string
			for _, dir := range []string{acme.Dir, p.Terminal("globex").Dir} {
				socket, err := config.AgentSocket(filepath.Join(dir, "agent.yaml"))
				if err != nil {
					t.Fatal(err)
				}
				sockets = append(sockets, socket)
			}
			selectContext(acme, "all", sockets...)
			acme.Await("entente status --details --context all", `globex +main`)
		},
		"paused": func() {
			acme.Await("entente status --details", `info: system tracker is paused by .* until .*: new fields \(system.paused`)
			acme.Run("entente sync resume tracker")
		},
		"a finished job":    func() { acme.Run("entente sync load tracker --again --wait") },
		"the job is listed": func() { p.Find(`"kind": ?"KIND_RESYNC"`) },
	})
}
