//go:build system || deploy

package release

import (
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/internal/deploytest"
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
	root := deploytest.Root(t)
	args := append([]string{"-shellcheck", deploytest.Tool(t, "shellcheck")}, glob(t, root, ".github/workflows/*.yml")...)
	deploytest.Run(t, root, deploytest.Tool(t, "actionlint"), args...)
}

func TestPackageScriptsPassShellcheck(t *testing.T) {
	root := deploytest.Root(t)
	deploytest.Run(t, root, deploytest.Tool(t, "shellcheck"), glob(t, root, "deploy/packages/*.sh")...)
}
