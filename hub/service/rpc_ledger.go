package service

import (
	"context"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Ledgers serves the ledgers of pacts.
type Ledgers interface {
	Watch(ctx context.Context, site crdt.Site, send func(wire.LedgerUpdate) error) error
	Append(ctx context.Context, agent identity.Agent, name crdt.Pact, entries []ledger.Entry) error
	FindInvitation(agent identity.Agent, id ledger.InvitationID) (crdt.Pact, error)
}

var _ wire.PactServer = (*Server)(nil)

// WatchLedgers implements wire.PactServer.
func (s *Server) WatchLedgers(ctx context.Context, send func(wire.LedgerUpdate) error) error {
	agent, release, err := s.openStream(ctx, s.ledgerWatchers)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := s.untilDraining(ctx)
	defer cancel()
	return s.cfg.Ledgers.Watch(ctx, agent.Site, send)
}

// AppendLedger implements wire.PactServer.
func (s *Server) AppendLedger(ctx context.Context, name crdt.Pact, entries []ledger.Entry) error {
	agent, err := s.authenticate(ctx)
	if err != nil {
		return err
	}
	return s.cfg.Ledgers.Append(ctx, agent, name, entries)
}

// FindInvitation implements wire.PactServer.
func (s *Server) FindInvitation(ctx context.Context, id ledger.InvitationID) (crdt.Pact, error) {
	agent, err := s.authenticate(ctx)
	if err != nil {
		return "", err
	}
	return s.cfg.Ledgers.FindInvitation(agent, id)
}
