//go:build servers && long

package requests

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// externalID is a custom text field of the Jira simulator.
const externalID = "customfield_10050"

func (c *site) useJira(act func(*jirasim.Site)) {
	c.Sim.Use(func(t simkit.Tracker) { act(t.(*jirasim.Site)) })
}

func (c *site) useServiceNow(act func(*servicenowsim.Instance)) {
	c.Sim.Use(func(t simkit.Tracker) { act(t.(*servicenowsim.Instance)) })
}

func TestRequest03Waiting(t *testing.T) {
	// The statuses for in progress and waiting. GitHub has neither.
	statuses := map[string][2]string{
		"zendesk": {"open", "pending"}, "jira": {"In Progress", "On Hold"}, "servicenow": {"In Progress", "On Hold"}, "github": {"open", "open"},
		"jsm": {"Waiting for support", "Waiting for customer"}, "redmine": {"In Progress", "Feedback"}, "rt": {"open", "stalled"},
	}
	forPairs(t, func(s *setup) {
		s.extras = "waiting"
		s.start()
		key, _ := s.share("Printer jams")
		for _, step := range []int{1, 0} {
			here, there := statuses[s.acme.Connector][step], statuses[s.globex.Connector][step]
			s.acme.edit(key, fields{"status": here})
			s.globex.await("Printer jams", hasField("status", there))
			s.settle()
			s.acme.await("Printer jams", hasField("status", here))
		}
		s.finish()
	}, "zendesk-jira", "jsm-servicenow", "jira-github", "redmine-rt")
}

func TestRequest03MapStatuses(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.globex.addRecipe("statuses")
		s.start()
		key, _ := s.share("Printer jams")
		s.acme.edit(key, fields{"status": "In Progress"})
		s.globex.await("Printer jams", hasField("status", "In Review"))
		s.finish()
	}, "servicenow-jira")
}

func TestRequest04AddFieldLater(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.start()
		key, copied := s.share("Printer jams")
		s.acme.set(key, externalID, value.Text("4711"))
		s.settle()

		file := filepath.Join(s.acme.Agent.Dir, "proposal.yaml")
		rig.WriteFile(s, file, s.acme.Agent.Entente("sync", "export", "--terms"))
		s.addPactRecipe("later-pact")
		s.merge(file, s.pact)
		s.acme.Agent.Entente("sync", "apply", file, "--yes")
		s.settle()
		s.globex.Agent.Entente("sync", "accept", "ticket", "--yes")
		s.settle()
		for _, c := range []*site{s.acme, s.globex} {
			path, _ := c.Binding(s.T)
			c.addRecipe("later-binding")
			s.merge(path, c.binding)
			c.Agent.Entente("agent", "reload")
		}
		s.globex.awaitValue(copied, externalID, value.Text("4711"))
		s.finish()
		s.acme.awaitValue(key, externalID, value.Text("4711"))
	}, "jsm-jira")
}

func TestRequest05Type(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.extras = "type"
		s.start()
		bug := locals{"subject": value.Text("Printer jams"), "description": value.Text("Tray 2"), "type": value.Text("problem")}
		if s.acme.Redmine != nil {
			bug = locals{"subject": bug["subject"], "tracker": value.Text("Bug")}
		}
		s.acme.write(connectors.Write{Kind: connectors.WriteCreate, Fields: bug})
		s.globex.awaitValue(s.globex.await("Printer jams").Key, "issuetype", value.Text("Bug"))
		s.share("A ticket of the default type")
		s.globex.create(fields{"title": "A task"})
		s.acme.await("A task")
		s.finish()
		s.globex.awaitValue(s.globex.await("A task").Key, "issuetype", value.Text("Task"))
	}, "zendesk-jira", "redmine-jira")
}

func TestRequest06Links(t *testing.T) {
	related := map[string]string{"jira": "link_relates_to", "azuredevops": "related", "rt": "RefersTo"}
	forPairs(t, func(s *setup) {
		s.extras = "links"
		s.start()
		first, firstCopy := s.share("Printer jams")
		second, secondCopy := s.share("Toner leaks")
		s.acme.set(first, related["jira"], connectors.SetOf([]string{string(second)}))
		s.globex.awaitValue(firstCopy, related[s.globex.Connector], connectors.SetOf([]string{string(secondCopy)}))
		s.settle()
		s.acme.set(first, related["jira"], value.Null())
		s.globex.awaitValue(firstCopy, related[s.globex.Connector], value.Null())
		s.finish()
	}, "jira-azuredevops", "jira-rt")
}

