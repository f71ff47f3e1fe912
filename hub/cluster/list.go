package cluster

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/hub/health"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// listTimeout limits how long ListMembers and GetNodeStatus wait for another node.
const listTimeout = 2 * time.Second

// ListMembers implements adminv1.MemberServiceHandler.
func (m *Manager) ListMembers(ctx context.Context, req *adminv1.ListMembersRequest) (*adminv1.ListMembersResponse, error) {
	if leader := m.remoteLeader(); leader != "" && !isForwarded(ctx) {
		if resp, err := m.client(leader, "", listTimeout).ListMembers(ctx, req); err == nil && resp.Leader == leader {
			return resp, nil
		}
	}
	members := m.replica.Members()
	resp := &adminv1.ListMembersResponse{HubId: m.cfg.Self.Hub, Node: m.cfg.Self.Name, Leader: m.replica.Leader()}
	leading := m.replica.Leading() // only the leader tracks which nodes are alive
	switch {
	case leading:
		view := replica.ClusterView{Members: members}
		resp.Health, resp.FailureTolerance = adminv1.HubHealth_HUB_HEALTH_OK, new(int32(max(0, view.FaultTolerance())))
	case resp.Leader == "":
		resp.Health = adminv1.HubHealth_HUB_HEALTH_NO_LEADER
	default:
		resp.Health = adminv1.HubHealth_HUB_HEALTH_LEADER_UNREACHABLE
	}
	var all []*adminv1.Member
	for _, member := range members {
		out := &adminv1.Member{Name: member.Node, Role: adminv1.MemberRole_MEMBER_ROLE_LEARNER}
		switch {
		case member.Node == resp.Leader:
			out.Role = adminv1.MemberRole_MEMBER_ROLE_LEADER
		case member.Voter:
			out.Role = adminv1.MemberRole_MEMBER_ROLE_VOTER
		}
		if leading {
			out.Alive, out.Lag = &member.Alive, &member.Lag
		}
		if n, ok := m.membership().Node(member.Node); ok {
			out.NodeAddress, out.AgentAddress, out.SoftwareVersion = n.NodeAddress, n.AgentAddress, n.Software
			if n.ExpiresMillis > 0 {
				out.CertificateExpireTime = timestamppb.New(time.UnixMilli(n.ExpiresMillis))
			}
		} else if member.Node == m.cfg.Self.Name { // a node without a node port never announces itself
			out.SoftwareVersion, out.CertificateExpireTime = m.cfg.SoftwareVersion, timestamppb.New(m.cfg.Certificate().NotAfter)
		}
		all = append(all, out)
	}
	var err error
	resp.Members, resp.NextPageToken, err = adminrpc.Paginate(req, all, (*adminv1.Member).GetName)
	return resp, err
}

// GetNodeStatus implements adminv1.NodeStatusServiceHandler.
func (m *Manager) GetNodeStatus(ctx context.Context, req *adminv1.GetNodeStatusRequest) (*adminv1.GetNodeStatusResponse, error) {
	if req.Node == "" || req.Node == m.cfg.Self.Name {
		return &adminv1.GetNodeStatusResponse{Status: m.cfg.Status()}, nil
	}
	if isForwarded(ctx) || !m.isMember(req.Node) {
		return nil, adminrpc.Invalidf("the hub has no node %q", req.Node)
	}
	resp, err := m.client(req.Node, "", listTimeout).GetNodeStatus(ctx, req)
	if err != nil {
		return nil, adminrpc.Unavailablef("member.no_response", "no response from node %s: %v", req.Node, err).WithHint("check that the node is running")
	}
	return resp, nil
}

// GetHubStatus implements adminv1.NodeStatusServiceHandler.
func (m *Manager) GetHubStatus(ctx context.Context, _ *adminv1.GetHubStatusRequest) (*adminv1.GetHubStatusResponse, error) {
	hub, err := m.ListMembers(ctx, &adminv1.ListMembersRequest{PageSize: adminrpc.MaxPageSize})
	if err != nil {
		return nil, err
	}
	nodes := make([]*adminv1.NodeStatus, len(hub.Members))
	var calls sync.WaitGroup
	for i, member := range hub.Members {
		if member.Name == m.cfg.Self.Name || member.Alive != nil && !*member.Alive { // the latter would only time out
			continue
		}
		calls.Go(func() {
			resp, _ := m.GetNodeStatus(ctx, &adminv1.GetNodeStatusRequest{Node: member.Name}) // Merge reports a missing status
			nodes[i] = resp.GetStatus()
		})
	}
	own := m.cfg.Status() // also if this node is not a member yet
	calls.Wait()
	nodes = slices.DeleteFunc(append(nodes, own), func(s *adminv1.NodeStatus) bool { return s == nil })
	slices.SortFunc(nodes, func(a, b *adminv1.NodeStatus) int { return cmp.Compare(a.Node, b.Node) })
	return &adminv1.GetHubStatusResponse{Hub: hub, Nodes: nodes, Problems: health.Merge(hub, nodes)}, nil
}

// CompareClock returns how far this node's clock is ahead of the leader's, to within listTimeout. It is 0
// on the leader, and after an error.
func (m *Manager) CompareClock(ctx context.Context) (time.Duration, error) {
	leader := m.replica.Leader()
	if leader == "" {
		return 0, noLeaderError(m.cfg.Self.Name)
	}
	if leader == m.cfg.Self.Name {
		return 0, nil
	}
	resp, err := m.GetNodeStatus(ctx, &adminv1.GetNodeStatusRequest{Node: leader})
	if err != nil {
		return 0, err
	}
	return m.cfg.Now().Sub(resp.GetStatus().GetTime().AsTime()), nil
}
