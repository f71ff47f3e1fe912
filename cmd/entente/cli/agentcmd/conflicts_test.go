package agentcmd

import (
	"strings"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestUncertainOrderIsShown(t *testing.T) {
	for _, uncertain := range []bool{false, true} {
		var out strings.Builder
		writeConflict(&out, &client{}, &adminv1.Conflict{OrderUncertain: uncertain})
		if strings.Contains(out.String(), "order uncertain") != uncertain {
			t.Errorf("with OrderUncertain %v:\n%s", uncertain, &out)
		}
	}
}
