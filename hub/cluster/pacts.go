package cluster

import (
	"context"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// ListHubPacts implements adminv1.HubPactServiceHandler.
func (m *Manager) ListHubPacts(_ context.Context, req *adminv1.ListHubPactsRequest) (*adminv1.ListHubPactsResponse, error) {
	machine := m.cfg.State
	registry := machine.Registry()
	_, digests := machine.Digests()
	var all []*adminv1.HubPact
	for _, d := range digests {
		out := &adminv1.HubPact{Pact: string(d.Pact), Registers: d.Registers.Count(), State: adminv1.HubPactState_HUB_PACT_STATE_ACTIVE}
		s := registry.Ledgers.Get(d.Pact)
		if s == nil { // created after registry was read
			continue
		}
		for _, site := range m.describeLedger(out, registry, s) {
			out.Members = append(out.Members, string(site))
		}
		for _, site := range machine.Storage(d.Pact) {
			out.StoredBytes += site.Bytes
		}
		all = append(all, out)
	}
	page, next, err := adminrpc.Paginate(req, all, (*adminv1.HubPact).GetPact)
	return &adminv1.ListHubPactsResponse{Pacts: page, NextPageToken: next}, err
}

// describeLedger sets the fields of out that come from the ledger, and returns the members.
func (m *Manager) describeLedger(out *adminv1.HubPact, registry state.Registry, s *state.LedgerState) []crdt.Site {
	out.LedgerBytes, out.Invitations = int64(s.Bytes()), int32(len(s.Invitations)) //nolint:gosec // bounded by the ledger
	for _, v := range s.Proposals {
		if v.Rejection == nil {
			out.Proposals++
		}
	}
	switch {
	case s.Active() == nil:
		out.State = adminv1.HubPactState_HUB_PACT_STATE_INVITED
		return []crdt.Site{s.Invitations[0].Signer.Site} // a ledger without either is deleted
	case s.Erased && m.replica.PurgePending():
		out.State = adminv1.HubPactState_HUB_PACT_STATE_ERASING
	case s.Erased:
		out.State = adminv1.HubPactState_HUB_PACT_STATE_ERASED
	case s.Ended():
		out.State = adminv1.HubPactState_HUB_PACT_STATE_ENDED
	case registry.CanErase(s):
		out.State = adminv1.HubPactState_HUB_PACT_STATE_REVOKED
	}
	out.Version = s.Active().Pact.Version
	return s.Active().Pact.Members
}

// EraseHubPact implements adminv1.HubPactServiceHandler. It works even if disk space is low.
func (m *Manager) EraseHubPact(ctx context.Context, req *adminv1.EraseHubPactRequest) (*adminv1.EraseHubPactResponse, error) {
	name, err := crdt.ParsePact(req.Pact)
	if err != nil {
		return nil, adminrpc.Invalidf("%v", err)
	}
	if !m.replica.Leading() {
		return forward(ctx, m, peerClient.EraseHubPact, req)
	}
	switch err := m.propose(ctx, &command.ErasePact{Pact: name}); adminrpc.CodeOf(err) {
	case string(wire.ReasonPactUnknown):
		return nil, adminrpc.NotFoundf(string(wire.ReasonPactUnknown), "the hub has no pact %s; nothing was erased", name).
			WithHint("check the name with entente hub pacts")
	case string(wire.ReasonLedgerNotEnded):
		return nil, adminrpc.Refusedf(string(wire.ReasonLedgerNotEnded), "pact %s is still in use; nothing was erased", name).
			WithHint("its members can end it with entente sync remove; or revoke all of them with entente hub revoke SITE")
	default:
		if err != nil {
			return nil, err
		}
	}
	m.cfg.Log.Info("erased pact", "pact", name, "caller", adminrpc.CallerFrom(ctx).String())
	return &adminv1.EraseHubPactResponse{}, nil
}
