//go:build servers

package operate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
)

// selectContext writes a contexts file with one context, and selects it.
func selectContext(terminal *page.Terminal, name string, sockets ...string) {
	const format = "apiVersion: entente/v1\nkind: Contexts\nselected: %[1]s\ncontexts:\n  %[1]s: {agents: [%[2]s]}\n"
	text := fmt.Sprintf(format, name, strings.Join(sockets, ", "))
	terminal.Run(`mkdir -p "$XDG_CONFIG_HOME/entente" && printf %s '` + text + `' > "$XDG_CONFIG_HOME/entente/contexts.yaml"`)
}

func TestWriteABinding(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/manual/20-configuration-files.md")
	p.Run(nil)
	p.Next("bench/docs/operate/testdata/two-projects.md")
	p.Run(nil)
}