func TestRequest07Worklogs(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.addPactRecipe("worklogs-pact")
		s.acme.addRecipe("worklogs-binding")
		s.globex.addRecipe("worklogs-binding")
		s.start()
		key, copied := s.share("Printer jams")
		s.acme.write(connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Worklogs, Entry: connectors.EntryInput{Seconds: 1800}})
		s.globex.awaitRecord(copied, "the worklog", func(rec *connectors.Record) error {
			if logs := rec.Worklogs(); len(logs) != 1 || logs[0].Seconds != 1800 {
				return fmt.Errorf("got %+v", logs)
			}
			return nil
		})
		s.finish()
	}, "jira-jsm", "jira-rt")
}

func TestRequest08EpicsAndSubtasks(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.extras = "type,parent"
		parent, types := value.Null(), []string{"Epic", "Task", "Subtask"}
		for _, name := range types {
			parent = value.Text(string(s.acme.write(connectors.Write{
				Kind: connectors.WriteCreate, Fields: locals{"summary": value.Text("Level " + name), "issuetype": value.Text(name), "parent": parent},
			})))
		}
		s.start()
		parent = value.Null()
		for _, name := range types {
			copied := s.globex.await("Level " + name).Key
			s.globex.awaitValue(copied, "parent", parent)
			if s.globex.Connector == "jira" {
				s.globex.awaitValue(copied, "issuetype", value.Text(name))
			}
			parent = value.Text(string(copied))
		}
		if s.globex.Connector == "redmine" { // as the recipe says
			s.settle()
			s.globex.Agent.Entente("verify", "redmine", "--ack", "priority")
		}
		s.finish()
	}, "jira-jira", "jira-redmine")
}

// The extras that no request of its own covers.
func TestRequest04ReporterDueDateAndResolution(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.extras = "reporter,due_date,resolution"
		administer(s.acme, func(snow *servicenowsim.Instance) error {
			_, err := snow.Insert("sys_properties", fields{"name": "glide.sys.default.tz", "value": "Europe/Berlin"})
			return err
		})
		s.start()
		key, copied := s.share("Printer jams")
		due := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
		s.acme.set(key, "due_date", value.Time(due))
		s.acme.set(key, "caller_id", value.Text(simkit.Contractor.Email))
		s.globex.awaitValue(copied, "duedate", value.Date(due))
		s.globex.awaitValue(copied, "reporter", value.Text(simkit.Contractor.Email))
		s.acme.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: locals{
			"state": value.Text("6"), "close_code": value.Text("Duplicate"), "close_notes": value.Text("See the other one."),
		}})
		s.globex.awaitValue(copied, "resolution", value.Text("Duplicate"))

		key, copied = s.share("Toner leaks")
		s.globex.write(connectors.Write{Kind: connectors.WriteUpdate, Key: copied, Fields: locals{"status": value.Text("Resolved"), "resolution": value.Text("Won't Do")}})
		s.acme.awaitValue(key, "close_code", value.Text("No resolution provided"))

		s.acme.write(connectors.Write{Kind: connectors.WriteCreate, Fields: locals{
			"short_description": value.Text("Old news"), "state": value.Text("6"), "close_code": value.Text("Duplicate"), "close_notes": value.Text("Known."),
		}})
		s.globex.awaitValue(s.globex.await("Old news").Key, "resolution", value.Text("Duplicate"))
		s.finish()
	}, "servicenow-jsm")
}

// The workflow of SUP reaches its resolve screen only in the second step.
func TestRequest04ResolutionAfterTwoTransitions(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.extras, s.globex.Scope = "resolution", map[string]string{"project": jirasim.StrictProject}
		key := s.acme.write(connectors.Write{Kind: connectors.WriteCreate, Fields: locals{
			"short_description": value.Text("Printer jams"), "state": value.Text("6"), "close_code": value.Text("Duplicate"), "close_notes": value.Text("Known."),
		}})
		s.start()
		s.finish()
		page, err := s.globex.asUser().(connectors.Source).Scan(s.Context(), connectors.Query{})
		if s.must(err); len(page.Items) != 1 {
			s.Fatalf("%s has %d issues, want 1", jirasim.StrictProject, len(page.Items))
		}
		s.globex.awaitValue(page.Items[0].Key, "resolution", value.Text("Duplicate"))
		s.acme.awaitValue(key, "close_code", value.Text("Duplicate"))
	}, "servicenow-jira")
}

