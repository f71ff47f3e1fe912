package service

import (
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// The rate limit of one site. A call costs the size of its entries, which bounds the number of their
// signatures, plus callCost, plus a share of the ledger, which is hashed again. At the full rate, a
// site's signatures take about 5% of the time in which a node applies the log.
const (
	costPerSecond = 128 << 10
	costBurst     = 2 << 20
	callCost      = 1 << 10
	ledgerShare   = 64
)

// LedgerConfig configures a Service. All fields are required.
type LedgerConfig struct {
	Log      *replica.Replica
	Registry func() state.Registry
	// Ready returns the reason why this node cannot serve agents, or nil. CheckLeader returns nil on
	// the leader and a redirect on other nodes.
	Ready, CheckLeader func() *wire.Error
	Now                func() time.Time
	// Heartbeat is the interval of empty updates on an idle stream.
	Heartbeat time.Duration
}

// LedgerService serves the ledgers of one node. It is safe for concurrent use.
type LedgerService struct {
	cfg      LedgerConfig
	limiters siteLimiters

	mu      sync.Mutex
	seen    state.Registry // at the last call of notify
	changed chan struct{}  // closed when the registry differs from seen
}

// NewLedgerService returns a Service.
func NewLedgerService(cfg LedgerConfig) *LedgerService {
	return &LedgerService{cfg: cfg, changed: make(chan struct{}), limiters: siteLimiters{perSecond: costPerSecond, burst: costBurst}}
}

// Append adds entries to a pact's ledger on behalf of an agent. Entries that are refused, or that the
// ledger has already, do not reach the log. Errors are of type *wire.Error.
func (s *LedgerService) Append(ctx context.Context, agent identity.Agent, name crdt.Pact, entries []ledger.Entry) error {
	cost := callCost
	for _, e := range entries {
		cost += len(e)
	}
	if l := s.cfg.Registry().Ledgers.Get(name); l != nil {
		cost += l.Bytes() / ledgerShare
	}
	if err := s.admit(agent.Site, cost); err != nil {
		return err
	}
	c := &command.AppendLedger{Site: agent.Site, Agent: agent.Name, Pact: name, Entries: entries}
	changes, refused := s.cfg.Registry().CheckAppend(c, s.cfg.Now().UnixMilli())
	if refused != nil {
		return refused
	}
	if !changes {
		return nil
	}
	result, err := s.cfg.Log.Propose(ctx, c)
	if err != nil {
		return s.proposalError(err)
	}
	if result.Reason != "" {
		return &wire.Error{Reason: result.Reason, Message: result.Message}
	}
	s.notify()
	return nil
}

// FindInvitation returns the pact of an open invitation for the agent's site.
func (s *LedgerService) FindInvitation(agent identity.Agent, id ledger.InvitationID) (crdt.Pact, error) {
	if err := s.admit(agent.Site, callCost); err != nil {
		return "", err
	}
	var found *ledger.Invitation
	refusal, ledgers := &wire.Error{Reason: wire.ReasonInviteUnknown}, s.cfg.Registry().Ledgers
	for _, name := range ledgers.Names() {
		switch inv := ledgers.Get(name).Invitation(id); {
		case inv == nil:
		case inv.Site != agent.Site:
			refusal = wire.Errorf(wire.ReasonInviteWrongSite, "the invitation is not for site %s", agent.Site)
		case inv.ExpiresMillis <= s.cfg.Now().UnixMilli():
			refusal = wire.Errorf(wire.ReasonInviteExpired, "the invitation expired at %s", time.UnixMilli(inv.ExpiresMillis).UTC().Format(time.RFC3339))
		case found != nil: // another member of the real pact can see the ID, and copy it
			return "", wire.Errorf(wire.ReasonInviteUnknown, "pacts %s and %s both have an invitation with this ID", found.Pact.Name, name)
		default:
			found = inv
		}
	}
	if found == nil {
		return "", refusal
	}
	return found.Pact.Name, nil
}

// admit returns nil if this node is an up-to-date leader and the site is within its rate limit.
func (s *LedgerService) admit(site crdt.Site, cost int) error {
	if err := s.cfg.CheckLeader(); err != nil {
		return err
	}
	now := time.Now() // the real clock, because the caller really waits
	reservation := s.limiters.get(site).ReserveN(now, min(cost, costBurst))
	if wait := reservation.DelayFrom(now); wait > 0 {
		reservation.CancelAt(now)
		err := wire.Errorf(wire.ReasonHubBusy, "site %s has exceeded its rate limit for ledgers", site)
		err.RetryAfter = wait
		return err
	}
	if !s.cfg.Log.ReadBarrier() {
		return s.proposalError(replica.ErrNotLeader)
	}
	return nil
}

// proposalError converts an error of the log.
func (s *LedgerService) proposalError(err error) *wire.Error {
	reason, _ := classifyProposalError(err)
	if reason == wire.ReasonLeaderNone {
		if redirect := s.cfg.CheckLeader(); redirect != nil {
			return redirect
		}
	}
	return wire.Errorf(reason, "%w", err)
}
