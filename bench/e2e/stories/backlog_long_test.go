//go:build servers && long

package stories

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The stories of backlogs name tickets by their titles, and show each project as a tree.

// A planner is a system whose types and parents are not fields of its day.System.
type planner interface {
	// plan creates a ticket if key is "", and otherwise edits it.
	plan(key connectors.Key, v values)
	place(key connectors.Key) (typ string, parent connectors.Key)
}

func (at *site) tickets() []day.Ticket {
	at.t.Helper()
	tickets, err := at.System.Tickets(at.t.Context())
	rig.Must(at.t, err)
	return tickets
}

func (at *site) keyOf(title string) connectors.Key {
	at.t.Helper()
	found := lists.Filter(at.tickets(), func(t day.Ticket) bool { return t.Fields["title"] == title })
	if len(found) != 1 {
		at.t.Fatalf("%s has %d tickets with the title %q", at.Name, len(found), title)
	}
	return found[0].Key
}

// plan creates a ticket of a type under the parent with a title, which may be "".
func (at *site) plan(typ, title, parent string) {
	at.t.Helper()
	v := values{"title": title, "type": typ}
	if parent != "" {
		v["parent"] = string(at.keyOf(parent))
	}
	if p, ok := at.system.(planner); ok {
		p.plan("", v)
		return
	}
	_, err := at.System.Create(at.t.Context(), v)
	rig.Must(at.t, err)
}

// replan edits the ticket with a title. A parent is given by its title too.
func (at *site) replan(title string, v values) {
	at.t.Helper()
	if v["parent"] != "" {
		v["parent"] = string(at.keyOf(v["parent"]))
	}
	if p, ok := at.system.(planner); ok {
		p.plan(at.keyOf(title), v)
		return
	}
	rig.Must(at.t, at.System.Edit(at.t.Context(), at.keyOf(title), v))
}

func (at *site) place(t day.Ticket) (typ string, parent connectors.Key) {
	if p, ok := at.system.(planner); ok {
		return p.place(t.Key)
	}
	at.Sim.Use(func(tracker simkit.Tracker) {
		backlog := tracker.(simkit.Backlog)
		typ, parent = backlog.Type(t.Key), backlog.Parent(t.Key)
	})
	return typ, parent
}

// showBacklog adds the tickets of each site to the account. It leaves out the comments that name a ticket's copy, because
// the numbers of the copies depend on timing.
func (s *story) showBacklog(sites ...*site) {
	for _, at := range sites {
		fmt.Fprintf(&s.account, "\nIn %s:\n\n", at.Name)
		tickets := at.tickets()
		slices.SortFunc(tickets, func(a, b day.Ticket) int { return cmp.Compare(a.Fields["title"], b.Fields["title"]) })
		var show func(parent connectors.Key, indent string)
		show = func(parent connectors.Key, indent string) {
			for _, t := range tickets {
				typ, own := at.place(t)
				if own != parent {
					continue
				}
				fmt.Fprintf(&s.account, "%s- **%s** %s (%s)\n", indent, cmp.Or(typ, "No type"), t.Fields["title"], t.Fields["status"])
				for _, c := range t.Comments {
					if c.Text != "" && !strings.HasPrefix(c.Text, "Copied ") {
						fmt.Fprintf(&s.account, "%s  > %s\n", indent, withoutMarks.Replace(strings.Join(strings.Fields(c.Text), " ")))
					}
				}
				show(t.Key, indent+"  ")
			}
		}
		show("", "")
	}
}

// withoutMarks removes the characters without width by which Entente recognizes its notes.
var withoutMarks = strings.NewReplacer("\u200b", "", "\u200c", "", "\u200d", "", "\u2060", "")

// editUnnoticed makes an edit of which the simulator keeps no trace, as a script in its database would.
func (at *site) editUnnoticed(title string, v values) {
	key := at.keyOf(title)
	use(at, func(b simkit.Backdoor) (err error) {
		b.Untraced(func() { err = b.Edit(key, v) })
		return err
	})
}

