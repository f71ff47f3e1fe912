//go:build integration

package tutorials_test

import (
	"testing"

	"github.com/entente-sync/entente/bench/internal/page"
)

func TestQuickstart(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/quickstart.md")
	p.EndBefore("### 7. Load the alerts into Prometheus") // TestQuickstartWithPrometheus runs the rest too
	jira, github := p.System("7801"), p.System("7802")
	p.Run(page.Hooks{
		"try the demo": func() {
			demo := p.Terminal("demo").Process("entente dev")
			first, second := p.DemoSides(demo)
			acme, globex := p.SystemAt(first.Connection.URL), p.SystemAt(second.Connection.URL)
			acme.Create(page.Fields{"title": "Export is slow"})
			globex.Edit(globex.Await("Export is slow"), page.Fields{"title": "Export is very slow"})
			acme.Await("Export is very slow")
			demo.Stop()
		},
		"sync a ticket": func() {
			jira.Create(page.Fields{"title": "Export is slow"})
			github.Edit(github.Await("Export is slow"), page.Fields{"status": "closed", "comment": "Fixed in 2.1"})
			jira.Await(`"status":"Done"`, "globex.*Fixed in 2.1")
		},
	})
	p.Terminal("hub").Await("curl -s http://127.0.0.1:9443/metrics", `entente_hub_ready 1`)
	p.Terminal("globex").Await("curl -s http://127.0.0.1:9445/metrics", `entente_agent_hub_connected 1`)
	for _, name := range []string{"acme", "globex", "hub"} {
		p.Terminal(name).Process(" run").Stop()
	}
}
