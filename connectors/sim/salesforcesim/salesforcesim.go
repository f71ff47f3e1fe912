// Package salesforcesim simulates a Salesforce org: the REST API, Bulk API 2.0
// queries and Change Data Capture over the Pub/Sub API. It is not Salesforce. It
// follows the developer guides and recordings of real orgs; there is no official
// description to check it against.
//
// Within connectors, it may import connectors, kit/..., salesforce/pubsub and simkit.
//
// # Data
//
// The org has the objects Case, Lead, Contact, Account, Campaign and Shipment__c (see
// catalog.go), and CampaignMember. To all but the last, an administrator has added the
// fields Entente_Id__c (a unique external id), Partner_Ticket__c and Confidential__c,
// turned on history tracking for some fields, and set up an assignment rule that gives new
// cases to a queue. A validation rule rejects a shipment with a negative quantity.
//
// The users are sync and the company's simkit.People. Each has the access token "NAME-token" and a
// connected app with the client id NAME and the secret "NAME-secret".
//
// The Tracker works on cases, and the Editor on the objects of the contact pact.
// [Org.Insert] and [Org.Update] reach any object, and [Org.ConvertLead] converts a lead.
// [NewPubSub] serves the change events of the objects given to [Org.EnableChangeEvents].
//
// # SOQL
//
// A query may use fields, parent fields, child subqueries, COUNT(), AND, OR, NOT,
// the comparison operators, LIKE, IN with a list or a semi-join, ORDER BY without a direction, and LIMIT.
// Anything else, such as a date function, is rejected with MALFORMED_QUERY.
//
// # Not simulated
//
// Sharing rules, record types, triggers and flows, new versions of
// a file, replies to feed posts, the cleaning of rich text, Bulk API ingest jobs,
// and composite subrequests other than queries. The wording of an error is
// Salesforce's only where a recording shows it.
package salesforcesim

