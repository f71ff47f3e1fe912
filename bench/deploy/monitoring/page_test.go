//go:build deploy

package monitoring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

func TestMonitoringPage(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/operate/monitoring.md")
	tools := filepath.Dir(rig.Tool(t, "prometheus"))
	p.Terminal("main").Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH")}
	acme := p.Terminal("acme")
	await := func(query, want string) {
		p.Terminal("main").Await("promtool query instant http://127.0.0.1:9091 '"+query+"'", want)
	}
	p.Run(page.Hooks{
		"entente up runs": func() { acme.Start("entente up --site acme") },
		"restart": func() {
			acme.Process("up").Stop()
			acme.Process("up").Start()
		},
		"copy the files": func() {
			for _, name := range []string{"prometheus.yaml", "entente-hub.rules.yaml", "entente-agent.rules.yaml"} {
				text := strings.ReplaceAll(read(t, "deploy/prometheus/"+name), "127.0.0.1:9444", p.Address("9444"))
				rig.WriteFile(t, filepath.Join(p.Terminal("main").Dir, name), text)
			}
		},
		"it is scraped": func() { await("count(entente_build_info)", "=> 2 ") },
		"stop":          func() { acme.Process("up").Stop() },
		"start again": func() {
			await("count(ALERTS)", "=> 1 ")
			acme.Process("up").Start()
			await(`absent(ALERTS{alertname=~".*NotScraped"})`, "=> 1")
		},
	})
}
