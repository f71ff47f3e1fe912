package agent

import (
	"fmt"
	"testing"
	"time"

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
			all, err := a.Brakes(t.Context())
			return err == nil && (len(all) == 0) == (waiting == 0) && (waiting == 0 || all[0].Waiting == waiting && all[0].Kind == "create_out")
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

	get := &adminv1.GetBrakeRequest{System: "desk", Kind: "create_out"}
	brake, err := a.GetBrake(t.Context(), get)
	if err != nil || brake.Brake.Waiting != 140 || len(brake.Sample) != 10 || brake.Brake.Pact != "tickets" {
		t.Fatalf("GetBrake = %v, %v", brake, err)
	}
	req := &adminv1.ResolveBrakeRequest{System: "desk", Kind: "create_out", Hash: "x"}
	wantCode(t, adminrpc.CodeInvalid)(a.ResolveBrake(t.Context(), req))
	req.Action = adminv1.ResolveBrakeRequest_ACTION_RELEASE
	wantCode(t, "brake.plan_stale")(a.ResolveBrake(t.Context(), req))
	req.Hash = brake.Hash
	if resp, err := a.ResolveBrake(t.Context(), req); err != nil || resp.Resolved != 140 {
		t.Errorf("ResolveBrake = %v, %v", resp, err)
	}
	a.waitUntilIdle(143)
	waitForBrake(0)
	wantCode(t, "brake.unknown")(a.GetBrake(t.Context(), get))
}
