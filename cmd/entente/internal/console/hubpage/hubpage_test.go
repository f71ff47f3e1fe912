package hubpage

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/internal/console/web/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type fake struct {
	hub   *adminv1.ListMembersResponse
	nodes map[string]*adminv1.NodeStatus
}

func at(d time.Duration) *timestamppb.Timestamp { return timestamppb.New(webtest.Now().Add(d)) }

// serve returns a healthy hub whose leader was n2 and is n1.
func serve(t *testing.T) (*fake, *webtest.Client) {
	backups := func(age time.Duration, failure string) *adminv1.BackupStatus {
		return &adminv1.BackupStatus{Interval: durationpb.New(6 * time.Hour), KeepCount: 7, LastSuccess: at(-age), Failures: 1, Error: failure}
	}
	f := &fake{
		hub: &adminv1.ListMembersResponse{Node: "n1", Leader: "n1", Health: adminv1.HubHealth_HUB_HEALTH_OK, FailureTolerance: new(int32(1)), Members: []*adminv1.Member{
			{Name: "n1", Role: adminv1.MemberRole_MEMBER_ROLE_LEADER, Alive: new(true), SoftwareVersion: webtest.Hostile},
			{Name: "n2", Role: adminv1.MemberRole_MEMBER_ROLE_VOTER, Alive: new(true), Lag: new(uint64(12))},
		}},
		nodes: map[string]*adminv1.NodeStatus{
			"n1": {
				StoredBytes: 5e6, FreeBytes: 2e9, Backups: backups(3*time.Hour, ""), RootExpireTime: at(2400 * time.Hour),
				Contacts: []*adminv1.AgentContact{{Site: "acme", Agent: "main", Time: at(0)}},
			},
			"n2": {
				Backups: backups(100*time.Hour, "outdated"), Feeds: []*adminv1.FeedLag{{Site: "acme", Behind: durationpb.New(9 * time.Second)}},
				Contacts: []*adminv1.AgentContact{{Site: "acme", Agent: "main", Time: at(-time.Hour)}, {Site: "globex", Agent: "main", Time: at(-time.Hour)}},
			},
		},
	}
	c := webtest.New(t)
	Register(c.Site, f)
	return f, c.Viewer()
}

func (f *fake) Members(context.Context) (*adminv1.ListMembersResponse, error) { return f.hub, nil }

func (f *fake) GetNodeStatus(_ context.Context, req *adminv1.GetNodeStatusRequest) (*adminv1.GetNodeStatusResponse, error) {
	if f.nodes[req.Node] == nil {
		return nil, errors.New("no response")
	}
	return &adminv1.GetNodeStatusResponse{Status: f.nodes[req.Node]}, nil
}

func (*fake) Enrollments(context.Context) (*adminv1.ListEnrollmentsResponse, error) {
	return &adminv1.ListEnrollmentsResponse{Enrollments: []*adminv1.Enrollment{
		{Site: "acme", Agent: "main", EnrollTime: at(0)}, {Site: "hooli", RevokeTime: at(0)}, {Site: "initech", Agent: "main"},
	}}, nil
}

func (*fake) ListHubPacts(context.Context, *adminv1.ListHubPactsRequest) (*adminv1.ListHubPactsResponse, error) {
	return &adminv1.ListHubPactsResponse{NextPageToken: "more", Pacts: []*adminv1.HubPact{
		{Pact: "tickets", Members: []string{"acme", "globex"}, State: adminv1.HubPactState_HUB_PACT_STATE_ACTIVE, StoredBytes: 1.2e6},
	}}, nil
}

func TestPageCombinesAllNodes(t *testing.T) {
	_, c := serve(t)
	c.Get("/").Want("The hub is healthy", "Nodes that may fail1", "12 entries behind", "5.0 MB used, 2.0 GB free", "in 100 days",
		"acme main Online just now 9 seconds", "globex main Offline 60 minutes ago Not subscribed", "All agents Revoked", "Not joined yet", "/?pacts=more",
		"acme, globex", "1.2 MB", "Last success3 hours ago", "2 since the nodes started", "Every 6 hours", "The newest 7", "data-live").WantNot("outdated")
}

func TestProblems(t *testing.T) {
	f, c := serve(t)
	f.nodes["n1"].Backups.Error, f.nodes["n2"].DiskLevel, f.hub.Members[0].CertificateExpireTime = webtest.Hostile, adminv1.NodeStatus_DISK_LEVEL_FULL, at(72*time.Hour)
	c.Get("/").Want("3 things need", `class="verdict bad"`, "disk of node n2 is full", "expires in 3 days", "The last backup failed")
	f.nodes["n1"].Backups = nil
	c.Get("/").Want("The newest backup is 4 days old")
	f.nodes["n2"].Backups = nil
	c.Get("/").Want("No backups are scheduled")
}

func TestDataStaysWithoutLeader(t *testing.T) {
	f, c := serve(t)
	f.hub.Leader, f.hub.Health, f.hub.FailureTolerance, f.hub.Members[1].Alive = "", adminv1.HubHealth_HUB_HEALTH_NO_LEADER, nil, nil
	delete(f.nodes, "n2")
	c.Get("/").Want("The hub has no leader", "Node n2 does not respond", "acme, globex", "acme main Unknown", "Nodes that may failUnknown").WantNot("Online")
}
