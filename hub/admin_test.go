//go:build servers

package hub_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// A follower's admin socket pages lists, forwards changes to the leader, returns the
// leader's errors, and streams a valid backup.
func TestAdminSocketOfFollower(t *testing.T) {
	t.Parallel()
	sockets, err := os.MkdirTemp("", "hub") // t.TempDir can exceed the length limit of a socket path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(sockets) })
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) { cfg.AdminSocket = filepath.Join(sockets, filepath.Base(cfg.Dir)) })
	awaitThreeVoters(t, c)
	ctx, client := t.Context(), admin.NewClient(filepath.Join(sockets, "n2"))

	first, err := client.ListMembers(ctx, &adminv1.ListMembersRequest{PageSize: 2})
	if err != nil || len(first.Members) != 2 || first.Node != "n1" || first.Health != adminv1.HubHealth_HUB_HEALTH_OK {
		t.Fatalf("first page: %v, %v; want two members in the leader's view", first, err)
	}
	second, err := client.ListMembers(ctx, &adminv1.ListMembersRequest{PageToken: first.NextPageToken})
	if err != nil || len(second.Members) != 1 || second.Members[0].Name != "n3" || second.NextPageToken != "" {
		t.Errorf("second page: %v, %v; want only n3", second, err)
	}
	if _, err := client.RemoveMember(ctx, &adminv1.RemoveMemberRequest{Node: "n3"}); adminrpc.CodeOf(err) != replica.RefusedTolerance {
		t.Errorf("removing one of three nodes: %v, want %s", err, replica.RefusedTolerance)
	}
	if _, err := wire.ReportPresence(ctx, c.Dial(c.Leader(), acme), map[crdt.Pact]bool{"tickets": true}); err != nil {
		t.Fatal(err)
	}
	node, err := client.GetNodeStatus(ctx, &adminv1.GetNodeStatusRequest{Node: "n1"})
	if s := node.GetStatus(); err != nil || s.Node != "n1" || s.StoredBytes == 0 || s.RootExpireTime == nil || len(s.Contacts) != 1 || s.Contacts[0].Site != "acme" {
		t.Errorf("status of the leader: %v, %v; want its size, the root's expiry and a contact of acme", node, err)
	}
	if _, err := client.GetNodeStatus(ctx, &adminv1.GetNodeStatusRequest{Node: "n9"}); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
		t.Errorf("status of an unknown node: %v, want %s", err, adminrpc.CodeInvalid)
	}
	stream, err := client.OpenBackup(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	if report, err := backup.Check(stream, nil); err != nil || report.Node != "n2" {
		t.Errorf("backup: %+v, %v", report, err)
	}
}
