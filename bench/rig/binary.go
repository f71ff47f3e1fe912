package rig

import (
	"context"
	"os"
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
	compiler := Process{Dir: root, Command: []string{"go"}}
	_, err := compiler.Exec(ctx, "build", "-buildvcs=false", "-o", dst, "./cmd/entente")
	return err
}
