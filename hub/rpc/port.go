package rpc

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"

	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/proto/identity"
)

// Connection limits of the agent port. A half-open connection looks like a live one,
// so a new connection evicts an old one instead of being rejected.
const (
	// maxConnsPerAgent is generous; an agent needs one. All callers whose certificates name no
	// agent share one such limit.
	maxConnsPerAgent = 32
	// These limit the connections that have not completed the TLS handshake.
	maxHandshaking, maxHandshakingPerAddress = 512, 64
	// At maxConns, a new connection evicts the oldest handshaking one or is closed.
	maxConns = 8192
)

// Codes that name the limit for which a connection was closed.
const (
	codeHandshakeLimit = "conn_limit.handshake"
	codeAgentLimit     = "conn_limit.agent"
	codeNodeLimit      = "conn_limit.node"
)

// Port is the listener and the transport credentials of the agent port. It limits the
// number of connections, which gRPC does not do. Pass it to both grpc.Creds and
// grpc.Server.Serve. It is safe for concurrent use.
type Port struct {
	net.Listener
	credentials.TransportCredentials
	log     *slog.Logger
	onEvict func(code string)

	mu          sync.Mutex
	open        int
	handshaking []*portConn                    // oldest first
	byAgent     map[identity.Agent][]*portConn // oldest first, never empty
}

// NewPort returns a Port that requires TLS 1.3 and a client certificate under
// clientCAs. It calls certificate for every handshake, so a renewal needs no restart,
// and onEvict for every connection that it closes because of a limit.
func NewPort(listener net.Listener, certificate func() *tls.Certificate, clientCAs *x509.CertPool, log *slog.Logger, onEvict func(code string)) *Port {
	creds := credentials.NewTLS(&tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return certificate(), nil },
		MinVersion:     tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clientCAs,
		SessionTicketsDisabled: true, // a resumed session would outlive a revoked certificate
	})
	return &Port{Listener: listener, TransportCredentials: creds, log: log, onEvict: onEvict, byAgent: map[identity.Agent][]*portConn{}}
}

// Accept implements net.Listener.
func (p *Port) Accept() (net.Conn, error) {
	for {
		conn, err := p.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c := &portConn{Conn: conn, port: p}
		if tcp, ok := conn.RemoteAddr().(*net.TCPAddr); ok {
			c.from = tcp.AddrPort().Addr().Unmap()
		}
		victim, code := p.track(c)
		p.evict(victim, code)
		if victim != c {
			return c, nil
		}
	}
}

// track counts a new connection. If that exceeds a limit, it returns the connection
// to close, which may be c itself.
func (p *Port) track(c *portConn) (victim *portConn, code string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open++
	p.handshaking = append(p.handshaking, c)
	sameAddress, oldest := 0, c
	for _, other := range slices.Backward(p.handshaking) {
		if other.from == c.from {
			sameAddress, oldest = sameAddress+1, other
		}
	}
	switch {
	case sameAddress > maxHandshakingPerAddress:
		victim, code = oldest, codeHandshakeLimit
	case len(p.handshaking) > maxHandshaking:
		victim, code = p.handshaking[0], codeHandshakeLimit
	case p.open > maxConns:
		victim, code = p.handshaking[0], codeNodeLimit
	default:
		return nil, ""
	}
	p.untrackLocked(victim)
	return victim, code
}

// ServerHandshake implements credentials.TransportCredentials. After the handshake,
// the connection counts against its agent's limit.
func (p *Port) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := p.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	var owner identity.Agent
	if tlsInfo, ok := info.(credentials.TLSInfo); ok && len(tlsInfo.State.PeerCertificates) > 0 {
		if agent, err := identity.AgentFromCertificate(tlsInfo.State.PeerCertificates[0]); err == nil {
			owner = agent
		}
	}
	if c, ok := raw.(*portConn); ok {
		p.evict(p.assign(c, owner), codeAgentLimit)
	}
	return conn, info, nil
}

// Clone implements credentials.TransportCredentials. Clones share the limits.
func (p *Port) Clone() credentials.TransportCredentials { return p }

// assign moves c to its agent's list and returns the connection to close, if any.
func (p *Port) assign(c *portConn, agent identity.Agent) (victim *portConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.untracked {
		return nil
	}
	p.unlistLocked(c)
	if conns := p.byAgent[agent]; len(conns) >= maxConnsPerAgent {
		victim = conns[0]
		p.untrackLocked(victim)
	}
	c.agent = &agent
	p.byAgent[agent] = append(p.byAgent[agent], c)
	return victim
}

func (p *Port) untrackLocked(c *portConn) {
	if !c.untracked {
		c.untracked = true
		p.open--
		p.unlistLocked(c)
	}
}

func (p *Port) unlistLocked(c *portConn) {
	isC := func(other *portConn) bool { return other == c }
	if c.agent == nil {
		p.handshaking = slices.DeleteFunc(p.handshaking, isC)
	} else if rest := slices.DeleteFunc(p.byAgent[*c.agent], isC); len(rest) > 0 {
		p.byAgent[*c.agent] = rest
	} else {
		delete(p.byAgent, *c.agent)
	}
}

// evict reports and closes c, unless it is nil.
func (p *Port) evict(c *portConn, code string) {
	if c == nil {
		return
	}
	p.onEvict(code)
	p.log.Warn("closing an agent port connection: too many connections", "code", code, "address", c.RemoteAddr().String())
	_ = c.Close()
}

// portConn counts against the limits until it is closed.
type portConn struct {
	net.Conn
	port *Port
	from netip.Addr

	// Guarded by port.mu.
	agent     *identity.Agent // nil during the handshake
	untracked bool
}

func (c *portConn) Close() error {
	c.port.mu.Lock()
	c.port.untrackLocked(c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}
