//go:build servers && long

package agent

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// It needs the right to mount: run it as root, or under "unshare -rm".
func TestFullTmpfsPausesTheAgentUntilThereIsSpace(t *testing.T) {
	desk := newDesk()
	c := newConfig(t, &hub{}, desk)
	if err := syscall.Mount("tmpfs", c.Dir, "tmpfs", 0, "size=24m"); err != nil {
		t.Fatalf("mount a tmpfs: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(c.Dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	filler := filepath.Join(c.Dir, "filler")
	checkPausesWhileFull(t, c, desk, func(full bool) {
		if !full {
			if err := os.Remove(filler); err != nil {
				t.Fatal(err)
			}
		} else if err := os.WriteFile(filler, make([]byte, 25<<20), 0o600); !atomicfile.IsNoSpace(err) {
			t.Fatalf("fill the volume: %v", err)
		}
	})
}
