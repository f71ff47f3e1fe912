//go:build servers && long

package up_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// tracking is a GitHub repository whose issues a Jira project tracks.
type tracking struct{ linked }

func startTracking(t *testing.T, template, project string, isAdmin bool) tracking {
	t.Helper()
	t.Parallel()
	upstream, team := day.Simulate(t, "github", false), day.Simulate(t, "jira", false)
	team.Sim.Use(func(simkit.Tracker) { team.Sim.Admin = isAdmin })
	team.Scope = map[string]string{"project": project}
	return tracking{startLinked(t, template, upstream, team)}
}

// github calls the API of the repository's issues as a user.
func (l tracking) github(method, path, body string) string {
	l.t.Helper()
	req, err := http.NewRequestWithContext(l.t.Context(), method, l.desk.Connect[1]+"/repos/"+githubsim.Repository+"/issues"+path, strings.NewReader(body))
	must(l.t, err)
	req.Header.Set("Authorization", "Bearer "+l.desk.Sim.Definition.UserAuth.Secret.Reveal())
	return callJSON(l.t, req)
}

// awaitIssue waits until the JSON of some fields of an issue in Jira has all of want.
func (l tracking) awaitIssue(number, fields string, want ...string) {
	l.t.Helper()
	rig.Eventually(l.t, fmt.Sprint(number, want), func() error {
		time.Sleep(300 * time.Millisecond)
		req, err := http.NewRequestWithContext(l.t.Context(), http.MethodGet, l.team.Connect[1]+"/rest/api/3/issue/"+number+"?fields="+fields, nil)
		must(l.t, err)
		req.SetBasicAuth(l.team.Connect[5], l.team.Secret)
		resp, err := http.DefaultClient.Do(req)
		must(l.t, err)
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		for _, text := range want {
			if !strings.Contains(string(body), text) {
				return fmt.Errorf("got %s", body)
			}
		}
		return err
	})
}

func (l tracking) awaitGreen() {
	l.t.Helper()
	rig.Eventually(l.t, "a sync without differences and problems", func() error {
		for _, command := range [][]string{{"verify"}, {"status", "--exit-code"}} {
			if out, err := l.Try(command...); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
		}
		return nil
	})
}

func TestTrackedIssueFollowsItsSource(t *testing.T) {
	l := startTracking(t, "track", jirasim.Project, true)
	l.github(http.MethodPost, "", `{"title":"Crash","labels":["track","bug"],"milestone":1}`)
	l.awaitIssue("OPS-1", "issuetype,fixVersions", `"Bug"`, `"v1.0"`)
	must(t, l.team.System.Edit(t.Context(), l.await(l.team, ""), map[string]string{"status": "In Review"}))
	l.github(http.MethodPatch, "/1", `{"state":"closed","state_reason":"not_planned","milestone":null}`)
	l.awaitIssue("OPS-1", "status,comment,resolution,fixVersions", "not planned", `"In Review"`, `"resolution":null`, `"fixVersions":[]`)
	l.awaitGreen()
	l.github(http.MethodPatch, "/1", `{"state":"open"}`)
	l.awaitIssue("OPS-1", "status", `"To Do"`)
	l.github(http.MethodPatch, "/1", `{"state":"closed","state_reason":"completed"}`)
	l.awaitIssue("OPS-1", "status", `"Done"`)
	l.github(http.MethodPatch, "/1", `{"state":"open","labels":["track"],"milestone":1}`)
	l.awaitIssue("OPS-1", "status,issuetype,fixVersions", `"To Do"`, `"Task"`, `"v1.0"`)
	l.awaitGreen()
	wantText(t, l.github(http.MethodGet, "/1", ""), `"comments":0`)
	tracker := &adminv1.EditDraftResponse{Mapping: &adminv1.Mapping{Template: "track-to"}, Trigger: &adminv1.Trigger{None: true}}
	for path, want := range map[string]string{
		"/syncs/bugs/fields": mapping.Sharing(tracker), "/syncs/bugs/fields/edit?field=status": "In Review", "/setup/connect?job=track&a=desk&b=team": "will go from GitHub to Jira",
	} {
		wantText(t, l.read(l.console.Get(l.console.URL+path)), want)
	}
}

func TestTrackedIssueDoesNotWaitForItsVersion(t *testing.T) {
	l := startTracking(t, "track", jirasim.Project, false)
	l.github(http.MethodPost, "", `{"title":"Crash","labels":["track"],"milestone":1}`)
	l.awaitIssue("OPS-1", "fixVersions", `"fixVersions":[]`)
	l.github(http.MethodPatch, "/1", `{"state":"closed"}`)
	l.awaitIssue("OPS-1", "status", `"Done"`)
	wantText(t, l.Entente("inbox", "--all", "--json"), `"text": "v1.0"`)
	l.team.Sim.Use(func(jira simkit.Tracker) { jira.(*jirasim.Site).AddVersion("v1.0") })
	l.awaitIssue("OPS-1", "fixVersions", `"v1.0"`)
}

