//go:build servers

package company_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
)

// An agent that is configured with only a follower's address is redirected to the leader, and to
// the next leader when the first one dies.
func TestAgentIsRedirectedFromFollower(t *testing.T) {
	c := hubtest.StartStable(t, 3, nil, func(cfg *hub.Config) { cfg.Timing.HeartbeatTimeout = 2 * time.Second })
	leader := c.Leader()
	configured := c.Nodes()[0]
	if configured == leader {
		configured = c.Nodes()[1]
	}
	acme, globex := rig.StartCompany(t, c, "acme", configured.Address()), rig.StartCompany(t, c, "globex", configured.Address())
	acme.CreateTicket("before")
	waitInSync(t, acme, globex)
	if at := acme.Status().Hub.Address; at != leader.Address() && c.Leader() == leader {
		t.Errorf("an agent with edits is connected to %s, want the leader %s", at, leader.Address())
	}
	leader.Kill()
	acme.CreateTicket("during the election")
	globex.Retitle("before", "before, edited")
	rig.Until(t, "both edits in both systems", func() bool {
		one, two := acme.Titles(), globex.Titles()
		return one["before, edited"] == 1 && two["during the election"] == 1 && len(one) == 2 && len(two) == 2
	})
	acme.WaitIdle()
	globex.WaitIdle()
}

// Each node is restarted, the leader last, while both companies create tickets. No ticket is
// refused, lost or duplicated.
func TestRollingRestartUnderAgents(t *testing.T) {
	c := hubtest.Start(t, 3, nil, nil)
	acme, globex := rig.StartCompany(t, c, "acme", c.Addresses()...), rig.StartCompany(t, c, "globex", c.Addresses()...)
	acme.CreateTicket("first")
	waitInSync(t, acme, globex)
	created := 1
	open := func() {
		acme.CreateTicket(fmt.Sprintf("acme %d", created))
		globex.CreateTicket(fmt.Sprintf("globex %d", created))
		created += 2
	}
	leader := c.Leader()
	var order []*hubtest.Node
	for _, n := range c.Nodes() {
		if n != leader {
			order = append(order, n)
		}
	}
	var refused []string
	for _, n := range append(order, leader) {
		open()
		refused = append(refused, refusals(n)...) // a restart resets the metrics
		must(t, n.Stop())
		open()
		c.Restart(n)
		open()
		rig.Until(t, "readiness of "+n.Name, func() bool { return n.Hub().Readyz() == nil })
	}
	waitInSync(t, acme, globex)
	for _, n := range c.Nodes() {
		refused = append(refused, refusals(n)...)
	}
	if len(refused) > 0 {
		t.Errorf("ops were refused: %v", refused)
	}
	titles := acme.Titles()
	for title, n := range titles {
		if n != 1 {
			t.Errorf("%q exists %d times", title, n)
		}
	}
	if len(titles) != created {
		t.Errorf("%d tickets in the systems, want %d", len(titles), created)
	}
	rig.Until(t, "the nodes agree", func() bool { return pactState(c) != "" })
}

// refusals returns a node's metric series of permanently refused ops.
func refusals(n *hubtest.Node) (refused []string) {
	w := httptest.NewRecorder()
	n.Hub().Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range strings.Lines(w.Body.String()) {
		if strings.HasPrefix(line, "entente_hub_ops_total{") && strings.Contains(line, `outcome="refused"`) {
			refused = append(refused, line)
		}
	}
	return refused
}
