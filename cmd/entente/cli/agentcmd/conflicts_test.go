package agentcmd

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
)

func TestUncertainOrderIsShown(t *testing.T) {
	for _, uncertain := range []bool{false, true} {
		var b strings.Builder
		err := showConflicts(&b, []admin.Conflict{{OrderUncertain: uncertain}}, &socketsFlag{})
		if err != nil || strings.Contains(b.String(), "order uncertain") != uncertain {
			t.Errorf("uncertain %v: %v\n%s", uncertain, err, &b)
		}
	}
}

func TestListThatMayBeCutSaysSo(t *testing.T) {
	for listed, want := range map[int]string{admin.ListMax - 1: "", admin.ListMax: "there may be more, since an agent lists 1000 at most: ask\n"} {
		var b strings.Builder
		if sayCut(&b, listed, "ask"); b.String() != want {
			t.Errorf("%d: %q", listed, &b)
		}
	}
}
