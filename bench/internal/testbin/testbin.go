// Package testbin provides the entente binary to tests that run it as a process.
package testbin

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// Env names the environment variable that holds the absolute path of a prebuilt
// binary. .ci/test sets it, so that a test run links the binary only once.
const Env = "TEST_ENTENTE_BINARY"

// Install makes the entente binary available at the absolute path dst. It links
// to the binary named by Env if that is set, and otherwise builds the module at root.
func Install(ctx context.Context, root, dst string) error {
	if prebuilt := os.Getenv(Env); prebuilt != "" {
		return os.Symlink(prebuilt, dst)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", dst, "./cmd/entente")
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build entente: %w: %s", err, out)
	}
	return nil
}
