package hubcmd

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestMembersShowsHealth(t *testing.T) {
	for want, resp := range map[string]*adminv1.ListMembersResponse{
		"hub h: failure tolerance 1\n":      {Health: adminv1.HubHealth_HUB_HEALTH_OK, FailureTolerance: new(int32(1))},
		"recover from it.\nnext: RECOVER\n": {Health: adminv1.HubHealth_HUB_HEALTH_NO_LEADER},
		"hub h: n1 cannot reach leader n2; retry, or run this command on n2\n": {
			Health: adminv1.HubHealth_HUB_HEALTH_LEADER_UNREACHABLE, Node: "n1", Leader: "n2",
		},
	} {
		resp.HubId = "h"
		var out strings.Builder
		w := render.NewText(&out)
		writeMembers(w, resp, "RECOVER")
		if err := w.Flush(); err != nil || !strings.HasSuffix(out.String(), want) {
			t.Errorf("output %q, error %v; want suffix %q", out.String(), err, want)
		}
	}
}