func TestIssueThatWasRejectedBeforeItsLabelIsTracked(t *testing.T) {
	l := startTracking(t, "track", jirasim.Project, false)
	l.github(http.MethodPost, "", `{"title":"Crash"}`)
	l.github(http.MethodPatch, "/1", `{"state":"closed","state_reason":"not_planned"}`)
	time.Sleep(3 * time.Second) // the label is clearly newer
	l.github(http.MethodPatch, "/1", `{"labels":["track"]}`)
	l.awaitIssue("OPS-1", "status,comment", `"To Do"`, "not planned")
	l.awaitGreen()
}

func TestTrackedSubIssueFindsItsParent(t *testing.T) {
	l := startTracking(t, "track", jirasim.Project, false)
	for i, c := range []struct{ labels, childType string }{{"track", "Subtask"}, {"track,epic", "Task"}} {
		var child struct{ ID, Number int }
		must(t, json.Unmarshal([]byte(l.github(http.MethodPost, "", `{"title":"Part"}`)), &child))
		l.github(http.MethodPost, "", `{"title":"Whole"}`)
		l.github(http.MethodPost, fmt.Sprintf("/%d/sub_issues", child.Number+1), fmt.Sprintf(`{"sub_issue_id":%d}`, child.ID))
		l.desk.Sim.Use(func(g simkit.Tracker) { // at once, and the child first
			must(t, g.Edit(connectors.Key(strconv.Itoa(child.Number)), map[string]string{"labels": "track"}))
			must(t, g.Edit(connectors.Key(strconv.Itoa(child.Number+1)), map[string]string{"labels": c.labels}))
		})
		rig.Eventually(t, "both copies", func() error {
			tickets, err := l.team.System.Tickets(t.Context())
			if len(tickets) != 2*i+2 {
				return fmt.Errorf("got %v", tickets)
			}
			for _, copied := range tickets[2*i:] {
				if copied.Fields["title"] == "Part" {
					l.awaitIssue(copied.Number, "issuetype,parent", strconv.Quote(c.childType), "Whole")
				}
			}
			return err
		})
	}
	l.awaitGreen()
}

func TestTrackedIssueGetsItsResolutionAndLinksBack(t *testing.T) {
	l := startTracking(t, "track-linked", jirasim.StrictProject, false)
	l.github(http.MethodPost, "", `{"title":"Crash","labels":["track"]}`)
	l.await(l.desk, "SUP-1")
	l.github(http.MethodPatch, "/1", `{"state":"closed","state_reason":"not_planned"}`)
	l.awaitIssue("SUP-1", "status,resolution", `"Resolved"`, "t Do")
	l.github(http.MethodPatch, "/1", `{"state":"open"}`)
	l.awaitIssue("SUP-1", "status,resolution", `"Open"`, `"resolution":null`)
	l.awaitGreen()
	wantText(t, l.github(http.MethodGet, "/1", ""), `"comments":1`)
}

func TestTrackedIssueIsRejectedInRedmine(t *testing.T) {
	t.Parallel()
	l := tracking{startLinked(t, "track", day.Simulate(t, "github", false), day.RealRedmine(t))}
	l.github(http.MethodPost, "", `{"title":"Crash","labels":["track"]}`)
	l.await(l.team, "status:New")
	l.github(http.MethodPatch, "/1", `{"state":"closed","state_reason":"not_planned"}`)
	l.await(l.team, "status:Rejected")
	l.awaitGreen()
}

func TestTrackedIssueFromGitea(t *testing.T) {
	t.Parallel()
	upstream := day.RealGitea(t)
	call := func(method, path, body string) {
		must(t, upstream.Gitea.Call(t.Context(), upstream.Gitea.Human, method, "repos/entente/app/"+path, json.RawMessage(body), nil))
	}
	team := day.Simulate(t, "jira", false)
	team.Sim.Use(func(simkit.Tracker) { team.Sim.Admin = true })
	l := tracking{startLinked(t, "track", upstream, team)}
	key, err := upstream.System.Create(t.Context(), map[string]string{"title": "Crash", "labels": "track,Kind/Bug,Reviewed/Won't Fix"})
	must(t, err)
	call(http.MethodPost, "milestones", `{"title": "v2.0"}`)
	call(http.MethodPatch, "issues/"+string(key), `{"milestone": 1}`)
	l.awaitIssue("OPS-1", "issuetype,fixVersions", `"Bug"`, "v2.0")
	call(http.MethodPatch, "issues/"+string(key), `{"state": "closed"}`)
	l.awaitIssue("OPS-1", "status,comment", "To Do", "not planned")
	l.awaitGreen()
}
