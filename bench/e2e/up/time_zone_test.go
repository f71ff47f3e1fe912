//go:build servers

package up_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestDueDateWaitsForTheZoneOfASystemThatReportsNone(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t))
	ado, jira := day.Simulate(t, "azuredevops", false), day.Simulate(t, "jira", false)
	ado.Sim.Use(func(simkit.Tracker) { ado.Sim.Definition.Scope["project"] = azuredevopssim.AgileProject })
	ado.ConnectTo(t, in.Server)
	jira.ConnectTo(t, in.Server)
	in.Entente("sync", "create", "azuredevops:"+azuredevopssim.AgileProject, "jira:"+jira.Scope["project"], "--template", "mirror", "--name", "work")
	t.Log(in.Entente("sync", "edit", "work", "--add-field", "jira:duedate=azuredevops:Microsoft.VSTS.Scheduling.DueDate", "--yes"))
	dueInJira := func() (days []string) {
		jira.Sim.Use(func(tracker simkit.Tracker) {
			for _, ticket := range tracker.Tickets() {
				days = append(days, tracker.(*jirasim.Site).Shown(ticket.Key, "duedate")...)
			}
		})
		return days
	}

	ado.Sim.Use(func(tracker simkit.Tracker) {
		key, err := tracker.Create(map[string]string{"title": "Renew the license", "type": "Issue"})
		must(t, err)
		must(t, tracker.(*azuredevopssim.Organization).PickDueDate(key, time.Date(2030, 3, 2, 0, 0, 0, 0, time.FixedZone("Berlin", 3600))))
	})
	awaitTitles(t, jira, "Renew the license")
	rig.Until(t, "the question", func() bool {
		out, _ := in.Try("inbox", "-o", "json") // it fails while something needs a person
		return strings.Contains(out, mapping.CodeTimeZone)
	})
	t.Log(in.Try("inbox"))
	if days := dueInJira(); len(days) > 0 {
		t.Fatalf("Jira has the guessed date %v", days)
	}

	in.Entente("sync", "edit", "work", "--field", "due_date", "--option", "azuredevops:time_zone=Europe/Berlin", "--yes")
	rig.Until(t, "the day that the user picked", func() bool { return slices.Equal(dueInJira(), []string{"2030-03-02"}) })
	rig.Eventually(t, "an empty inbox", in.CheckNoHolds)
}
