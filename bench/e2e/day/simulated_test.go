//go:build integration

package day

import "testing"

func TestOrdinaryDay(t *testing.T) {
	t.Parallel()
	actions := 1000
	if testing.Short() {
		actions = 150
	}
	for _, pair := range []struct {
		name, acme, globex string
		personal           bool
	}{
		{"jira-servicenow", "jira", "servicenow", false},
		{"zendesk-jira", "zendesk", "jira", false},
		{"jsm-azuredevops", "jsm", "azuredevops", false},
		{"salesforce-github", "salesforce", "github", false},
		{"personal-tokens", "jira", "servicenow", true},
	} {
		t.Run(pair.name, func(t *testing.T) {
			t.Parallel()
			runDay(t, Simulate(t, pair.acme, pair.personal), Simulate(t, pair.globex, pair.personal), actions, 50)
		})
	}
	t.Run("escalate", func(t *testing.T) {
		t.Parallel()
		desk, team := Simulate(t, "zendesk", false), Simulate(t, "jira", false)
		desk.Template, desk.Keeps = "escalate-from", []string{fieldTitle, fieldDescription, fieldStatus, fieldPriority, fieldAssignee, fieldLabels}
		desk.ResolvedNote = "globex has resolved this"
		team.Template, team.Keeps, team.SharesNone = "escalate-to", []string{fieldStatus, fieldAssignee, fieldLabels}, true
		runDay(t, desk, team, actions, 50)
	})
}
