// Package docs checks that the commands in README.md and docs/ are covered by tests, either here or
// as listed in coveredElsewhere and testedPages.
package docs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/cli"
	"github.com/entente-sync/entente/crdt"
)

var root = filepath.Join("..", "..")

// coveredElsewhere maps commands that this package cannot run to the place that covers them.
// Running them here would recurse or need real systems.
var coveredElsewhere = map[string]string{
	"make test":       "CI runs it: .ci/run",
	"make check":      "runs .ci/run",
	"make verify":     "runs .ci/run",
	"make release":    "bench/deploy/release",
	"make docs":       "bench/deploy/site: TestSiteBuildsStrictly runs the same build",
	"make docs-serve": "serves the same build until it is stopped",
	"make sim":        "bench/sim",

	"make e2e SUITE=stories ARGS=-update": "bench/e2e/stories; the suite without -update runs every week",

	"entente connector certify jira:ENTCERT --dry-run":         "cmd/entente/cli: the certify tests, with a simulator's scope",
	"entente connector certify jira:ENTCERT --user jira-alice": "cmd/entente/cli: the certify tests, with a simulator's scope",
}

// testedPages maps pages to the tests that run them from start to end.
var testedPages = map[string]string{
	"docs/manual/04-partner.md":             "bench/docs/tutorials: TestPairWithAPartner",
	"docs/manual/05-databases.md":           "bench/e2e/legacy: TestCopyDatabaseTutorial",
	"docs/manual/12-inbox.md":               "bench/docs/tutorials: TestQuickstart",
	"docs/manual/20-configuration-files.md": "bench/docs/operate: TestWriteABinding",

	"docs/compatibility.md":       "bench/e2e/compat: TestMoveFromRefusedData",
	"docs/quickstart.md":          "bench/docs/tutorials: TestQuickstart; bench/browser/quickstart.test.mjs",
	"docs/connectors/external.md": "bench/docs/tutorials: TestExternalConnector",
	"docs/operate/install.md":     "bench/deploy/guest runs the setup under systemd; bench/deploy/release and bench/deploy/compose do the equivalent of the rest",
	"docs/operate/kubernetes.md":  "bench/deploy/helm: TestKubernetesPage",
	"docs/operate/monitoring.md":  "bench/deploy/monitoring: TestMonitoringPage",

	"docs/operate/hub.md":     "bench/docs/operate: TestOperatePages",
	"docs/operate/agent.md":   "bench/docs/operate: TestOperatePages",
	"docs/operate/repair.md":  "bench/docs/operate: TestOperatePages",
	"docs/operate/upgrade.md": "bench/docs/operate: TestOperatePages",
	"docs/operate/backup.md":  "bench/docs/operate: TestBackupPage",
}

func TestEveryCommandHasATest(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	nested, err := filepath.Glob(filepath.Join(root, "docs", "*", "*.md"))
	if err != nil || len(nested) == 0 {
		t.Fatal(err, len(nested))
	}
	for _, path := range append(pages, nested...) {
		if filepath.Base(filepath.Dir(path)) == "connectors" {
			continue // these commands need accounts in real systems
		}
		page, err := filepath.Rel(root, path)
		if err != nil {
			t.Fatal(err)
		}
		if testedPages[page] != "" {
			continue
		}
		for _, command := range commands(t, page) {
			if coveredElsewhere[stripVariables(command)] == "" {
				t.Errorf("%s: no test runs %q", page, command)
			}
		}
	}
}

// TestExamples lints and tests every pact and binding in the documentation.
func TestExamples(t *testing.T) {
	// A reader's agent has the built-in pacts that a page accepts without showing them.
	builtins := t.TempDir()
	for _, name := range builtin.Names() {
		text, _, err := builtin.Pact(name, crdt.Pact(name), "acme", "globex")
		if err == nil {
			err = os.WriteFile(filepath.Join(builtins, name+".yaml"), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	examples := filepath.Join(root, "deploy", "examples", "bindings")
	for _, verb := range []string{"config lint", "config test"} {
		var out bytes.Buffer
		code := cli.Run(t.Context(), append(strings.Fields(verb), filepath.Join(root, "docs")+"/...", examples+"/...", builtins), cli.Streams{Out: &out, Err: &out})
		if code != 0 {
			t.Errorf("entente %s docs/... exited with %d:\n%s", verb, code, out.String())
		}
		if verb == "config test" && !regexp.MustCompile(`\d{2,} cases of \d{2,} bindings: 0 failed`).Match(out.Bytes()) {
			t.Errorf("too few cases ran:\n%s", out.String())
		}
	}
}

// stripVariables removes the variables of make that only set a size or a name: "make sim SEEDS=9" becomes "make sim".
func stripVariables(command string) string {
	return strings.TrimSpace(regexp.MustCompile(`\s(ROUNDS|SEEDS?|VERSION|PLATFORMS)=\S+`).ReplaceAllString(command, ""))
}

// commands returns the lines of a page's sh code blocks, without comments.
func commands(t *testing.T, page string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for i, part := range strings.Split(string(text), "```") {
		info, body, _ := strings.Cut(part, "\n")
		if i%2 == 0 || info != "sh" {
			continue
		}
		for _, line := range strings.Split(body, "\n") {
			if line, _, _ = strings.Cut(line, " #"); strings.TrimSpace(line) != "" {
				out = append(out, strings.TrimSpace(line))
			}
		}
	}
	return out
}
