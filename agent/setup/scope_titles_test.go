package setup

import (
	"maps"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/slacksim"
	"github.com/entente-sync/entente/connectors/slack"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestAChannelKeepsItsName(t *testing.T) {
	f := newFixture(t)
	f.config.Runtime.Specs["slack"] = slack.Spec()
	_, req := f.simulate(jirasim.Cloud())
	must(f.save(req))
	_, req = f.simulate(slacksim.Definition())
	must(f.save(req))
	chat := &adminv1.SetupSide{Connection: "slack", Scope: map[string]string{"channel": "C0000TICKETS"}, Template: "copy-to"}
	f.createNew(&adminv1.SyncChange{Builtin: "ticket"}, jiraSide(jirasim.Project, "copy-from"), chat)
	got := must(f.describeConnection(must(f.read()), "slack")).ScopeTitles
	if want := map[string]string{"C0000TICKETS": "#tickets"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
