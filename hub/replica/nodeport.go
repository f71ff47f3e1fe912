package replica

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/proto/identity"
)

// raftMay keeps nodes that were removed from speaking raft. They may ask why.
func (s *streamLayer) raftMay(conn *tls.Conn) bool {
	state := conn.ConnectionState()
	if s.removed == nil || state.NegotiatedProtocol != "" {
		return true
	}
	peer, err := identity.NodeFromCertificate(state.PeerCertificates[0])
	return err == nil && !s.removed(peer.Name)
}

// gone reports whether a node has left for good, the membership too. Between the two
// it still speaks on the connections that it has: a leader that is to leave hands over
// on them.
func (s *streamLayer) gone(node string) bool {
	if s.removed == nil || !s.removed(node) {
		return false
	}
	r := s.cluster.Load()
	if r == nil {
		return true
	}
	membership := r.GetConfiguration()
	if membership.Error() != nil {
		return true
	}
	for _, server := range membership.Configuration().Servers {
		if string(server.ID) == node {
			return false
		}
	}
	return true
}

// serverConfig demands a node's certificate of everybody, but for those who ask
// for transport.ProtocolEnroll and nothing else: what they get then is not raft.
func (s *streamLayer) serverConfig() *tls.Config {
	settings := s.security.TLSConfig(s.hub, "")
	if s.aside == nil {
		return settings
	}
	settings.NextProtos = []string{transport.ProtocolNode}
	enrol := &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, NextProtos: []string{transport.ProtocolEnroll},
		GetCertificate: settings.GetCertificate,
	}
	settings.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Equal(hello.SupportedProtos, []string{transport.ProtocolEnroll}) {
			return enrol, nil
		}
		return nil, nil
	}
	return settings
}

// DialNode connects to a node by transport.ProtocolNode, at hostPort or, if that is empty,
// where the node is known to be. An empty node means any node of this hub.
func (r *Replica) DialNode(ctx context.Context, node, hostPort string) (net.Conn, error) {
	if hostPort == "" {
		var err error
		if hostPort, err = r.cfg.AddressOf(node); err != nil {
			return nil, err
		}
	}
	return r.cfg.Security.DialNode(ctx, hostPort, r.cfg.Hub, node)
}
