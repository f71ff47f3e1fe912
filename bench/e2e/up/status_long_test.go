//go:build servers && long

package up_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
)

// linked is a sync of two systems, desk and team, with one ticket.
type linked struct {
	*instance
	desk, team *day.Company
}

const linkedTitle = "Crash"

func startLinked(t *testing.T, template string, desk, team *day.Company, flags ...string) linked {
	t.Helper()
	in := start(t, rig.Binary(t), rig.Dir(t))
	first := in.addSystem("desk", desk)
	in.Entente(append([]string{"sync", "create", first, in.addSystem("team", team), "--template", template, "--name", "bugs", "--yes"}, flags...)...)
	return linked{in, desk, team}
}

func (l linked) edit(args ...string) {
	l.t.Helper()
	l.Entente(append([]string{"sync", "edit", "bugs", "--yes"}, args...)...)
}

// await returns the ticket of a system once its text has want.
func (l linked) await(c *day.Company, want string) (key connectors.Key) {
	l.t.Helper()
	rig.Eventually(l.t, want, func() error {
		tickets, err := c.System.Tickets(l.t.Context())
		i := slices.IndexFunc(tickets, func(t day.Ticket) bool { return t.Fields["title"] == linkedTitle })
		if err != nil {
			return err
		}
		if i < 0 || !strings.Contains(fmt.Sprint(tickets[i]), want) {
			return fmt.Errorf("%s has %v", c.Connector, tickets)
		}
		key = tickets[i].Key
		return nil
	})
	return key
}

// move sets a status in one system, waits for want in the other, and checks that the first keeps its status.
func (l linked) move(from *day.Company, status string, to *day.Company, want string) {
	l.t.Helper()
	must(l.t, from.System.Edit(l.t.Context(), l.await(from, ""), map[string]string{"status": status}))
	l.await(to, want)
	rig.Eventually(l.t, "a sync without differences", func() error {
		if out, err := l.Try("verify"); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	l.await(from, "status:"+status)
	l.await(to, want)
}

// pairInForm chooses the desk's status for one of the team in the console.
func (l linked) pairInForm(from, to string) {
	l.t.Helper()
	l.saveStatusForm("value/team/desk/"+from, to)
}

func TestFixWakesTheEscalatedTicket(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "escalate", desk, team)
	jira := func(method, path, body string) string {
		req, err := http.NewRequestWithContext(t.Context(), method, team.Connect[1]+"/rest/api/3/"+path, strings.NewReader(body))
		must(t, err)
		req.SetBasicAuth(team.Connect[5], team.Secret)
		return callJSON(t, req)
	}
	jira(http.MethodPost, "issue", `{"fields":{"project":{"key":"OPS"},"issuetype":{"name":"Epic"},"summary":"Escalations"}}`)
	l.edit("--on-create", "team:labels=desk, urgent", "--on-create", "team:parent=OPS-1", "--on-create", "team:components=Backend")
	l.edit("--add-field", "desk:requester_name=team:External ID")
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle, "labels": "escalate"})
	must(t, err)
	l.await(team, "")
	wantText(t, jira(http.MethodGet, "issue/OPS-2", ""), `["desk","urgent"]`, `"key":"OPS-1"`, `"Backend"`, `"customfield_10050":"`)
	l.move(team, "In Progress", desk, "is now In Progress.")
	l.move(team, "On Hold", desk, "is now On Hold.")

	out, _ := l.Try("sync", "edit", "bugs", "--field", "status", "--map", "team:On Hold=desk:pending")
	wantText(t, out, "--use desk:FIELD")
	l.edit("--field", "status", "--use", "desk:status", "--map", "team:On Hold=desk:pending")
	l.await(desk, "status:pending")
	l.move(desk, "solved", team, "status:On Hold")
	l.pairInForm("Done", "open")
	l.pairInForm("To Do", "hold")
	l.move(team, "To Do", desk, "status:hold")
	l.move(team, "Done", desk, "status:open")
}

