//go:build servers

package promises

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// traits describe a product as its users know it, independently of its connector's capabilities.
type traits uint32

const (
	descriptions     traits = 1 << iota // records have one
	fixedDescription                    // nobody can edit it
	labels
	comments
	corrections // people can edit their comments
	files
	notes         // people can write internal comments
	noteFiles     // and attach files to them
	agentNotes    // the agent can write internal comments too, so that commands work
	internalFiles // a file can be hidden from the customer
	helpDesk      // the requester reads the other comments
	staffOnly     // only staff can read anything
	onlyNotes     // all comments are internal, so none is meant for a partner
	public        // everybody can read all of it
	consented     // and the administrator lets the agent write there
	sink          // the agent only writes
	contacts      // the records are people
	events        // or events
	rows          // or the rows of a database

	tracker = descriptions | comments | files
	desk    = tracker | helpDesk | notes | agentNotes
)

// kinds has how to start each kind of system.
var kinds = map[string]struct {
	traits
	start func(*site) *system
}{
	"azuredevops":     {tracker | labels | corrections | staffOnly, simulated("azuredevops")},
	"github":          {tracker | labels | corrections, simulated("github")},
	"github-public":   {tracker | labels | corrections | public, publicGitHub},
	"github-allowed":  {tracker | labels | corrections | public | consented, publicGitHub},
	"hubspot":         {descriptions | comments | notes | staffOnly | onlyNotes, hubSpotTickets},
	"jira":            {tracker | labels | corrections | notes | noteFiles | staffOnly, jiraWithoutRole},
	"jira-role":       {tracker | labels | corrections | notes | noteFiles | agentNotes, simulated("jira-datacenter")},
	"jsm":             {desk | labels | corrections | noteFiles | internalFiles, simulated("jsm")},
	"redmine":         {tracker | corrections | notes | noteFiles | agentNotes, redmine},
	"rt":              {desk | fixedDescription | noteFiles | internalFiles, requestTracker},
	"salesforce":      {desk | corrections | noteFiles | internalFiles, simulated("salesforce")},
	"servicedeskplus": {desk | corrections, simulated("servicedeskplus")},
	"servicenow":      {desk | noteFiles, simulated("servicenow")},
	"zendesk":         {desk | fixedDescription | labels | noteFiles | internalFiles, simulated("zendesk")},

	"asana":        {tracker | labels | corrections | staffOnly, simulated("asana")},
	"freshdesk":    {desk | labels | corrections | noteFiles | internalFiles, simulated("freshdesk")},
	"freshservice": {desk | labels | corrections | noteFiles | internalFiles, simulated("freshservice")},
	"gitea":        {tracker | labels | corrections, gitea},
	"gitlab":       {tracker | labels | corrections | notes | noteFiles | agentNotes | internalFiles, simulated("gitlab")},
	"linear":       {tracker | labels | corrections | staffOnly, simulated("linear")},
	"zammad":       {desk | fixedDescription | labels | noteFiles | internalFiles, simulated("zammad")},

	"rest":     {comments | labels | staffOnly, giteaByHand},
	"external": {descriptions, external},
	"slack":    {comments | sink, simulated("slack")},
	"webhook":  {descriptions | comments | sink, webhook},

	"hubspot-crm":    {contacts, contactsOf("hubspot", "contact", nil)},
	"mailchimp":      {contacts, contactsOf("mailchimp", "member", map[string]string{"audience": mailchimpAudience})},
	"salesforce-crm": {contacts, contactsOf("salesforce", "record", map[string]string{"sobject": "Contact", "with_leads": "true"})},
	"shopify":        {contacts, contactsOf("shopify", "customer", nil)},
	"stripe":         {contacts, contactsOf("stripe", "customer", nil)},
	"woocommerce":    {contacts, contactsOf("woocommerce", "customer", nil)},

	"caldav":   {events, calendar},
	"csv":      {0, csvFile},
	"mysql":    {rows, mySQL},
	"postgres": {rows, postgreSQL},
	"sqlite":   {rows, sqLite},
}

// person is the part of day.System that the cases use.
type person interface {
	Tickets(ctx context.Context) ([]day.Ticket, error)
	Create(ctx context.Context, fields map[string]string) (connectors.Key, error)
	Edit(ctx context.Context, key connectors.Key, fields map[string]string) error
	Comment(ctx context.Context, key connectors.Key, text string, internal bool) error
	Attach(ctx context.Context, key connectors.Key, f simkit.File) error
}

// system is a running system, and what its administrator enters to connect it.
type system struct {
	person
	traits
	// remove deletes a record. It is nil if people cannot.
	remove func(key connectors.Key) error
	// user is the system's API under a person's account, for corrections.
	user connectors.Object
	// state returns a text that changes with each write.
	state func() string
	// exec runs a statement in a database.
	exec func(format string, args ...any) error

	connector, secret string
	settings, scope   map[string]string
	connection        string // instead of settings, the lines for the agent's file
	file              string // instead of settings, an SQLite file

	site  *site
	name  string // of the connection
	setup string // what the setup has printed
	// guarded means that the agent must not write, and known is the state after the last change by a person.
	guarded bool
	known   string
}

func (t traits) has(wanted traits) bool { return t&wanted == wanted }

func (s *system) String() string { return s.site.name + "/" + s.name }