import (
	"crypto/rsa"
	"fmt"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Definition returns the simulator. Its default quota is that of a Developer
// Edition org, 15,000 calls in 24 hours. A positive Config.Quota allows 24 times that
// many calls in 24 hours.
func Definition() simkit.Definition {
	return simkit.Definition{
		Name: "salesforce", Connector: "salesforce", Company: company,
		Scope: map[string]string{
			"sobject": "Case", "external_id_field": "Entente_Id__c", "link_field": "Partner_Ticket__c",
			"history_fields": "Subject,Status,Priority,Owner",
		},
		SyncAuth: simkit.TokenAuth("sync-token"), UserAuth: simkit.TokenAuth(simkit.PeopleOf(company).User().Login + "-token"),
		Terms: simkit.Terms{
			"status":   {"open": "New", "in_progress": "Working", "done": "Closed"},
			"priority": {"low": "Low", "normal": "Medium", "high": "High", "urgent": "High"},
		},
		New: func(server *simkit.Server) simkit.Tracker { return newOrg(server) },
	}
}

// Org is the state of one simulator, and its simkit.Tracker. Access it only within
// Server.Use.
type Org struct {
	// RefuseInternalLinks makes the visibility InternalUsers invalid, as it is in an org without Experience Cloud.
	RefuseInternalLinks bool

	// PageSize, if positive, lowers the size of every page of a query or subquery.
	// Salesforce may return fewer rows than requested at any time.
	PageSize int
	// Certificate is the public key for the JWT bearer flow of all connected apps.
	Certificate *rsa.PublicKey
	// FailBulkJobs makes new bulk jobs end in the state Failed.
	FailBulkJobs bool
	// BlockDuplicates changes the action of the duplicate rules from Allow to Block.
	BlockDuplicates bool
	// OnQuery, if not nil, is called with the text of each SOQL query.
	OnQuery func(soql string)

	server   *simkit.Server
	tables   map[string]*table // by name in lower case
	byID     map[string]*row
	children map[string][]*row // by the id of the parent
	serial   int

	users    map[string]*row // by alias
	queue    string
	sessions map[string]*row // by access token
	calls    []time.Time     // of the last 24 hours
	locators map[string]*resultSet
	jobs     map[string]*bulkJob

	subscribers int
	events      []changeEvent
	published   chan struct{} // closed and replaced with each event
}

const (
	company = "adatum"
)

func newOrg(server *simkit.Server) *Org {
	o := &Org{
		server: server, tables: newTables(), byID: map[string]*row{}, children: map[string][]*row{},
		users: map[string]*row{}, sessions: map[string]*row{}, locators: map[string]*resultSet{}, jobs: map[string]*bulkJob{},
		published: make(chan struct{}),
	}
	for _, p := range append([]simkit.Person{{Login: "sync", Name: "Entente Sync", Email: "sync@example.com"}}, server.People().Staff...) {
		user := o.store(o.table("User"), object{
			"Name": p.Name, "Email": p.Email, "IsActive": !p.Inactive, "UserType": "Standard",
		}, nil)
		if !p.Inactive {
			o.users[p.Login], o.sessions[p.Login+"-token"] = user, user
		}
	}
	o.sessions[server.Definition.UserAuth.Secret.Reveal()] = o.asPerson().user
	o.queue = o.store(o.table("Group"), object{"Name": "Support Queue", "Type": "Queue"}, nil).id()
	for _, name := range businessObjects {
		entity := o.store(o.table("EntityDefinition"), object{"QualifiedApiName": name}, nil)
		for _, c := range o.table(name).columns {
			o.store(o.table("FieldDefinition"), object{
				"EntityDefinitionId": entity.id(), "QualifiedApiName": c.name, "IsFieldHistoryTracked": c.tracked,
			}, nil)
		}
	}
	status := o.table("Case").column("Status")
	for _, v := range status.values {
		o.store(o.table("CaseStatus"), object{"ApiName": v, "MasterLabel": v, "IsClosed": v == "Closed", "IsDefault": v == status.initial}, nil)
	}
	o.registerRoutes()
	server.SetEditor(o.editor())
	return o
}

// now returns the time in whole seconds, which is all that Salesforce stores.
func (o *Org) now() time.Time { return o.server.Now().UTC().Truncate(time.Second) }

// newID returns an id of 18 characters. The last three encode the case of the others.
func (o *Org) newID(prefix string) string {
	const suffixes = "ABCDEFGHIJKLMNOPQRSTUVWXYZ012345"
	o.serial++
	id := fmt.Sprintf("%sDn%010d", prefix, o.serial)
	for start := 0; start < 15; start += 5 {
		bits := 0
		for i, c := range id[start : start+5] {
			if c >= 'A' && c <= 'Z' {
				bits |= 1 << i
			}
		}
		id += suffixes[bits : bits+1]
	}
	return id
}

type object = map[string]any

// row is one record. Its values are strings, booleans, float64 numbers and times.
type row struct {
	table  *table
	values object
	locked bool
	// purged rows were removed from the recycle bin, and are only in the delete log.
	purged  bool
	content []byte // of a ContentVersion
}

func (r *row) id() string { return r.text("Id") }

func (r *row) text(name string) string {
	s, _ := r.values[name].(string)
	return s
}

func (r *row) deleted() bool { return r.values["IsDeleted"] == true }

// apiError is an error of the REST API.
type apiError struct {
	status        int
	code, message string
	fields        []string
}

func (e *apiError) Error() string { return e.code + ": " + e.message }

func badRequest(code, format string, args ...any) *apiError {
	return &apiError{status: 400, code: code, message: fmt.Sprintf(format, args...)}
}

func (e *apiError) on(field string) *apiError {
	e.fields = []string{field}
	return e
}

func notFound() *apiError {
	return &apiError{status: 404, code: "NOT_FOUND", message: "The requested resource does not exist"}
}

// AddSiteUser adds the user of a customer who signs in to a site, and returns its id.
func (o *Org) AddSiteUser(p simkit.Person) string {
	return o.store(o.table("User"), object{"Name": p.Name, "Email": p.Email, "IsActive": true, "UserType": "CspLitePortal"}, nil).id()
}
