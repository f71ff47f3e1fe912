//go:build integration

package hub_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// awaitMembers polls the leader's member list until ok returns true.
func awaitMembers(t *testing.T, c *hubtest.Cluster, what string, ok func(admin.Members) bool) admin.Members {
	t.Helper()
	var got admin.Members
	hubtest.Eventually(t, what, func() bool {
		var err error
		got, err = c.Leader().Hub().Members(t.Context())
		return err == nil && ok(got)
	})
	return got
}

func roles(m admin.Members) string {
	var out []string
	for _, one := range m.Members {
		role := one.Role
		if role == admin.RoleLeader {
			role = admin.RoleVoter
		}
		out = append(out, one.Node+"="+role)
	}
	slices.Sort(out) // nodes may join in any order
	return strings.Join(out, " ")
}

// allAnnounced reports whether every member has announced its addresses.
func allAnnounced(m admin.Members) bool {
	for _, one := range m.Members {
		if one.Agents == "" {
			return false
		}
	}
	return true
}

// codeOf returns the stable code of an API error, or "".
func codeOf(err error) string {
	var e *adminhttp.Error
	if errors.As(err, &e) {
		return e.Code
	}
	return ""
}

func TestEveryNodeListsMembers(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), nil)
	c.Leader()
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "members at "+n.Name, func() bool {
			got, err := n.Hub().MembersAnywhere(t.Context())
			if err != nil || got.Hub != c.ID() || got.Leader == "" || got.Tolerance() != 1 || len(got.Members) != 3 {
				return false
			}
			for _, m := range got.Members {
				if (m.Role == admin.RoleLeader) != (m.Node == got.Leader) || m.Nodes == "" || m.CertificateExpires == nil {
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
	n4 := c.Join("n4", "")
	awaitMembers(t, c, "four voters", func(m admin.Members) bool {
		return roles(m) == "n1=voter n2=voter n3=voter n4=voter" && allAnnounced(m)
	})
	awaitEqualDigests(t, c)
	hubtest.Eventually(t, "readiness of n4", func() bool { return n4.Hub().Readyz() == nil })
	victim := c.Nodes()[0]
	if victim == c.Leader() {
		victim = c.Nodes()[1]
	}
	victim.Kill()
	awaitMembers(t, c, "a dead node", func(m admin.Members) bool { return m.Tolerance() == 0 })
	c.Join("n5", victim.Name)
	awaitMembers(t, c, "a hub without "+victim.Name, func(m admin.Members) bool {
		return !strings.Contains(roles(m), victim.Name) && strings.Contains(roles(m), "n5=voter") && m.Tolerance() == 1
	})
	if err := p.publish(ctx, 51, 50); err != nil {
		t.Fatal(err)
	}
	c.Restart(victim)
	hubtest.Eventually(t, "the end of the removed node", func() bool { return errors.Is(victim.FatalError(), hub.ErrRemoved) })
	victim.Kill()
	awaitEqualDigests(t, c)
	hubtest.Eventually(t, "refusal of the removed name", func() bool {
		return codeOf(c.Leader().Hub().Admit(ctx, victim.Name, "")) == "node.removed"
	})
}

// Removing one of three nodes needs force and a reason. A removal that loses the majority cannot be
// forced.
func TestUnsafeRemovalsAreRefused(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) { cfg.Timing.HeartbeatTimeout = 5 * time.Second })
	ctx := t.Context()
	awaitMembers(t, c, "three nodes that answer", func(m admin.Members) bool { return m.Tolerance() == 1 && allAnnounced(m) })
	leader := c.Leader()
	var others []*hubtest.Node
	for _, n := range c.Nodes() {
		if n != leader {
			others = append(others, n)
		}
	}
	remove := func(o admin.Remove) error { return c.Leader().Hub().RemoveMember(ctx, o) }
	if err := remove(admin.Remove{Node: "n9"}); codeOf(err) != replica.RefusedUnknown {
		t.Errorf("removing a stranger: %v", err)
	}
	if err := remove(admin.Remove{Node: leader.Name}); codeOf(err) != replica.RefusedLeader || !strings.Contains(err.Error(), "hub transfer") {
		t.Errorf("removing the leader: %v", err)
	}
	order := admin.Remove{Node: others[0].Name}
	if err := remove(order); codeOf(err) != replica.RefusedTolerance || !strings.Contains(err.Error(), "hub replace") {
		t.Errorf("removing one of three: %v", err)
	}
	order.Force = true
	if err := remove(order); !errors.Is(err, adminhttp.ErrInvalid) {
		t.Errorf("forced without a reason: %v", err)
	}
	others[1].Kill()
	awaitMembers(t, c, "a dead node", func(m admin.Members) bool { return m.Tolerance() == 0 })
	order.Reason = "a test"
	if err := remove(order); codeOf(err) != replica.RefusedQuorum {
		t.Errorf("removing what the majority needs: %v", err)
	}
	order.Node = others[1].Name
	hubtest.Eventually(t, "a forced removal", func() bool { return remove(order) == nil })
	got := awaitMembers(t, c, "two members", func(m admin.Members) bool { return len(m.Members) == 2 })
	if got.Tolerance() != 0 {
		t.Errorf("two nodes survive %d failures", got.Tolerance())
	}
	n, _ := c.Leader().Hub().State().Membership().Node(others[1].Name)
	if !n.Removed || n.RemovalReason != "a test" {
		t.Errorf("the hub remembers %+v", n)
	}
}

func TestTransfer(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), nil)
	awaitMembers(t, c, "three nodes that answer", func(m admin.Members) bool { return m.Tolerance() == 1 })
	for range 2 {
		var done admin.Transferred
		hubtest.Eventually(t, "a transfer", func() bool {
			var err error
			done, err = c.Leader().Hub().Transfer(context.Background(), admin.Transfer{})
			return err == nil
		})
		hubtest.Eventually(t, "leadership of "+done.To, func() bool { return c.Leader().Name == done.To })
	}
	if _, err := c.Leader().Hub().Transfer(t.Context(), admin.Transfer{Node: "n9"}); codeOf(err) != replica.RefusedUnknown {
		t.Errorf("to a stranger: %v", err)
	}
}

// A node that restarts with new addresses announces them to the hub.
func TestMovedNode(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	awaitMembers(t, c, "known addresses", allAnnounced)
	moved := c.Leader()
	if err := moved.Stop(); err != nil {
		t.Fatal(err)
	}
	c.Leader()
	c.Move(moved)
	c.Restart(moved)
	awaitMembers(t, c, "the new address", func(m admin.Members) bool {
		for _, one := range m.Members {
			if one.Node == moved.Name {
				return one.Agents == moved.Address()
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
	awaitMembers(t, c, "three nodes that answer", func(m admin.Members) bool { return m.Tolerance() == 1 && allAnnounced(m) })
	survivor := c.Leader()
	for _, n := range c.Nodes() {
		if n != survivor {
			n.Kill()
		}
	}
	hubtest.Eventually(t, "a node without a leader", func() bool {
		got, err := survivor.Hub().MembersAnywhere(t.Context())
		if err != nil || got.Leader != "" {
			return false
		}
		said, err := json.Marshal(got)
		if err != nil || strings.Contains(string(said), "failureTolerance") {
			t.Fatalf("a dead hub says %s, %v", said, err)
		}
		return true
	})
	err := survivor.Hub().RemoveMember(t.Context(), admin.Remove{Node: "n1"})
	if codeOf(err) != "leader.none" || !strings.Contains(err.Error(), "entente hub recover --dry-run -f FILE") {
		t.Errorf("an order: %v", err)
	}
}
