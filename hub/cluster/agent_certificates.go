package cluster

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	clusterv1 "github.com/entente-sync/entente/proto/entente/cluster/v1"
	enrollv1 "github.com/entente-sync/entente/proto/entente/enroll/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// maxEnrollmentConns exceeds the agent port's own limit on such connections. That limit evicts the
// oldest one, so idle connections cannot lock out new ones.
const maxEnrollmentConns = 1024

// recordTimeout limits how long a renewal waits for the log.
const recordTimeout = 2 * time.Second

// agentCertificate is a client certificate that this hub has issued to an agent.
type agentCertificate struct {
	agent         identity.Agent
	leaf          *x509.Certificate
	issuerExpires time.Time
}

type agentCertificateKey struct{}

// HandleConn takes over an agent port connection that negotiated agenttoken.Protocol. The handshake
// has proved that the caller holds the key of its certificate, if it sent one, but nothing has
// verified the certificate. HandleConn does not block.
func (a *Agents) HandleConn(conn net.Conn, handshake tls.ConnectionState) {
	cert, err := a.verify(handshake.PeerCertificates)
	a.conns.push(conn, func(ctx context.Context) context.Context {
		if err != nil {
			return ctx
		}
		return context.WithValue(ctx, agentCertificateKey{}, cert)
	})
}

// verify checks an agent's certificate, which may have expired.
func (a *Agents) verify(chain []*x509.Certificate) (agentCertificate, error) {
	at := a.m.cfg.Now()
	if len(chain) > 0 && at.After(chain[0].NotAfter) {
		at = chain[0].NotAfter
	}
	verified, err := authority.Verify(chain, a.m.cfg.Roots, x509.ExtKeyUsageClientAuth, at)
	if err != nil {
		return agentCertificate{}, err
	}
	agent, err := identity.AgentFromCertificate(chain[0])
	return agentCertificate{agent: agent, leaf: chain[0], issuerExpires: verified[min(1, len(verified)-1)].NotAfter}, err
}

