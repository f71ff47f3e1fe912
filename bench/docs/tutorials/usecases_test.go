//go:build servers && long

package tutorials_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

// To show that something is not shared, these tests create it before something that is, and wait
// for the latter.

func TestTwoServiceDesks(t *testing.T) {
	t.Parallel()
	p := page.New(t, "bench/docs/tutorials/testdata/itsm.md")
	serviceNow, desk := p.System("7801"), p.System("7802")
	const title = "VPN is down"
	p.Run(page.Hooks{
		"hand over": func() {
			desk.Create(page.Fields{"title": "Another customer's request"})
			serviceNow.Create(page.Fields{"title": "Printer jams"})
			serviceNow.Create(page.Fields{"title": title})
			serviceNow.Edit(serviceNow.Await(title), page.Fields{"group": "Network", "priority": "2 - High"})
			desk.Edit(desk.Await(title, `"priority":"High"`), page.Fields{"status": "In Progress"})
			serviceNow.Await(title, `"status":"In Progress"`)
		},
		"edit both priorities": func() {
			desk.Edit(desk.Await(title), page.Fields{"priority": "Low"})
			awaitNextSeconds()
			serviceNow.Edit(serviceNow.Await(title), page.Fields{"priority": "1 - Critical"})
		},
		"the newer edit wins": func() {
			desk.Await(`"priority":"Highest"`, `was replaced[^}]*"Internal":true`)
			serviceNow.Await(`"priority":"1 - Critical"`)
		},
		"resolve": func() {
			desk.Edit(desk.Await(title), page.Fields{"status": "Resolved"})
			serviceNow.Await(title, `"status":"Resolved"`)
		},
	})
	checkTickets(t, desk, 2, "Printer")
	checkTickets(t, serviceNow, 2, "Another customer")

	// A value without a mapping holds only its field, and syncs once the saved file maps it.
	const file = "bindings/globex-jsm.yaml"
	globex := p.Terminal("globex")
	strict := strings.ReplaceAll(globex.Read(file), "unmapped: category", "unmapped: hold")
	globex.Write(file, strings.Replace(strict, "[Low, Lowest]", "Low", 1))
	globex.Run("entente agent reload")
	desk.Edit(desk.Await(title), page.Fields{"priority": "Lowest", "comment": "Waiting for the carrier"})
	serviceNow.Await("Waiting for the carrier", `"priority":"1 - Critical"`)
	desk.Await(`Lowest[^}]*"Internal":true`)
	globex.Await("entente inbox show value.unmapped", `(?s)is paired with “Lowest”.*HELP-2`)
	globex.Write(file, strict)
	serviceNow.Await(title, `"priority":"4 - Low"`)
	globex.Await("entente inbox --all --kind change,approval --json", rig.NoItems)
}

func TestProviderToCustomers(t *testing.T) {
	t.Parallel()
	p := page.New(t, "bench/docs/tutorials/testdata/provider-to-customers.md")
	jira, serviceNow, initech := p.System("7801"), p.System("7802"), p.System("7803")
	p.Run(page.Hooks{
		"report": func() {
			serviceNow.Create(page.Fields{"title": "Globex's own incident"})
			jira.Create(page.Fields{"title": "Renew our certificates"})
			jira.Create(page.Fields{"title": "Replace the firewall", "labels": "globex"})
			jira.Create(page.Fields{"title": "Restore the mailbox", "labels": "initech"})
			serviceNow.Await("Replace the firewall")
			initech.Await("Restore the mailbox")
			jira.Edit(jira.Await("Restore the mailbox"), page.Fields{"status": "Done", "comment": "All mail is back"})
			initech.Await(`"status":"Done"`, "All mail is back")
			jira.Edit(jira.Await("Replace the firewall"), page.Fields{"status": "Done", "comment": "It is installed"})
			serviceNow.Await(`"status":"Resolved"`, "It is installed")
		},
		"the customers edit": func() {
			initech.Edit(initech.Await("Restore the mailbox"), page.Fields{"title": "Restore both mailboxes", "comment": "Hurry up"})
			serviceNow.Edit(serviceNow.Await("Replace the firewall"), page.Fields{"comment": "Thank you"})
			jira.Await("Replace the firewall", "Thank you")
			jira.Edit(jira.Await("Restore the mailbox"), page.Fields{"title": "Restore the old mailbox"})
			initech.Await("Restore the old mailbox", "Hurry up")
		},
	})
	checkTickets(t, jira, 3, "both mailboxes", "Hurry up", "own incident")
	checkTickets(t, serviceNow, 2, "mail", "certificates")
	checkTickets(t, initech, 1, "firewall", "installed", "Thank you", "certificates")
}

func TestHistoricalLoad(t *testing.T) {
	t.Parallel()
	p := page.New(t, "bench/docs/tutorials/testdata/historical-load.md")
	jira, serviceNow := p.System("7801"), p.System("7802")
	const all = 12
	arrive := func(status string, n int) {
		for _, issue := range jira.Tickets() {
			if status == "" || issue.Fields["status"] == status {
				serviceNow.Await(fmt.Sprintf("%q", issue.Fields["title"]))
			}
		}
		checkTickets(t, serviceNow, n)
	}
	p.Run(page.Hooks{
		"nothing is copied": func() {
			p.Terminal("main").Await("entente status --details", ` yes .* jira +0 +0 .*\s+servicenow +0 +0 `)
			checkTickets(t, serviceNow, 0)
		},
		"the open issues arrive": func() { arrive("To Do", 1) },
		"all issues arrive":      func() { arrive("", all) },
	})
	checkTickets(t, jira, all)
}

func TestSwitchFromAnotherTool(t *testing.T) {
	t.Parallel()
	p := page.New(t, "bench/docs/tutorials/testdata/switch-from-another-tool.md")
	jira, github := p.System("7801"), p.System("7802")
	p.Run(page.Hooks{
		"the old tool has synced": func() {
			jira.Create(page.Fields{"title": "Export is slow", "comment": "Since Monday"})
			jira.Create(page.Fields{"title": "Login fails"})
			jira.Create(page.Fields{"title": "Report is empty"})
			github.Create(page.Fields{"title": "Export is slow", "comment": "Since Monday"})
			awaitNextSeconds()
			github.Create(page.Fields{"title": "Login fails on Safari"})
			p.Set("2026-03-01T18:00:00Z", time.Now().UTC().Format(time.RFC3339))
		},
		"nothing is duplicated": func() {
			github.Await("Report is empty")
			jira.Await("Login fails on Safari")
			jira.Edit(jira.Await("Export is slow"), page.Fields{"comment": "Fixed in 2.1"})
			github.Edit(github.Await("Export is slow", "Fixed in 2.1"), page.Fields{"comment": "Confirmed"})
			jira.Await("Export is slow", "Confirmed")
		},
	})
	for _, system := range []page.System{jira, github} {
		checkTickets(t, system, 3)
		if all := system.JSON(); strings.Count(all, "Since Monday") != 1 {
			t.Errorf("the old comment must exist once: %s", all)
		}
	}
}

// awaitNextSeconds separates two events for a system whose times have whole seconds.
func awaitNextSeconds() {
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(2 * time.Second)))
}
