//go:build servers && long

package breakage

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/realtest"
)

func redmineBreakages() []breakage {
	systems := func(s *scene) (near, far system) { return newRedmine(s), simulate(s, "jira", nil) }
	const reporter = 5 // a role of Redmine's default data, which may add issues and notes, but not edit them
	return []breakage{{
		name: "Redmine membership removed", systems: systems, inflict: changeRole(0),
		want: symptom{code: "system.denied", cause: "403"},
	}, {
		name: "Redmine edit permission lost", systems: systems, inflict: changeRole(reporter),
		want: symptom{code: "system.denied", cause: "title"},
	}}
}

// changeRole gives the agent's account another role in near's project, or none if that is 0.
func changeRole(role int) func(*scene) func() {
	return func(s *scene) func() {
		r := s.near.system.(*redmine)
		before := r.setRole(role)
		return func() { r.setRole(before) }
	}
}

// setRole replaces the role of the agent's account, and returns the previous one.
func (r *redmine) setRole(role int) (previous int) {
	path := "/projects/" + r.Project + "/memberships.json"
	var list struct {
		Memberships []struct {
			ID    int
			User  struct{ ID int }
			Roles []struct{ ID int }
		}
	}
	r.administer(http.MethodGet, path, "", &list)
	for _, m := range list.Memberships {
		if m.User.ID == r.account {
			previous = m.Roles[0].ID
			if role != 0 { // in one step, so that the account never loses the project
				r.administer(http.MethodPut, fmt.Sprintf("/memberships/%d.json", m.ID), fmt.Sprintf(`{"membership":{"role_ids":[%d]}}`, role), nil)
				return previous
			}
			r.administer(http.MethodDelete, fmt.Sprintf("/memberships/%d.json", m.ID), "", nil)
		}
	}
	if role != 0 {
		r.administer(http.MethodPost, path, fmt.Sprintf(`{"membership":{"user_id":%d,"role_ids":[%d]}}`, r.account, role), nil)
	}
	return previous
}

// administer calls the API as an administrator. out may be nil.
func (r *redmine) administer(method, path, body string, out any) {
	request, err := http.NewRequestWithContext(r.scene.Context(), method, r.URL+path, strings.NewReader(body))
	must(r.scene, err)
	request.Header = http.Header{"Content-Type": {"application/json"}, "X-Redmine-Api-Key": {r.Admin.Token}}
	response, err := http.DefaultClient.Do(request)
	must(r.scene, err)
	defer response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		r.scene.Fatalf("%s %s: %s", method, path, response.Status)
	}
	if out != nil {
		must(r.scene, json.NewDecoder(response.Body).Decode(out))
	}
}

// redmine is a system on a project of a real Redmine.
type redmine struct {
	realtest.RedmineServer
	ticketPact
	scene   *scene
	account int // the ID of the agent's user
}

func newRedmine(s *scene) *redmine {
	server, err := s.world.redmine()
	must(s, err)
	project := fmt.Sprint("case", s.number)
	must(s, server.NewProject(s.Context(), project))
	members, err := server.Members(s.Context())
	must(s, err)
	r := &redmine{*server, ticketPact{"redmine", map[string]string{"project": project}}, s, members[server.Service.Name]}
	r.Project = project
	return r
}

func (r *redmine) connection() (connector, secret string, flags []string) {
	return r.connector, r.Service.Token, []string{"--url", r.URL}
}

func (r *redmine) create(title string) string {
	id, err := r.Create(r.scene.Context(), r.Human, map[string]any{"subject": title})
	must(r.scene, err)
	return id
}

func (r *redmine) retitle(key, title string) {
	must(r.scene, r.Edit(r.scene.Context(), r.Human, key, map[string]any{"subject": title}))
}

func (r *redmine) comment(key, text string) {
	must(r.scene, r.Comment(r.scene.Context(), r.Human, key, text, false))
}

func (r *redmine) contents() (lines []string) {
	time.Sleep(editInterval) // these reads must leave Redmine time for the agents
	issues, err := r.Issues(r.scene.Context(), r.Human)
	must(r.scene, err)
	for _, row := range issues {
		issue, err := r.Issue(r.scene.Context(), r.Human, fmt.Sprint(row["id"]))
		must(r.scene, err)
		var comments []string
		journals, _ := issue["journals"].([]any)
		for _, j := range journals {
			if journal, _ := j.(map[string]any); journal["private_notes"] != true {
				comments = append(comments, fmt.Sprint(journal["notes"]))
			}
		}
		lines = append(lines, ticketLine(fmt.Sprint(issue["subject"]), comments))
	}
	return lines
}
