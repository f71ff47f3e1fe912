package hubpage

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

type fake struct {
	hub      *adminv1.ListMembersResponse
	nodes    map[string]*adminv1.NodeStatus
	problems []*adminv1.Problem
}

func at(d time.Duration) *timestamppb.Timestamp { return timestamppb.New(webtest.Now().Add(d)) }

// serve returns a healthy hub whose leader was n2 and is n1.
func serve(t *testing.T) (*fake, *webtest.Client) {
	backups := func(age time.Duration) *adminv1.BackupStatus {
		return &adminv1.BackupStatus{Interval: durationpb.New(6 * time.Hour), KeepCount: 7, LastSuccess: at(-age), Failures: 1}
	}
	f := &fake{
		hub: &adminv1.ListMembersResponse{Node: "n1", Leader: "n1", Health: adminv1.HubHealth_HUB_HEALTH_OK, FailureTolerance: new(int32(1)), Members: []*adminv1.Member{
			{Name: "n1", Role: adminv1.MemberRole_MEMBER_ROLE_LEADER, Alive: new(true), SoftwareVersion: webtest.Hostile},
			{Name: "n2", Role: adminv1.MemberRole_MEMBER_ROLE_VOTER, Alive: new(true), Lag: new(uint64(12))},
		}},
		nodes: map[string]*adminv1.NodeStatus{
			"n1": {
				Node: "n1", StoredBytes: 5e6, FreeBytes: 2e9, Backups: backups(3 * time.Hour), RootExpireTime: at(2400 * time.Hour),
				Contacts: []*adminv1.AgentContact{{Site: "acme", Agent: "main", Time: at(0), Online: true}},
			},
			"n2": {
				Node: "n2", Backups: backups(100 * time.Hour), Feeds: []*adminv1.FeedLag{{Site: "acme", Behind: durationpb.New(9 * time.Second)}},
				Contacts: []*adminv1.AgentContact{{Site: "acme", Agent: "main", Time: at(-time.Hour)}, {Site: "globex", Agent: "main", Time: at(-time.Hour)}},
			},
		},
	}
	c := webtest.New(t)
	c.ForOperators = true
	Register(c.Site, f)
	return f, c.Viewer()
}

func (f *fake) GetHubStatus(context.Context, *adminv1.GetHubStatusRequest) (*adminv1.GetHubStatusResponse, error) {
	return &adminv1.GetHubStatusResponse{Hub: f.hub, Nodes: slices.Collect(maps.Values(f.nodes)), Problems: f.problems}, nil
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
		"acme main Online just now 9 seconds", "globex main Offline 1 hour ago Not subscribed", "All agents Revoked", "Not joined yet", "/?pacts=more",
		"acme, globex", "1.2 MB", "Last success3 hours ago", "2 since the nodes started", "Every 6 hours", "The newest 7", "data-live")
}

func TestProblems(t *testing.T) {
	f, c := serve(t)
	wait := &adminv1.Problem{Code: "a.wait", Severity: problem.Info, Message: webtest.Hostile}
	f.problems = []*adminv1.Problem{wait}
	c.Get("/").Want("The hub is healthy", `class="notice info"`, "a.wait")
	f.problems = []*adminv1.Problem{
		{Code: "a.full", Severity: problem.Critical, Message: "the disk is full", Remedy: "Enlarge it.", Since: at(-3 * time.Hour), Blocking: true},
		{Code: "a.late", Severity: problem.Warning, Message: "it is late", Command: []string{"hub", "members"}},
		wait,
	}
	f.nodes["n2"].Problems = f.problems
	c.Get("/").Want("2 things need", `class="verdict bad"`, "The disk is full. Enlarge it.", "a.full, began 3 hours ago", "entente hub members", "Not ready")
	f.nodes["n1"].Backups, f.nodes["n2"].Backups = nil, nil
	c.Get("/").Want("No backups are scheduled")
}

func TestDataStaysWithoutLeader(t *testing.T) {
	f, c := serve(t)
	f.hub.Leader, f.hub.Health, f.hub.FailureTolerance, f.hub.Members[1].Alive = "", adminv1.HubHealth_HUB_HEALTH_NO_LEADER, nil, nil
	delete(f.nodes, "n2")
	f.problems = []*adminv1.Problem{{Severity: problem.Critical, Message: "no leader"}, {Severity: problem.Warning, Message: "node n2 does not respond"}}
	c.Get("/").Want("The hub has no leader", "Node n2 does not respond", "acme, globex", "acme main Unknown", "Nodes that may failUnknown").WantNot("Online")
}
