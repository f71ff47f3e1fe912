package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	clusterv1 "github.com/entente-sync/entente/proto/entente/cluster/v1"
)

// All nodes have the same list of peers and sign their own certificates. A node with an empty
// directory asks the others to admit it. Only the first node of the list founds the hub, and only if
// every other node answers that it is empty too. Silence never counts as an answer, so a node that has
// lost its volume cannot found a second hub during an outage. If all nodes have lost theirs, only the
// backups show that the hub has existed; see Config.CheckFounding.

const foundingCheckTimeout = time.Minute

// foundingError is an error of Config.CheckFounding. Unlike a node that is still starting, it needs
// an operator.
type foundingError struct{ error }

// Probe implements clusterv1.NodeServiceHandler.
func (m *Manager) Probe(context.Context, *clusterv1.ProbeRequest) (*clusterv1.ProbeResponse, error) {
	return &clusterv1.ProbeResponse{Node: m.cfg.Self.Name, Empty: m.replica.IsEmpty()}, nil
}

// mayFound reports whether this node is the one that would found the hub.
func (m *Manager) mayFound() bool {
	return m.cfg.Peers[0].Name == BaseName(m.cfg.Self.Name) && m.replica.IsEmpty()
}

// found starts a new hub in which all listed nodes vote, if they are all empty. Otherwise the error
// names the node or backup that prevents it.
func (m *Manager) found(ctx context.Context) error {
	voters := []string{m.cfg.Self.Name}
	for _, p := range m.cfg.Peers[1:] {
		resp, err := m.client("", p.NodeAddress, callTimeout).Probe(ctx, &clusterv1.ProbeRequest{})
		switch {
		case err != nil:
			return fmt.Errorf("a new hub needs all of its nodes, and %s does not answer: %w", p.Name, err)
		case BaseName(resp.Node) != p.Name: // for example, from an outdated DNS record
			return fmt.Errorf("the address of %s leads to node %s", p.Name, resp.Node)
		case !resp.Empty:
			return fmt.Errorf("node %s already belongs to the hub, whose leader must admit this node", resp.Node)
		}
		voters = append(voters, resp.Node)
	}
	if m.cfg.CheckFounding != nil {
		ctx, cancel := context.WithTimeout(ctx, foundingCheckTimeout)
		defer cancel()
		if err := m.cfg.CheckFounding(ctx); err != nil {
			return foundingError{err}
		}
	}
	m.cfg.Log.Info("founding a new hub, because all nodes are empty", "nodes", len(voters))
	return m.replica.Found(voters)
}

// removePredecessors removes the nodes that had the base name of a new node, and have therefore lost
// their directory. Removing an unreachable voter never lowers the failure tolerance.
func (m *Manager) removePredecessors(ctx context.Context, node string) error {
	m.changeMu.Lock()
	defer m.changeMu.Unlock()
	view, err := m.leaderView()
	if err != nil {
		return err
	}
	names := map[string]bool{} // a node can be in one of the two records only
	for _, member := range view.Members {
		names[member.Node] = true
	}
	for _, n := range m.membership().Nodes {
		names[n.Name] = names[n.Name] || !n.Removed
	}
	for old, current := range names {
		if !current || old == node || BaseName(old) != BaseName(node) {
			continue
		}
		member, joined := replica.FindMember(view.Members, old)
		if member.Alive {
			return adminrpc.Refusedf(replica.RefusedReplacing, "node %s still responds, so %s cannot take its place", old, node).
				WithHint("if this persists, give each node its own cluster.name")
		}
		m.cfg.Log.Warn("removing a node that has lost its directory", "node", old, "replacement", node)
		if !m.IsRemoved(old) {
			if err := m.propose(ctx, &command.Node{Action: command.NodeRemove, Name: old, RemovalReason: "replaced by " + node}); err != nil {
				return err
			}
		}
		if joined {
			if err := m.removeFromRaft(old); err != nil {
				return err
			}
		}
	}
	return nil
}
