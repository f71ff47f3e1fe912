//go:build servers && long

package requests

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/crdt/value"
)

// These tests repeat what users of other products have reported.

// rewriteUpdates replaces a text in the agent's PUT requests, to imitate a rule that the simulator lacks.
func (c *site) rewriteUpdates(old, replacement string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			body, _ := io.ReadAll(r.Body) // the simulator rejects an incomplete one
			body = bytes.ReplaceAll(body, []byte(old), []byte(replacement))
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		}
		c.Sim.ServeHTTP(w, r)
	}))
	c.setup.Cleanup(server.Close)
	c.Connect[1] = server.URL
}

// https://support.zendesk.com/hc/en-us/articles/4418443326106
func TestReportIgnoredWrite(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.globex.rewriteUpdates(`"subject":"Toner leaks"`, `"subject":"Printer jams"`)
		s.start()
		key, _ := s.share("Printer jams")
		s.acme.edit(key, fields{"title": "Toner leaks"})
		s.globex.awaitHold(model.CodeOverridden)
		s.acme.await("Toner leaks")
		s.acme.edit(key, fields{"title": "Tray is stuck"})
		s.globex.await("Tray is stuck")
		s.finish()
	}, "jira-zendesk")
}

// https://github.com/zendesk/zendesk_api_client_rb/issues/321
func TestReportNoteBecomesPublic(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.rewriteUpdates(`mess\u003c/p\u003e","public":false`, `mess\u003c/p\u003e","public":true`)
		s.start()
		_, copied := s.share("Printer jams")
		s.globex.reply(copied, "Reproduced")
		s.globex.reply(copied, "It is the firmware")
		s.acme.await("Printer jams", hasNote("Reproduced"), hasNote("It is the firmware"))
		s.globex.reply(copied, "Our code is a mess")
		s.acme.await("Printer jams", func(t day.Ticket) bool { return !lacksComment("Our code is a mess")(t) })
		s.acme.awaitHold("made it public")
	}, "zendesk-jira")
}

// https://github.com/element-hq/element-web/issues/1509 and https://github.com/peter-evans/slash-command-dispatch/issues/32
func TestReportCommandAsPeopleTypeIt(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("on-request")
		s.start()
		key := s.acme.create(fields{"title": "Printer jams"})
		s.acme.note(key, "/escalate this is urgent")
		s.acme.await("Printer jams", hasAnswer(wording.ExtraWords("escalate")))
		s.acme.note(key, " /escalate\u00a0\n\nKind regards, Alice")
		bug := s.globex.await("Printer jams")
		s.settle()
		s.acme.note(s.acme.create(fields{"title": "Paper is stuck"}), "/link\u00a0"+bug.Number)
		s.acme.await("Paper is stuck", hasNote("Following "))
		s.acme.note(s.acme.create(fields{"title": "Tray is blocked"}), "/link "+bug.Number+".")
		s.acme.await("Tray is blocked", hasNote("Following "))
		s.finish()
	}, "zendesk-jira")
}

// Zendesk closes a solved ticket after some days, while the developers keep discussing the bug.
// https://support.zendesk.com/hc/en-us/articles/4408894213018
func TestReportClosedFollower(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("on-request")
		s.start()
		s.acme.note(s.acme.create(fields{"title": "Printer jams"}), "/escalate")
		bug := s.globex.await("Printer jams")
		s.settle()
		follower := s.acme.create(fields{"title": "Paper is stuck"})
		s.acme.note(follower, "/link "+bug.Number)
		s.acme.await("Paper is stuck", hasNote("Following "))
		s.acme.edit(follower, fields{"status": "closed"})
		s.globex.reply(bug.Key, "Fixed in 2.1.")
		s.globex.edit(bug.Key, fields{"status": s.globex.Resolve})
		s.acme.await("Printer jams", hasNote("Fixed in 2.1."), hasField("status", "solved"))
		s.settle()
		s.finish()
	}, "zendesk-jira")
}

// https://community.atlassian.com/t5/App-Central/How-to-sync-a-move-of-a-subtask-using-Exalate/ba-p/1153155
func TestReportMovedSubtask(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.extras = "type,parent"
		s.start()
		first, firstCopy := s.share("Printer jams")
		second, secondCopy := s.share("Toner leaks")
		subtask := s.acme.write(connectors.Write{Kind: connectors.WriteCreate, Fields: locals{
			"summary": value.Text("Order parts"), "issuetype": value.Text("Subtask"), "parent": value.Text(string(first)),
		}})
		copied := s.globex.await("Order parts").Key
		s.globex.awaitValue(copied, "parent", value.Text(string(firstCopy)))
		s.acme.set(subtask, "parent", value.Text(string(second)))
		s.globex.awaitValue(copied, "parent", value.Text(string(secondCopy)))
		s.finish()
	}, "jira-jira")
}

// https://github.com/solidify/jira-azuredevops-migrator/issues/1051
func TestReportSprintsWithCommas(t *testing.T) {
	const sprint, first, second = "customfield_10020", "Sprint 1, 2024 (0101 - 0112)", "Sprint 5, 2024 (0301 - 0312)"
	forPairs(t, func(s *setup) {
		s.addPactRecipe("sprint-pact")
		s.acme.addRecipe("sprint")
		s.globex.addRecipe("sprint")
		s.start()
		key := s.acme.create(fields{"title": "Dark mode"})
		administer(s.acme, func(jira *jirasim.Site) error { jira.AddSprint(first); return jira.Plan(key, first) })
		copied := s.globex.await("Dark mode", shows(s.globex, sprint, first))
		s.settle()
		administer(s.globex, func(jira *jirasim.Site) error {
			jira.CloseSprint(first)
			jira.AddSprint(second)
			return jira.Plan(copied.Key, second)
		})
		s.acme.awaitValue(key, "sprint", value.Text(second))
		s.finish()
	}, "jira-jira-datacenter")
}

// https://github.com/getsentry/sentry/issues/44454
func TestReportMovedBug(t *testing.T) {
	forPairs(t, func(s *setup) {
		second, rm := s.globex.secondProject(), s.globex.Redmine
		s.acme.addRecipe("on-request")
		s.globex.addRecipe("more-projects", "SUP", second.name)
		s.start()
		s.acme.note(s.acme.create(fields{"title": "Printer jams"}), "/escalate")
		bug := s.globex.await("Printer jams")
		s.settle()
		s.acme.note(s.acme.create(fields{"title": "Paper is stuck"}), "/link "+bug.Number)
		s.acme.await("Paper is stuck", hasNote("Following "))
		s.globex.reply(bug.Key, "This is for the other team.")
		s.acme.await("Paper is stuck", hasNote("for the other team"))

		s.must(rm.Edit(s.Context(), rm.Admin, string(bug.Key), object{"project_id": second.name}))
		s.globex.reply(bug.Key, "Fixed in 2.1.")
		// The agents do not settle, because the old project looks for the issue again after some minutes.
		s.acme.await("Printer jams", hasNote("Fixed in 2.1."))
		s.acme.await("Paper is stuck", hasNote("Fixed in 2.1."))
		s.acme.note(s.acme.create(fields{"title": "Tray is blocked"}), "/link "+bug.Number)
		s.acme.await("Tray is blocked", hasNote("Following "), hasNote("for the other team"), hasNote("Fixed in 2.1."))
		second.awaitTitles(s, "Printer jams")
	}, "zendesk-redmine")
}
