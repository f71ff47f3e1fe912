package adminrpc_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type callerRecorder struct {
	adminv1.UnimplementedAgentServiceHandler
	polls int
}

func (*callerRecorder) GetAgentStatus(ctx context.Context, _ *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: &adminv1.AgentStatus{Agent: adminrpc.CallerFrom(ctx).Name}}, nil
}

func (c *callerRecorder) PollSystems(context.Context, *adminv1.PollSystemsRequest) (*adminv1.PollSystemsResponse, error) {
	c.polls++
	return nil, errRefused
}

func TestLocalClient(t *testing.T) {
	service, mux := &callerRecorder{}, adminrpc.NewMux()
	mux.Handle(adminv1.NewAgentServiceHandler(service, adminrpc.HandlerOptions()))
	client := adminrpc.Bind(adminrpc.NewLocalClient(mux), adminv1.NewAgentServiceClient)

	viewer := adminrpc.WithCaller(t.Context(), adminrpc.Caller{Name: "vera", ReadOnly: true})
	if resp, err := client.GetAgentStatus(viewer, &adminv1.GetAgentStatusRequest{}); err != nil || resp.Status.Agent != "vera" {
		t.Errorf("status = %v, %v, want the caller's name", resp, err)
	}
	if _, err := client.PollSystems(viewer, &adminv1.PollSystemsRequest{}); adminrpc.CodeOf(err) != adminrpc.CodeReadOnly || service.polls != 0 {
		t.Errorf("a viewer's change: %v after %d calls", err, service.polls)
	}
	if _, err := client.PollSystems(t.Context(), &adminv1.PollSystemsRequest{}); adminrpc.CodeOf(err) != errRefused.Code {
		t.Errorf("an administrator's change: %v, want the handler's error", err)
	}
}
