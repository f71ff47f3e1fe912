//go:build servers || deploy

package release

import (
	"path/filepath"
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
