package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

// ProtocolNode is the ALPN protocol of calls between nodes. A Raft connection negotiates no protocol.
const ProtocolNode = "entente-node/2"

// errProtocol reports that the peer did not accept the requested ALPN protocol.
var errProtocol = errors.New("the node does not support this protocol; it may run an older version")

// Security configures mutual TLS 1.3 between nodes. Only certificates with the node
// role are accepted, because the Raft library does no authentication of its own.
type Security struct {
	// Hub is the hub name in the node certificates.
	Hub string
	// Certificate returns this node's certificate. It is called for each handshake,
	// so that the certificate can be renewed.
	Certificate func() *tls.Certificate
	// Roots are the authorities that node certificates must chain to.
	Roots *x509.CertPool
	// Revocations learns from the certificates of peers, and refuses them.
	Revocations *authority.Revocations
}

// TLSConfig returns a configuration that accepts only nodes of the hub, and only the
// given node if node is not empty. Host names are ignored: the certificate alone
// identifies a node.
func (s *Security) TLSConfig(node string) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true, // a resumed session would outlive a revoked certificate
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // replaced by VerifyConnection, which also checks the role
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return s.Certificate(), nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return s.Certificate(), nil
		},
		VerifyConnection: func(state tls.ConnectionState) error {
			return s.verify(state.PeerCertificates, node)
		},
	}
}

func (s *Security) verify(chain []*x509.Certificate, node string) error {
	// Any key usage is accepted, because the role in the URI is checked instead.
	if _, err := authority.Verify(chain, s.Roots, x509.ExtKeyUsageAny, time.Now()); err != nil {
		return err
	}
	peer, err := identity.NodeFromCertificate(chain[0])
	if err != nil {
		return err
	}
	if peer.Hub != s.Hub || node != "" && peer.Name != node {
		return fmt.Errorf("certificate belongs to %s, not to node %s of hub %s", peer, node, s.Hub)
	}
	return s.Revocations.Observe(chain[0].Issuer)
}

// untilRevoked returns a connection that fails once the peer's intermediate CA is revoked. The
// handshake of conn must be complete.
func (s *Security) untilRevoked(conn *tls.Conn) net.Conn {
	return &revocableConn{conn, conn.ConnectionState().PeerCertificates[0], s.Revocations}
}

type revocableConn struct {
	net.Conn
	peer        *x509.Certificate
	revocations *authority.Revocations
}

func (c *revocableConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err := c.revocations.Check(c.peer.Issuer); err != nil {
		return 0, err
	}
	return n, err
}

func (c *revocableConn) Write(b []byte) (int, error) {
	if err := c.revocations.Check(c.peer.Issuer); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// DialNode opens a ProtocolNode connection to a node of the hub. An empty node accepts
// any node of the hub.
func (s *Security) DialNode(ctx context.Context, hostPort, node string) (net.Conn, error) {
	config := s.TLSConfig(node)
	config.NextProtos = []string{ProtocolNode}
	dialer := tls.Dialer{Config: config}
	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, fmt.Errorf("node at %s: %w", hostPort, err)
	}
	if conn.(*tls.Conn).ConnectionState().NegotiatedProtocol != ProtocolNode {
		conn.Close()
		return nil, fmt.Errorf("node at %s: %w", hostPort, errProtocol)
	}
	return conn, nil
}
