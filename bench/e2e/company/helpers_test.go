//go:build servers

package company_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/hub/hubtest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// waitInSync waits until both systems have the same titles and both agents are idle.
func waitInSync(t *testing.T, acme, globex *rig.Company) {
	t.Helper()
	rig.Until(t, "the same tickets in both systems", func() bool {
		one, two := acme.Titles(), globex.Titles()
		return fmt.Sprint(one) == fmt.Sprint(two)
	})
	acme.WaitIdle()
	globex.WaitIdle()
}

// waitIdle waits for all agents twice, because one agent's work can cause more at another.
func waitIdle(all ...*rig.Company) {
	for _, c := range slices.Concat(all, all) {
		c.WaitIdle()
	}
}

// startSyncedPair starts two companies that have each shared ten tickets.
func startSyncedPair(t *testing.T) (c *hubtest.Cluster, acme, globex *rig.Company) {
	t.Helper()
	c = hubtest.Start(t, 1, nil, nil)
	acme, globex = rig.StartCompany(t, c, "acme", c.Addresses()...), rig.StartCompany(t, c, "globex", c.Addresses()...)
	for i := range 10 {
		acme.CreateTicket(fmt.Sprint("acme ", i))
		globex.CreateTicket(fmt.Sprint("globex ", i))
	}
	waitInSync(t, acme, globex)
	return c, acme, globex
}

// requireNoDuplicates checks that all titles are unique, and that the agents created n tickets in
// total.
func requireNoDuplicates(t *testing.T, n int, all ...*rig.Company) {
	t.Helper()
	created := 0
	for _, m := range all {
		for title, n := range m.Titles() {
			if n != 1 {
				t.Errorf("%q exists %d times", title, n)
			}
		}
		created += m.System.Counts().Kinds[connectors.WriteCreate]
	}
	if created != n {
		t.Errorf("agents created %d tickets, want %d", created, n)
	}
}
