package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// The default and the maximum lifetime of an agent's token.
const (
	defaultAgentTokenTTL = 24 * time.Hour
	maxAgentTokenTTL     = 30 * 24 * time.Hour
)

// watchInterval is the longest time from applying a change of the agents to Agents.Changed.
const watchInterval = 100 * time.Millisecond

// Agents enrolls, renews and revokes the agents of a hub. It implements
// adminv1.EnrollmentServiceHandler and enrollv1.CertificateServiceHandler, and is safe for
// concurrent use.
type Agents struct {
	m     *Manager
	conns *connQueue
}

// Agents returns the part of the Manager that deals with agents.
func (m *Manager) Agents() *Agents { return m.agents }

// Watch calls changed after each change of state.Membership.Agents or of the revoked intermediates, until
// ctx ends. Polling also detects the changes that arrive in a snapshot.
func (a *Agents) Watch(ctx context.Context, changed func()) {
	last, lastMinimum := &state.Membership{}, uint64(0)
	for retry.Sleep(ctx, watchInterval) {
		current, minimum := a.m.membership(), a.m.Revocations.Minimum()
		if minimum != lastMinimum || current != last && !slices.Equal(current.Agents, last.Agents) {
			changed()
		}
		last, lastMinimum = current, minimum
	}
}

// CreateAgentToken implements adminv1.EnrollmentServiceHandler.
func (a *Agents) CreateAgentToken(ctx context.Context, req *adminv1.CreateAgentTokenRequest) (*adminv1.CreateAgentTokenResponse, error) {
	m, id := a.m, identity.Agent{Site: crdt.Site(req.Site), Name: crdt.AgentName(req.Agent)}
	if err := id.Validate(); err != nil {
		return nil, adminrpc.Invalidf("%v", err)
	}
	ttl := cmp.Or(req.Ttl.AsDuration(), defaultAgentTokenTTL)
	if ttl < time.Second || ttl > maxAgentTokenTTL {
		return nil, adminrpc.Invalidf("ttl is %s, want 1s to %s", ttl, maxAgentTokenTTL)
	}
	if !m.replica.Leading() {
		return forward(ctx, m, peerClient.CreateAgentToken, req)
	}
	ca, err := m.issuer() // without one, the token could not be redeemed
	if err != nil {
		return nil, err
	}
	addresses := req.Addresses
	if len(addresses) == 0 {
		addresses = a.addresses()
	}
	token, expires := agenttoken.New(id, addresses, ca.Root().Raw), m.cfg.Now().Add(ttl)
	token.MinGeneration = m.Revocations.Minimum()
	if err := token.Validate(); err != nil {
		return nil, adminrpc.Invalidf("%v", err).WithHint("pass the address at which agents reach the hub with --address HOST:PORT")
	}
	err = m.propose(ctx, &command.Agent{
		Action: command.AgentIssueToken, Site: id.Site, Name: id.Name, SecretHash: sha256.Sum256(token.Secret[:]), Millis: expires.UnixMilli(), Guest: req.Guest,
	})
	if err != nil {
		return nil, err
	}
	m.cfg.Log.Info("created agent token", "site", id.Site, "agent", id.Name, "expires", expires, "caller", adminrpc.CallerFrom(ctx).String())
	membership := m.membership()
	known, _ := membership.Agent(id.Site, id.Name)
	return &adminv1.CreateAgentTokenResponse{
		Token: token.Encode(), ExpireTime: timestamppb.New(expires),
		HasJoined:   known.EnrolledMillis != 0,
		ReplacesKey: known.EnrolledMillis != 0 && !membership.IsRevoked(id.Site, id.Name),
	}, nil
}

