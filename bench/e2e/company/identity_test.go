//go:build servers

package company_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/bench/rig"
)

// An agent that loses its disk relinks every ticket from its recovery key and the hub, without
// creating any. Edits made meanwhile on either side are synced.
func TestAgentLosesItsDisk(t *testing.T) {
	_, acme, globex := startSyncedPair(t)
	acme.Stop()
	acme.LoseDisk()
	acme.Retitle("globex 3", "changed at acme")
	globex.Retitle("acme 4", "changed at globex")
	globex.CreateTicket("new at globex")
	acme.Run()
	waitInSync(t, acme, globex)
	titles := acme.Titles()
	if len(titles) != 21 || titles["changed at acme"] != 1 || titles["changed at globex"] != 1 || acme.Status().Holds != 0 {
		t.Errorf("%d holds, titles %v", acme.Status().Holds, titles)
	}
	requireNoDuplicates(t, 21, acme, globex)
}

// An agent that is restored from an old copy of its directory reuses no op ID, and no edit is lost
// or duplicated.
func TestAgentRestoredFromAnOldCopy(t *testing.T) {
	c, acme, globex := startSyncedPair(t)
	acme.Stop()
	old := acme.Copy()
	acme.Run()
	for i := range 5 {
		acme.Retitle(fmt.Sprint("acme ", i), fmt.Sprint("again ", i))
	}
	acme.CreateTicket("after the copy")
	waitInSync(t, acme, globex)
	acme.Stop()
	old.Run()
	old.Retitle("acme 7", "after the restore")
	waitInSync(t, old, globex)
	// Ops in the old copy's outbox may have been sent by a newer incarnation since. The hub refuses
	// them as superseded, and the agent then works out which are still needed.
	n := slices.DeleteFunc(refusals(c.Nodes()[0]), func(series string) bool { return strings.Contains(series, `"author.superseded"`) })
	if len(n) != 0 || globex.Titles()["after the restore"] != 1 || globex.Titles()["again 4"] != 1 {
		t.Errorf("refusals %v, titles %v", n, globex.Titles())
	}
	requireNoDuplicates(t, 21, old, globex)
}

// When two copies of one agent are started, exactly one keeps running. The other exits, also after
// a restart, until an operator makes it take over.
func TestTwoCopiesOfOneAgent(t *testing.T) {
	_, acme, globex := startSyncedPair(t)
	acme.Stop()
	clone := acme.Copy()
	acme.Run()
	clone.Run()
	running, superseded := acme, clone
	stopped := func(m *rig.Company) bool {
		ended, err := m.CheckExit()
		if ended && !errors.Is(err, datadir.ErrSuperseded) {
			t.Fatalf("the agent exited with %v, want ErrSuperseded", err)
		}
		return ended
	}
	rig.Until(t, "one copy exits", func() bool {
		if stopped(acme) {
			running, superseded = clone, acme
			return true
		}
		return stopped(clone)
	})
	running.Retitle("acme 1", "edited at the running copy")
	waitInSync(t, running, globex)
	superseded.Run()
	rig.Until(t, "the superseded copy exits again", func() bool { return stopped(superseded) })
	if ended, err := running.CheckExit(); ended {
		t.Fatalf("both copies exited: %v", err)
	}
	superseded.TakeOver()
	superseded.Run()
	rig.Until(t, "the other copy exits", func() bool { return stopped(running) })
	globex.CreateTicket("after the takeover")
	waitInSync(t, superseded, globex)
	requireNoDuplicates(t, 21, superseded, globex)
}
