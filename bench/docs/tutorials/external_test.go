//go:build servers && long

package tutorials_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/connectors/external/externaltest"
)

func TestExternalConnector(t *testing.T) {
	t.Parallel()
	python := externaltest.Python(t)
	p := page.New(t, "docs/tutorials/external-connector.md")
	p.Env = append(p.Env, "ENTENTE_SOURCE="+p.Root)
	main := p.Terminal("main")
	p.Run(page.Hooks{
		"gRPC is installed": func() { main.Run("mkdir -p .venv/bin && ln -s '" + python + "' .venv/bin/python") },
		"sync a ticket": func() {
			p.System("7801").Await("Export is slow", `"priority":"Highest"`)
		},
	})
	lines := func(text string) []string {
		return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return line == "" })
	}
	for _, name := range []string{"connector.py", "schema.sql"} {
		example, err := os.ReadFile(filepath.Join(p.Root, "connectors", "external", "example", name))
		must(t, err)
		if !slices.Equal(lines(main.Read(name)), lines(string(example))) {
			t.Errorf("the page's %s differs from the example", name)
		}
	}
}
