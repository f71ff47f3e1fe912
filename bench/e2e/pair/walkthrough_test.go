//go:build servers && long

package pair_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/e2e/pair"
)

// TestWalkThrough runs the tutorial for Redmine and Request Tracker against real servers.
func TestWalkThrough(t *testing.T) {
	root, err := filepath.Abs(filepath.Join("..", "..", ".."))
	must(t, err)
	ctx, systems := pair.StartForTest(t, root, 0, 8*time.Minute)
	p := page.New(t, "bench/e2e/pair/testdata/redmine-and-request-tracker.md")
	p.Set("https://redmine.acme.example", systems.Redmine.URL)
	p.Set("https://rt.globex.example", systems.RT.URL)
	p.Set("REDMINE_KEY", systems.Redmine.Service.Token)
	p.Set("RT_TOKEN", systems.RT.Service.Token)

	const (
		curl    = "curl -sSf -H 'Content-Type: application/json' "
		redmine = curl + "-H 'X-Redmine-API-Key: REDMINE_KEY' https://redmine.acme.example"
	)
	rt := curl + "-H 'Authorization: token " + systems.RT.Human.Token + "' https://rt.globex.example/REST/2.0"
	// The generated binding uses the three priorities of a new RT, which package pair names differently.
	const rt50, rt100 = "high", "urgent"
	shell := p.Terminal("acme")
	awaitTicket := func(title, priority string) {
		p.Await(func() error {
			tickets, err := systems.Tickets(ctx, false)
			if err == nil && (len(tickets) != 1 || tickets[0].Title != title || tickets[0].Priority != priority) {
				err = fmt.Errorf("got the tickets %+v, want %q with the priority %s", tickets, title, priority)
			}
			return err
		})
	}
	awaitIssue := func(title string) {
		shell.Await(redmine+"/issues/ISSUE.json", title)
		shell.Await("entente status --json", `"pending_writes": 0`)
	}
	firstID := func(response string) string {
		return regexp.MustCompile(`"id" *: *"?(\d+)`).FindStringSubmatch(response)[1]
	}
	p.Run(page.Hooks{
		"make a typo": func() {
			shell.Run("entente doctor")
			issue := `{"issue":{"project_id":"sync","tracker_id":1,"subject":"Router down","priority_id":3}}`
			p.Set("ISSUE", firstID(shell.Run(redmine+"/issues.json -d '"+issue+"'")))
			awaitTicket("Router down", rt100)
			ticket := firstID(shell.Run(rt + `/tickets -G --data-urlencode "query=Subject = 'Router down'"`))
			shell.Run(rt + "/ticket/" + ticket + ` -X PUT -d '{"Subject":"Rooter town"}'`)
			awaitIssue("Rooter town")
		},
		"the title is back": func() {
			awaitTicket("Router down", rt100)
			awaitIssue("Router down")
		},
		"the priority drops": func() {
			awaitTicket("Router down", rt50)
			shell.Await("entente sync show redmine", `update +done`)
		},
		"the priority is back": func() { awaitTicket("Router down", rt100) },
	})
}
