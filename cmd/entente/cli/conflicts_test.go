package cli

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
)

func TestUncertainOrderIsShown(t *testing.T) {
	for _, uncertain := range []bool{false, true} {
		var b strings.Builder
		err := showConflicts(&b, []admin.Conflict{{OrderUncertain: uncertain}})
		if err != nil || strings.Contains(b.String(), "order uncertain") != uncertain {
			t.Errorf("uncertain %v: %v\n%s", uncertain, err, &b)
		}
	}
}
