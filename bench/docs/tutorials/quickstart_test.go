//go:build servers

package tutorials_test

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// TestQuickstart runs the page without a browser. bench/browser/quickstart.test.mjs follows its screens.
func TestQuickstart(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/quickstart.md")
	zendesk, jira, shell := p.System("7801"), p.System("7802"), p.Terminal("main")
	p.Run(page.Hooks{
		"connect both systems": func() {
			shell.Run("echo simulated-client-secret | entente sync connect zendesk --url http://127.0.0.1:7801 --client-id entente --secret-file -")
			const connectJira = " | entente sync connect jira --url http://127.0.0.1:7802 --username sync@example.com --secret-file -"
			shell.Await("echo wrong"+connectJira, "credentials.*nothing was saved")
			shell.Await("echo sync-token"+connectJira, "^connected jira")
			shell.Await("echo wrong"+connectJira, "nothing was changed")
			shell.Run("entente sync create zendesk jira:OPS")
		},
		"escalate": func() {
			jira.Create(page.Fields{"title": "Refactor the build"})
			zendesk.Create(page.Fields{"title": "Reset my password"})
			zendesk.Create(page.Fields{"title": "Export is slow"})
			ticket := zendesk.Await("Export is slow")
			zendesk.Edit(ticket, page.Fields{"comment": "May cancel the contract", "internal": "on"})
			zendesk.Edit(ticket, page.Fields{"comment": "It takes ten minutes"})
			zendesk.Edit(ticket, page.Fields{"file": "export.log"})
			zendesk.Edit(ticket, page.Fields{"labels": "escalate"})
			jira.AwaitFile(jira.Await("Export is slow", "It takes ten minutes"), "export.log")
		},
		"fix": func() {
			issue := jira.Await("Export is slow")
			jira.Edit(issue, page.Fields{"comment": "Caused by our last release", "internal": "on"})
			jira.Edit(issue, page.Fields{"comment": "Fixed in 2.1"})
			jira.Edit(issue, page.Fields{"status": "Done"})
			zendesk.Await(`"status":"(new|open)"`, `Fixed in 2.1[^}]*"Internal":true`, `is now Done[^}]*"Internal":true`, "OPS-2")
			jira.Await("Export is slow", `"Links":\[.*/tickets/2`)
			shell.Await("entente inbox --all --kind change,approval --json", rig.NoItems) // not for the ticket without tags either
			shell.Await("entente record why zendesk:2 title", `is "Export is slow"`)
			checkRestartWithMetrics(t, p)
		},
		"comment on a closed ticket": func() {
			zendesk.Edit(zendesk.Await("Export is very slow"), page.Fields{"status": "closed"})
			closed := wording.NewTicket(wording.System("Zendesk"), "2", "")
			jira.Edit(awaitNote(p, jira, "Export is very slow", wording.Ended(closed, wording.Closed, true)), page.Fields{"comment": "Also fixed in 2.0.3"})
			awaitNote(p, jira, "Export is very slow", rig.Text(wording.LateComment(rig.Any, closed, wording.Closed)))
			shell.Await("entente inbox --all --kind change,approval --json", rig.NoItems)
		},
	})
	checkTickets(t, jira, 2, "Reset my password", "May cancel", "escalate")
	checkTickets(t, zendesk, 2, "Refactor", "Caused by")
	p.Next("docs/manual/12-inbox.md")
	p.Run(nil)
}

// awaitNote waits until the ticket with a title has a comment that shows a result of package wording.
func awaitNote(p *page.Page, system page.System, title, note string) (ticket simkit.Ticket) {
	p.Await(func() error {
		ticket = system.Await(title)
		for _, c := range ticket.Comments {
			if rig.Shows(c.Text, note) {
				return nil
			}
		}
		return fmt.Errorf("no note %q in %+v", note, ticket.Comments)
	})
	return ticket
}

// checkRestartWithMetrics checks that an edit during a restart arrives, and that both roles of "entente up" can be monitored.
func checkRestartWithMetrics(t *testing.T, p *page.Page) {
	zendesk, jira, shell := p.System("7801"), p.System("7802"), p.Terminal("main")
	up, urls := shell.Process("entente up"), map[string]string{}
	up.Stop()
	for _, file := range []string{"agent.yaml", "hub/hub.yaml"} {
		address, err := rig.ReserveAddress()
		must(t, err)
		shell.Write(file, shell.Read(file)+"\nmetrics: "+address+"\n")
		urls[file] = "http://" + address + "/metrics"
	}
	zendesk.Edit(zendesk.Await("Export is slow"), page.Fields{"title": "Export is very slow"})
	up.Start()
	jira.Await("Export is very slow")
	shell.Await("curl -s "+urls["hub/hub.yaml"], "entente_hub_ready 1")
	shell.Await("curl -s "+urls["agent.yaml"],
		`(?s)entente_agent_holds\S*"jira"} 0.*entente_agent_hub_connected 1.*linked_records\S*"jira"} 1.*system_up\S*"jira"} 1`)
}

func TestDemo(t *testing.T) {
	t.Parallel()
	p := page.New(t, "README.md")
	demo := p.Terminal("demo").Start("entente dev --systems jira,servicenow")
	first, second := p.DemoSides(demo)
	acme, globex := p.SystemAt(first.Connection.URL), p.SystemAt(second.Connection.URL)
	acme.Create(page.Fields{"title": "Export is slow"})
	globex.Edit(globex.Await("Export is slow"), page.Fields{"title": "Export is very slow"})
	acme.Await("Export is very slow")
	demo.Stop()
}
