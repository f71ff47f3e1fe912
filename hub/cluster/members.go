package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// RemoveMember implements adminv1.MemberServiceHandler.
func (m *Manager) RemoveMember(ctx context.Context, req *adminv1.RemoveMemberRequest) (*adminv1.RemoveMemberResponse, error) {
	switch {
	case req.Force && req.Reason == "":
		return nil, adminrpc.Invalidf("a forced removal needs a reason")
	case len(req.Reason) > command.MaxRemovalReasonBytes:
		return nil, adminrpc.Invalidf("the reason has %d bytes, limit %d", len(req.Reason), command.MaxRemovalReasonBytes)
	case !m.replica.Leading():
		return forward(ctx, m, peerClient.RemoveMember, req)
	}
	return &adminv1.RemoveMemberResponse{}, m.remove(ctx, req)
}

// remove commits the removal before it changes the Raft configuration, so that a
// later leader can finish it.
func (m *Manager) remove(ctx context.Context, req *adminv1.RemoveMemberRequest) error {
	m.changeMu.Lock()
	defer m.changeMu.Unlock()
	view, err := m.leaderView()
	if err != nil {
		return err
	}
	membership := m.membership()
	req.Node = resolveName(view.Members, req.Node)
	_, joined := replica.FindMember(view.Members, req.Node)
	if membership.IsRemoved(req.Node) {
		if !joined {
			return reasonError(wire.ReasonNodeRemoved, req.Node)
		}
		return m.removeFromRaft(req.Node) // finishes an earlier removal
	}
	if err := checkNoPendingRemoval(view, membership); err != nil {
		return err
	}
	log := m.cfg.Log.With("node", req.Node, "reason", req.Reason, "caller", adminrpc.CallerFrom(ctx).String())
	// Removing a node that has announced itself but has not joined only retires its name.
	_, announced := membership.Node(req.Node)
	if refusal := view.CheckRemove(req.Node); refusal != nil && (joined || !announced) {
		if !req.Force {
			return refusalError(refusal)
		}
		if !refusal.Forceable {
			refusal.Message += " (--force cannot override this check)"
			return refusalError(refusal)
		}
		log.Warn("forcing an unsafe removal", "check", refusal.Code)
	}
	err = m.propose(ctx, &command.Node{Action: command.NodeRemove, Name: req.Node, RemovalReason: req.Reason})
	if adminrpc.CodeOf(err) == codeOutdated {
		// The older member may be the failed node itself, which must stay removable.
		log.Warn("the removal cannot be recorded, because a member runs an older version")
	} else if err != nil {
		return err
	}
	log.Info("removing node")
	if !joined {
		return nil
	}
	return m.removeFromRaft(req.Node)
}

// TransferLeadership implements adminv1.MemberServiceHandler.
func (m *Manager) TransferLeadership(ctx context.Context, req *adminv1.TransferLeadershipRequest) (*adminv1.TransferLeadershipResponse, error) {
	if !m.replica.Leading() {
		return forward(ctx, m, peerClient.TransferLeadership, req)
	}
	view, err := m.leaderView()
	if err != nil {
		return nil, err
	}
	target := cmp.Or(resolveName(view.Members, req.Node), leastLagging(view))
	if target == "" {
		return nil, adminrpc.Refusedf(replica.RefusedBehind, "no other voter is alive and caught up").
			WithHint("check the nodes: entente hub members")
	}
	if refusal := view.CheckTransfer(target); refusal != nil {
		return nil, refusalError(refusal)
	}
	resp := &adminv1.TransferLeadershipResponse{OldLeader: view.Leader, NewLeader: target}
	if target == view.Leader {
		return resp, nil
	}
	m.cfg.Log.Info("transferring leadership", "to", target, "caller", adminrpc.CallerFrom(ctx).String())
	return resp, replicaError(m.replica.TransferTo(target))
}

// resolveName returns the member whose base name is name, so that an operator may omit the suffix.
// It returns other names unchanged.
func resolveName(members []replica.Member, name string) string {
	if _, found := replica.FindMember(members, name); found {
		return name
	}
	for _, member := range members {
		if BaseName(member.Node) == name {
			return member.Node
		}
	}
	return name
}

// leastLagging returns the follower that is best suited to lead, or "".
func leastLagging(view *replica.ClusterView) (node string) {
	var lag uint64
	for _, member := range view.Members {
		if member.Node != view.Leader && view.CheckTransfer(member.Node) == nil && (node == "" || member.Lag < lag) {
			node, lag = member.Node, member.Lag
		}
	}
	return node
}

// finishRemovals takes one node that was removed out of the Raft configuration. Further nodes wait
// for the next call, which sees the changed configuration.
func (m *Manager) finishRemovals() error {
	m.changeMu.Lock()
	defer m.changeMu.Unlock()
	view, err := m.leaderView()
	if err != nil {
		return err
	}
	for _, member := range view.Members {
		if m.IsRemoved(member.Node) {
			return m.removeFromRaft(member.Node)
		}
	}
	return nil
}

// removeFromRaft takes a removed node out of the Raft configuration. To remove itself,
// the leader steps down and leaves the rest to the next leader.
func (m *Manager) removeFromRaft(node string) error {
	if node == m.cfg.Self.Name {
		return replicaError(m.replica.TransferLeadership())
	}
	return replicaError(m.replica.Remove(node))
}

// leaderView returns the input for the safety checks. It fails on a follower.
func (m *Manager) leaderView() (*replica.ClusterView, error) {
	if !m.replica.Leading() {
		return nil, noLeaderError(m.cfg.Self.Name)
	}
	return &replica.ClusterView{Leader: m.cfg.Self.Name, Members: m.replica.Members()}, nil
}

// checkNoPendingRemoval fails while a removed node is still in the Raft configuration,
// because a safety check would count on that node.
func checkNoPendingRemoval(view *replica.ClusterView, membership *state.Membership) error {
	for _, member := range view.Members {
		if membership.IsRemoved(member.Node) {
			return replicaError(fmt.Errorf("%w: %s is still being removed", replica.ErrMembershipChanging, member.Node))
		}
	}
	return nil
}
