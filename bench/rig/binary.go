package rig

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// BinaryEnv names the environment variable that holds the absolute path of a prebuilt
// binary. .ci/test sets it, so that a test run links the binary only once.
const BinaryEnv = "TEST_ENTENTE_BINARY"

// InstallBinary makes the entente binary available at the absolute path dst. It links
// to the binary named by Env if that is set, and otherwise builds the module at root.
func InstallBinary(ctx context.Context, root, dst string) error {
	if prebuilt := os.Getenv(BinaryEnv); prebuilt != "" {
		return os.Symlink(prebuilt, dst)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", dst, "./cmd/entente")
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build entente: %w: %s", err, out)
	}
	return nil
}
