package simulators_test

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
)

type fields = map[string]string

// account is a simulator with its default settings, and the connector signed in as the sync account.
type account struct {
	*testing.T
	sim     *simkit.Server
	object  connectors.Object
	skipped atomic.Int64 // how far the clock is ahead
}

func openAccount(t *testing.T, d simkit.Definition) *account {
	t.Helper()
	a := &account{T: t}
	now := func() time.Time { return time.Now().Add(time.Duration(a.skipped.Load())) }
	a.sim = simkit.New(d, simkit.Config{Quota: -1, Now: now})
	t.Cleanup(a.sim.Close)
	server := httptest.NewServer(a.sim)
	t.Cleanup(server.Close)
	specs, err := all.Specs()
	must(t, err)
	spec := specs[d.Connector]
	parse := func(prototype any, settings fields) any {
		v, problems := options.Parse(prototype, settings)
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		return v
	}
	env := connectors.Env{Name: d.Name, URL: server.URL, Auth: d.SyncAuth, Options: parse(spec.Options, d.Options), RatePerSecond: 1e6, Now: now}
	conn, err := spec.Open(env.WithDefaults())
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	a.object, err = conn.Object(connectors.ObjectConfig{Name: "test", Scope: parse(spec.Scope, d.Scope)})
	must(t, err)
	return a
}

func openNamed(t *testing.T, name string) *account {
	t.Helper()
	d, _ := simulators.Lookup(name)
	return openAccount(t, d)
}

func (a *account) create(f fields) (key connectors.Key) {
	a.Helper()
	f["title"] = "Printer"
	var err error
	a.sim.Use(func(tracker simkit.Tracker) { key, err = tracker.Create(f) })
	must(a.T, err)
	return key
}

func (a *account) edit(key connectors.Key, f fields) (err error) {
	a.sim.Use(func(tracker simkit.Tracker) { err = tracker.Edit(key, f) })
	return err
}

func (a *account) shown(key connectors.Key, field string) (text string) {
	a.sim.Use(func(tracker simkit.Tracker) {
		tickets := tracker.Tickets()
		text = tickets[slices.IndexFunc(tickets, func(t simkit.Ticket) bool { return t.Key == key })].Fields[field]
	})
	return text
}

func (a *account) choices(field string) (list []string) {
	a.sim.Use(func(tracker simkit.Tracker) { list = tracker.Choices()[field] })
	return list
}

// write creates a record through the API if key is empty, and updates it otherwise.
func (a *account) write(key connectors.Key, f fields) connectors.WriteResult {
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{}}
	if key == "" {
		w.Kind = connectors.WriteCreate
	}
	for name, text := range f {
		w.Fields[name] = value.Text(text)
	}
	return connectors.WriteOne(a.Context(), a.object.(connectors.Sink), w)
}

func (a *account) read(key connectors.Key) connectors.Record {
	a.Helper()
	rec, err := connectors.ReadOne(a.Context(), a.object.(connectors.Source), key, connectors.Selection{})
	must(a.T, err)
	return rec
}

func TestCompaniesShareOnlyTheContractor(t *testing.T) {
	owners := map[string]string{}
	for _, d := range append(simulators.All(), simkit.Definition{Company: "acme"}) {
		people := simkit.PeopleOf(d.Company)
		for _, p := range append(people.Staff, people.Customer) {
			for _, id := range []string{p.Login, p.Name, p.Email} {
				if other, taken := owners[id]; taken && p != simkit.Contractor {
					t.Errorf("%s works at %s and at %s", id, other, d.Company)
				}
				owners[id] = d.Company
			}
		}
	}
}

func TestPersonReachesEveryChoice(t *testing.T) {
	for _, d := range append(simulators.All(), jirasim.TeamManaged()) {
		t.Run(d.Name, func(t *testing.T) {
			a := openAccount(t, d)
			assignees := a.choices("assignee")
			if len(assignees) != 5 || assignees[1] != d.Terms.Local("assignee", simkit.Contractor.Email) {
				t.Errorf("the assignees are %q, want five with the contractor second", assignees)
			}
			for _, field := range []string{"assignee", "status", "priority"} {
				for _, choice := range a.choices(field) {
					key := a.create(fields{})
					if d.Connector == "jsm" && choice == "Closed" {
						if a.edit(key, fields{field: choice}) == nil {
							t.Error("an unresolved request was closed")
						}
						must(t, a.edit(key, fields{field: "Resolved"}))
					}
					must(t, a.edit(key, fields{field: choice}))
					if got := a.shown(key, field); got != choice {
						t.Errorf("%s is %q, want %q", field, got, choice)
					}
				}
			}
			left := a.sim.People().Staff[3]
			if key := a.create(fields{}); a.edit(key, fields{"assignee": left.Email}) == nil || a.edit(key, fields{"assignee": left.Login}) == nil {
				t.Error("a ticket was assigned to a person who has left")
			}
		})
	}
}

