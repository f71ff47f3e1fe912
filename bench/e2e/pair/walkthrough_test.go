//go:build system && !short

package pair_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
	"github.com/entente-sync/entente/bench/internal/page"
	"github.com/entente-sync/entente/proto/platform/porttest"
)

// TestWalkThrough runs the tutorial for Redmine and Request Tracker against real servers.
func TestWalkThrough(t *testing.T) {
	root, err := filepath.Abs(filepath.Join("..", "..", ".."))
	must(t, err)
	ctx, systems := pair.StartForTest(t, root, 0, 8*time.Minute)
	p := page.New(t, "docs/tutorials/redmine-and-request-tracker.md")
	p.Set("CHECKOUT", root)
	p.Set("https://redmine.acme.example", systems.Redmine.URL)
	p.Set("https://rt.globex.example", systems.RT.URL)
	p.Set("REDMINE_KEY", systems.Redmine.Service.Token)
	p.Set("RT_TOKEN", systems.RT.Service.Token)

	const (
		curl    = "curl -sSf -H 'Content-Type: application/json' "
		redmine = curl + "-H 'X-Redmine-API-Key: REDMINE_KEY' https://redmine.acme.example"
	)
	rt := curl + "-H 'Authorization: token " + systems.RT.Human.Token + "' https://rt.globex.example/REST/2.0"
	shell := p.Terminal("main")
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
		shell.Await("entente status --json --agent acme.yaml", `"pending_writes": 0`)
	}
	firstID := func(response string) string {
		return regexp.MustCompile(`"id" *: *"?(\d+)`).FindStringSubmatch(response)[1]
	}
	p.Run(page.Hooks{
		"choose free ports": func() {
			free, err := porttest.Reserve(4)
			must(t, err)
			const host = "127.0.0.1:"
			ports := strings.NewReplacer(host+"7443", free[0], host+"7490", free[1], host+"7491", free[2], host+"7492", free[3])
			for _, name := range []string{"hub.yaml", "acme.yaml", "globex.yaml"} {
				shell.Write(name, ports.Replace(shell.Read(name)))
			}
		},
		"make a typo": func() {
			shell.Run("entente doctor -f acme.yaml")
			issue := `{"issue":{"project_id":"sync","tracker_id":1,"subject":"Router down","priority_id":3}}`
			p.Set("ISSUE", firstID(shell.Run(redmine+"/issues.json -d '"+issue+"'")))
			awaitTicket("Router down", "high")
			ticket := firstID(shell.Run(rt + `/tickets -G --data-urlencode "query=Subject = 'Router down'"`))
			shell.Run(rt + "/ticket/" + ticket + ` -X PUT -d '{"Subject":"Rooter town"}'`)
			awaitIssue("Rooter town")
		},
		"the title is back": func() {
			awaitTicket("Router down", "high")
			awaitIssue("Router down")
		},
		"the priority drops": func() {
			awaitTicket("Router down", "normal")
			shell.Await("entente backfill status redmine --json --agent acme.yaml", `"state": "STATE_DONE"`)
		},
		"the priority is back": func() { awaitTicket("Router down", "high") },
	})
}
