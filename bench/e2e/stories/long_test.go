//go:build servers && long

package stories

import "testing"

func TestEscalateFromRTToRedmine(t *testing.T) {
	newStory(t, "escalate-rt-redmine.md").escalateToDevelopers(newRT(t), newRedmine(t))
}

func TestMirrorGiteaAndRedmine(t *testing.T) {
	newStory(t, "mirror-gitea-redmine.md").keepTrackersTheSame(newGitea(t), newRedmine(t))
}

func TestZendeskServesJiraAndServiceNow(t *testing.T) {
	newStory(t, "partners-zendesk-jira-servicenow.md").serveCustomers(newZendesk(t), newJira(t).site, newServiceNow(t))
}

func TestRTServesRedmineAndGitea(t *testing.T) {
	newStory(t, "partners-rt-redmine-gitea.md").serveCustomers(newRT(t), newRedmine(t), newGitea(t))
}

func TestBacklogOfJiraAndRedmine(t *testing.T) {
	s := newStory(t, "backlog-jira-redmine.md")
	product, team := newJira(t).site, newRedmine(t)
	s.begin("One backlog in Jira and Redmine", "Acme plans in Jira, and its operations team works in Redmine, which has no epics.")
	product.plan("Epic", "Move to the new data center", "")
	product.plan("Story", "Move the databases", "Move to the new data center")
	product.plan("Subtask", "Order the disks", "Move the databases")
	product.plan("Epic", "Retire the fax server", "")
	product.plan("Story", "Tell the last users", "Retire the fax server")
	product.replan("Tell the last users", values{"status": "Done"})
	product.replan("Retire the fax server", values{"status": "Done"})
	s.startHub("acme", product, team)
	s.run(product.Agent, "sync", "create", product.nameAndScope(), team.nameAndScope(), "--existing", "copy")
	s.showBacklog(team)

	s.day("The week")
	s.do("In Redmine, the team adds a bug under “Move the databases”, and a feature under the epic.", func() {
		team.plan("Bug", "The replica lags by an hour", "Move the databases")
		team.plan("Feature", "Move the mail server", "Move to the new data center")
	})
	s.do("The team moves “Order the disks” under the new feature.", func() { team.replan("Order the disks", values{"parent": "Move the mail server"}) })
	s.do("The team makes the bug a child of the epic.", func() {
		team.replan("The replica lags by an hour", values{"parent": "Move to the new data center"})
	})
	s.section("Both backlogs after the week")
	s.showBacklog(product, team)
	s.account.WriteString(s.showAdministration())

	s.section("A difference that nobody has chosen")
	s.account.WriteString("\nA script takes a story out of its epic in Jira's database, which leaves no trace in the history.\n")
	product.editUnnoticed("Move the databases", values{"parent": ""})
	s.run(product.Agent, "verify")
	s.compare(s.account.String())
}