// Nobody has chosen an issue's first status, but the administrator has paired it. Tickets of the initial load keep theirs.
func TestEscalatedTicketWaitsFromTheStart(t *testing.T) {
	t.Parallel()
	for name, pairedFirst := range map[string]bool{"paired, then escalated": true, "escalated, then paired": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
			_, err := desk.System.Create(t.Context(), map[string]string{"title": "Loaded", "labels": "escalate"})
			must(t, err)
			key, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
			must(t, err)
			time.Sleep(3 * time.Second) // both tickets are clearly older than the sync
			l := startLinked(t, "escalate", desk, team, "--existing", "copy")
			pair := func() {
				l.edit("--field", "status", "--use", "desk:status", "--map", "team:To Do=desk:hold", "--map", "team:Done=desk:open")
			}
			if pairedFirst {
				pair()
			}
			time.Sleep(3 * time.Second) // and the escalation is clearly newer
			must(t, desk.System.Edit(t.Context(), key, map[string]string{"labels": "escalate"}))
			l.await(desk, "OPS-")
			if !pairedFirst {
				pair()
			}
			l.await(desk, "status:hold")
			l.move(team, "Done", desk, "status:open")
			tickets, err := desk.System.Tickets(t.Context())
			must(t, err)
			if all := fmt.Sprint(tickets); strings.Contains(all, "status:hold") || !strings.Contains(all, "OPS-1") || !strings.Contains(all, "OPS-2") {
				t.Errorf("want two escalated tickets, and none on hold: %s", all)
			}
		})
	}
}

func TestPairsOfAMirrorDoNotBounce(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.move(team, "Done", desk, "status:solved")
	l.pairInForm("To Do", "hold")
	l.pairInForm("Done", "open")
	l.move(team, "To Do", desk, "status:hold")
	l.move(team, "Done", desk, "status:open")
	l.move(desk, "pending", team, "status:Done")
	l.edit("--field", "status", "--map", "team:Done=desk:solved", "--map", "desk:open=team:In Progress")
	l.move(desk, "open", team, "status:In Progress")
	l.move(team, "Done", desk, "status:solved")
}

func TestHoldInServiceNowGetsItsReason(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "servicenow", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	l.edit("--field", "status", "--map", "team:In Progress=desk:On Hold", "--map", "team:On Hold=desk:Resolved")
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.move(team, "In Progress", desk, "status:On Hold")
	l.move(team, "On Hold", desk, "status:Resolved")
}

func TestStatusesOfTheSameNameArePaired(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "servicenow", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.move(team, "In Progress", desk, "status:In Progress")
	l.move(team, "On Hold", desk, "status:On Hold")
	l.move(desk, "In Progress", team, "status:In Progress")
	l.move(desk, "On Hold", team, "status:On Hold")
	l.move(team, "Done", desk, "status:Resolved")
}

func TestClosedIssueDoesNotCloseItsTicketForGood(t *testing.T) {
	t.Parallel()
	for connector, want := range map[string]string{"zendesk": "status:solved", "servicenow": "status:Resolved"} {
		t.Run(connector, func(t *testing.T) {
			t.Parallel()
			desk, team := day.Simulate(t, connector, false), day.RealGitea(t)
			l := startLinked(t, "mirror", desk, team)
			_, err := team.System.Create(t.Context(), map[string]string{"title": linkedTitle})
			must(t, err)
			l.await(desk, "")
			must(t, team.System.Edit(t.Context(), l.await(team, ""), map[string]string{"status": "closed"}))
			l.await(desk, want)
		})
	}
}

func TestNewPairAppliesToExistingTicketsOnRequest(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.move(team, "Done", desk, "status:solved")
	wantText(t, l.saveStatusForm("value/team/desk/Done", "pending", "reapply", "true"), "OPS-1")
	l.await(desk, "status:pending")
	l.await(team, "status:Done")
}

// saveStatusForm saves the form of the status, and returns the review if that asks for a confirmation, which it then gives.
func (l linked) saveStatusForm(fields ...string) (review string) {
	l.t.Helper()
	page := l.post("/syncs/bugs/fields/edit?field=status", append(fields, "save", "true")...)
	rig.Eventually(l.t, "the saved change", func() error {
		if strings.HasPrefix(page, "/syncs/bugs") {
			return nil
		}
		form := []string{"step", "status"}
		if strings.Contains(page, `value="apply"`) {
			form[1], review = "apply", page
		}
		for _, input := range hiddenInput.FindAllStringSubmatch(page, -1) {
			form = append(form, input[1], input[2])
		}
		action := reviewAction.FindStringSubmatch(page)
		if action == nil {
			l.t.Fatal(page)
		}
		page = l.post(action[1], form...)
		return errors.New(page)
	})
	return review
}

