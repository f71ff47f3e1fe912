package transport

import (
	"bytes"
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
	// certified is the name in the dialer's certificate.
	AcceptHandshake(conn net.Conn, certified string) error
}

// streamLayer dials and authenticates the connections of the node port.
type streamLayer struct {
	cfg *Config

	accepted  chan peerConn
	done      chan struct{}
	closeOnce sync.Once
}

func newStreamLayer(cfg *Config) *streamLayer {
	s := &streamLayer{cfg: cfg, accepted: make(chan peerConn), done: make(chan struct{})}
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
	dialer := tls.Dialer{Config: s.cfg.Security.TLSConfig(node)}
	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, fmt.Errorf("node %s at %s: %w", node, hostPort, err)
	}
	return &outboundConn{Conn: s.cfg.Security.untilRevoked(conn.(*tls.Conn)), left: maxResponseBytes}, nil
}

// Close closes the listener. It may be called more than once.
func (s *streamLayer) Close() (err error) {
	s.closeOnce.Do(func() {
		close(s.done)
		err = s.cfg.Listener.Close()
	})
	return err
}

// peerConn is an authenticated Raft connection that another node dialed.
type peerConn struct {
	net.Conn
	peer string    // name in the certificate
	in   io.Reader // Conn, after the byte that was read from it already
}

func (c peerConn) Read(b []byte) (int, error) { return c.in.Read(b) }

// raftLayer is the raft.StreamLayer of one NetworkTransport, which closes it once. It dials through
// the streamLayer, but accepts only the connections in conns.
type raftLayer struct {
	*streamLayer
	conns chan net.Conn
}

func (s *raftLayer) Accept() (net.Conn, error) {
	if conn, ok := <-s.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (s *raftLayer) Close() error {
	close(s.conns)
	return nil
}

// Addr returns the node's name, which Raft advertises as its address.
func (s *raftLayer) Addr() net.Addr { return nodeAddr(s.cfg.Node) }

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
	ctx, cancel := context.WithTimeout(context.Background(), s.cfg.RPCTimeout)
	defer cancel()
	secure := tls.Server(conn, s.serverConfig())
	if secure.HandshakeContext(ctx) != nil {
		conn.Close()
		return
	}
	session := secure.ConnectionState()
	if session.NegotiatedProtocol != "" {
		s.cfg.HandleProtocol(secure)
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
	select {
	case s.accepted <- peerConn{conn, peer, io.MultiReader(bytes.NewReader([]byte{first}), conn)}:
	case <-s.done:
		conn.Close()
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
	config := s.cfg.Security.TLSConfig("")
	if s.cfg.HandleProtocol != nil {
		config.NextProtos = []string{ProtocolNode}
	}
	return config
}