func TestStatusRules(t *testing.T) {
	type step func(*account, connectors.Key) error
	set := func(field, text string) step {
		return func(a *account, key connectors.Key) error { return a.edit(key, fields{field: text}) }
	}
	use := func(f func(simkit.Tracker, connectors.Key, string) error) step {
		return func(a *account, key connectors.Key) (err error) {
			a.sim.Use(func(tracker simkit.Tracker) { err = f(tracker, key, "Any news?") })
			return err
		}
	}
	wait := func(days int) step {
		return func(a *account, _ connectors.Key) error {
			a.skipped.Add(int64(days) * int64(24*time.Hour))
			return nil
		}
	}
	agent := use(simkit.Tracker.Comment)
	note := use(func(t simkit.Tracker, key connectors.Key, text string) error {
		return t.(simkit.NoteTaker).Note(key, text)
	})
	customer := use(func(t simkit.Tracker, key connectors.Key, text string) error {
		return t.(simkit.Portal).CommentAsCustomer(key, text)
	})
	assign := set("assignee", simkit.Contractor.Email)
	for i, c := range []struct {
		simulator string
		steps     []step
		want      string
		// by is the author of the last change of the status: "user", "customer", "colleague" or "automation".
		by string
	}{
		{"servicenow", []step{assign}, "In Progress", "user"},
		{"servicenow", []step{assign, set("status", "Resolved"), set("status", "New")}, "In Progress", "user"},
		{"servicenow", []step{set("status", "On Hold"), agent}, "On Hold", "user"},
		{"servicenow", []step{set("status", "On Hold"), customer}, "In Progress", "customer"},
		{"servicenow", []step{set("status", "Resolved"), customer}, "In Progress", "customer"},
		{"servicenow", []step{set("status", "Resolved"), wait(6)}, "Resolved", "user"},
		{"servicenow", []step{set("status", "Resolved"), wait(8)}, "Closed", "automation"},
		{"jsm", []step{agent}, "Waiting for customer", "automation"},
		{"jsm", []step{note}, "Waiting for support", ""},
		{"jsm", []step{agent, customer}, "Waiting for support", "automation"},
		{"jsm", []step{set("status", "Pending"), customer}, "Pending", "user"},
		{"jsm", []step{set("status", "Resolved"), agent}, "Resolved", "user"},
		{"jsm", []step{set("status", "Resolved"), customer}, "Waiting for support", "automation"},
		{"jsm-datacenter", []step{agent}, "Waiting for customer", "colleague"},
		{"zendesk", []step{set("status", "pending"), agent}, "pending", "user"},
		{"zendesk", []step{set("status", "hold"), customer}, "open", "customer"},
		{"zendesk", []step{set("status", "solved"), customer}, "open", "customer"},
		{"zendesk", []step{set("status", "solved"), wait(3), agent}, "solved", "user"},
		{"zendesk", []step{set("status", "solved"), wait(3), agent, wait(2)}, "closed", "automation"},
	} {
		t.Run(fmt.Sprint(c.simulator, i), func(t *testing.T) {
			a := openNamed(t, c.simulator)
			key := a.create(fields{})
			for _, step := range c.steps {
				must(t, step(a, key))
			}
			if got := a.shown(key, "status"); got != c.want {
				t.Errorf("the status is %q, want %q", got, c.want)
			}
			var by string
			for _, change := range a.read(key).History {
				if change.Field == "status" || change.Field == "state" {
					by = a.roleOf(change.Actor)
				}
			}
			if by != c.by {
				t.Errorf("the status was last changed by %q, want %q", by, c.by)
			}
		})
	}
}

func (a *account) roleOf(actor connectors.Actor) string {
	switch people := a.sim.People(); {
	case actor.Automation:
		return "automation"
	case actor.Email == people.User().Email:
		return "user"
	case actor.Email == people.Customer.Email:
		return "customer"
	case slices.Contains(people.Emails(), actor.Email):
		return "colleague"
	}
	return fmt.Sprintf("%+v", actor)
}

