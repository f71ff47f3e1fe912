//go:build servers && long

package up_test

import (
	"errors"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/display"
)

// awaitVerified waits until "entente verify" succeeds, and prints exactly want.
func (l linked) awaitVerified(want string, flags ...string) {
	l.t.Helper()
	rig.Eventually(l.t, want, func() error {
		advice := ""
		for _, flag := range flags {
			advice += `.*` + flag + `.*\n`
		}
		if out, err := l.Try("verify"); err != nil || !regexp.MustCompile(`^`+regexp.QuoteMeta(want)+`\n`+advice+`$`).MatchString(out) {
			return errors.Join(err, errors.New(out))
		}
		return nil
	})
}

// Jira gives the issue a priority, which the ticket lacks.
func TestEscalatedTicketIsInSync(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "escalate", desk, team)
	key, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle, "labels": "escalate"})
	must(t, err)
	l.await(team, "")
	l.awaitVerified("1 ticket in sync.")
	must(t, desk.System.Edit(t.Context(), key, map[string]string{"labels": ""}))
	l.awaitVerified((&display.Pairs{InSync: map[string]int{"ticket": 0}, Ended: 1}).String())
}

func TestAssignedIncidentIsInSyncWithAnIssueToDo(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "servicenow", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	key, err := team.System.Create(t.Context(), map[string]string{"title": linkedTitle, "assignee": team.Contractor})
	must(t, err)
	l.await(desk, "status:In Progress")
	l.awaitVerified("1 ticket in sync.")
	l.move(team, "Done", desk, "status:Resolved")
	must(t, team.System.Edit(t.Context(), key, map[string]string{"status": "To Do"}))
	l.await(desk, "status:In Progress")
	l.awaitVerified("1 ticket in sync.")
	l.await(team, "status:To Do")
	l.Entente("status", "--exit-code")
}

func TestRepairRestoresAnEditedCopy(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "servicenow", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "copy", desk, team)
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	must(t, team.System.Edit(t.Context(), l.await(team, ""), map[string]string{"title": "Edited", "assignee": team.Contractor}))
	l.awaitVerified((&display.Pairs{InSync: map[string]int{"ticket": 1}, Edited: 1}).String(), "--repair")
	l.Entente("verify", "--repair", "--yes")
	l.await(team, "")
	l.awaitVerified("1 ticket in sync.")
}