func TestBacklogOfAzureDevOpsAndJira(t *testing.T) {
	s := newStory(t, "backlog-azuredevops-jira.md")
	product, team := newSimulatedSite(t, "azuredevops"), newJira(t).site
	product.Sim.Use(func(simkit.Tracker) { product.Sim.Definition.Scope["project"] = azuredevopssim.AgileProject })
	s.begin("One backlog in Azure DevOps and Jira", "Acme plans its web shop in Azure DevOps, with the Agile process. A team that works in Jira joins the project.")
	product.plan("Task", "Show the Pay button", "") // a child may be older than its parent
	product.plan("Epic", "New checkout", "")
	product.plan("User Story", "Pay with a saved card", "New checkout")
	product.replan("Show the Pay button", values{"parent": "Pay with a saved card", "status": "Active"})
	product.plan("Bug", "The total is rounded twice", "Pay with a saved card")
	product.plan("Task", "Renew the certificate", "")
	s.startHub("acme", product, team)
	s.run(product.Agent, "sync", "create", "azuredevops:"+azuredevopssim.AgileProject, team.nameAndScope(), "--existing", "copy")
	s.showBacklog(team)

	s.day("The week")
	s.do("In Jira, the team plans the epic “Faster search”, with a story and a subtask.", func() {
		team.plan("Epic", "Faster search", "")
		team.plan("Story", "Suggest products while typing", "Faster search")
		team.plan("Subtask", "Index the product names", "Suggest products while typing")
	})
	s.do("In Jira, the team moves the story “Pay with a saved card” to that epic.", func() {
		team.replan("Pay with a saved card", values{"parent": "Faster search"})
	})
	s.do("In Azure DevOps, the product owner moves it back.", func() { product.replan("Pay with a saved card", values{"parent": "New checkout"}) })
	s.do("She puts the task “Renew the certificate” under that story.", func() {
		product.replan("Renew the certificate", values{"parent": "Pay with a saved card"})
	})
	s.do("She moves the bug “The total is rounded twice” from the story to its epic.", func() {
		product.replan("The total is rounded twice", values{"parent": "New checkout"})
	})
	s.do("In Jira, the team finds that this bug is a story, and finishes “Show the Pay button”.", func() {
		team.replan("The total is rounded twice", values{"type": "Story"})
		team.replan("Show the Pay button", values{"status": "Done"})
	})
	s.section("Both backlogs after the week")
	s.showBacklog(product, team)
	s.account.WriteString(s.showAdministration())

	s.section("A level that Jira does not have")
	s.account.WriteString("\n")
	s.do("The product owner adds the feature “Gift cards” under the epic “New checkout”, and a story under that.", func() {
		product.plan("Feature", "Gift cards", "New checkout")
		product.plan("User Story", "Redeem a gift card", "Gift cards")
	})
	s.showBacklog(product, team)
	s.run(product.Agent, "verify")
	s.run(product.Agent, "verify", "--ack", "parent")
	s.account.WriteString(s.showAdministration())

	s.section("A difference that nobody has chosen")
	s.account.WriteString("\nA script takes a story out of its epic in Jira's database, which leaves no trace in the history.\n")
	team.editUnnoticed("Suggest products while typing", values{"parent": ""})
	s.run(product.Agent, "verify")
	s.compare(s.account.String())
}

func TestEpicTakesItsChildrenToAPartner(t *testing.T) {
	s := newStory(t, "backlog-jira-github.md")
	own, contractor := newJira(t).site, newSimulatedSite(t, "github")
	s.begin("Handing an epic to a contractor", "Acme plans in Jira. Its contractor Globex works in a private repository on GitHub, and must see only the epics that Acme hands over.")
	own.plan("Epic", "Mobile app", "")
	own.plan("Story", "Sign in with a passkey", "Mobile app")
	own.plan("Subtask", "Store the public key", "Sign in with a passkey")
	own.plan("Bug", "The session token is logged", "Mobile app")
	own.plan("Subtask", "Ask legal about the logged tokens", "The session token is logged")
	own.plan("Epic", "Replace the contractor", "")
	own.plan("Story", "Compare three offers", "Replace the contractor")
	restricted := own.keyOf("The session token is logged")
	use(own, func(j *jirasim.Site) error { return j.RestrictToRole(restricted) })
	s.startHub("acme", own)
	s.account.WriteString("\n")
	s.tell("Acme invites Globex with `entente sync invite globex --pact ticket --from jira:OPS --template customer --children`, and Globex accepts.")
	s.invite(own, "customer", "globex", contractor, "--children")
	s.do("Acme gives the epic “Mobile app” the label globex. One of its bugs has a security level.", func() {
		own.setLabel(own.keyOf("Mobile app"), "globex", true)
	})
	s.showBacklog(contractor)

	s.day("The week")
	s.do("Acme adds a story to the epic.", func() { own.plan("Story", "Show the order history", "Mobile app") })
	s.do("Globex moves “Store the public key” from its story to the new one.", func() {
		contractor.replan("Store the public key", values{"parent": "Show the order history"})
	})
	s.do("Acme takes “Sign in with a passkey” out of the epic, and renames it.", func() {
		own.replan("Sign in with a passkey", values{"parent": ""})
		own.replan("Sign in with a passkey", values{"title": "Build passkeys ourselves"})
	})
	s.settleWithPartners()
	s.section("Both backlogs after the week")
	s.showBacklog(own, contractor)
	s.account.WriteString(s.showAdministration())

	s.section("A difference that nobody has chosen")
	s.account.WriteString("\nA script changes the type of an issue in Jira's database, which leaves no trace in the history.\n")
	own.editUnnoticed("Show the order history", values{"type": "Bug"})
	s.run(own.Agent, "verify")
	s.compare(s.account.String())
}
