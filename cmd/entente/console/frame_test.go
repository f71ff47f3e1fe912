package console

import (
	"context"
	"maps"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// frameAgent waits like a reloading agent if it has no status.
type frameAgent struct {
	adminv1.AgentServiceClient
	adminv1.InboxServiceClient
	status *adminv1.AgentStatus
}

func (a frameAgent) GetAgentStatus(ctx context.Context, _ *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	if a.status == nil {
		<-ctx.Done()
	}
	return &adminv1.GetAgentStatusResponse{Status: a.status}, ctx.Err()
}

func (a frameAgent) ListInbox(context.Context, *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	return &adminv1.ListInboxResponse{Items: []*adminv1.InboxItem{admin.ProblemItem(a.status.Problems[0]), {Code: "value.unmapped", Records: 500}}}, nil
}

func TestFrameHasCountsAndBanners(t *testing.T) {
	agent := frameAgent{status: &adminv1.AgentStatus{
		Problems: []*adminv1.Problem{{Code: admin.CodeHubDisconnected, Severity: adminv1.Problem_SEVERITY_CRITICAL}},
	}}
	frame := agentFrame(&admin.API{AgentServiceClient: agent, InboxServiceClient: agent})(t.Context())
	if want := map[string]int{"/inbox": 2}; !maps.Equal(frame.Counts, want) {
		t.Errorf("counts = %v, want %v", frame.Counts, want)
	}
	if len(frame.Banners) != 1 || !strings.Contains(frame.Banners[0].Text, "cannot reach its sync server") {
		t.Errorf("banners = %v", frame.Banners)
	}
}

func TestFrameDoesNotWaitForAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		frame := agentFrame(&admin.API{AgentServiceClient: frameAgent{}})(t.Context())
		if len(frame.Banners) != 1 || !strings.Contains(frame.Banners[0].Text, "applying a change") {
			t.Errorf("banners = %v", frame.Banners)
		}
	})
}
