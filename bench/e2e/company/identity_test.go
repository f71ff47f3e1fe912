//go:build integration

package company_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/bench/e2e/company"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/hub/hubtest"
)

// startSyncedPair starts two companies that have each shared ten tickets.
func startSyncedPair(t *testing.T) (c *hubtest.Cluster, acme, globex *company.Company) {
	t.Helper()
	c = hubtest.Start(t, 1, nil, nil)
	acme, globex = company.Start(t, c, "acme", c.Addresses()...), company.Start(t, c, "globex", c.Addresses()...)
	for i := range 10 {
		acme.CreateTicket(fmt.Sprint("acme ", i))
		globex.CreateTicket(fmt.Sprint("globex ", i))
	}
	waitInSync(t, acme, globex)
	return c, acme, globex
}

// requireNoDuplicates checks that all titles are unique, and that the agents created n tickets in
// total.
func requireNoDuplicates(t *testing.T, n int, all ...*company.Company) {
	t.Helper()
	created := 0
	for _, m := range all {
		for title, n := range m.Titles() {
			if n != 1 {
				t.Errorf("%q is there %d times", title, n)
			}
		}
		created += m.System.Counts().Kinds[connectors.WriteCreate]
	}
	if created != n {
		t.Errorf("agents made %d tickets, want %d", created, n)
	}
}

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
	stopped := func(m *company.Company) bool {
		ended, err := m.CheckExit()
		if ended && !errors.Is(err, agent.ErrSuperseded) {
			t.Fatalf("ended with %v", err)
		}
		return ended
	}
	company.Eventually(t, "the end of one copy", func() bool {
		if stopped(acme) {
			running, superseded = clone, acme
			return true
		}
		return stopped(clone)
	})
	running.Retitle("acme 1", "by the one that works")
	waitInSync(t, running, globex)
	superseded.Run()
	company.Eventually(t, "the same end again", func() bool { return stopped(superseded) })
	if ended, err := running.CheckExit(); ended {
		t.Fatalf("both copies ended: %v", err)
	}
	superseded.TakeOver()
	superseded.Run()
	company.Eventually(t, "the end of the other copy", func() bool { return stopped(running) })
	globex.CreateTicket("for the one that took over")
	waitInSync(t, superseded, globex)
	requireNoDuplicates(t, 21, superseded, globex)
}
