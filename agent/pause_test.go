package agent

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestPauseSurvivesRestartAndLosesNothing(t *testing.T) {
	t.Parallel()
	desk, operator := newDesk(), operatorName()
	c := newConfig(t, &hub{}, desk)
	a := start(t, c)
	a.waitUntilIdle(0)
	for _, name := range []string{"desk", "tickets", ""} { // a system or binding, a pact, the whole agent
		resp, err := a.PauseSystems(t.Context(), &adminv1.PauseSystemsRequest{Name: name, Reason: "migration"})
		if err != nil || len(resp.Pauses) != 1 || resp.Pauses[0].By != operator || resp.Pauses[0].Reason != "migration" {
			t.Fatalf("pause %q = %v, %v", name, resp, err)
		}
	}
	wantCode(t, "admin.not_found")(a.PauseSystems(t.Context(), &adminv1.PauseSystemsRequest{Name: "dsk"}))
	desk.Create("ana", titled("printer"), time.Time{})
	a.stop()

	a = start(t, c)
	s := a.waitFor("the queued read", func(s *adminv1.AgentStatus) bool { return s.Ready && s.Systems[0].PendingReads == 1 })
	if s.Systems[0].Pause == nil || s.Systems[0].Linked != 0 {
		t.Errorf("status = %v", s)
	}
	if code, body := a.get("/readyz"); code != 200 || !strings.Contains(body, "ok\nwarning: system desk is paused ") || !strings.Contains(body, "by "+operator) {
		t.Errorf("/readyz = %d %s", code, body)
	}
	a.wantMetrics(`entente_agent_system_paused{pact="tickets",system="desk"} 1`, `entente_agent_detached_records{pact="tickets",system="desk"} 0`)

	if resp, err := a.ResumeSystems(t.Context(), &adminv1.ResumeSystemsRequest{Name: "desk"}); err != nil || len(resp.Pauses) != 0 {
		t.Errorf("resume = %v, %v", resp, err)
	}
	a.waitUntilIdle(1)
}

// A web console authenticates its users itself and calls the API in the agent's process.
func TestCallerFromContextIsRecorded(t *testing.T) {
	a := start(t, newConfig(t, &hub{}, newDesk()))
	ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{Name: "ana", Via: "console"})
	if resp, err := a.agent.Admin().PauseSystems(ctx, &adminv1.PauseSystemsRequest{}); err != nil || resp.Pauses[0].By != "ana" {
		t.Errorf("pause = %v, %v", resp, err)
	}
}