// addresses returns the public addresses, or else the agent ports of the hub's nodes, sorted.
// For a single node that advertises
// none, it combines the first host of the certificate with the port that the node listens on.
func (a *Agents) addresses() []string {
	m := a.m
	if len(m.cfg.PublicAddresses) > 0 {
		return m.cfg.PublicAddresses
	}
	all := []string{m.own.AgentAddress}
	for _, name := range m.nodeNames()[1:] {
		all = append(all, m.AgentAddress(name))
	}
	if all = slices.DeleteFunc(all, func(address string) bool { return address == "" }); len(all) > 0 {
		return lists.SortedSet(all)
	}
	hosts := certificateHosts(m.cfg.Certificate())
	if _, port, err := net.SplitHostPort(m.cfg.AgentListenAddress); err == nil && len(hosts) > 0 {
		return []string{net.JoinHostPort(hosts[0], port)}
	}
	return nil
}

// RevokeAgent implements adminv1.EnrollmentServiceHandler.
func (a *Agents) RevokeAgent(ctx context.Context, req *adminv1.RevokeAgentRequest) (*adminv1.RevokeAgentResponse, error) {
	m, site, name := a.m, crdt.Site(req.Site), crdt.AgentName(req.Agent)
	if err := (identity.Agent{Site: site, Name: cmp.Or(name, "any")}).Validate(); err != nil {
		return nil, adminrpc.Invalidf("%v", err)
	}
	if len(req.Reason) > command.MaxRemovalReasonBytes {
		return nil, adminrpc.Invalidf("the reason has %d bytes, limit %d", len(req.Reason), command.MaxRemovalReasonBytes)
	}
	if !m.replica.Leading() {
		return forward(ctx, m, peerClient.RevokeAgent, req)
	}
	if !req.Force && !a.isKnown(site, name) {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "the hub knows no agent %s/%s; nothing was revoked", site, cmp.Or(name, "*")).
			WithHint("check the name with entente hub agents; if the hub was restored or rebuilt since the agent joined, add --force")
	}
	if err := m.propose(ctx, &command.Agent{Action: command.AgentRevoke, Site: site, Name: name, Reason: req.Reason}); err != nil {
		return nil, err
	}
	m.cfg.Log.Info("revoked agent", "site", site, "agent", cmp.Or(name, "*"), "reason", req.Reason, "caller", adminrpc.CallerFrom(ctx).String())
	return &adminv1.RevokeAgentResponse{}, nil
}

// isKnown reports whether the hub has a record of the agent, or with an empty name of the site.
func (a *Agents) isKnown(site crdt.Site, name crdt.AgentName) bool {
	matches := func(s state.AgentState) bool { return s.Site == site && (name == "" || s.Name == name) }
	return slices.ContainsFunc(a.m.membership().Agents, matches) || name == "" && slices.Contains(a.m.cfg.State.Sites(), site)
}

// ListEnrollments implements adminv1.EnrollmentServiceHandler.
func (a *Agents) ListEnrollments(_ context.Context, req *adminv1.ListEnrollmentsRequest) (*adminv1.ListEnrollmentsResponse, error) {
	membership, nowMillis := a.m.membership(), a.m.cfg.Now().UnixMilli()
	timestamp := func(millis int64) *timestamppb.Timestamp { return timestamppb.New(time.UnixMilli(millis)) }
	var all []*adminv1.Enrollment
	for _, s := range membership.Agents {
		e := &adminv1.Enrollment{Site: string(s.Site), Agent: string(s.Name)}
		if s.EnrolledMillis != 0 {
			e.EnrollTime, e.KeyHash = timestamp(s.EnrolledMillis), hex.EncodeToString(s.KeyHash[:])
		}
		if membership.IsRevoked(s.Site, s.Name) {
			millis, reason := membership.LastRevocation(s.Site, s.Name)
			e.RevokeTime, e.RevokeReason = timestamp(millis), reason
		}
		if !s.TokenUsed && nowMillis < s.TokenExpiresMillis {
			e.TokenExpireTime = timestamp(s.TokenExpiresMillis)
		}
		if e.EnrollTime != nil || e.RevokeTime != nil || e.TokenExpireTime != nil {
			all = append(all, e)
		}
	}
	page, next, err := adminrpc.Paginate(req, all, func(e *adminv1.Enrollment) string { return e.Site + " " + e.Agent })
	return &adminv1.ListEnrollmentsResponse{Enrollments: page, NextPageToken: next}, err
}
