package cluster

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	clusterv1 "github.com/entente-sync/entente/proto/entente/cluster/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// updateFeatureVersion limits the replica to the commands that every member supports,
// because a node stops at a command that it cannot decode. A member that has not
// announced itself counts as the lowest version.
func (m *Manager) updateFeatureVersion() {
	membership, common := m.membership(), m.cfg.FeatureVersion
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, member := range m.replica.Members() {
		if member.Node == m.cfg.Self.Name {
			continue
		}
		version := max(m.versions[member.Node], command.MinFeatureVersion)
		if n, ok := membership.Node(member.Node); ok && n.Announced() {
			version = max(version, n.FeatureVersion)
		}
		common = min(common, version)
	}
	m.replica.SetFeatureVersion(common)
}

// ephemeralPort matches the local port in a network error, which differs in each attempt.
var ephemeralPort = regexp.MustCompile(`:\d+->`)

// announceLoop keeps the hub's record of this node up to date until ctx ends. It
// announces the node when it joins, and when its addresses, certificate or version
// change. It stops the replica if the node has been removed.
func (m *Manager) announceLoop(ctx context.Context) {
	backoff := retry.Backoff{Min: 2 * m.cfg.ReconcileInterval, Max: 5 * time.Second}
	var lastLogged string
	for ctx.Err() == nil {
		wait := m.cfg.ReconcileInterval
		err := m.announce(ctx)
		m.mu.Lock()
		m.joinError = err
		m.mu.Unlock()
		switch {
		case err == nil:
			lastLogged = ""
			backoff.Reset()
		case adminrpc.CodeOf(err) == string(wire.ReasonNodeRemoved):
			m.cfg.Log.Error("this node was removed from the hub; stopping", "node", m.cfg.Self.Name)
			m.replica.Stop(fmt.Errorf("%w\n  next: to join again, start it with a new, empty dir", ErrRemoved))
			return
		default:
			if text := ephemeralPort.ReplaceAllString(err.Error(), ""); text != lastLogged && ctx.Err() == nil {
				lastLogged = text
				if refusal := (foundingError{}); errors.As(err, &refusal) {
					m.cfg.Log.Error("not founding a hub; checking again every few seconds", "error", refusal.error)
				} else {
					m.cfg.Log.Info("waiting to announce this node to the leader", "reason", err)
				}
			}
			wait = backoff.Next()
		}
		retry.Sleep(ctx, wait)
	}
}

// JoinError returns why this node's last attempt to announce itself or to found the hub failed, or nil.
func (m *Manager) JoinError() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.joinError
}

// announce sends one announcement, unless the hub's record is current. If no node takes it, this
// node may found the hub.
func (m *Manager) announce(ctx context.Context) error {
	if m.own.NodeAddress == "" { // the only node, which has no node port
		if !m.mayFound() {
			return nil
		}
		return m.found(ctx)
	}
	req := &clusterv1.AnnounceRequest{
		Node: m.cfg.Self.Name, NodeAddress: m.own.NodeAddress, AgentAddress: m.own.AgentAddress,
		SoftwareVersion: m.cfg.SoftwareVersion, FeatureVersion: uint32(m.cfg.FeatureVersion),
		CertificateExpiresMillis: m.cfg.Certificate().NotAfter.UnixMilli(), Empty: m.replica.IsEmpty(),
	}
	n, _ := m.membership().Node(req.Node)
	current := !n.Removed && n.NodeAddress == req.NodeAddress && n.AgentAddress == req.AgentAddress &&
		n.Software == req.SoftwareVersion && n.FeatureVersion == m.cfg.FeatureVersion && n.ExpiresMillis == req.CertificateExpiresMillis
	if current && (m.replica.Leader() != "" || len(m.otherAddresses()) == 0) {
		return nil
	}
	if m.replica.Leading() {
		return m.recordAnnouncement(ctx, req)
	}
	if leader := m.remoteLeader(); leader != "" {
		_, err := m.client(leader, "", callTimeout).Announce(ctx, req)
		return err
	}
	// A node without a leader may have been moved or removed, so it announces itself to every other
	// known address.
	lastErr := errors.New("no leader yet")
	for _, address := range m.otherAddresses() {
		_, err := m.client("", address, callTimeout).Announce(ctx, req)
		if err == nil || adminrpc.CodeOf(err) == string(wire.ReasonNodeRemoved) {
			return err
		}
		if adminrpc.CodeOf(err) != string(wire.ReasonLeaderNone) {
			lastErr = fmt.Errorf("%s: %w", address, err)
		}
	}
	if m.mayFound() {
		if err := m.found(ctx); err != nil {
			return fmt.Errorf("%w; %w", lastErr, err)
		}
		return nil
	}
	return lastErr
}

// Announce implements clusterv1.NodeServiceHandler. A node that is not a member may
// announce only itself. A follower forwards the call to the leader at most once.
func (m *Manager) Announce(ctx context.Context, req *clusterv1.AnnounceRequest) (*clusterv1.AnnounceResponse, error) {
	caller := adminrpc.CallerFrom(ctx).Name
	switch leader := m.remoteLeader(); {
	case caller != req.Node && !m.isMember(caller):
		return nil, notMemberError(caller)
	case m.replica.Leading():
		return &clusterv1.AnnounceResponse{}, m.recordAnnouncement(ctx, req)
	case m.IsRemoved(req.Node):
		return nil, reasonError(wire.ReasonNodeRemoved, req.Node)
	case leader != "" && caller == req.Node:
		return m.client(leader, "", callTimeout).Announce(ctx, req)
	}
	return nil, noLeaderError(m.cfg.Self.Name)
}

// recordAnnouncement commits an announcement on the leader, and adds an empty node
// to the Raft configuration as a learner.
func (m *Manager) recordAnnouncement(ctx context.Context, req *clusterv1.AnnounceRequest) error {
	n, known := m.membership().Node(req.Node)
	member, version := m.isMember(req.Node), command.FeatureVersion(req.FeatureVersion)
	switch {
	case n.Removed:
		return reasonError(wire.ReasonNodeRemoved, req.Node)
	case !member && !known && !req.Empty:
		return notMemberError(req.Node)
	case len(req.SoftwareVersion) > command.MaxSoftwareBytes:
		return adminrpc.Invalidf("the software version of node %s has %d bytes, limit %d", req.Node, len(req.SoftwareVersion), command.MaxSoftwareBytes)
	case !member && version < m.replica.FeatureVersion():
		return adminrpc.Refusedf(codeOutdated, "node %s supports feature version %d, but the hub uses %d",
			req.Node, version, m.replica.FeatureVersion()).WithHint("upgrade node %s", req.Node)
	}
	if !member {
		if err := m.removePredecessors(ctx, req.Node); err != nil {
			return err
		}
	}
	m.mu.Lock()
	m.versions[req.Node] = version
	m.mu.Unlock()
	if err := m.checkAddresses(Peer{Name: req.Node, NodeAddress: req.NodeAddress, AgentAddress: req.AgentAddress}); err != nil {
		return err
	}
	err := m.propose(ctx, &command.Node{
		Action: command.NodeAnnounce, Name: req.Node, NodeAddress: req.NodeAddress, AgentAddress: req.AgentAddress,
		Software: req.SoftwareVersion, FeatureVersion: version, ExpiresMillis: req.CertificateExpiresMillis,
	})
	if err != nil {
		return err
	}
	if member {
		return nil
	}
	m.cfg.Log.Info("adding node as a learner", "node", req.Node, "address", req.NodeAddress)
	return replicaError(m.replica.AddLearner(req.Node))
}
