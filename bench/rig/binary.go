package rig

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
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

// DependOnProgram keeps go test from using a cached result after a change of the program. The cache knows the
// packages that a test imports and the directories that it lists, but not the sources that another process compiles.
func DependOnProgram(tb testing.TB) {
	tb.Helper()
	for _, dir := range []string{"agent", "cmd", "connectors", "crdt", "hub", "proto"} {
		Must(tb, filepath.WalkDir(Root(tb, dir), func(_ string, _ fs.DirEntry, err error) error { return err }))
	}
}
