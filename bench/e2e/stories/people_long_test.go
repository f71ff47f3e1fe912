//go:build servers && long

package stories

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// convertLead converts a lead in Salesforce into the contact into, or into a new one if that is empty.
func (at *site) convertLead(lead, into connectors.Key) (contact connectors.Key) {
	at.t.Helper()
	var err error
	at.Sim.Use(func(org simkit.Tracker) { contact, err = org.(*salesforcesim.Org).ConvertLead(lead, into) })
	rig.Must(at.t, err)
	return contact
}

// editPerson changes one lead or contact of several that may have the same address.
func (at *site) editPerson(key connectors.Key, v values) {
	at.t.Helper()
	fields := at.parse(v)
	var err error
	at.Sim.Edit(func(e simkit.Editor) { err = e.EditRow("contact", "contact", key, fields) })
	rig.Must(at.t, err)
}

// labels returns a field of each record of a type of the contact pact, by key. In Salesforce, a person's begins with Lead or Contact.
func (at *site) labels(record, field string) map[string]string {
	labels := map[string]string{}
	at.Sim.Edit(func(e simkit.Editor) {
		for _, row := range e.Rows("contact", record) {
			kind := map[string]string{"00Q": "Lead ", "003": "Contact "}[string(row.Key[:min(3, len(row.Key))])]
			if at.Connector != "salesforce" {
				kind = ""
			}
			labels[string(row.Key)] = kind + row.Fields[field].AsText()
		}
	})
	return labels
}

// showPeople adds a table of a CRM's people to the account.
func (s *story) showPeople(title string, at *site) {
	people, companies := at.labels("contact", "email"), at.labels("company", "name")
	var rows [][]string
	at.Sim.Edit(func(e simkit.Editor) {
		for _, row := range e.Rows("contact", "contact") {
			text := func(name string) string { return row.Fields[name].AsText() }
			rows = append(rows, []string{
				people[string(row.Key)], strings.TrimSpace(text("first_name") + " " + text("last_name")), text("phone"),
				text("company_name"), companies[text("company")], text("consent"),
			})
		}
	})
	s.section("%s", title)
	s.table([]string{"Person", "Name", "Phone", "Company name", "Company record", "Consent"}, rows)
}

