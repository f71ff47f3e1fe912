package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/raftlog"
)

// An error about a damaged directory explains how to replace the node, both when the node
// stops and when it fails to start.
func TestDamageErrorsSuggestReplace(t *testing.T) {
	const next = replaceHint
	for _, cause := range unrecoverableErrors {
		if got := withRemedy("n2", fmt.Errorf("deep: %w", cause)); !strings.Contains(got.Error(), next) || !errors.Is(got, cause) {
			t.Errorf("%v: %v", cause, got)
		}
	}
	if got := withRemedy("n2", fs.ErrPermission); !errors.Is(got, fs.ErrPermission) || strings.Contains(got.Error(), next) {
		t.Errorf("error that is not damage: %v", got)
	}
	scrubbed := withRemedy("n2", fmt.Errorf("%w: %w", errScrubFailed, raftlog.ErrCorrupt)).Error()
	if !strings.Contains(scrubbed, next) || strings.Count(scrubbed, "empty") != strings.Count(scrubbed, "do not empty") {
		t.Errorf("after a scrub: %s", scrubbed)
	}
	c := newCluster(t, 3, nil)
	c.bootstrap()
	c.publish(1, 10)
	c.waitConverged(10)
	victim := c.nodes["n2"]
	if err := victim.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	victim.Stop(fmt.Errorf("%w: for the test", errDiverged))
	if err := c.exited("n2"); err == nil || !strings.Contains(err.Error(), next) {
		t.Errorf("error of a stopped node: %v", err)
	}
	c.stop("n2")
	meta := filepath.Join(c.dirs["n2"], disk.SnapshotsDir, fileCheckpoint)
	raw, err := os.ReadFile(meta)
	if err != nil {
		t.Fatal(err)
	}
	raw[len(raw)-3] ^= 1
	if err := os.WriteFile(meta, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.start("n2"); err == nil || !strings.Contains(err.Error(), next) {
		t.Errorf("error of a failed start: %v", err)
	}
}
