package jobs

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// binary is the path of the entente program.
var binary string

// TestMain runs several tests at once, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	dir, err := os.MkdirTemp("", "jobs")
	if err == nil {
		defer os.RemoveAll(dir)
		binary = filepath.Join(dir, "entente")
		err = errors.Join(rig.InstallBinary(context.Background(), "../../..", binary), flag.Set("test.parallel", "8"))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}
