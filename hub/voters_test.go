//go:build servers

package hub_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// A five-node hub survives losing its leader twice, and the failed nodes catch up when they return.
func TestFiveNodesLoseTwo(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 5, tickets(), nil)
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 50); err != nil {
		t.Fatal(err)
	}
	awaitMembers(t, c, "five voters", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 2 && allAnnounced(m) })
	var dead []*hubtest.Node
	for i := range 2 {
		victim := c.Leader()
		victim.Kill()
		dead = append(dead, victim)
		if err := p.publish(t.Context(), crdt.Seq(51+50*i), 50); err != nil {
			t.Fatal(err)
		}
	}
	awaitMembers(t, c, "failure tolerance 0", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 0 })
	awaitEqualDigests(t, c)
	for _, n := range dead {
		c.Restart(n)
	}
	awaitMembers(t, c, "five voters again", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 2 })
	awaitEqualDigests(t, c)
	if info, err := c.Leader().Hub().State().Pact("tickets"); err != nil || info.Digest.Registers.Count() != 150 {
		t.Errorf("%d registers after 150 acks, %v", info.Digest.Registers.Count(), err)
	}
}

// A learner serves the complete feed. Learners are promoted quickly, so the test may need several
// to query one in time.
func TestLearnerServesTheFeed(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), nil) // promotion takes at least a third of the heartbeat timeout
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 50); err != nil {
		t.Fatal(err)
	}
	info, err := c.Leader().Hub().State().Pact("tickets")
	if err != nil {
		t.Fatal(err)
	}
	isLearner := func(name string) bool {
		m, err := c.Leader().Hub().Cluster().ListMembers(t.Context(), &adminv1.ListMembersRequest{})
		return err == nil && slices.Contains(strings.Fields(roles(m)), name+"=learner")
	}
	for i := range 4 {
		n := c.Join(fmt.Sprintf("n%d", 4+i))
		hubtest.Eventually(t, "the pact at "+n.Name, func() bool {
			got, err := n.Hub().State().Pact("tickets")
			return err == nil && got.Head >= info.Head
		})
		got := collect(t, c.Client(n, acme), crdt.Position{}, info.Head)
		if !isLearner(n.Name) {
			continue
		}
		if len(got) != 50 {
			t.Errorf("a learner's feed has %d of 50 ops", len(got))
		}
		for seq, offset := range p.acked {
			if got[crdt.OpID{Author: author(acme), Seq: seq}] != offset {
				t.Errorf("op %d is not at %d, where it was acked", seq, offset)
			}
		}
		return
	}
	t.Error("all four learners were promoted before their feed could be read")
}