func wantRefusal(t *testing.T, err error, reason string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("got the error %v, want one with %q", err, reason)
	}
}

func TestServiceNowAssigneeMustBeInTheGroup(t *testing.T) {
	a := openNamed(t, "servicenow")
	key := a.create(fields{"assignee": simkit.Contractor.Email, "group": "Service Desk"})
	must(t, a.edit(key, fields{"group": "Network"}))
	if got := a.shown(key, "assignee"); got != "" {
		t.Errorf("the form kept the assignee %s", got)
	}
	wantRefusal(t, a.edit(key, fields{"assignee": simkit.Contractor.Email}), "not a member")

	incident := fields{"short_description": "Printer", "assignment_group": a.read(key).Fields["assignment_group"].AsText()}
	incident["assigned_to"] = simkit.Contractor.Email
	wantRefusal(t, a.write("", incident).Err, "Abort changes on group")
	incident["assigned_to"] = a.sim.People().User().Email
	created := a.write("", incident)
	must(t, created.Err)
	if got := a.shown(created.Key, "status"); got != "In Progress" {
		t.Errorf("an assigned incident is %s", got)
	}
}

func TestJiraScreens(t *testing.T) {
	for field, a := range map[string]*account{"priority": openAccount(t, jirasim.TeamManaged()), "environment": openNamed(t, "jira-datacenter")} {
		wantRefusal(t, a.write(a.create(fields{}), fields{field: "High"}).Err, "Field '"+field+"' cannot be set")
	}
}

func TestJiraRuleCompletesParent(t *testing.T) {
	a := openNamed(t, "jira")
	parent := a.create(fields{})
	var subtasks []connectors.Key
	for range 2 {
		created := a.write("", fields{"summary": "Step", "issuetype": "Subtask", "parent": string(parent)})
		must(t, created.Err)
		subtasks = append(subtasks, created.Key)
	}
	for i, want := range []string{"To Do", "Done"} {
		must(t, a.edit(subtasks[i], fields{"status": "Done"}))
		if got := a.shown(parent, "status"); got != want {
			t.Errorf("with %d of 2 subtasks done, the parent is %s", i+1, got)
		}
	}
	var err error
	a.sim.Use(func(tracker simkit.Tracker) {
		err = tracker.(*jirasim.Site).Automate(parent, fields{"priority": "Highest"})
	})
	must(t, err)
	history := a.read(parent).History
	if len(history) < 2 || slices.ContainsFunc(history, func(c connectors.Change) bool { return !c.Actor.Automation }) {
		t.Errorf("the history is %+v, want only changes by automation", history)
	}
}

func TestResolvedBugReturnsToItsCreator(t *testing.T) {
	a := openAccount(t, azuredevopssim.InProject(azuredevopssim.AgileProject))
	bug := a.write("", fields{"System.Title": "Crash", "System.WorkItemType": "Bug", "System.AssignedTo": simkit.Contractor.Email})
	must(t, bug.Err)
	must(t, a.edit(bug.Key, fields{"status": "Resolved"}))
	got := a.read(bug.Key).Fields
	for name, want := range (fields{
		"System.AssignedTo": "sync@example.com", "System.Reason": "Fixed", "Microsoft.VSTS.Common.ResolvedBy": a.sim.People().User().Email,
	}) {
		if got[name].AsText() != want {
			t.Errorf("%s is %v, want %s", name, got[name], want)
		}
	}
}

func TestSyncAccountIsNoAdministrator(t *testing.T) {
	for _, name := range []string{"jira", "jira-datacenter", "jsm", "github", "azuredevops"} {
		hook := connectors.Webhook{URL: "https://agent.example", Secret: connectors.NewSecret("secret")}
		_, err := openNamed(t, name).object.(connectors.WebhookRegistrar).RegisterWebhook(t.Context(), hook)
		if connectors.ClassOf(err) != connectors.ClassDenied {
			t.Errorf("%s: registering a webhook: %v, want a denial", name, err)
		}
	}
	for _, name := range []string{"github", "servicenow"} {
		a := openNamed(t, name)
		err := connectors.WriteOne(t.Context(), a.object.(connectors.Sink), connectors.Write{Kind: connectors.WriteDelete, Key: a.create(fields{})}).Err
		if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != connectors.ClassDenied {
			t.Errorf("%s: deleting a ticket: %v, want a denial", name, err)
		}
	}
}
