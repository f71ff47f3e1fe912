package failover

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Adapt changes the commands of an active copy whose effect would be lost in a takeover. p may be nil.
func (p *Pair) Adapt(api *admin.API) {
	if p != nil {
		api.AgentServiceClient = pairAgentService{api.AgentServiceClient, p}
	}
}

// pairAgentService confirms a pause or its end only when the hub has it for the next copy.
type pairAgentService struct {
	adminv1.AgentServiceClient
	pair *Pair
}

func (s pairAgentService) GetAgentStatus(ctx context.Context, req *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	resp, err := s.AgentServiceClient.GetAgentStatus(ctx, req)
	if err == nil {
		resp.Status.Failover = s.pair.status()
	}
	return resp, err
}

func (s pairAgentService) PauseSystems(ctx context.Context, req *adminv1.PauseSystemsRequest) (*adminv1.PauseSystemsResponse, error) {
	resp, err := s.AgentServiceClient.PauseSystems(ctx, req)
	if err != nil {
		return nil, err
	}
	return resp, s.handOver(ctx)
}

func (s pairAgentService) ResumeSystems(ctx context.Context, req *adminv1.ResumeSystemsRequest) (*adminv1.ResumeSystemsResponse, error) {
	resp, err := s.AgentServiceClient.ResumeSystems(ctx, req)
	if err != nil {
		return nil, err
	}
	return resp, s.handOver(ctx)
}

func (s pairAgentService) handOver(ctx context.Context) error {
	if err := errors.Join(s.pair.renew(ctx)); err != nil && !s.pair.IsAlone() {
		return adminrpc.Unavailablef(codeNotHandedOver, "the command has taken effect on this copy, but a takeover would undo it: %v", err).
			WithHint("repeat the command on the active copy")
	}
	return nil
}
