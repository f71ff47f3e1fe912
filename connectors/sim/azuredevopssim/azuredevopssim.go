// Package azuredevopssim simulates the work item API of Azure DevOps Services and Server.
// It is not Azure DevOps. It follows Microsoft's documentation and recordings, and the
// connector's tests check it against the official description. The organization is at
// the root of the server, as with the addresses ORGANIZATION.visualstudio.com.
//
// Within connectors, it may import connectors, markup and simkit.
//
// # Data
//
// Project Fabrikam has the Basic process and the areas Web and Security. Project Tailspin has
// the Scrum process. Project Contoso has the Agile process with custom fields, and a rule that
// requires Custom.Resolution to close a work item that is Custom.Blocking. types.go has the types
// and states of the processes, and rules.go their rules.
//
// The accounts are sync and the company's simkit.People, with the token "NAME-token".
// On Services, sync is also a service principal with that token as its client secret. It is a
// contributor, and so may not manage service hooks, bypass rules or suppress notifications.
//
// # WIQL
//
// A flat query may use AND, OR, parentheses, ORDER BY [System.Id], @Me, @Project, and the operators
// =, <>, <, <=, >, >=, [NOT] IN, [NOT] UNDER and [NOT] CONTAINS.
//
// # Limits
//
// Microsoft does not publish the cost of a call. The simulator assumes 0.1 throughput
// units, so the limit of 200 units is 2,000 calls in five minutes. Above it, responses
// carry Retry-After, and at twice the limit calls fail with status 429.
//
// # Not simulated
//
// Permissions on areas, boards, the CMMI process, moves to other projects, chunked uploads, and
// the retries of service hooks. The wording of errors follows public reports.
package azuredevopssim

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Names of the projects.
const (
	Project      = "Fabrikam"
	AgileProject = "Contoso"
	ScrumProject = "Tailspin"
)

// Services returns the simulator of Azure DevOps Services.
func Services() simkit.Definition { return definition("azuredevops", "7.1", "fabrikam") }

// Server returns the simulator of Azure DevOps Server 2020. It has API version 6.0,
// Windows accounts such as CORP\alice, and no Markdown, OAuth or default rate limit.
func Server() simkit.Definition { return definition("azuredevops-server", "6.0", "litware") }

// InProject returns Services with another project as its scope, and as the project of its Tracker. The terms for
// statuses are the states of that project's backlog items.
func InProject(name string) simkit.Definition {
	d := Services()
	d.Scope["project"] = name
	switch name {
	case AgileProject:
		d.Terms["status"] = map[string]string{"open": "New", "in_progress": "Active", "done": "Closed"}
	case ScrumProject:
		d.Terms["status"] = map[string]string{"open": "New", "in_progress": "Committed", "done": "Done"}
	}
	return d
}

func definition(name, version, company string) simkit.Definition {
	person := &user{name: simkit.PeopleOf(company).User().Login}
	return simkit.Definition{
		Name: name, Connector: "azuredevops", Company: company,
		Options: map[string]string{"api_version": version}, Scope: map[string]string{"project": Project},
		SyncAuth: simkit.TokenAuth(syncUser.token()), UserAuth: simkit.TokenAuth(person.token()),
		Terms: simkit.Terms{
			"status":   {"open": "To Do", "in_progress": "Doing", "done": "Done"},
			"priority": {"low": "3", "normal": "2", "high": "1", "urgent": "1"},
		},
		New: func(server *simkit.Server) simkit.Tracker {
			o := &Organization{server: server, version: version, files: map[string]*file{}, calls: map[*user][]time.Time{}, iterations: map[*project][]string{}}
			o.addUsers()
			o.registerRoutes()
			return o
		},
	}
}

// Organization is the state of one simulator, and its simkit.Tracker. Access it only
// within Server.Use.
type Organization struct {
	// ReadOnly takes the permissions to edit and delete work items from the sync account.
	ReadOnly bool
	// Public makes the projects public. Only the calls that describe work item types serve anonymous users.
	Public bool
	// XMLProcess refuses changes of type, like a collection of Server with the on-premises XML process model.
	XMLProcess bool
	// Notifications counts the revisions that were saved without suppressNotifications.
	Notifications int
	// LastQuery is the syntax tree of the last WIQL condition.
	LastQuery *Condition

	server  *simkit.Server
	version string
	users   []*user // the sync account, then the staff
	base    string  // URL under which the last request arrived

	items         []*item     // items[i] has the ID i+1
	log           []*revision // of all items, oldest first
	linkLog       []linkEvent
	files         map[string]*file
	subscriptions []object
	sequence      int // of comments, files and subscriptions
	calls         map[*user][]time.Time
	iterations    map[*project][]string // that were created
}

// object is a JSON object.
type object = map[string]any

func (o *Organization) isServices() bool { return o.version == "7.1" }

func (o *Organization) nextID() int {
	o.sequence++
	return o.sequence
}

func (o *Organization) nextGUID() string {
	return fmt.Sprintf("%08x-7c1e-4b5a-9d30-5f2c8e6a41b7", uint32(o.nextID())*2654435761)
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.999Z") }
