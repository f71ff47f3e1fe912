//go:build deploy

package monitoring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/internal/deploytest"
	"github.com/entente-sync/entente/bench/internal/page"
)

func TestMonitoringPage(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/operate/monitoring.md")
	tools := filepath.Dir(deploytest.Tool(t, "prometheus"))
	p.Terminal("main").Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH")}
	hub, acme := p.Terminal("hub"), p.Terminal("acme")
	p.Run(page.Hooks{
		"a hub and an agent exist": func() {
			hub.Run("entente hub init n1 --agents 127.0.0.1:7443 --nodes 127.0.0.1:7444")
			hub.Start("entente hub run")
			token := hub.Run("entente hub token create --site acme 2> /dev/null")
			acme.Run("entente agent init " + strings.TrimSpace(token))
		},
		"restart": func() {
			node := hub.Process("hub run")
			node.Stop()
			node.Start()
			acme.Start("entente agent run")
		},
		"copy the files": func() {
			targets := strings.NewReplacer("127.0.0.1:9443", p.Address("9443"), "127.0.0.1:9444", p.Address("9444"))
			for _, name := range []string{"prometheus.yaml", "entente-hub.rules.yaml", "entente-agent.rules.yaml"} {
				deploytest.WriteFile(t, filepath.Join(p.Terminal("main").Dir, name), targets.Replace(read(t, "deploy/prometheus/"+name)))
			}
		},
	})
}

func TestQuickstartWithPrometheus(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/quickstart.md")
	jira, github := p.System("7801"), p.System("7802")
	prometheus := p.Terminal("prometheus")
	prometheus.Env = []string{"PATH=" + filepath.Dir(deploytest.Tool(t, "prometheus")) + ":" + os.Getenv("PATH")}
	p.Run(page.Hooks{
		"try the demo": func() { p.Terminal("demo").Process("entente dev").Stop() },
		"sync a ticket": func() {
			jira.Create(page.Fields{"title": "Export is slow"})
			github.Await("Export is slow")
		},
		"copy the rules": func() {
			for _, name := range []string{"entente-hub.rules.yaml", "entente-agent.rules.yaml"} {
				deploytest.WriteFile(t, filepath.Join(prometheus.Dir, name), read(t, "deploy/prometheus/"+name))
			}
		},
		"stop Globex's agent": func() { p.Terminal("globex").Process("agent run").Stop() },
		"edit and start the agent again": func() {
			github.Edit(github.Await("Export is slow"), page.Fields{"title": "Export is very slow"})
			p.Terminal("globex").Process("agent run").Start()
			jira.Await("Export is very slow")
			prometheus.Await(`promtool query instant http://127.0.0.1:9091 'absent(ALERTS{alertname=~".*(NotScraped|Partner).*"})'`, "=> 1")
		},
	})
}
