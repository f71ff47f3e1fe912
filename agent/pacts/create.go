package pacts

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
)

// CreatePact implements PactService. It stores nothing until the hub has accepted the name. If the
// hub's response is lost, the pact arrives with the next view.
func (s *Service) CreatePact(ctx context.Context, req *adminv1.CreatePactRequest) (*adminv1.CreatePactResponse, error) {
	terms, err := parseDocument(req.Document)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(terms.Members, []crdt.Site{s.self.Site}) {
		return nil, adminrpc.Invalidf("the only member must be %s; other sides need an invitation", s.self.Site)
	}
	hub, err := s.findHub(ctx, req.Hub)
	if err != nil {
		return nil, err
	}
	r := s.replica(terms.Name)
	if !r.isEmpty() || len(r.view.Entries()) > 0 {
		return nil, errNameTaken("there is already a sync named %s", r.name)
	}
	e, err := ledger.Found(r.chain.Draft(terms).Pact, randomSecret(), s.config.Now().UnixMilli(), r.id)
	if err != nil {
		return nil, refusal(err)
	}
	if err := s.submit(ctx, hub.name, r.name, e); isNameTaken(err) {
		return nil, errNameTaken("the hub has another sync named %s", r.name)
	} else if err != nil {
		return nil, refusal(err)
	}
	s.audit.RecordCaller(ctx, "sync created", req.Reason, "pact", r.name)
	s.upload(ctx, r.name)
	return &adminv1.CreatePactResponse{Pact: s.replica(r.name).info(true)}, nil
}
