//go:build servers && long

package pair_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

// IDs of Redmine's default statuses.
const (
	redmineResolved = 3
	redmineFeedback = 4
	redmineClosed   = 5
	redmineRejected = 6
)

// TestSharingRules checks private issues, RT's rule that reopens tickets, closed issues and group
// assignees. The subtests share the servers. Acme's user is mapped to Globex's.
func TestSharingRules(t *testing.T) {
	p := newFixture(t, 20*time.Minute)
	must(t, p.EditConfig("bindings/globex.yaml", "field: Owner,",
		fmt.Sprintf("field: Owner, people: {%s: %s},", p.Redmine.Human.Email, p.RT.Human.Email)))
	existing := map[string]int{"resolved": redmineResolved, "closed": redmineClosed, "rejected": redmineRejected, "waiting": redmineFeedback}
	for name, status := range existing {
		issue := p.createIssue(t, "was "+name)
		p.edit(t, issue, map[string]any{"notes": "first"})
		p.edit(t, issue, map[string]any{"status_id": status, "notes": "second"})
		must(t, p.Redmine.Attach(p.ctx, p.Redmine.Human, issue, "log.txt", []byte(name)))
	}
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))

	t.Run("closed issues at the first start", func(t *testing.T) {
		for name, want := range map[string]string{"resolved": "resolved", "closed": "closed", "rejected": "closed", "waiting": "waiting"} {
			if acme := p.wantStatus(t, "was "+name, want, 2); acme.ServiceWrites > 0 {
				t.Errorf("%s: %d writes to the source", name, acme.ServiceWrites)
			}
		}
	})
	t.Run("reopening", p.testReopening)
	t.Run("group assignee", p.testGroupAssignee)
	t.Run("private issues", p.testPrivateIssues)
	for _, site := range []string{pair.Acme, pair.Globex} {
		holds, err := p.Agent(site).Holds(p.ctx, nil)
		must(t, err)
		if len(holds) > 0 {
			t.Errorf("%s has holds: %+v", site, holds)
		}
	}
}

// edit acts as the administrator, who may also make issues private.
func (p fixture) edit(t *testing.T, issue string, fields map[string]any) {
	t.Helper()
	must(t, p.Redmine.Edit(p.ctx, p.Redmine.Admin, issue, fields))
}

func (p fixture) wantStatus(t *testing.T, title, status string, notes int) (acme pair.Ticket) {
	t.Helper()
	acme, globex := p.synced(t, title)
	if acme.Status != status || globex.Status != status || len(acme.Comments) != notes || len(globex.Comments) < notes {
		t.Errorf("want %s with %d notes; acme has %+v, globex %+v", status, notes, acme, globex)
	}
	return acme
}

func (p fixture) testReopening(t *testing.T) {
	issue := p.createIssue(t, "reopening")
	_, ticket := p.synced(t, "reopening")
	p.edit(t, issue, map[string]any{"status_id": redmineResolved, "notes": "Fixed."})
	if acme := p.wantStatus(t, "reopening", "resolved", 1); acme.ServiceWrites > 0 {
		t.Errorf("%d writes to the source", acme.ServiceWrites)
	}
	// A user's reply still reopens the ticket on both sides.
	must(t, p.RT.Comment(p.ctx, p.RT.Human, ticket.Key, "Still broken.", false))
	p.wantStatus(t, "reopening", "in_progress", 2)
}

// post calls Redmine's API as the administrator.
func (p fixture) post(t *testing.T, path string, body, out any) {
	t.Helper()
	encoded, err := json.Marshal(body)
	must(t, err)
	req, err := http.NewRequestWithContext(p.ctx, http.MethodPost, p.Redmine.URL+path, bytes.NewReader(encoded))
	must(t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Redmine-API-Key", p.Redmine.Admin.Token)
	res, err := http.DefaultClient.Do(req)
	must(t, err)
	defer res.Body.Close()
	if res.StatusCode != http.StatusCreated {
		t.Fatalf("POST %s: HTTP %d", path, res.StatusCode)
	}
	must(t, json.NewDecoder(res.Body).Decode(out))
}

func (p fixture) testGroupAssignee(t *testing.T) {
	var created struct{ Group struct{ ID int } }
	p.post(t, "/groups.json", map[string]any{"group": map[string]any{"name": "Support"}}, &created)
	const developer = 4 // a default role that can be assigned issues
	p.post(t, "/projects/"+p.Redmine.Project+"/memberships.json",
		map[string]any{"membership": map[string]any{"user_id": created.Group.ID, "role_ids": []int{developer}}}, new(any))
	issue := p.createIssue(t, "assigned")
	member := func(name string) any {
		row, err := p.Redmine.Issue(p.ctx, p.Redmine.Human, issue)
		must(t, err)
		object, _ := row[name].(map[string]any)
		return object["id"]
	}
	for _, step := range []struct {
		assignee any
		owner    string
	}{{member("author"), p.RT.Human.Login}, {created.Group.ID, p.RT.Human.Login}} { // a group changes nothing in RT
		p.edit(t, issue, map[string]any{"assigned_to_id": step.assignee})
		_, ticket := p.synced(t, "assigned")
		row, err := p.RT.Ticket(p.ctx, p.RT.Human, ticket.Key)
		must(t, err)
		if owner, _ := row["Owner"].(map[string]any); owner["id"] != step.owner {
			t.Errorf("RT's owner is %v, want %s", owner["id"], step.owner)
		}
		if got := member("assigned_to"); fmt.Sprint(got) != fmt.Sprint(step.assignee) {
			t.Errorf("Redmine's assignee is %v, want %v", got, step.assignee)
		}
	}
}

func (p fixture) testPrivateIssues(t *testing.T) {
	private, err := p.Redmine.Create(p.ctx, p.Redmine.Admin, map[string]any{"subject": "CANARY private", "is_private": true})
	must(t, err)
	must(t, p.Redmine.Attach(p.ctx, p.Redmine.Admin, private, "CANARY.txt", []byte("CANARY")))
	issue := p.createIssue(t, "private later")
	_, ticket := p.synced(t, "private later")
	p.edit(t, issue, map[string]any{"is_private": true, "description": "CANARY text", "notes": "CANARY note"})
	waitIdle(p.ctx, t, p.Pair)
	must(t, p.RT.Comment(p.ctx, p.RT.Human, ticket.Key, "Any news?", false))
	waitIdle(p.ctx, t, p.Pair)
	tickets, err := p.Tickets(p.ctx, true)
	must(t, err)
	requireNoCanary(t, tickets)
	if status, err := p.Agent(pair.Acme).Status(p.ctx); err != nil || status.Holds != 1 {
		t.Errorf("acme's status has %d holds, want 1 (%v)", status.GetHolds(), err)
	}

	for _, key := range []string{private, issue} {
		p.edit(t, key, map[string]any{"is_private": false})
	}
	acme, globex := p.synced(t, "private later")
	if globex.Description != "CANARY text" || len(globex.Comments) != 2 || !strings.Contains(fmt.Sprint(acme.Comments), "Any news?") {
		t.Errorf("after the restriction, acme has %+v, globex %+v", acme, globex)
	}
	p.synced(t, "CANARY private")
}
