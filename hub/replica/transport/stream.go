package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/proto/identity"
)

// maxHandshakes limits the connections that have not authenticated yet.
const maxHandshakes = 64

// HandshakeByte is the first byte that a Handshaker's dialing side must write. It is
// not a Raft message kind.
const HandshakeByte = 0xAE

// Handshaker exchanges data at the start of a connection. An error closes the connection.
type Handshaker interface {
	// DialHandshake runs the dialer's side, on a connection to peer.
	DialHandshake(conn net.Conn, peer string) error
	// AcceptHandshake runs the listener's side, after HandshakeByte has been read.
	// certified is the name in the dialer's certificate, or "" without TLS.
	AcceptHandshake(conn net.Conn, certified string) error
}

// streamLayer implements raft.StreamLayer.
type streamLayer struct {
	cfg   *Config
	guard *guard

	accepted  chan net.Conn
	done      chan struct{}
	closeOnce sync.Once
}

func newStreamLayer(cfg *Config) *streamLayer {
	s := &streamLayer{cfg: cfg, guard: newGuard(cfg), accepted: make(chan net.Conn), done: make(chan struct{})}
	s.guard.hasLeft = s.hasLeft
	go s.acceptLoop()
	return s
}

// Dial connects to the node whose name is address, and verifies its identity.
func (s *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return s.dial(context.Background(), string(address), timeout)
}

func (s *streamLayer) dial(ctx context.Context, node string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := s.connect(ctx, node)
	if err != nil {
		return nil, err
	}
	if s.cfg.Handshaker == nil {
		return conn, nil
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err = s.cfg.Handshaker.DialHandshake(conn, node)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("handshake with node %s: %w", node, err)
	}
	return conn, nil
}

func (s *streamLayer) connect(ctx context.Context, node string) (net.Conn, error) {
	hostPort, err := s.cfg.AddressOf(node)
	if err != nil {
		return nil, fmt.Errorf("address of node %s: %w", node, err)
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, err
	}
	if s.cfg.Security == nil {
		return &outboundConn{Conn: conn, left: maxResponseBytes}, nil
	}
	secure := tls.Client(conn, s.cfg.Security.TLSConfig(s.cfg.Hub, node))
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, fmt.Errorf("node %s at %s: %w", node, hostPort, err)
	}
	return &outboundConn{Conn: s.cfg.Security.untilRevoked(secure), left: maxResponseBytes}, nil
}

// Accept returns the next authenticated Raft connection.
func (s *streamLayer) Accept() (net.Conn, error) {
	select {
	case conn := <-s.accepted:
		return conn, nil
	case <-s.done:
		return nil, net.ErrClosed
	}
}

func (s *streamLayer) Close() error {
	s.closeOnce.Do(func() { close(s.done) })
	return s.cfg.Listener.Close()
}

// Addr returns the node's name, which Raft advertises as its address.
func (s *streamLayer) Addr() net.Addr { return nodeAddr(s.cfg.Node) }

type nodeAddr string

func (nodeAddr) Network() string  { return "raft" }
func (n nodeAddr) String() string { return string(n) }

// acceptLoop authenticates each connection in its own goroutine, so that a silent peer
// does not delay others.
func (s *streamLayer) acceptLoop() {
	slots := make(chan struct{}, maxHandshakes)
	for {
		conn, err := s.cfg.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			select {
			case <-time.After(10 * time.Millisecond): // probably out of file descriptors
				continue
			case <-s.done:
				return
			}
		}
		select {
		case slots <- struct{}{}:
			go func() {
				defer func() { <-slots }()
				s.authenticate(conn)
			}()
		default:
			conn.Close()
		}
	}
}

// authenticate runs the TLS handshake and dispatches the connection by its protocol.
// A removed node may still use ProtocolNode, to learn that it was removed.
func (s *streamLayer) authenticate(conn net.Conn) {
	if s.cfg.Security == nil {
		s.serve("", conn)
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.cfg.RPCTimeout)
	defer cancel()
	secure := tls.Server(conn, s.serverConfig())
	if secure.HandshakeContext(ctx) != nil {
		conn.Close()
		return
	}
	session := secure.ConnectionState()
	if session.NegotiatedProtocol != "" {
		s.cfg.HandleProtocol(session.NegotiatedProtocol, secure)
		return
	}
	node, err := identity.NodeFromCertificate(session.PeerCertificates[0])
	if err != nil || s.isRemoved(node.Name) {
		conn.Close()
		return
	}
	s.serve(node.Name, s.cfg.Security.untilRevoked(secure))
}

// serve responds to an audit query, or passes the connection to Raft.
func (s *streamLayer) serve(peer string, conn net.Conn) {
	first, err := s.readPreamble(peer, conn)
	if err != nil {
		conn.Close()
		return
	}
	if first == auditByte && s.cfg.AuditDigest != nil {
		s.serveAudit(conn)
		conn.Close()
		return
	}
	if conn.SetDeadline(time.Time{}) != nil {
		conn.Close()
		return
	}
	guarded, ok := s.guard.admit(peer, conn, []byte{first})
	if !ok {
		return
	}
	select {
	case s.accepted <- guarded:
	case <-s.done:
		guarded.Close()
	}
}

// readPreamble sets a deadline, runs the handshake if the peer begins one, and returns
// the first byte after it.
func (s *streamLayer) readPreamble(peer string, conn net.Conn) (byte, error) {
	if err := conn.SetDeadline(time.Now().Add(s.cfg.RPCTimeout)); err != nil {
		return 0, err
	}
	var first [1]byte
	if _, err := io.ReadFull(conn, first[:]); err != nil {
		return 0, err
	}
	if first[0] != HandshakeByte || s.cfg.Handshaker == nil {
		return first[0], nil
	}
	if err := s.cfg.Handshaker.AcceptHandshake(conn, peer); err != nil {
		return 0, err
	}
	_, err := io.ReadFull(conn, first[:])
	return first[0], err
}

func (s *streamLayer) isRemoved(node string) bool {
	return s.cfg.IsRemoved != nil && s.cfg.IsRemoved(node)
}

// hasLeft reports whether a node was removed and is no longer in the Raft configuration.
func (s *streamLayer) hasLeft(node string) bool { return s.isRemoved(node) && !s.cfg.IsMember(node) }

// serverConfig requires a node certificate from every client.
func (s *streamLayer) serverConfig() *tls.Config {
	config := s.cfg.Security.TLSConfig(s.cfg.Hub, "")
	if s.cfg.HandleProtocol != nil {
		config.NextProtos = []string{ProtocolNode}
	}
	return config
}