// handler serves one request per connection. Valid agents have rate limits of their own, so that
// anonymous callers cannot delay renewals.
func (a *Agents) handler() http.Handler {
	mux, anonymous, agents := adminrpc.NewMux(), newAnonymousLimiter(), newAnonymousLimiter()
	mux.Handle(enrollv1.NewCertificateServiceHandler(a, adminrpc.HandlerOptions()))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		limiter := anonymous
		caller, _, _ := net.SplitHostPort(r.RemoteAddr) // addresses that cannot be parsed share one limit
		if cert, ok := r.Context().Value(agentCertificateKey{}).(agentCertificate); ok && a.CheckRevoked(cert.leaf) == nil {
			limiter, caller = agents, cert.agent.String()
		}
		if !limiter.allow(caller, time.Now()) {
			adminrpc.WriteError(w, r, adminrpc.Unavailablef("enroll.rate_limited", "too many attempts; no token was used").
				WithHint("wait 30 seconds and retry"))
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// CheckRevoked returns the error for a caller whose verified certificate is no longer valid, or nil.
// It also returns nil for a certificate that is not an agent's.
func (a *Agents) CheckRevoked(leaf *x509.Certificate) *wire.Error {
	agent, err := identity.AgentFromCertificate(leaf)
	membership, enrolled := a.m.membership(), authority.EnrolledMillis(leaf)
	if err != nil || membership.Accepts(agent.Site, agent.Name, enrolled) {
		return nil
	}
	cause := "another key has enrolled under its name"
	if revoked, _ := membership.LastRevocation(agent.Site, agent.Name); revoked != 0 && revoked >= enrolled {
		cause = "the hub's operator revoked it at " + time.UnixMilli(revoked).UTC().Format(time.RFC3339)
	}
	return wire.Errorf(wire.ReasonAgentRevoked, "the hub refuses agent %s/%s, because %s; local changes are kept; "+
		"to rejoin, ask the operator for a new token, stop the agent and run: entente agent init TOKEN --rekey --recovery-key-file FILE", agent.Site, agent.Name, cause)
}

// Enroll implements enrollv1.CertificateServiceHandler.
func (a *Agents) Enroll(ctx context.Context, req *enrollv1.EnrollRequest) (*enrollv1.EnrollResponse, error) {
	id := identity.Agent{Site: crdt.Site(req.Site), Name: crdt.AgentName(req.Agent)}
	if err := id.Validate(); err != nil {
		return nil, adminrpc.Invalidf("%v", err)
	}
	csr, err := parseRequest(req.CertificateRequest)
	if err != nil {
		return nil, err
	}
	ca, err := a.m.issuer() // first, so that a failure does not use up the token
	if err != nil {
		return nil, err
	}
	secretHash, keyHash := sha256.Sum256(req.TokenSecret), sha256.Sum256(csr.RawSubjectPublicKeyInfo)
	recorded, err := a.m.RecordAgent(ctx, &clusterv1.RecordAgentRequest{
		Site: req.Site, Agent: req.Agent, SecretHash: secretHash[:], KeyHash: keyHash[:], Fingerprint: req.Fingerprint, ReplaceKeys: req.ReplaceKeys,
	})
	if err != nil {
		return nil, err
	}
	certPEM, err := ca.SignAgent(csr.PublicKey, id, recorded.EnrolledMillis, a.m.cfg.AgentLifetime)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate: %w", err)
	}
	a.m.cfg.Log.Info("enrolled agent", "site", id.Site, "agent", id.Name, "key", fmt.Sprintf("%x", keyHash))
	return &enrollv1.EnrollResponse{Certificate: certPEM}, nil
}

// Renew implements enrollv1.CertificateServiceHandler. It needs no leader: a node that has not applied
// a revocation yet can only issue a certificate that the revocation covers too.
func (a *Agents) Renew(ctx context.Context, _ *enrollv1.RenewRequest) (*enrollv1.RenewResponse, error) {
	const hint = "ask the hub's operator for a new token, stop the agent and run: entente agent init TOKEN --rejoin"
	cert, ok := ctx.Value(agentCertificateKey{}).(agentCertificate)
	if !ok {
		return nil, adminrpc.Errorf(adminrpc.Denied, codeNotRenewable, "the caller presented no agent certificate of this hub").WithHint(hint)
	}
	if revoked := a.CheckRevoked(cert.leaf); revoked != nil {
		return nil, &adminrpc.Error{Status: adminrpc.Denied, Code: string(revoked.Reason), Message: revoked.Message}
	}
	id, enrolled, keyHash := cert.agent, authority.EnrolledMillis(cert.leaf), sha256.Sum256(cert.leaf.RawSubjectPublicKeyInfo)
	known, _ := a.m.membership().Agent(id.Site, id.Name)
	ca, err := a.m.issuer() // first, because it may bring a revocation
	if err != nil {
		return nil, err
	}
	// The key of an expired or revoked intermediate could sign backdated certificates forever.
	trusted := !a.m.cfg.Now().After(cert.issuerExpires) && a.m.Revocations.Check(cert.leaf.Issuer) == nil
	if !trusted && (known.KeyHash != keyHash || known.EnrolledMillis != enrolled) {
		return nil, adminrpc.Errorf(adminrpc.Denied, codeNotRenewable,
			"the hub has no record of this key of agent %s/%s, and the intermediate CA that signed it has expired or was revoked", id.Site, id.Name).WithHint(hint)
	}
	if enrolled > known.EnrolledMillis { // the hub was restored or rebuilt
		ctx, cancel := context.WithTimeout(ctx, recordTimeout)
		defer cancel()
		req := &clusterv1.RecordAgentRequest{Site: string(id.Site), Agent: string(id.Name), KeyHash: keyHash[:], EnrolledMillis: enrolled}
		if _, err := a.m.RecordAgent(ctx, req); err != nil {
			a.m.cfg.Log.Warn("cannot add an agent to the hub's list; retrying at its next renewal", "site", id.Site, "agent", id.Name, "error", err)
		}
	}
	certPEM, err := ca.SignAgent(cert.leaf.PublicKey, id, enrolled, a.m.cfg.AgentLifetime)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate: %w", err)
	}
	return &enrollv1.RenewResponse{Certificate: certPEM}, nil
}

