//go:build servers

package hub_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// awaitMembers polls the leader's member list until ok returns true.
func awaitMembers(t *testing.T, c *hubtest.Cluster, what string, ok func(*adminv1.ListMembersResponse) bool) *adminv1.ListMembersResponse {
	t.Helper()
	var got *adminv1.ListMembersResponse
	hubtest.Eventually(t, what, func() bool {
		var err error
		got, err = c.Leader().Hub().Cluster().ListMembers(t.Context(), &adminv1.ListMembersRequest{})
		return err == nil && ok(got)
	})
	return got
}

// roles returns the members as "n1=voter n2=learner". The leader counts as a voter.
func roles(m *adminv1.ListMembersResponse) string {
	var out []string
	for _, member := range m.Members {
		role := "voter"
		if member.Role == adminv1.MemberRole_MEMBER_ROLE_LEARNER {
			role = "learner"
		}
		out = append(out, member.Name+"="+role)
	}
	return strings.Join(out, " ")
}

// tolerance returns the failure tolerance, or -1 if it is unknown.
func tolerance(m *adminv1.ListMembersResponse) int32 {
	if m.FailureTolerance == nil {
		return -1
	}
	return *m.FailureTolerance
}

// remove asks n to remove a node.
func remove(ctx context.Context, n *hubtest.Node, req *adminv1.RemoveMemberRequest) error {
	_, err := n.Hub().Cluster().RemoveMember(ctx, req)
	return err
}

// allAnnounced reports whether every member has announced its addresses.
func allAnnounced(m *adminv1.ListMembersResponse) bool {
	for _, member := range m.Members {
		if member.AgentAddress == "" {
			return false
		}
	}
	return true
}

func TestEveryNodeListsMembers(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), nil)
	c.Leader()
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "members at "+n.Name, func() bool {
			got, err := n.Hub().Cluster().ListMembers(t.Context(), &adminv1.ListMembersRequest{})
			if err != nil || got.HubId != c.ID() || got.Leader == "" || tolerance(got) != 1 || len(got.Members) != 3 {
				return false
			}
			for _, m := range got.Members {
				if (m.Role == adminv1.MemberRole_MEMBER_ROLE_LEADER) != (m.Name == got.Leader) || m.NodeAddress == "" || m.CertificateExpireTime == nil {
					return false
				}
			}
			return true
		})
	}
}

// A node joins a three-node hub, catches up and becomes a voter. Then a failed node is replaced,
// and stops itself when it is started again.
func TestJoinAndReplace(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	ctx := t.Context()
	p := newPublisher(c, acme)
	if err := p.publish(ctx, 1, 50); err != nil {
		t.Fatal(err)
	}
	n4 := c.Join("n4")
	awaitMembers(t, c, "four voters", func(m *adminv1.ListMembersResponse) bool {
		return roles(m) == "n1=voter n2=voter n3=voter n4=voter" && allAnnounced(m)
	})
	awaitEqualDigests(t, c)
	hubtest.Eventually(t, "readiness of n4", func() bool { return n4.Hub().Readyz() == nil })
	victim := c.Nodes()[0]
	if victim == c.Leader() {
		victim = c.Nodes()[1]
	}
	victim.Kill()
	awaitMembers(t, c, "the failure to be detected", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 0 })
	successor := c.Join(cluster.NewMemberName(victim.Name))
	awaitMembers(t, c, "a hub without "+victim.Name, func(m *adminv1.ListMembersResponse) bool {
		return !strings.Contains(roles(m), victim.Name+"=") && strings.Contains(roles(m), successor.Name+"=voter") && tolerance(m) == 1
	})
	if err := p.publish(ctx, 51, 50); err != nil {
		t.Fatal(err)
	}
	c.Restart(victim)
	hubtest.Eventually(t, "the removed node to stop", func() bool { return errors.Is(victim.FatalError(), cluster.ErrRemoved) })
	victim.Kill()
	awaitEqualDigests(t, c)
}

