//go:build servers

package up_test

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The setup pairs Jira's In Progress with the state of that name, which a Scrum task has and a backlog item lacks.
func TestStatusReachesWorkItemsOfEachType(t *testing.T) {
	t.Parallel()
	for project, states := range map[string]map[string][3]string{
		azuredevopssim.AgileProject: {"User Story": {"Active", "New", "Closed"}, "Task": {"Active", "New", "Closed"}},
		azuredevopssim.ScrumProject: {"Product Backlog Item": {"Committed", "New", "Done"}, "Task": {"In Progress", "To Do", "Done"}},
	} {
		t.Run(project, func(t *testing.T) {
			t.Parallel()
			in := start(t, rig.Binary(t), rig.Dir(t))
			ado, jira := day.Simulate(t, "azuredevops", false), day.Simulate(t, "jira", false)
			ado.Sim.Use(func(tracker simkit.Tracker) {
				ado.Sim.Definition.Scope["project"] = project
				for name := range states {
					_, err := tracker.Create(map[string]string{"title": name, "type": name})
					must(t, err)
				}
			})
			ado.ConnectTo(t, in.Server)
			jira.ConnectTo(t, in.Server)
			out := in.Entente("sync", "create", "azuredevops:"+project, "jira:"+jira.Scope["project"], "--template", "mirror", "--existing", "copy")
			wantText(t, out, "2 work items of "+project)
			// await waits until c has a ticket for each type with the wanted status, and verify passes.
			await := func(c *day.Company, want func(title string) string) (keys []connectors.Key) {
				t.Helper()
				rig.Eventually(t, "the statuses in "+c.Name, func() error {
					var tickets []simkit.Ticket
					c.Sim.Use(func(tracker simkit.Tracker) { tickets = tracker.Tickets() })
					keys = nil
					for _, ticket := range tickets {
						if ticket.Fields["status"] == want(ticket.Fields["title"]) {
							keys = append(keys, ticket.Key)
						}
					}
					if len(keys) != len(states) {
						return fmt.Errorf("the tickets are %v", tickets)
					}
					if out, err := in.Try("verify"); err != nil {
						return fmt.Errorf("%w: %s", err, out)
					}
					return nil
				})
				return keys
			}
			issues := await(jira, func(string) string { return "To Do" })
			for i, status := range []string{"In Progress", "To Do", "Done"} {
				jira.Sim.Use(func(tracker simkit.Tracker) {
					for _, key := range issues {
						must(t, tracker.Edit(key, map[string]string{"status": status}))
					}
				})
				await(ado, func(title string) string { return states[title][i] })
				await(jira, func(string) string { return status })
			}
		})
	}
}
