// Package verify tests "entente verify" with differences that are planted behind the agents' backs: in real
// PostgreSQL outside its publication, in the database of a real Redmine, and in the state of the simulators of Jira,
// ServiceNow and Zendesk. A hub and two agents run as processes, with generated bindings.
//
// The check must report each difference with its reason, and nothing else. "--repair" must then end the difference, or
// name what a person must do. The oracle reads only the systems.
//
// Run it with "make e2e SUITE=verify".
package verify
