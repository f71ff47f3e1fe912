//go:build servers || deploy

package standby

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// checkLacks returns an error if a file below dir contains text, or cannot be read.
func checkLacks(dir, text string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(text)) {
			return fmt.Errorf("%s has %q", path, text)
		}
		return err
	})
}

func TestHostileStandbyKeepsNoErasedRecord(t *testing.T) {
	s := start(t, 8*time.Second, rig.PairBinding, "timing: {heartbeat_timeout: 200ms}")
	first, second := s.roles()
	key := s.Acme.System.Create("Zebulon")
	s.Acme.System.Create("printer")
	s.awaitTickets(s.Globex.System, 2)
	must(t, first.Stop(rig.Timeout))
	if checkLacks(first.Dir, "Zebulon") == nil {
		t.Fatal("the search misses the ticket")
	}
	s.await(second, "started the erasure", "record", "erase", key, "--yes")
	s.await(second, "acme/main: Entente has erased its data", "record", "erase", "ls")
	first.Start()
	rig.Eventually(t, "the standby's erasure", func() error { return checkLacks(first.Dir, "Zebulon") })
	s.await(first, "is a standby; copy", "status")

	must(t, second.Stop(rig.Timeout))
	s.await(first, "record.erased", "holds")
	s.Acme.System.Create("after the failback")
	rig.Eventually(t, "the new ticket", func() error {
		if tickets := s.Globex.System.Tickets(); len(tickets["after the failback"]) != 1 || len(tickets["printer"]) != 1 || len(tickets["Zebulon"]) != 1 {
			return fmt.Errorf("globex has %v", tickets)
		}
		return nil
	})
}