// A workflow that sets the resolution itself must not replace the partner's.
func TestRequest04ResolutionOnNoScreen(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.extras = "resolution"
		s.start()
		key, _ := s.share("Printer jams")
		s.acme.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: locals{
			"state": value.Text("6"), "close_code": value.Text("Duplicate"), "close_notes": value.Text("See the other one."),
		}})
		s.globex.await("Printer jams", hasField("status", "Done"))
		s.settle()
		s.acme.awaitValue(key, "close_code", value.Text("Duplicate"))
	}, "servicenow-jira")
}

func TestRequest15Constants(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("close-notes")
		s.globex.addRecipe("transition-comment")
		s.globex.useJira(func(j *jirasim.Site) { j.RequireComment("Done") })
		s.start()
		key, _ := s.share("Printer jams")
		s.acme.edit(key, fields{"status": "Resolved"})
		s.globex.await("Printer jams", hasField("status", "Done"), hasReply("Resolved by Acme."))
		key, copied := s.share("Toner leaks")
		s.globex.edit(copied, fields{"status": "Done"})
		s.acme.awaitValue(key, "close_notes", value.Text("Fixed by Globex."))
		s.finish()
		s.acme.await("Printer jams", lacksComment("Resolved by Acme."))
		s.globex.await("Printer jams", hasReply("Resolved by Acme."))
	}, "servicenow-jira")
}

func TestRequest17SLA(t *testing.T) {
	slas := map[string]string{"servicenow": "sla_resolution", "zendesk": "sla_requester_wait_time", "jsm": "sla_time_to_resolution"}
	forPairs(t, func(s *setup) {
		s.addPactRecipe("sla-pact")
		s.acme.addRecipe("sla-sender", "sla_resolution", slas[s.acme.Connector])
		s.globex.addRecipe("sla-receiver")
		s.start()
		key, copied := s.share("Printer jams")
		switch s.acme.Connector {
		case "servicenow":
			s.settle() // the incident itself does not change again
			s.acme.useServiceNow(func(in *servicenowsim.Instance) {
				in.SetSLA(key, servicenowsim.SLA{Name: "P3", Type: "SLA", Target: "resolution", Stage: "in_progress", Due: time.Now().Add(time.Hour)})
			})
		case "zendesk":
			s.acme.edit(key, fields{"priority": "high"})
		}
		s.globex.awaitValue(copied, externalID, value.Text("running"))
		s.finish()
	}, "servicenow-jira", "zendesk-jira", "jsm-jira")
}

func TestRequest27CascadingSelect(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.addPactRecipe("cascade-pact")
		for _, c := range []*site{s.acme, s.globex} {
			c.useJira(func(j *jirasim.Site) { j.InstallApps() })
			c.addRecipe("cascade-binding")
		}
		s.start()
		key, copied := s.share("Printer jams")
		s.acme.set(key, jirasim.CascadeField, value.Text("Hardware > Printer"))
		s.globex.awaitValue(copied, jirasim.CascadeField, value.Text("Hardware > Printer"))
		s.globex.set(copied, jirasim.CascadeField, value.Text("Software"))
		s.acme.awaitValue(key, jirasim.CascadeField, value.Text("Software"))
		s.finish()
	}, "jsm-jira")
}

func TestRequest27RequiredCascadingSelect(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.globex.useJira(func(j *jirasim.Site) { j.InstallApps(jirasim.CascadeField) })
		s.globex.addRecipe("cascade-constant")
		s.start()
		_, copied := s.share("Printer jams")
		s.globex.awaitValue(copied, jirasim.CascadeField, value.Text("Hardware > Printer"))
		s.finish()
	}, "zendesk-jira")
}

func TestRequest28CatalogVariables(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.Scope = map[string]string{"table": "sc_req_item"}
		s.addPactRecipe("variable-pact")
		s.acme.addRecipe("variable-servicenow")
		s.globex.addRecipe("variable-jira")
		var item connectors.Key
		answer := func(model string) {
			s.acme.useServiceNow(func(in *servicenowsim.Instance) { s.must(in.Answer(item, fields{"laptop_model": model})) })
		}
		item = s.acme.write(connectors.Write{Kind: connectors.WriteCreate, Fields: locals{"short_description": value.Text("A laptop for Kim")}})
		answer("T14")
		s.start()
		copied := s.globex.await("A laptop for Kim").Key
		s.globex.awaitValue(copied, externalID, value.Text("T14"))
		answer("X1")
		s.globex.awaitValue(copied, externalID, value.Text("X1"))
		s.globex.set(copied, externalID, value.Text("P16"))
		s.finish()
		s.acme.useServiceNow(func(in *servicenowsim.Instance) {
			if got := in.Variable(item, "laptop_model"); got != "P16" {
				s.Errorf("the variable is %q, want P16", got)
			}
		})
	}, "servicenow-jira")
}

