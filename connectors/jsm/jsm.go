// Package jsm syncs the requests of Jira Service Management Cloud and Data Center.
//
// A request is a Jira issue, so package jira holds the implementation, and package
// jirasim the simulators. See docs/connectors/jsm.md for fields and limits.
//
// Rare cases and quirks:
//   - request_type can change only to a type with the same issue type, and is read-only on Data Center.
//   - Worklogs cannot be internal.
//   - An edit never changes visibility. If an agent changed the visibility of a synced comment, a later edit of it
//     is held.
//
// No recording confirms these assumptions:
//   - the body of the comment that Jira adds with a file
//
// Within connectors, it may import connectors and jira.
package jsm

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/jira"
)

// Spec describes the connector.
func Spec() connectors.Spec {
	s := jira.Spec()
	s.Name, s.Title = "jsm", "Jira Service Management"
	s.Summary = "Requests of Jira Service Management Cloud and Data Center."
	s.Setup.Logo.Color, s.Setup.AllFiles = "#1868db", "" // a request's files belong to its comments
	s.Group = connectors.GroupHelpDesks
	s.TestedAgainst = "a simulator and the official OpenAPI descriptions of Jira Cloud and its service desk API; not a real Jira"
	s.Preparation = append(s.Preparation, "Give it a Jira Service Management license, and the role Service Desk Team in the project. "+
		"A service account also needs the OAuth scopes read:servicedesk-request, write:servicedesk-request and manage:servicedesk-customer.")
	s.Scope, s.Objects, s.Open = jira.ServiceScope{}, []string{"request"}, jira.OpenService
	s.Bindings = connectors.TicketBinding(jira.TicketBinding(statusMap))
	s.OAuth.Scopes = append(s.OAuth.Scopes, "read:servicedesk-request", "write:servicedesk-request", "manage:servicedesk-customer")
	return s
}

// statusMap maps the workflow for service requests of the IT service management
// template. The first status of each row is the one that is written. Replies switch between
// the waiting statuses, so these stand for both open and in_progress, here and in a generated binding.
const statusMap = `    map:
      open: [Waiting for support, Waiting for customer, Pending]
      in_progress: [In Progress, Escalated, Waiting for support, Waiting for customer, Pending]
      waiting: [Pending, Waiting for customer]
      done: [Resolved, Closed, Canceled]
`
