package plan

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

func TestExpiredHistoryIsNoRestore(t *testing.T) {
	for _, expires := range []bool{false, true} {
		rc := &Context{
			View: View{
				Sys: model.System{Binding: &followerBinding{}, Capabilities: connectors.Capabilities{History: true, HistoryExpires: expires}},
				Rec: &connectors.Record{},
			},
			Shadow: &shadow.Record{HistoryID: "old"},
		}
		if got := IsOlderThanShadow(rc); got == expires {
			t.Errorf("with HistoryExpires %t, IsOlderThanShadow is %t", expires, got)
		}
	}
}
