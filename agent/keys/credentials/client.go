package credentials

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/entente-sync/entente/proto/adminrpc"
	enrollv1 "github.com/entente-sync/entente/proto/entente/enroll/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/wire"

	"connectrpc.com/connect"
)

const (
	// callTimeout limits one call to one node, including the connection.
	callTimeout = 20 * time.Second
	// maxResponseBytes is far more than two certificates need.
	maxResponseBytes = 64 << 10
)

// errWrongPin means that a server does not belong to the hub that issued a token.
var errWrongPin = errors.New("the server's CA is not the one in the token")

// Hub is the way to a hub's nodes.
type Hub struct {
	// Addresses are tried in order. Each is HOST:PORT or a wss URL.
	Addresses []string
	Dialer    *hubdial.Dialer
}

// call calls f with a client for one node after another, until f succeeds or a node refuses it for a
// reason that the other nodes share. It returns an *adminrpc.Error.
func (h Hub) call(ctx context.Context, settings *tls.Config, f func(context.Context, enrollv1.CertificateServiceClient) error) error {
	settings.NextProtos = []string{agenttoken.Protocol}
	var refusal, unreachable error
	for _, address := range h.Addresses {
		client := adminrpc.NewClientWithDialer(func(ctx context.Context) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, callTimeout) // net/http does not pass on the call's deadline
			defer cancel()
			conn, err := h.Dialer.Dial(ctx, address, settings)
			if err != nil {
				return nil, err
			}
			return conn, nil
		})
		err := f(ctx, adminrpc.Bind(client, enrollv1.NewCertificateServiceClient, adminrpc.WithTimeout(callTimeout), connect.WithReadMaxBytes(maxResponseBytes)))
		switch e, answered := errors.AsType[*adminrpc.Error](err); {
		case err == nil || answered && e.Status != adminrpc.Unavailable && e.Status != adminrpc.Internal:
			return err
		case answered:
			refusal = err
		default:
			unreachable = errors.Join(unreachable, fmt.Errorf("%s: %w", address, err))
		}
	}
	switch {
	case refusal != nil:
		return refusal
	case errors.Is(unreachable, errWrongPin):
		return adminrpc.Refusedf("enroll.wrong_hub", "%v; the token was not sent", unreachable).
			WithHint("check the hub's address with its operator; behind a proxy that inspects TLS, Entente needs the proxy's CA").WithCommand("pass it with --websocket-ca")
	}
	return adminrpc.Unavailablef(string(wire.ReasonHubUnreachable), "%v", unreachable).
		WithHint("check that the hub is running, and that no firewall or proxy blocks it")
}

// verifyNode checks that chain belongs to a hub node under roots. Host names are ignored, because the
// hub's CA signs for nothing else, and a load balancer's name need not be in the certificate.
func verifyNode(chain []*x509.Certificate, roots *x509.CertPool, revocations *authority.Revocations) error {
	if _, err := authority.Verify(chain, roots, x509.ExtKeyUsageServerAuth, time.Now()); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	if _, err := identity.NodeFromCertificate(chain[0]); err != nil {
		return err
	}
	if err := revocations.Observe(chain[0].Issuer); err != nil {
		return fmt.Errorf("%w, so this server is refused; tell the hub's operator", err)
	}
	return nil
}

// verifyPinned checks that chain belongs to a hub node under the root whose hash is pin, which must be
// part of chain. It returns that root.
func verifyPinned(chain []*x509.Certificate, pin [sha256.Size]byte, revocations *authority.Revocations) (*x509.Certificate, error) {
	i := slices.IndexFunc(chain, func(c *x509.Certificate) bool { return sha256.Sum256(c.Raw) == pin })
	if i < 0 {
		return nil, errWrongPin
	}
	roots := x509.NewCertPool()
	roots.AddCert(chain[i])
	return chain[i], verifyNode(chain, roots, revocations)
}

// checkIssued parses a certificate that the hub sent, and checks that it is for agent and keyPEM, and
// chains to roots.
func checkIssued(certPEM, keyPEM []byte, agent identity.Agent, roots *x509.CertPool) (*tls.Certificate, error) {
	invalid := func(err error) error {
		return adminrpc.Errorf(adminrpc.Internal, "enroll.bad_certificate", "the hub sent an unusable certificate: %v", err).
			WithHint("tell the hub's operator")
	}
	cert, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, invalid(err)
	}
	chain, err := authority.ParseCertificates(certPEM)
	if err != nil {
		return nil, invalid(err)
	}
	if _, err := authority.Verify(chain, roots, x509.ExtKeyUsageClientAuth, cert.Leaf.NotAfter); err != nil { // independent of this clock
		return nil, invalid(err)
	}
	if got, err := identity.AgentFromCertificate(cert.Leaf); err != nil || got != agent {
		return nil, invalid(fmt.Errorf("it is not for %s", agent))
	}
	return &cert, nil
}
