//go:build integration

package hub_test

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// A replacement must be a new node and can replace only one node. Naming a voter would be a removal
// that bypasses the safety checks.
func TestReplacementMustBeANewNode(t *testing.T) {
	c := hubtest.StartStable(t, 3, tickets(), nil)
	ctx := t.Context()
	awaitMembers(t, c, "three live nodes", func(m *adminv1.ListMembersResponse) bool {
		return roles(m) == "n1=voter n2=voter n3=voter" && allAnnounced(m)
	})
	replace := func(r *adminv1.ReplaceMemberRequest) (plan *adminv1.ReplaceMemberResponse, err error) {
		hubtest.Eventually(t, "a response from a stable leader", func() bool {
			plan, err = c.Leader().Hub().Cluster().ReplaceMember(ctx, r)
			return !slices.Contains([]string{"leader.none", "leader.lost", "member.quorum"}, adminrpc.CodeOf(err))
		})
		return plan, err
	}
	if _, err := replace(&adminv1.ReplaceMemberRequest{Node: "n1", Replacement: "n2"}); adminrpc.CodeOf(err) != replica.RefusedVoter || !strings.Contains(err.Error(), "hub remove n1") {
		t.Errorf("a voter as the replacement: %v", err)
	}
	hubtest.Eventually(t, "admission of n4", func() bool { return c.Leader().Hub().Cluster().Admit(ctx, "n4", "n1") == nil })
	if _, err := replace(&adminv1.ReplaceMemberRequest{Node: "n2", Replacement: "n4"}); adminrpc.CodeOf(err) != replica.RefusedReplacing || !strings.Contains(err.Error(), "hub replace n1 --cancel") {
		t.Errorf("another node's replacement: %v", err)
	}
	for _, r := range []*adminv1.ReplaceMemberRequest{{Node: "n1", Cancel: true, DryRun: true}, {Node: "n1", Cancel: true}} {
		if plan, err := replace(r); err != nil || len(plan.Steps) != 1 || plan.Steps[0].Action != adminv1.ReplacementStep_ACTION_CANCEL || plan.Steps[0].Node != "n4" {
			t.Errorf("cancel: %+v, %v", plan, err)
		}
	}
	if n, ok := c.Leader().Hub().State().Membership().Node("n4"); !ok || n.Replaces != "" {
		t.Errorf("stored node: %+v", n)
	}
	if plan, err := replace(&adminv1.ReplaceMemberRequest{Node: "n1", Cancel: true}); err != nil || len(plan.Steps) != 0 {
		t.Errorf("cancel without a pending replacement: %+v, %v", plan, err)
	}
	if _, err := replace(&adminv1.ReplaceMemberRequest{Node: "n9", Cancel: true}); adminrpc.CodeOf(err) != replica.RefusedUnknown {
		t.Errorf("cancel for an unknown node: %v", err)
	}
	if _, err := replace(&adminv1.ReplaceMemberRequest{Node: "n2", Replacement: "n4", DryRun: true}); err != nil {
		t.Errorf("reusing a canceled replacement: %v", err)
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