// RecordAgent implements clusterv1.NodeServiceHandler.
func (m *Manager) RecordAgent(ctx context.Context, req *clusterv1.RecordAgentRequest) (*clusterv1.RecordAgentResponse, error) {
	if !m.replica.Leading() {
		return forward(ctx, m, peerClient.RecordAgent, req)
	}
	c := &command.Agent{Action: command.AgentRecord, Site: crdt.Site(req.Site), Name: crdt.AgentName(req.Agent), Millis: req.EnrolledMillis}
	if len(req.KeyHash) != len(c.KeyHash) || len(req.SecretHash) != 0 && len(req.SecretHash) != len(c.SecretHash) {
		return nil, adminrpc.Invalidf("key_hash or secret_hash has the wrong length")
	}
	copy(c.KeyHash[:], req.KeyHash)
	if len(req.SecretHash) > 0 {
		if len(req.Fingerprint) != len(c.Fingerprint) {
			return nil, adminrpc.Invalidf("the fingerprint has %d bytes, want %d", len(req.Fingerprint), len(c.Fingerprint))
		}
		c.Fingerprint = [sha256.Size]byte(req.Fingerprint)
		c.Action, c.SecretHash = command.AgentRedeemToken, [sha256.Size]byte(req.SecretHash)
		// A caller without a valid token must not cause a write to the log.
		known, _ := m.membership().Agent(c.Site, c.Name)
		if !known.HasToken(c.SecretHash, m.cfg.Now().UnixMilli()) {
			return nil, withTokenHint(reasonError(wire.ReasonTokenInvalid, ""), c)
		}
		// This prevents a mistake, not an attack. A used token is either a retry or refused below.
		if !req.ReplaceKeys && !known.TokenUsed && known.Fingerprint != [32]byte{} && known.Fingerprint != c.Fingerprint {
			return nil, adminrpc.Refusedf(codeOtherKeys, "agent %s/%s last joined with other keys (fingerprint %s); the token was not used",
				c.Site, c.Name, ledger.Fingerprint(known.Fingerprint)).
				WithCommand("pass its latest recovery key with --recovery-key-file; only if that is lost, add --replace-keys, after which it can join only new pacts")
		}
	}
	if err := m.propose(ctx, c); err != nil {
		return nil, withTokenHint(err, c)
	}
	known, _ := m.membership().Agent(c.Site, c.Name)
	if known.KeyHash != c.KeyHash { // a newer token was redeemed meanwhile
		return nil, withTokenHint(reasonError(wire.ReasonTokenInvalid, ""), c)
	}
	return &clusterv1.RecordAgentResponse{EnrolledMillis: known.EnrolledMillis}, nil
}

// withTokenHint adds the next step to an error about an agent's token.
func withTokenHint(err error, c *command.Agent) error {
	create := fmt.Sprintf("entente hub token create --site %s --agent %s", c.Site, c.Name)
	switch reason := wire.Reason(adminrpc.CodeOf(err)); reason {
	case wire.ReasonTokenInvalid:
		return adminrpc.Refusedf(string(reason), "the token has expired, was replaced or revoked, or is unknown").
			WithHint("ask the hub's operator to run: %s", create)
	case wire.ReasonTokenUsed:
		return adminrpc.Refusedf(string(reason), "the token was already used, with another key").
			WithHint("if that was not you, the hub's operator must run entente hub revoke %s/%s now; for a new token: %s", c.Site, c.Name, create)
	}
	return err
}
