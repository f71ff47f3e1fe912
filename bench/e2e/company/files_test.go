//go:build servers

package company_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/hub/hubtest"
)

// waitForSameFiles waits until a ticket has the same n files at both companies.
func waitForSameFiles(t *testing.T, n int, title string, one, two *rig.Company) {
	t.Helper()
	rig.Until(t, "the same files in both systems", func() bool {
		a, b := one.Files(title), two.Files(title)
		slices.Sort(a)
		slices.Sort(b)
		return len(a) == n && slices.Equal(a, b)
	})
}

// Files arrive intact and exactly once between agents that are configured with different nodes,
// although the leader that relays them dies.
func TestFilesSurviveLeaderLoss(t *testing.T) {
	c := hubtest.Start(t, 3, nil, nil)
	configured := c.Nodes()[0] // must stay alive, because it is acme's only configured address
	if configured == c.Leader() {
		configured = c.Nodes()[1]
	}
	acme, globex := rig.StartCompany(t, c, "acme", configured.Address()), rig.StartCompany(t, c, "globex", c.Addresses()...)
	acme.CreateTicket("printer")
	waitInSync(t, acme, globex)
	large := bytes.Repeat([]byte("0123456789abcdef"), 1<<20) // 16 MiB
	if testing.Short() {
		large = large[:3<<20]
	}
	acme.Attach("printer", "log.bin", large)
	acme.Attach("printer", "empty", nil)
	globex.Attach("printer", "Übersicht (1).txt", []byte("from globex"))
	waitForSameFiles(t, 3, "printer", acme, globex)
	acme.Attach("printer", "second.bin", large[1:])
	acme.WaitIdle()
	rig.Until(t, "a leader other than acme's configured node", func() bool {
		return c.Leader() != configured || configured.Hub().TransferLeadership() == nil && c.Leader() != configured
	})
	c.Leader().Kill()
	waitForSameFiles(t, 4, "printer", acme, globex)
	acme.WaitIdle()
	globex.WaitIdle()
	if n := len(globex.Files("printer")); n != 4 {
		t.Errorf("%d files, want 4", n)
	}
}

// The agent that has a file is offline, and then its spooled copy is corrupted. Only the file is
// delayed, and it is fetched again from the source system.
func TestFileFromOfflineAgentArrivesLater(t *testing.T) {
	c := hubtest.Start(t, 1, nil, nil)
	acme, globex := rig.StartCompany(t, c, "acme", c.Addresses()...), rig.StartCompany(t, c, "globex", c.Addresses()...)
	acme.CreateTicket("printer")
	waitInSync(t, acme, globex)
	globex.Stop()
	acme.Attach("printer", "plan.txt", []byte("the plan"))
	// The order matters: PendingAttachments is also 0 before the agent has seen the attachment.
	rig.Until(t, "the attachment is published", func() bool { return len(spooled(t, acme)) == 1 && acme.Status().Systems[0].PendingAttachments == 0 })
	acme.WaitIdle()
	acme.Stop()
	globex.Run()
	rig.Until(t, "a pending attachment", func() bool { return globex.Status().Systems[0].PendingAttachments == 1 })
	globex.CreateTicket("meanwhile")
	globex.WaitIdle()
	for _, file := range spooled(t, acme) {
		must(t, os.WriteFile(file, []byte("The plan"), 0o600))
	}
	acme.Run()
	waitForSameFiles(t, 1, "printer", acme, globex)
	waitInSync(t, acme, globex)
	rig.Until(t, "no pending attachments", func() bool { return globex.Status().Systems[0].PendingAttachments == 0 })
}

func spooled(t *testing.T, m *rig.Company) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(m.SpoolDir(), "*"))
	must(t, err)
	return files
}
