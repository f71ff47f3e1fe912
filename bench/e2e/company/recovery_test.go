//go:build servers

package company_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// Recovery from a stale, a deleted or a damaged store keeps the edits of both sites and opens no
// conflict.
func TestRecoveryKeepsEditsWithoutConflicts(t *testing.T) {
	_, acme, globex := startSyncedPair(t)
	for _, loss := range []struct {
		name, ticket string
		apply        func(backup *rig.Company)
	}{
		{"stale", "1", func(backup *rig.Company) { acme = backup }},
		{"deleted", "2", func(*rig.Company) { acme.LoseDisk() }},
		{"damaged", "3", func(*rig.Company) {
			must(t, os.Truncate(filepath.Join(filepath.Dir(acme.SpoolDir()), "store", "db", "MANIFEST"), 5))
		}},
	} {
		reverted, overtaken := "globex "+loss.ticket, "acme "+loss.ticket
		acme.Stop()
		backup := acme.Copy()
		acme.Run()
		globex.Retitle(reverted, "closed")
		acme.Retitle(overtaken, "v1")
		waitForTitle(t, acme, "closed", 1)
		waitForTitle(t, globex, "v1", 1)
		waitInSync(t, acme, globex)

		acme.Stop()
		acme.Retitle("closed", reverted)
		globex.Retitle("v1", "v2 "+loss.name)
		loss.apply(backup)
		acme.Run()
		waitInSync(t, acme, globex)
		titles, conflicts := globex.Titles(), globex.Status().Pacts[0].Conflicts
		if titles[reverted] != 1 || titles["v2 "+loss.name] != 1 || conflicts != 0 {
			t.Fatalf("%s store: %d conflicts, titles %v", loss.name, conflicts, titles)
		}
		requireNoHolds(t, acme, globex)
	}
	requireNoDuplicates(t, 20, acme, globex)
}
