package jirasim

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// addTeamProject adds a Kanban project as Jira creates it for a team.
func (s *Site) addTeamProject() {
	p := &project{
		id: "10003", key: TeamProject, name: "Kanban", typeKey: "software", teamManaged: true,
		statuses: []*item{statusToDo, statusInProgress, statusDone}, transitions: s.home.transitions[:3],
	}
	if s.projects = append(s.projects, p); s.server.Definition.Scope["project"] == TeamProject {
		s.home = p
	}
}

// hasField reports whether the create and edit screens of an issue type have a field.
//
// The work types of a new team-managed project have no priority, which recorded edit metadata and
// activepieces/activepieces#3476 show. A company-managed software project has a default screen and a
// screen for bugs, and only that one has the environment and the affected versions.
func (s *Site) hasField(f *field, p *project, issueType *item) bool {
	switch {
	case !f.onScreen:
		return false
	case f == epicLinkField:
		return issueType.hierarchyLevel() == 0
	case f == epicNameField:
		return issueType.hierarchyLevel() == 1
	case p.teamManaged:
		return slices.Contains([]string{"summary", "issuetype", "project", "description", "assignee", "reporter", "duedate", "labels", "parent"}, f.id)
	case f.id == "environment" || f.id == "versions":
		return s.server.NoRules || issueType.name == "Bug"
	}
	return true
}

func (s *Site) accountType(u *user) string {
	switch u {
	case automationUser:
		return "app"
	case s.customer:
		return "customer"
	}
	return "atlassian"
}

// asRule returns a session of the actor of automation rules. On Cloud that is an app
// (https://support.atlassian.com/cloud-automation/docs/what-is-a-rule-actor/). On Data Center it is the
// person who created the project
// (https://support.atlassian.com/jira-service-management-cloud/docs/advanced-automation-rule-options/).
// Jira runs a rule shortly after its trigger, and the simulator before it responds.
func (s *Site) asRule() *session {
	if s.cloud {
		return s.newSession(automationUser, "")
	}
	return s.newSession(s.users[5], "")
}

// transitionOnComment runs the preset rules "Transition on comment" and "Reopen on customer comment" of a
// service project (https://confluence.atlassian.com/display/SERVICEMANAGEMENTSERVER050/Automating+your+service+project).
// It assumes that the reporter and the participants count as customers even if they are agents, as the
// sync account is on the requests that it creates.
func (s *session) transitionOnComment(n *note) {
	is := n.issue
	if s.server.NoRules || is.project.deskID == "" || n.internal() || n.visibility != nil {
		return
	}
	byCustomer := n.author == s.customer || is.values["reporter"] == n.author || slices.Contains(elements(is.values[participantsField.id]), any(n.author))
	var to string
	switch status := is.values["status"]; {
	case byCustomer && (status == statusWaitingForCustomer || status == statusResolved):
		to = statusWaitingForSupport.name
	case !byCustomer && status == statusWaitingForSupport:
		to = statusWaitingForCustomer.name
	}
	_ = s.asRule().moveTo(is, to) // a rule does nothing in a workflow without that transition
}

// completeParent is the rule that moves an issue to Done when all its subtasks are done. A software
// project starts without rules; this one is a template of Atlassian's library
// (https://www.atlassian.com/software/jira/automation-template-library).
func (s *session) completeParent(child *issue) {
	parent, ok := child.values["parent"].(*issue)
	if !ok || s.server.NoRules || !s.cloud || child.level() >= 0 ||
		slices.ContainsFunc(parent.subtasks(), func(is *issue) bool { return is.values["status"] != statusDone }) {
		return
	}
	_ = s.asRule().moveTo(parent, statusDone.name) // as above
}

// Automate is like Edit for a rule that the company has written: the change has the actor of rules.
func (s *Site) Automate(key connectors.Key, values map[string]string) error {
	return s.asRule().editTicket(key, values)
}

// CommentAsCustomer implements simkit.Portal. It fails unless the default project is a service project.
func (s *Site) CommentAsCustomer(key connectors.Key, text string) error {
	if s.home.deskID == "" {
		return errors.New("only a service project has customers")
	}
	return s.newSession(s.customer, "").addComment(key, text, s.audience(false))
}

// SetUpWebhook implements simkit.WebhookAdmin with a signed webhook for the default project.
func (s *Site) SetUpWebhook(url, secret string) {
	s.webhooks = append(s.webhooks, &webhook{
		id: s.nextID("webhook"), name: "Entente", url: url, secret: secret, enabled: true,
		events: []string{"jira:issue_created", "jira:issue_updated", "jira:issue_deleted", "comment_created", "comment_updated", "comment_deleted"},
		jql:    "project = " + s.home.key, where: func(is *issue) bool { return is.project == s.home },
	})
}
