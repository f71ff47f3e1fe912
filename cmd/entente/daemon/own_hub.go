package daemon

import (
	"context"

	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// OwnHub is the agent's first hub, if that runs in the same process.
type OwnHub interface {
	pacts.OwnHub
	adminv1.OwnHubServiceHandler
	// Problems returns the hub's problems, which become the agent's, because nobody else watches this hub.
	Problems() []*adminv1.Problem
}

// noOwnHub implements OwnHubService for an agent whose hub runs elsewhere.
type noOwnHub struct{}

func (noOwnHub) GetOwnHub(context.Context, *adminv1.GetOwnHubRequest) (*adminv1.GetOwnHubResponse, error) {
	return &adminv1.GetOwnHubResponse{}, nil
}

func (noOwnHub) SetOwnHubAddress(context.Context, *adminv1.SetOwnHubAddressRequest) (*adminv1.SetOwnHubAddressResponse, error) {
	return nil, adminrpc.Invalidf("this agent runs no hub of its own; the operator of its hub sets the address")
}
