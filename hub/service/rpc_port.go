package service

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"

	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/wire"
)

// Connection limits of the agent port. A half-open connection looks like a live one,
// so a new connection evicts an old one instead of being rejected.
const (
	// maxConnsPerAgent is generous; an agent needs one. All callers whose certificates name no
	// agent or are revoked share one such limit.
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
// number of connections, which gRPC does not do. Create the gRPC server with its
// ServerOptions, and pass it to Serve. It is safe for concurrent use.
type Port struct {
	net.Listener
	credentials.TransportCredentials
	cfg PortConfig

	mu          sync.Mutex
	open        int
	handshaking []*portConn                    // oldest first
	byAgent     map[identity.Agent][]*portConn // oldest first, never empty
}

// PortConfig configures a Port. All fields but RootPEM are required.
type PortConfig struct {
	// Certificate is called for every handshake, so that a renewal needs no restart.
	Certificate func() *tls.Certificate
	// RootPEM is the hub's root certificate. It is sent to enrolling agents, which have only its hash.
	RootPEM   []byte
	ClientCAs *x509.CertPool
	// CheckRevoked returns the error for a caller whose certificate was revoked, or nil.
	CheckRevoked func(leaf *x509.Certificate) *wire.Error
	// Revocations has the intermediate CAs whose certificates get no connection.
	Revocations *authority.Revocations
	// HandleEnrollment takes over the connections that negotiate agenttoken.Protocol. Their client
	// certificates are optional and not verified. It must not block.
	HandleEnrollment func(net.Conn, tls.ConnectionState)
	Log              *slog.Logger
	// OnEvict is called for every connection that is closed because of a limit.
	OnEvict func(code string)
}

// NewPort returns a Port that requires TLS 1.3. Only connections with a valid client certificate
// reach the gRPC server.
func NewPort(listener net.Listener, cfg PortConfig) *Port {
	enrollment := &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			cert := *cfg.Certificate()
			if root, _ := pem.Decode(cfg.RootPEM); root != nil {
				cert.Certificate = append(slices.Clip(cert.Certificate), root.Bytes)
			}
			return &cert, nil
		},
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequestClientCert, NextProtos: []string{agenttoken.Protocol}, SessionTicketsDisabled: true,
	}
	creds := credentials.NewTLS(&tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cfg.Certificate(), nil },
		MinVersion:     tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: cfg.ClientCAs,
		SessionTicketsDisabled: true, // a resumed session would outlive an expired certificate
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if slices.Equal(hello.SupportedProtos, enrollment.NextProtos) {
				return enrollment, nil
			}
			return nil, nil //nolint:nilnil // selects the outer config
		},
	})
	return &Port{Listener: listener, TransportCredentials: creds, cfg: cfg, byAgent: map[identity.Agent][]*portConn{}}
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
// the connection counts against its agent's limit. A connection for enrollment keeps
// counting as an unfinished handshake.
func (p *Port) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := p.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	tlsInfo, _ := info.(credentials.TLSInfo)
	if tlsInfo.State.NegotiatedProtocol == agenttoken.Protocol {
		p.cfg.HandleEnrollment(conn, tlsInfo.State)
		return nil, nil, credentials.ErrConnDispatched
	}
	if len(tlsInfo.State.VerifiedChains) == 0 {
		return nil, nil, errors.Join(errors.New("no verified client certificate"), conn.Close())
	}
	// A revoked key must not evict the connections of its successor.
	leaf := tlsInfo.State.PeerCertificates[0]
	if err := p.cfg.Revocations.Observe(leaf.Issuer); err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	owner, err := identity.AgentFromCertificate(leaf)
	if err != nil || p.cfg.CheckRevoked(leaf) != nil {
		owner, leaf = identity.Agent{}, nil
	}
	if c, ok := raw.(*portConn); ok {
		p.evict(p.assign(c, owner, leaf), codeAgentLimit)
	}
	return conn, info, nil
}

// Clone implements credentials.TransportCredentials. Clones share the limits.
func (p *Port) Clone() credentials.TransportCredentials { return p }

// assign moves c to its agent's list and returns the connection to close, if any.
func (p *Port) assign(c *portConn, agent identity.Agent, leaf *x509.Certificate) (victim *portConn) {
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
	c.agent, c.leaf = &agent, leaf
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
	p.cfg.OnEvict(code)
	p.cfg.Log.Warn("closing an agent port connection: too many connections", "code", code, "address", c.RemoteAddr().String())
	_ = c.Close()
}

// portConn counts against the limits until it is closed.
type portConn struct {
	net.Conn
	port *Port
	from netip.Addr

	// Guarded by port.mu.
	agent     *identity.Agent   // nil during the handshake
	leaf      *x509.Certificate // nil unless the caller was a valid agent at the handshake
	untracked bool
}

func (c *portConn) Close() error {
	c.port.mu.Lock()
	c.port.untrackLocked(c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}