var (
	hiddenInput  = regexp.MustCompile(`<input type="hidden" name="(\w+)" value="(.*?)">`)
	reviewAction = regexp.MustCompile(`action="([^"]*/review)"`)
)

func TestStatusPairsSurviveRenamesAndCorrections(t *testing.T) {
	t.Parallel()
	desk, team := day.RealGitea(t), day.RealRedmine(t)
	l := startLinked(t, "mirror", desk, team)
	script := func(text string) {
		_, err := team.Redmine.RunScript(text, nil)
		must(t, err)
	}
	_, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.move(desk, "closed", team, "status:Closed")
	l.move(desk, "open", team, "status:New")

	// The issue's status gets another name, and so does the one that it is about to get, while Entente is stopped.
	must(t, l.Kill())
	script(`IssueStatus.find_by!(name: 'New').update!(name: 'Triage'); IssueStatus.find_by!(name: 'Closed').update!(name: 'Done')`)
	l = linked{start(t, rig.Binary(t), l.Dir), desk, team}
	l.move(desk, "closed", team, "status:Done")
	script(`IssueStatus.find_by!(name: 'Done').update!(name: 'Shipped')`) // and while it runs
	l.move(desk, "open", team, "status:Triage")
	l.move(desk, "closed", team, "status:Shipped")
	if out := rig.Conflicts(t, l.API()); strings.Contains(out, "status") {
		t.Errorf("a rename was taken for an edit: %s", out)
	}
	rig.Eventually(t, "the current names", func() error {
		if page := l.read(l.console.Get(l.console.URL + "/syncs/bugs/fields")); !strings.Contains(page, "Shipped") || strings.Contains(page, "has no value") {
			return errors.New(page)
		}
		return nil
	})

	// A corrected pair leaves existing issues alone, unless the administrator asks for more.
	if review := l.saveStatusForm("value/desk/team/closed", "Resolved"); review != "" {
		t.Errorf("the pair alters records: %s", review)
	}
	l.await(team, "status:Shipped")
	wantText(t, l.saveStatusForm("reapply", "true"), "Resolved")
	l.await(team, "status:Resolved")

	// A change that the workflow refuses gets the pair that is saved next, whether that is corrected or new.
	l.move(desk, "open", team, "status:Triage")
	script(`WorkflowTransition.where(new_status: IssueStatus.where(name: %w[Resolved Triage])).delete_all`)
	l.edit("--field", "status", "--option", "desk:reapply=", "--option", "team:reapply=")
	for _, step := range []struct{ status, target string }{{"closed", "Rejected"}, {"open", "In Progress"}} {
		must(t, desk.System.Edit(t.Context(), l.await(desk, ""), map[string]string{"status": step.status}))
		rig.Eventually(t, "the hold", func() error {
			if out := l.Entente("inbox", "--all", "--json"); !strings.Contains(out, fmt.Sprintf(`"text": %q`, step.status)) {
				return errors.New(out)
			}
			return nil
		})
		l.edit("--field", "status", "--map", "desk:"+step.status+"=team:"+step.target)
		l.await(team, "status:"+step.target)
	}
	if out := l.Entente("sync", "export", "bugs", "--terms"); strings.Contains(out, "Rejected") || strings.Contains(out, "Resolved") {
		t.Errorf("the pact has a pair: %s", out)
	}
}

