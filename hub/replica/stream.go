package replica

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
)

// handshakesMax bounds the connections that have not yet proved who they are.
const handshakesMax = 64

// streamLayer carries raft's connections. Raft knows nodes by name only: an
// address in its configuration is a node's name, resolved at each dial, so that
// no network address ever enters the state or the log.
type streamLayer struct {
	self      string
	hub       string
	listener  net.Listener
	security  *transport.Security // nil: plain TCP
	addressOf func(node string) (string, error)
	timeout   time.Duration
	aside     func(protocol string, conn *tls.Conn) // nil: raft alone is spoken
	removed   func(node string) bool
	port      *guard
	marks     *peerMarks // nil: connections begin without a handshake

	state   atomic.Pointer[state.Machine] // what questions are answered from
	cluster atomic.Pointer[raft.Raft]     // who is a member; nil while it opens

	accepted chan net.Conn
	done     chan struct{}
	stop     sync.Once
}

func newStreamLayer(cfg *Config, marks *peerMarks) *streamLayer {
	s := &streamLayer{
		self: cfg.Node, hub: cfg.Hub, listener: cfg.Listener, security: cfg.Security,
		addressOf: cfg.AddressOf, timeout: cfg.RPCTimeout, aside: cfg.HandleProtocol, removed: cfg.IsRemoved,
		port: newGuard(cfg), marks: marks,
		accepted: make(chan net.Conn), done: make(chan struct{}),
	}
	s.port.hasLeft = s.gone
	go s.accept()
	return s
}

// Dial connects to the node named address and proves that it is that node.
func (s *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return s.dial(context.Background(), string(address), timeout)
}

// dial is Dial with a context. It also compares the two nodes' marks.
func (s *streamLayer) dial(ctx context.Context, node string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := s.connect(ctx, node)
	if err != nil || s.marks == nil {
		return conn, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err = s.marks.DialHandshake(conn, node)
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
	hostPort, err := s.addressOf(node)
	if err != nil {
		return nil, fmt.Errorf("address of node %s: %w", node, err)
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, err
	}
	if s.security == nil {
		return &outboundConn{Conn: conn, left: maxResponseBytes}, nil
	}
	secure := tls.Client(conn, s.security.TLSConfig(s.hub, node))
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, fmt.Errorf("node %s at %s: %w", node, hostPort, err)
	}
	return &outboundConn{Conn: secure, left: maxResponseBytes}, nil
}

// Accept returns the next connection from a proven node.
func (s *streamLayer) Accept() (net.Conn, error) {
	select {
	case conn := <-s.accepted:
		return conn, nil
	case <-s.done:
		return nil, net.ErrClosed
	}
}

func (s *streamLayer) Close() error {
	s.stop.Do(func() { close(s.done) })
	return s.listener.Close()
}

// Addr returns the node's name: what raft tells others as "the leader's address".
func (s *streamLayer) Addr() net.Addr { return nodeAddr(s.self) }

type nodeAddr string

func (nodeAddr) Network() string  { return "raft" }
func (n nodeAddr) String() string { return string(n) }

// accept shakes hands aside, so that a peer that stays silent delays nobody.
func (s *streamLayer) accept() {
	slots := make(chan struct{}, handshakesMax)
	for {
		conn, err := s.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			select {
			case <-time.After(10 * time.Millisecond): // out of descriptors: not for long
				continue
			case <-s.done:
				return
			}
		}
		select {
		case slots <- struct{}{}:
			go func() {
				defer func() { <-slots }()
				s.admit(conn)
			}()
		default:
			conn.Close()
		}
	}
}

func (s *streamLayer) admit(conn net.Conn) {
	peer := ""
	if s.security != nil {
		ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
		defer cancel()
		secure := tls.Server(conn, s.serverConfig())
		if secure.HandshakeContext(ctx) != nil || !s.raftMay(secure) {
			conn.Close()
			return
		}
		conn = secure
		if protocol := secure.ConnectionState().NegotiatedProtocol; protocol != "" {
			s.aside(protocol, secure)
			return
		}
		node, err := identity.NodeFromCertificate(secure.ConnectionState().PeerCertificates[0])
		if err != nil {
			conn.Close()
			return
		}
		peer = node.Name
	}
	conn, ok := s.raft(peer, conn)
	if !ok {
		return
	}
	select {
	case s.accepted <- conn:
	case <-s.done:
		conn.Close()
	}
}

// raft reads the first byte, which a caller sends at once, and answers the handshake
// and a question of an audit itself; every other connection is raft's.
func (s *streamLayer) raft(peer string, conn net.Conn) (net.Conn, bool) {
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	var first [1]byte
	err := conn.SetDeadline(deadline)
	if err == nil {
		_, err = io.ReadFull(conn, first[:])
	}
	if err == nil && first[0] == markByte && s.marks != nil {
		if err = s.marks.AcceptHandshake(conn, peer); err == nil {
			_, err = io.ReadFull(conn, first[:])
		}
	}
	if err == nil {
		err = conn.SetDeadline(time.Time{})
	}
	if err != nil {
		conn.Close()
		return nil, false
	}
	if m := s.state.Load(); first[0] == questionByte && m != nil {
		answerQuestion(ctx, conn, m)
		return nil, false
	}
	return s.port.admit(peer, conn, first[:])
}
