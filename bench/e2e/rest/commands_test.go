//go:build servers && long

package rest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/realtest"
)

// TestCommands runs the commands with which a user debugs a configuration.
func TestCommands(t *testing.T) {
	binary, s := rig.Binary(t), realtest.Gitea(t)
	must(t, s.NewRepository(t.Context(), "entente-certify"))
	must(t, s.Call(t.Context(), s.Human, "POST", "repos/entente/entente-certify/issues", object{"title": "Order toner"}, nil))
	file := agentFile(t, "gitea", s.URL, s.Service.Token)
	dir := filepath.Dir(file)
	run := func(want string, args ...string) {
		t.Helper()
		if out, err := rig.Try(t, dir, binary, args...); !strings.Contains(fmt.Sprint(out, err), want) {
			t.Fatalf("entente %s does not print %q: %v\n%s", strings.Join(args, " "), want, err, out)
		}
	}
	const part = "gitea:issues/entente/entente-certify"
	run("gitea.yaml", "binding", "init", "--from", part, "--new-pact", "issues.yaml", "-f", "gitea.yaml")
	run("Order toner", "binding", "try", "-f", "gitea.yaml", "1")
	run(" passed, 0 failed", "connector", "certify", part)

	text, err := os.ReadFile(file)
	must(t, err)
	rig.WriteFile(t, file, strings.Replace(string(text), "url: html_url", "url: web_url", 1))
	run(`options.resources.issues.url: no member "web_url" in {`, "binding", "try", "-f", "gitea.yaml", "1")
	rig.WriteFile(t, file, strings.Replace(string(text), "by: link", "by: links", 1))
	run(`unknown value "links"`, "binding", "try", "-f", "gitea.yaml", "1")
}
