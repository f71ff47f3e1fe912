package agentcmd

import (
	"strings"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestUncertainOrderIsShown(t *testing.T) {
	for _, uncertain := range []bool{false, true} {
		var out strings.Builder
		writeConflict(&out, &Session{hasOthers: true}, &adminv1.Conflict{OrderUncertain: uncertain})
		if strings.Contains(out.String(), "order uncertain") != uncertain {
			t.Errorf("with OrderUncertain %v:\n%s", uncertain, &out)
		}
	}
}

func TestRestoreIsNotSuggestedAgainstAnUnsubscribe(t *testing.T) {
	for _, overruled := range []bool{false, true} {
		var out strings.Builder
		writeConflict(&out, &Session{hasOthers: true}, &adminv1.Conflict{State: adminv1.Conflict_STATE_OPEN, Overruled: overruled})
		if strings.Contains(out.String(), "conflicts restore") == overruled || strings.Contains(out.String(), "new opt-in") != overruled {
			t.Errorf("with Overruled %v:\n%s", overruled, &out)
		}
	}
}