func TestRejectedIssueIsNotResolved(t *testing.T) {
	t.Parallel()
	desk, team := day.RealRT(t), day.RealRedmine(t)
	_, err := team.Redmine.RunScript(`%w[Customer Company].each { |name|
		IssueCustomField.create!(name: name, field_format: 'string', projects: Project.all, trackers: Tracker.all) }`, nil)
	must(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, desk.RT.URL+"/REST/2.0/user",
		strings.NewReader(`{"Name":"carla","RealName":"Carla Cruz","EmailAddress":"carla@contoso.example","Organization":"Contoso Ltd"}`))
	must(t, err)
	req.Header.Set("Authorization", "token "+desk.RT.Admin.Token)
	callJSON(t, req)
	l := startLinked(t, "escalate", desk, team)
	l.edit("--add-field", "desk:Requestor name=team:Customer", "--add-field", "desk:Requestor organization=team:Company")
	ticket, err := desk.RT.Create(t.Context(), desk.RT.Human, map[string]any{"Subject": linkedTitle, "Requestor": "carla@contoso.example"})
	must(t, err)
	must(t, desk.RT.Comment(t.Context(), desk.RT.Human, ticket, "/escalate", true))
	issue, err := team.Redmine.Issue(t.Context(), team.Redmine.Human, string(l.await(team, "")))
	must(t, err)
	wantText(t, fmt.Sprint(issue["custom_fields"]), "Carla Cruz", "Contoso Ltd")
	l.move(team, "Rejected", desk, "is now Rejected.")
	l.move(team, "In Progress", desk, "is now In Progress.")

	l.edit("--field", "status", "--use", "desk:Status", "--direction", "both")
	l.await(desk, "status:open") // the developer's status is the newer one
	l.pairInForm("Rejected", "rejected")
	l.move(team, "Rejected", desk, "status:rejected")
	l.move(team, "Resolved", desk, "status:resolved")
	l.move(desk, "open", team, "status:In Progress")

	_, err = team.Redmine.RunScript(`status = IssueStatus.create!(name: 'Deferred')
		Tracker.all.to_a.product(Role.all.to_a) { |tracker, role|
			WorkflowTransition.create!(tracker: tracker, role: role, old_status: IssueStatus.find_by!(name: 'In Progress'), new_status: status) }`, nil)
	must(t, err)
	l.edit("--field", "status", "--map", "desk:stalled=team:Deferred", "--map", "team:Deferred=desk:new")
	l.move(desk, "stalled", team, "status:Deferred")
}

// callJSON sends a request that must succeed, and returns the response.
func callJSON(t testing.TB, req *http.Request) string {
	t.Helper()
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s: %s, %v: %s", req.URL.Path, resp.Status, err, body)
	}
	return string(body)
}

func TestRecreatedSyncLeavesAPairedStatus(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	l.edit("--field", "status", "--map", "team:Done=desk:open")
	key, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.move(team, "Done", desk, "status:open")
	rig.WriteFile(t, filepath.Join(l.Dir, "rules.json"), l.Entente("sync", "export", "bugs"))
	l.Entente("sync", "remove", "bugs", "--yes")
	l.Entente("sync", "create", "desk", "team:"+team.Scope["project"], "--from", "rules.json")
	must(t, desk.System.Comment(t.Context(), key, "Still linked", false))
	l.await(team, "Still linked")
	l.move(desk, "open", team, "status:Done")
}

func TestCustomerAcceptsItsProviderAndANewStatus(t *testing.T) {
	t.Parallel()
	provider := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jsm", false)
	code := rig.InvitationCode(provider.Entente("sync", "invite", "globex", "--from", provider.addSystem("desk", desk), "--template", "provider", "--name", "bugs", "--yes"))
	l := linked{start(t, provider.binary, rig.Dir(t), code), desk, team}
	_, err := team.System.Create(t.Context(), map[string]string{"title": "Private"})
	must(t, err)
	l.Entente("sync", "accept", code, "--from", l.addSystem("team", team), "--yes")
	_, err = desk.System.Create(t.Context(), map[string]string{"title": linkedTitle, "labels": "globex"})
	must(t, err)
	l.await(team, "")

	provider.Entente("sync", "edit", "bugs", "--field", "status", "--add-value", "desk:pending", "--yes")
	var hash []string
	rig.Eventually(t, "the proposal", func() error {
		out, _ := l.Try("sync", "accept", "bugs", "--dry-run")
		if hash = regexp.MustCompile(`--confirm (\w+)`).FindStringSubmatch(out); hash == nil {
			return errors.New(out)
		}
		return nil
	})
	l.edit("--accept", hash[1], "--field", "status", "--map", "waiting=team:Waiting for customer")
	l.move(desk, "pending", team, "status:Waiting for customer")
	l.move(desk, "open", team, "status:In Progress") // work that has waited does not start over
	awaitTitles(t, desk, linkedTitle)
}