// Removing one of three nodes needs force and a reason. A removal that loses the majority cannot be
// forced.
func TestUnsafeRemovalsAreRefused(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) { cfg.Timing.HeartbeatTimeout = 5 * time.Second })
	ctx := t.Context()
	awaitMembers(t, c, "three live nodes", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 1 && allAnnounced(m) })
	leader := c.Leader()
	var others []*hubtest.Node
	for _, n := range c.Nodes() {
		if n != leader {
			others = append(others, n)
		}
	}
	if err := remove(ctx, c.Leader(), &adminv1.RemoveMemberRequest{Node: "n9"}); adminrpc.CodeOf(err) != replica.RefusedUnknown {
		t.Errorf("removing an unknown node: %v", err)
	}
	if err := remove(ctx, c.Leader(), &adminv1.RemoveMemberRequest{Node: leader.Name}); adminrpc.CodeOf(err) != replica.RefusedLeader || !strings.Contains(err.Error(), "hub transfer") {
		t.Errorf("removing the leader: %v", err)
	}
	req := &adminv1.RemoveMemberRequest{Node: others[0].Name}
	if err := remove(ctx, c.Leader(), req); adminrpc.CodeOf(err) != replica.RefusedTolerance || !strings.Contains(err.Error(), "cluster.name") {
		t.Errorf("removing one of three: %v", err)
	}
	req.Force = true
	if err := remove(ctx, c.Leader(), req); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
		t.Errorf("forced without a reason: %v", err)
	}
	others[1].Kill()
	awaitMembers(t, c, "the failure to be detected", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 0 })
	req.Reason = "a test"
	if err := remove(ctx, c.Leader(), req); adminrpc.CodeOf(err) != replica.RefusedQuorum {
		t.Errorf("removing a node that the majority needs: %v", err)
	}
	req.Node = others[1].Name
	hubtest.Eventually(t, "a forced removal", func() bool { return remove(ctx, c.Leader(), req) == nil })
	got := awaitMembers(t, c, "two members", func(m *adminv1.ListMembersResponse) bool { return len(m.Members) == 2 })
	if tolerance(got) != 0 {
		t.Errorf("failure tolerance of two nodes = %d, want 0", tolerance(got))
	}
	n, _ := c.Leader().Hub().State().Membership().Node(others[1].Name)
	if !n.Removed || n.RemovalReason != "a test" {
		t.Errorf("stored node: %+v", n)
	}
}

func TestTransfer(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), nil)
	awaitMembers(t, c, "three live nodes", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 1 })
	for range 2 {
		var done *adminv1.TransferLeadershipResponse
		hubtest.Eventually(t, "a transfer", func() bool {
			var err error
			done, err = c.Leader().Hub().Cluster().TransferLeadership(context.Background(), &adminv1.TransferLeadershipRequest{})
			return err == nil
		})
		hubtest.Eventually(t, "leadership of "+done.NewLeader, func() bool { return c.Leader().Name == done.NewLeader })
	}
	if _, err := c.Leader().Hub().Cluster().TransferLeadership(t.Context(), &adminv1.TransferLeadershipRequest{Node: "n9"}); adminrpc.CodeOf(err) != replica.RefusedUnknown {
		t.Errorf("transfer to an unknown node: %v", err)
	}
}

// A node that restarts with new addresses announces them to the hub.
func TestMovedNode(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	awaitMembers(t, c, "all announcements", allAnnounced)
	moved := c.Leader()
	if err := moved.Stop(); err != nil {
		t.Fatal(err)
	}
	c.Leader()
	c.Move(moved)
	c.Restart(moved)
	awaitMembers(t, c, "the new address", func(m *adminv1.ListMembersResponse) bool {
		for _, member := range m.Members {
			if member.Name == moved.Name {
				return member.AgentAddress == moved.Address()
			}
		}
		return false
	})
	if err := newPublisher(c, acme).publish(t.Context(), 1, 10); err != nil {
		t.Fatal(err)
	}
	awaitEqualDigests(t, c)
}

// With two of three nodes down, the third reports no leader and no failure tolerance, because any
// number would suggest a working hub.
func TestHubWithoutLeaderReportsNoTolerance(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	awaitMembers(t, c, "three live nodes", func(m *adminv1.ListMembersResponse) bool { return tolerance(m) == 1 && allAnnounced(m) })
	survivor := c.Leader()
	for _, n := range c.Nodes() {
		if n != survivor {
			n.Kill()
		}
	}
	hubtest.Eventually(t, "a node without a leader", func() bool {
		got, err := survivor.Hub().Cluster().ListMembers(t.Context(), &adminv1.ListMembersRequest{})
		if err != nil || got.Leader != "" {
			return false
		}
		if got.FailureTolerance != nil || got.Health != adminv1.HubHealth_HUB_HEALTH_NO_LEADER {
			t.Fatalf("without a leader: %v", got)
		}
		return true
	})
	err := remove(t.Context(), survivor, &adminv1.RemoveMemberRequest{Node: "n1"})
	if adminrpc.CodeOf(err) != "leader.none" || !strings.Contains(err.Error(), "entente hub recover --dry-run") {
		t.Errorf("removal without a leader: %v", err)
	}
}

// Only one of four voters may be removed, so concurrent removals must be checked one after the
// other.
func TestConcurrentRemovalsAreSerialized(t *testing.T) {
	c := hubtest.StartStable(t, 4, tickets(), nil)
	ctx := t.Context()
	awaitMembers(t, c, "four live nodes", func(m *adminv1.ListMembersResponse) bool {
		return tolerance(m) == 1 && len(m.Members) == 4 && allAnnounced(m)
	})
	leader := c.Leader()
	var removals sync.WaitGroup
	for _, n := range c.Nodes() {
		if n == leader {
			continue
		}
		removals.Go(func() { t.Log(n.Name, remove(ctx, leader, &adminv1.RemoveMemberRequest{Node: n.Name})) })
	}
	removals.Wait()
	var removed []string
	for _, n := range leader.Hub().State().Membership().Nodes {
		if n.Removed {
			removed = append(removed, n.Name)
		}
	}
	if len(removed) > 1 {
		t.Errorf("%v of four voters are removed", removed)
	}
}