func TestOnePersonInHubSpotSalesforceAndMailchimp(t *testing.T) {
	s := newStory(t, "people-hubspot-salesforce-mailchimp.md")
	var listsNoChanges atomic.Bool
	marketing, sales := newSimulatedSite(t, "hubspot"), newSimulatedSite(t, "salesforce")
	mailing := newSiteOf(t, day.SimulateWith(t, "mailchimp", false, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if listsNoChanges.Load() && r.URL.Query().Has("since_last_changed") {
				simkit.WriteJSON(w, http.StatusOK, object{"members": []object{}, "total_items": 0})
				return
			}
			sim.ServeHTTP(w, r)
		})
	}))
	s.begin("One person in sales and marketing",
		"Acme's marketing works in HubSpot and Mailchimp, and its salespeople in Salesforce. Bo is in HubSpot, and is a lead in Salesforce. "+
			"Ada is in HubSpot too, and Salesforce has her as a contact and, from a trade fair, as a lead. Cy is only a lead in Salesforce, "+
			"and Dee is only in HubSpot. Nobody has prepared anything.")
	const ada, bo, cy, dee, eve, finn = "ada@globex.example", "bo@initech.example", "cy@hooli.example", "dee@umbrella.example", "eve@globex.example", "finn@example.org"
	person := func(email, first, last string, more values) values {
		more["email"], more["first_name"], more["last_name"] = email, first, last
		return more
	}
	globex := marketing.add("contact.company", values{"name": "Globex"})
	marketing.add("contact.contact", person(ada, "Ada", "Okafor", values{"company": string(globex), "consent": "subscribed"}))
	marketing.add("contact.contact", person(bo, "Bo", "Lindqvist", values{"consent": "subscribed"}))
	marketing.add("contact.contact", person(dee, "Dee", "Marsh", values{"company_name": "Umbrella", "consent": "subscribed"}))
	adaLead := sales.add("contact.contact", person(ada, "A.", "Okafor", values{"company_name": "Globex Corp."}))
	adaContact := sales.add("contact.contact", person(ada, "Ada", "Okafor", values{"company": string(sales.add("contact.company", values{"name": "Globex"}))}))
	sales.add("contact.contact", person(bo, "Bo", "Lindqvist", values{"company_name": "Initech"}))
	cyLead := sales.add("contact.contact", person(cy, "Cy", "Tanaka", values{"company_name": "Hooli"}))
	s.startHub("acme", marketing, sales, mailing)
	s.run(sales.Agent, "sync", "create", "hubspot", "salesforce", "--kind", "contact", "--existing", "copy")
	s.run(sales.Agent, "sync", "create", "salesforce", "mailchimp:"+mailchimpsim.DefaultAudience, "--existing", "copy")
	s.showPeople("What Salesforce has at the start", sales)

	s.section("What happened then")
	s.day("Monday")
	s.do("Bo unsubscribes in HubSpot.", func() { marketing.change("contact.contact", values{"email": bo}, values{"consent": "unsubscribed"}) })
	s.do("Marketing adds Eve to HubSpot, and associates her with the company Globex.", func() {
		marketing.add("contact.contact", person(eve, "Eve", "Novak", values{"company": string(globex)}))
	})
	s.do("Finn signs up in Mailchimp, and names no company.", func() {
		mailing.add("contact.contact", person(finn, "Finn", "Berg", values{"consent": "subscribed"}))
	})
	s.do("Mailchimp sends the campaign Spring to Cy, who clicks a link.", func() {
		for key, email := range mailing.labels("contact", "email") {
			if email == cy {
				campaign := mailing.add("contact.campaign", values{"name": "Spring", "status": "completed"})
				mailing.add("contact.membership", values{"campaign": string(campaign), "contact": key, "status": "clicked"})
			}
		}
	})
	s.do("Ada asks for no more e-mail. A salesperson checks Email Opt Out on her lead, but not on her contact.", func() {
		sales.editPerson(adaLead, values{"consent": "unsubscribed"})
	})
	s.showPeople("What Salesforce has on Monday evening", sales)

	s.day("Tuesday")
	s.do("Bo downloads a brochure, and the web form creates a second lead in Salesforce.", func() {
		sales.add("contact.contact", person(bo, "Bo", "L.", values{"company_name": "Initech AB"}))
	})
	s.do("A salesperson converts Cy's lead into a new contact.", func() { sales.convertLead(cyLead, "") })
	s.do("The salesperson converts Ada's lead into her existing contact.", func() { sales.convertLead(adaLead, adaContact) })
	s.do("Marketing notes the phone numbers of Cy and Ada in HubSpot.", func() {
		marketing.change("contact.contact", values{"email": cy}, values{"phone": "555 0103"})
		marketing.change("contact.contact", values{"email": ada}, values{"phone": "555 0101"})
	})
	s.do("A salesperson meets Dee, and enters her as a contact with a phone number, without converting her lead.", func() {
		sales.add("contact.contact", person(dee, "Dee", "Marsh", values{"phone": "555 0104"}))
	})
	s.do("Dee unsubscribes in Mailchimp.", func() { mailing.change("contact.contact", values{"email": dee}, values{"consent": "unsubscribed"}) })
	s.do("Marketing learns that Finn works at Globex, and associates him with it in HubSpot.", func() {
		marketing.change("contact.contact", values{"email": finn}, values{"company": string(globex)})
	})

	s.showPeople("What Salesforce has", sales)
	members, people, campaigns := sales.rows("contact.membership", "campaign", "contact", "status"), sales.labels("contact", "email"), sales.labels("campaign", "name")
	for _, row := range members {
		row[0], row[1] = campaigns[row[0]], people[row[1]]
	}
	s.table([]string{"Campaign", "Member", "Status"}, members)
	s.showPeople("What HubSpot has", marketing)
	s.section("What Mailchimp has")
	s.table([]string{"Member", "Last name", "Phone", "Consent"}, mailing.rows("contact.contact", "email", "last_name", "phone", "consent"))
	s.account.WriteString(s.showAdministration())

	s.section("A difference that nobody has chosen")
	s.account.WriteString("\nSomebody changes Eve's last name in Mailchimp, and Mailchimp fails to list that change.\n")
	listsNoChanges.Store(true)
	mailing.change("contact.contact", values{"email": eve}, values{"last_name": "Nowak"})
	s.run(sales.Agent, "verify")
	s.compare(s.account.String())
}
