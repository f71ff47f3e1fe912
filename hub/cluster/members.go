package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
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
	_, joined := findMember(view.Members, req.Node)
	if membership.IsRemoved(req.Node) {
		if !joined {
			return reasonError(state.ReasonNodeRemoved, req.Node)
		}
		return m.removeFromRaft(req.Node) // finishes an earlier removal
	}
	if err := checkNoPendingRemoval(view, membership); err != nil {
		return err
	}
	log := m.cfg.Log.With("node", req.Node, "reason", req.Reason, "caller", adminrpc.CallerFrom(ctx).String())
	// Removing a node that was admitted but has not joined only revokes its certificate.
	_, admitted := membership.Node(req.Node)
	if refusal := view.CheckRemove(req.Node); refusal != nil && (joined || !admitted) {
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

// ReplaceMember implements adminv1.MemberServiceHandler.
func (m *Manager) ReplaceMember(ctx context.Context, req *adminv1.ReplaceMemberRequest) (*adminv1.ReplaceMemberResponse, error) {
	if !m.replica.Leading() {
		return forward(ctx, m, peerClient.ReplaceMember, req)
	}
	m.changeMu.Lock()
	defer m.changeMu.Unlock()
	view, err := m.leaderView()
	if err != nil {
		return nil, err
	}
	old, found := findMember(view.Members, req.Node)
	switch {
	case !found:
		return nil, refusalError(view.CheckRemove(req.Node))
	case req.Cancel:
		return m.cancelReplacement(ctx, req)
	case req.Replacement == "" || req.Replacement == req.Node:
		return nil, adminrpc.Invalidf("name a different node to replace %s", req.Node)
	case m.IsRemoved(req.Replacement):
		return nil, reasonError(state.ReasonNodeRemoved, req.Replacement)
	}
	if err := checkNodeName(req.Replacement); err != nil {
		return nil, err
	}
	if refusal := view.CheckReplace(req.Node, req.Replacement); refusal != nil {
		return nil, refusalError(refusal)
	}
	if err := checkNoPendingRemoval(view, m.membership()); err != nil {
		return nil, err
	}
	replacement, joined := findMember(view.Members, req.Replacement)
	resp := &adminv1.ReplaceMemberResponse{NeedsToken: !joined, NodeAlive: old.Alive}
	if !joined {
		addStep(resp, adminv1.ReplacementStep_ACTION_JOIN, req.Replacement)
	}
	if !replacement.Voter {
		addStep(resp, adminv1.ReplacementStep_ACTION_PROMOTE, req.Replacement)
	}
	if req.Node == view.Leader {
		addStep(resp, adminv1.ReplacementStep_ACTION_STEP_DOWN, req.Node)
	}
	addStep(resp, adminv1.ReplacementStep_ACTION_REMOVE, req.Node)
	if req.DryRun || !joined {
		return resp, nil
	}
	m.cfg.Log.Info("replacing node", "node", req.Node, "replacement", req.Replacement, "caller", adminrpc.CallerFrom(ctx).String())
	return resp, m.propose(ctx, &command.Node{Action: command.NodeReplace, Name: req.Replacement, Replaces: req.Node})
}

func (m *Manager) cancelReplacement(ctx context.Context, req *adminv1.ReplaceMemberRequest) (*adminv1.ReplaceMemberResponse, error) {
	resp := &adminv1.ReplaceMemberResponse{}
	for _, n := range m.membership().Nodes {
		if n.Replaces != req.Node || n.Removed {
			continue
		}
		addStep(resp, adminv1.ReplacementStep_ACTION_CANCEL, n.Name)
		if req.DryRun {
			continue
		}
		if err := m.propose(ctx, &command.Node{Action: command.NodeReplace, Name: n.Name}); err != nil {
			return nil, err
		}
	}
	return resp, nil
}

func addStep(resp *adminv1.ReplaceMemberResponse, action adminv1.ReplacementStep_Action, node string) {
	resp.Steps = append(resp.Steps, &adminv1.ReplacementStep{Action: action, Node: node})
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
	target := cmp.Or(req.Node, leastLagging(view))
	if target == "" {
		return nil, adminrpc.Errorf(adminrpc.Refused, replica.RefusedBehind, "no other voter is alive and caught up").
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

// Admit allows a node that already has a certificate to join without a token,
// optionally replacing another node. It works only on the leader.
func (m *Manager) Admit(ctx context.Context, node, replaces string) error {
	return m.propose(ctx, &command.Node{Action: command.NodeAdmit, Name: node, Replaces: replaces})
}

// finishRemovals takes one node out of the Raft configuration that was removed or
// whose replacement has become a voter. Further nodes wait for the next call, which
// sees the changed configuration.
func (m *Manager) finishRemovals(ctx context.Context) error {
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
	for old, replacement := range view.Successors {
		if _, found := findMember(view.Members, old); !found || view.CheckReplaced(old, replacement) != nil {
			continue
		}
		if old == view.Leader {
			return m.replica.TransferTo(replacement)
		}
		m.cfg.Log.Info("removing replaced node", "node", old, "replacement", replacement)
		if err := m.propose(ctx, &command.Node{Action: command.NodeRemove, Name: old, RemovalReason: "replaced by " + replacement}); err != nil {
			return err
		}
		return m.removeFromRaft(old)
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
	members, err := m.replica.Members()
	if err != nil {
		return nil, err
	}
	view := &replica.ClusterView{Leader: m.cfg.Self.Name, Members: members, Successors: map[string]string{}}
	for _, n := range m.membership().Nodes {
		if n.Replaces != "" && !n.Removed {
			view.Successors[n.Replaces] = n.Name
		}
	}
	return view, nil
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
