//go:build servers

package up_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

func TestConditionFollowsAGroupThatIsRenamedWhileEntenteIsDown(t *testing.T) {
	t.Parallel()
	for name, match := range map[string]string{"selected": `it.group == "Support"`, "excluded": `it.group != "Billing"`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := start(t, rig.Binary(t), rig.Dir(t))
			zendesk, jira := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
			addTickets := func(shared, private string) {
				zendesk.Sim.Use(func(tracker simkit.Tracker) {
					key, err := tracker.Create(map[string]string{"title": private})
					must(t, err)
					must(t, tracker.(*zendesksim.Account).Move(key, zendesksim.BillingGroup))
					_, err = tracker.Create(map[string]string{"title": shared})
					must(t, err)
				})
			}
			zendesk.ConnectTo(t, in.Server)
			jira.ConnectTo(t, in.Server)
			in.Entente("sync", "create", "zendesk", "jira:"+jira.Scope["project"], "--template", "copy", "--name", "desk")
			in.Entente("sync", "edit", "desk", "--match", "zendesk:"+match, "--yes")
			addTickets("first", "invoice")
			awaitTitles(t, jira, "first")

			must(t, in.Kill())
			zendesk.Sim.Use(func(tracker simkit.Tracker) {
				tracker.(*zendesksim.Account).RenameGroup(zendesksim.SupportGroup, "Service")
				tracker.(*zendesksim.Account).RenameGroup(zendesksim.BillingGroup, "Finance")
			})
			addTickets("second", "refund")
			in = start(t, in.binary, in.Dir)
			awaitTitles(t, jira, "first, second")
			(&rig.Agents{APIs: []*admin.API{in.API()}}).AwaitIdle(t)
			awaitTitles(t, jira, "first, second")
			must(t, in.CheckInbox())
			in.Entente("doctor")
			in.Entente("sync", "edit", "desk", "--field", "priority", "--remove", "--yes")
		})
	}
}
