//go:build servers

package jobs

import (
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestChoicesForTicketsAreKept(t *testing.T) {
	u := newUser(t)
	jira, boards := u.connect("jira", "jira"), u.connect("azuredevops", "boards")
	jira.add(tickets, "old")
	boards.add(tickets, "old")
	step := u.begin("trackers", jira, boards).set("template", "copy-reversed").set("label", "shared").set("children", "true").set("name", "backlog")
	wantChoicesKept(u, step).want("your work items will look in Jira")
}

func TestAnswerAboutExistingRecordsIsKept(t *testing.T) {
	u := newUser(t)
	jira, boards := u.connect("jira", "jira"), u.connect("azuredevops", "boards")
	jira.add(tickets, "on both sides")
	boards.add(tickets, "on both sides")
	p := preview(u.begin("switch", jira, boards))
	for _, answer := range []string{"match", "copy", "match"} {
		u.restart()
		if p = u.open(p.url.RequestURI()); p.values(p.root).Get("existing") != answer {
			p.fail("the answer is %q, want %q", p.values(p.root).Get("existing"), answer)
		}
		// The page's script sends a changed answer at once.
		next := map[string]string{"match": "copy", "copy": "match"}[answer]
		resp, err := u.console.PostForm(u.console.URL+"/setup/answer?"+p.url.RawQuery, url.Values{"existing": {next}})
		rig.Must(t, err)
		rig.Must(t, resp.Body.Close())
	}
	p.set("existing", "match").press("Start ").want("Match the tickets that both sides have")
}

func TestOneWaySyncMatchesThePeopleThatBothSidesHave(t *testing.T) {
	u := newUser(t)
	source, target := u.connect("hubspot", "source"), u.connect("salesforce", "target")
	from, to := source.system.(*application), target.system.(*application)
	ada := from.create(contacts, "contact", "email", "ada@example.com", "last_name", "Okafor", "phone", "111")
	to.create(contacts, "contact", "email", "ada@example.com", "last_name", "Okafor", "phone", "111")
	from.create(contacts, "contact", "email", "bo@example.com", "last_name", "Lindqvist")
	to.create(contacts, "contact", "email", "bo@example.com", "last_name", "Lindqvist", "consent", "unsubscribed")
	target.add(contacts, "only-there")
	start(preview(u.begin("sales", source, target).set("template", "copy")))
	u.settle()
	var err error
	changes := simkit.Values{}
	for name, text := range map[string]string{"phone": "222", "consent": "unsubscribed"} {
		changes[name], err = simkit.ParseField(name, text)
		rig.Must(t, err)
	}
	from.Sim.Edit(func(e simkit.Editor) { err = e.EditRow(contacts, "contact", ada, changes) })
	rig.Must(t, err)
	u.await(target, contacts, "phone=222")
	u.settle()
	if got := target.contents(contacts); strings.Count(got, "\n") != 3 || strings.Count(got, "=unsubscribed") != 2 {
		t.Errorf("want Ada and Bo once each and unsubscribed, and the other person:\n%s", got)
	}
	if got := source.contents(contacts); strings.Contains(got, "only-there") {
		t.Errorf("the source has\n%s", got)
	}
	rig.Must(t, u.agent.CheckInbox())
}

func TestNextCustomerStartsFromTheRulesOfTheLast(t *testing.T) {
	u := newUser(t)
	desk := u.connect("zendesk", "desk")
	desk.add(tickets, "an example")
	first := preview(u.begin("partner", desk).set("partner", "globex").set("template", "provider"))
	first = leaveOut(first, "priority")
	name := first.url.Query().Get("sync")
	start(first)
	start(preview(u.begin("partner", desk).set("partner", "initech").set("like", name)).want("initech"))
	paths, _ := filepath.Glob(filepath.Join(u.agent.Dir, "bindings", "*-initech.yaml")) // the pattern is valid
	if len(paths) != 1 {
		t.Fatalf("the second binding is among %v", files(t, u.agent))
	}
	if text := rig.ReadFile(t, paths[0]); strings.Contains(text, "globex") || strings.Contains(text, "priority:") || !strings.Contains(text, "role: provider") {
		t.Errorf("the rules for initech are\n%s", text)
	}
}

func TestCustomersTicketGoesToAnInvitedSupplierOnlyIfThatWasChosen(t *testing.T) {
	u := newUser(t)
	desk := u.connect("zendesk", "desk")
	customer, _ := jobCase{"partner", "zendesk", "jira", tickets, "provider"}.setUp(u, desk, "globex")
	supplier, label := jobCase{"partner", "zendesk", "jira", tickets, "escalate-from"}.setUp(u, desk, "hooli")
	escalate := func(mark string) {
		customer.add(tickets, mark)
		customer.system.(*application).share(mark, "acme")
		u.await(desk, tickets, mark)
		desk.system.(*application).share(mark, "globex,"+label)
		u.settle()
	}
	if escalate("confidential"); strings.Contains(supplier.contents(tickets), "confidential") {
		t.Error("the supplier has the customer's ticket")
	}
	u.agent.Entente("sync", "edit", "acme-desk-hooli", "--pass-through", "--yes")
	escalate("allowed")
	u.await(supplier, tickets, "allowed")
}
