package agent

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// 140 changes need more than one step to release, and more than one page to list.
func TestBrakeSurvivesRestartUntilReleased(t *testing.T) {
	t.Parallel()
	desk := newDesk()
	c := newConfig(t, &hub{}, desk)
	c.Systems[0].Binding = loadBinding(t, bindingText+"brakes: {create_out: 3, change_in: none}\n", c.Pacts[0])
	for i := range 143 {
		desk.Create("ana", titled(fmt.Sprint("printer ", i)), time.Time{})
	}
	a := start(t, c)
	waitForBrake := func(waiting uint32) {
		eventually(t, fmt.Sprint(waiting, " waiting changes"), func() bool {
			all, err := a.Inbox(t.Context())
			return err == nil && (len(all) == 0) == (waiting == 0) && (waiting == 0 || all[0].Changes == waiting && all[0].Code == "brake.create_out")
		})
		a.wantMetrics(fmt.Sprintf(`entente_agent_brake_engaged{kind="create_out",pact="tickets",system="desk"} %d`, min(waiting, 1)))
	}
	waitForBrake(140)
	a.stop()
	a = start(t, c)
	waitForBrake(140)

	first, err := a.ListHolds(t.Context(), &adminv1.ListHoldsRequest{})
	if err != nil {
		t.Fatal(err)
	}
	second, err := a.ListHolds(t.Context(), &adminv1.ListHoldsRequest{PageToken: first.NextPageToken})
	if err != nil || len(first.Holds) != 100 || len(second.Holds) != 40 || second.NextPageToken != "" {
		t.Errorf("got pages of %d and %d holds, %v", len(first.Holds), len(second.GetHolds()), err)
	}

	get := &adminv1.GetInboxItemRequest{Id: first.Holds[0].Item, PageSize: 10}
	brake, err := a.GetInboxItem(t.Context(), get)
	if err != nil || brake.Item.Kind != adminv1.InboxItem_KIND_APPROVAL || len(brake.Records) != 10 || brake.Item.Pacts[0] != "tickets" {
		t.Fatalf("GetInboxItem = %v, %v", brake, err)
	}
	if r := brake.Records[0]; !strings.HasPrefix(r.Title, "printer ") || !brake.ReadSystem { // only the system has the title of such a record
		t.Errorf("record = %v", r)
	}
	viewed, err := a.agent.Admin().GetInboxItem(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true}), get)
	if err != nil || strings.Contains(viewed.String(), "printer") {
		t.Errorf("a viewer got %v, %v", viewed, err)
	}
	req := &adminv1.ResolveInboxItemRequest{Id: get.Id, Revision: "x"}
	wantCode(t, adminrpc.CodeInvalid)(a.ResolveInboxItem(t.Context(), req))
	req.Action = admin.Approve
	wantCode(t, admin.CodeItemChanged)(a.ResolveInboxItem(t.Context(), req))
	req.Revision = brake.Revision
	if resp, err := a.ResolveInboxItem(t.Context(), req); err != nil || resp.Resolved != 140 {
		t.Errorf("approval = %v, %v", resp, err)
	}
	a.waitUntilIdle(143)
	waitForBrake(0)
	wantCode(t, admin.CodeNoItem)(a.GetInboxItem(t.Context(), get))
}