func TestRequest14Fallback(t *testing.T) {
	forPairs(t, func(s *setup) {
		choices := s.globex.System.Choices()["assignee"]
		shown := choices[len(choices)-1] // as the ticket shows it, and as a binding names it
		user := shown
		if s.globex.Sim != nil {
			shown, user = simkit.Contractor.Login, simkit.Contractor.Email
		}
		s.globex.addRecipe("fallback", "partner-desk@globex.example", user)
		s.start()
		own := s.acme.System.Choices()["assignee"][0]
		s.acme.create(fields{"title": "Printer jams", "assignee": own})
		s.globex.await("Printer jams", hasField("assignee", shown))
		s.finish()
		s.acme.await("Printer jams", hasField("assignee", own))
	}, "zendesk-jira", "redmine-rt")
}

func TestRequest29RealAuthor(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.addPactRecipe("author-pact")
		s.globex.addRecipe("author-binding")
		s.start()
		key, _ := s.share("Printer jams")
		s.acme.useJira(func(j *jirasim.Site) { s.must(j.CommentAs(key, simkit.Contractor, "Try tray 1.")) })
		s.acme.reply(key, "Or tray 3.")
		byAuthor := func(t day.Ticket) bool {
			var authors []string
			for _, c := range t.Comments {
				if strings.Contains(c.Text, " tray ") {
					authors = append(authors, c.Author)
				}
			}
			return len(authors) == 2 && authors[0] == simkit.Contractor.Name && authors[1] != simkit.Contractor.Name
		}
		s.globex.await("Printer jams", byAuthor)
		s.finish()
		s.globex.await("Printer jams", byAuthor)
		s.acme.await("Printer jams", hasReply("Try tray 1."))
	}, "jira-zendesk")
}

// Redmine lets only an administrator write in a user's name, and ignores the attempt of any other account.
func TestRequest29RealAuthorInRedmine(t *testing.T) {
	forPairs(t, func(s *setup) {
		rm := s.globex.Redmine
		s.globex.Secret = rm.Admin.Token
		s.addPactRecipe("author-pact")
		s.globex.addRecipe("author-binding")
		s.start()
		key, copied := s.share("Printer jams")
		s.must(s.acme.Redmine.Comment(s.Context(), s.acme.Redmine.Colleague, string(key), "Try tray 1.", false))
		s.must(s.acme.Redmine.Comment(s.Context(), s.acme.Redmine.Admin, string(key), "Or tray 3.", false)) // no member at Globex
		s.globex.await("Printer jams", hasReply("Try tray 1."), hasReply("Or tray 3."))
		s.finish()
		s.globex.awaitRecord(copied, "the authors", func(rec *connectors.Record) error {
			var authors []string
			for _, c := range rec.Comments() {
				if strings.Contains(c.Body, " tray ") {
					authors = append(authors, c.Author.Name)
				}
			}
			if !slices.Equal(authors, []string{rm.Colleague.Name, rm.Admin.Name}) {
				return fmt.Errorf("got %q", authors)
			}
			return nil
		})
		s.acme.await("Printer jams", hasReply("Try tray 1."), hasReply("Or tray 3."))
	}, "redmine-redmine")
}

func TestRequest30LiveMentions(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.globex.addRecipe("mentions")
		name, live := simkit.Contractor.Name, `"type":"mention"`
		if r := s.globex.Redmine; r != nil {
			name, live = r.Colleague.Name, "@"+r.Colleague.Login+" "
		}
		s.start()
		key, copied := s.share("Printer jams")
		s.acme.reply(key, "Can @"+name+" have a look?")
		s.globex.awaitRecord(copied, "the mention", func(rec *connectors.Record) error {
			for _, c := range rec.Comments() {
				if strings.Contains(c.Body, live) {
					return nil
				}
			}
			return fmt.Errorf("got %+v", rec.Comments())
		})
		s.finish()
		s.acme.await("Printer jams", hasReply("have a look?"))
	}, "zendesk-jira", "jira-redmine")
}
