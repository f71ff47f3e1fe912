package service

import (
	"context"
	"crypto/x509"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/proto/wire"
)

// ServerOptions returns the gRPC options of the port: its credentials, and interceptors that refuse
// every call of a revoked agent, whatever the service.
func (p *Port) ServerOptions() []grpc.ServerOption {
	check := func(ctx context.Context) error {
		leaf := certificateOf(ctx)
		if leaf == nil {
			return wire.Errorf(wire.ReasonAuthorUnknown, "the caller presented no client certificate").Status()
		}
		if err := p.cfg.Revocations.Check(leaf.Issuer); err != nil {
			return wire.Errorf(wire.ReasonHubUnreachable, "%v; the agent renews its certificate and connects again", err).Status()
		}
		if revoked := p.cfg.CheckRevoked(leaf); revoked != nil {
			return revoked.Status()
		}
		return nil
	}
	return []grpc.ServerOption{
		grpc.Creds(p),
		grpc.ChainUnaryInterceptor(func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			if err := check(ctx); err != nil {
				return nil, err
			}
			return handle(ctx, req)
		}),
		grpc.ChainStreamInterceptor(func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			if err := check(stream.Context()); err != nil {
				return err
			}
			return handle(server, stream)
		}),
	}
}

// CloseRevoked closes the connections of agents that were revoked after they connected, which ends
// all their streams. An agent learns the reason from its first call on a new connection.
func (p *Port) CloseRevoked() {
	p.closeIf("its certificate is revoked", func(leaf *x509.Certificate) bool {
		return p.cfg.CheckRevoked(leaf) != nil || p.cfg.Revocations.Check(leaf.Issuer) != nil
	})
}

// CloseAll closes the connections of all agents, and logs why.
func (p *Port) CloseAll(why string) { p.closeIf(why, func(*x509.Certificate) bool { return true }) }

func (p *Port) closeIf(why string, matches func(leaf *x509.Certificate) bool) {
	leaves := map[*portConn]*x509.Certificate{}
	p.mu.Lock()
	for _, conns := range p.byAgent {
		for _, c := range conns {
			if c.leaf != nil {
				leaves[c] = c.leaf
			}
		}
	}
	p.mu.Unlock()
	for c, leaf := range leaves {
		if matches(leaf) {
			p.cfg.Log.Info("closing the connection of an agent, because "+why, "agent", leaf.Subject.CommonName, "address", c.RemoteAddr().String())
			_ = c.Close()
		}
	}
}