// pact returns the built-in pact for the system's records.
func (s *system) pact() string {
	switch {
	case s.has(contacts):
		return "contact"
	case s.has(events):
		return "event"
	}
	return "ticket"
}

// isClosed reports whether the system is public, and the agent may not write there.
func (s *system) isClosed() bool { return s.has(public) && !s.has(consented) }

// guard begins to watch a system that sends in the given direction, if nothing may be written to it.
func (s *system) guard(d direction) {
	if !s.guarded && (d == sourceToCopy || d == upstreamToTracker || s.isClosed()) {
		s.guarded, s.known = true, s.state()
	}
}

// signIn opens the system's API for a person, who corrects comments and deletes records through it.
func (s *system) signIn(t *testing.T, auth connectors.Auth, settings map[string]string, object string, scope map[string]string) {
	specs, err := all.Specs()
	must(t, err)
	spec := specs[s.connector]
	parse := func(prototype any, settings map[string]string) any {
		v, problems := options.Parse(prototype, settings)
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		return v
	}
	env := connectors.Env{Name: "user", URL: s.settings["url"], Auth: auth, Options: parse(spec.Options, settings), RatePerSecond: 1e6}
	conn, err := spec.Open(env.WithDefaults())
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	s.user, err = conn.Object(connectors.ObjectConfig{Name: "user", Type: object, Scope: parse(spec.Scope, scope)})
	must(t, err)
	if s.user.Capabilities().Deletes {
		s.remove = func(key connectors.Key) error {
			return connectors.WriteOne(t.Context(), s.user.(connectors.Sink), connectors.Write{Kind: connectors.WriteDelete, Key: key}).Err
		}
	}
}

// startSimulator returns a system at which nobody has signed in. wrap may be nil.
func startSimulator(s *site, name string, wrap func(http.Handler) http.Handler) (*system, *simkit.Server) {
	if wrap == nil {
		wrap = func(h http.Handler) http.Handler { return h }
	}
	c := day.SimulateWith(s.t, name, false, simkit.Config{Quota: -1}, wrap)
	d, url := c.Sim.Definition, c.Connect[1]
	sys := &system{
		person: c.System, connector: d.Connector, secret: c.Secret, scope: maps.Clone(d.Scope),
		settings: map[string]string{"url": url, "auth.method": string(d.SyncAuth.Method)},
		state:    func() string { return fmt.Sprint(c.Sim.Counts().ByKind[simkit.KindWrite], " writes") },
	}
	if d.SyncAuth.Username != "" {
		sys.settings["auth.username"] = d.SyncAuth.Username
	}
	if d.SyncAuth.ClientID != "" {
		sys.settings["auth.client_id"], sys.settings["auth.token_url"] = d.SyncAuth.ClientID, url+d.SyncAuth.OAuth.TokenURL
	}
	for key, value := range d.Options {
		sys.settings["options."+key] = value
	}
	return sys, c.Sim
}

func simulatedBehind(s *site, name, object string, wrap func(http.Handler) http.Handler) *system {
	sys, sim := startSimulator(s, name, wrap)
	sys.signIn(s.t, sim.Definition.UserAuth, sim.Definition.Options, object, sim.Definition.Scope)
	return sys
}

func simulated(name string) func(*site) *system {
	return func(s *site) *system { return simulatedBehind(s, name, "", nil) }
}

func hubSpotTickets(s *site) *system { return simulatedBehind(s, "hubspot", "ticket", nil) }

func jiraWithoutRole(s *site) *system {
	sys := simulatedBehind(s, "jira", "", nil)
	delete(sys.scope, "internal_role")
	return sys
}

func publicGitHub(s *site) *system {
	return simulatedBehind(s, "github", "", func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			response := httptest.NewRecorder()
			sim.ServeHTTP(response, r)
			maps.Copy(w.Header(), response.Header())
			w.WriteHeader(response.Code)
			body, _ := io.ReadAll(response.Body)                                                        // from memory
			_, _ = w.Write(bytes.ReplaceAll(body, []byte(`"private":true`), []byte(`"private":false`))) // the client may be gone
		})
	})
}

// realSystem returns the system of a real server, which lists its records with their times of change.
func realSystem(s *site, c *day.Company, list func() ([]map[string]any, error)) *system {
	return &system{
		person: c.System, connector: c.Connector, secret: c.Secret, scope: c.Scope, settings: map[string]string{"url": c.Connect[1]},
		state: func() (text string) {
			records, err := list()
			must(s.t, err)
			for _, record := range records { // not all members, because RT lists the custom fields in random order
				text += fmt.Sprintln(record["id"], record["updated_on"], record["LastUpdated"])
			}
			return text
		},
	}
}

func token(text string) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(text)}
}

func redmine(s *site) *system {
	c := day.RealRedmine(s.t)
	sys := realSystem(s, c, func() ([]map[string]any, error) { return c.Redmine.Issues(s.t.Context(), c.Redmine.Human) })
	sys.signIn(s.t, token(c.Redmine.Admin.Token), nil, "", c.Scope)
	return sys
}

func requestTracker(s *site) *system {
	c := day.RealRT(s.t)
	sys := realSystem(s, c, func() ([]map[string]any, error) { return c.RT.Tickets(s.t.Context(), c.RT.Human) })
	sys.signIn(s.t, token(c.RT.Admin.Token), nil, "", c.Scope)
	return sys
}
