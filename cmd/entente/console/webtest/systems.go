package webtest

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Systems implements the calls of MappingService and SetupService that list systems and their rules. It applies no edits.
type Systems struct {
	adminv1.MappingServiceClient
	adminv1.SetupServiceClient
	// Drafts has the answer of EditDraft for each system. Each needs a Mapping.
	Drafts      []*adminv1.EditDraftResponse
	Connections []*adminv1.ConnectionInfo
	// Saved has the requests of Apply.
	Saved []*adminv1.SyncChange
}

// ListMappings returns those of s.Drafts.
func (s *Systems) ListMappings(context.Context, *adminv1.ListMappingsRequest) (*adminv1.ListMappingsResponse, error) {
	resp := &adminv1.ListMappingsResponse{}
	for _, d := range s.Drafts {
		resp.Mappings = append(resp.Mappings, d.Mapping)
	}
	return resp, nil
}

// EditDraft returns one of s.Drafts.
func (s *Systems) EditDraft(_ context.Context, req *adminv1.EditDraftRequest) (*adminv1.EditDraftResponse, error) {
	for _, d := range s.Drafts {
		if d.Mapping.System == req.System {
			return proto.CloneOf(d), nil
		}
	}
	return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no system %q", req.System)
}

// Apply adds the change to s.Saved.
func (s *Systems) Apply(_ context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	s.Saved = append(s.Saved, req.Change)
	return &adminv1.ApplyResponse{Proposal: &adminv1.Proposal{}}, nil
}

// ListConnections returns s.Connections.
func (s *Systems) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return &adminv1.ListConnectionsResponse{Connections: s.Connections}, nil
}
