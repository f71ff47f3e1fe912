//go:build servers || deploy

package release

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

func glob(t *testing.T, elem ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(elem...))
	if err != nil || len(files) == 0 {
		t.Fatalf("no file matches %s: %v", filepath.Join(elem...), err)
	}
	return files
}

func TestWorkflowsPassActionlint(t *testing.T) {
	root := rig.Root(t)
	args := append([]string{"-shellcheck", rig.Tool(t, "shellcheck")}, glob(t, root, ".github/workflows/*.yml")...)
	rig.Run(t, root, rig.Tool(t, "actionlint"), args...)
}

func TestPackageScriptsPassShellcheck(t *testing.T) {
	root := rig.Root(t)
	rig.Run(t, root, rig.Tool(t, "shellcheck"), glob(t, root, "deploy/packages/*.sh")...)
}

func TestEverySuiteRunsInAWorkflow(t *testing.T) {
	root := rig.Root(t)
	scheduled, err := os.ReadFile(filepath.Join(root, ".github/workflows/scheduled.yml"))
	if err != nil {
		t.Fatal(err)
	}
	suites := regexp.MustCompile(`(?m)^  ([a-z-]+) `).FindAllStringSubmatch(rig.Run(t, root, ".ci/test"), -1)
	if len(suites) == 0 {
		t.Fatal(".ci/test lists no suite")
	}
	for _, suite := range suites {
		switch name := suite[1]; name {
		case "up": // the gate runs it
		case "short", "race", "servers":
			if !regexp.MustCompile(`- verify\s`).Match(scheduled) {
				t.Errorf("scheduled.yml does not run make verify, which has the suite %s", name)
			}
		case "contract": // it needs files that we may not redistribute
		default:
			if !regexp.MustCompile(`SUITE=` + name + `\s`).Match(scheduled) {
				t.Errorf("scheduled.yml does not run the suite %s", name)
			}
		}
	}
}
