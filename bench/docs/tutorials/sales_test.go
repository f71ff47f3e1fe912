//go:build servers && long

package tutorials_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

func TestSalesAndMarketing(t *testing.T) {
	t.Parallel()
	p := page.New(t, "bench/docs/tutorials/testdata/sales-and-marketing.md")
	salesforce, mailchimp := p.System("7801"), p.System("7802")
	contacts, members := salesforce.Records("contact.contact"), mailchimp.Records("contact.contact")
	var adaContact, adaMember, alanContact, alanMember page.Row
	p.Run(page.Hooks{
		"enter the people": func() {
			adaContact = contacts.Create(page.Fields{"email": "ada@example.com", "last_name": "Lovelace", "phone": "555 0100"})
			contacts.Create(page.Fields{"email": "grace@example.com", "last_name": "Hopper"})
			alanContact = contacts.Create(page.Fields{"email": "alan@example.com", "last_name": "Turing"})
			adaMember = members.Create(page.Fields{"email": "Ada@Example.com", "consent": "subscribed"})
			members.Create(page.Fields{"email": "grace@example.com", "consent": "unsubscribed"})
		},
		"enter the lead": func() {
			contacts.Create(page.Fields{"email": "lee@example.com", "last_name": "Lorch", "company_name": "CUNY"})
			members.Create(page.Fields{"email": "lee@example.com", "consent": "unsubscribed"})
		},
		"the people are linked": func() {
			contacts.Await(page.Fields{"last_name": "Lorch", "consent": "unsubscribed"})
			members.Await(page.Fields{"last_name": "Lovelace", "phone": "555 0100", "consent": "subscribed"})
			contacts.Await(page.Fields{"last_name": "Hopper", "consent": "unsubscribed"})
			alanMember = members.Await(page.Fields{"last_name": "Turing", "consent": ""})
		},
		"change the address": func() {
			contacts.Edit(adaContact, page.Fields{"email": "countess@example.com"})
			if got := members.Await(page.Fields{"email": "countess@example.com", "consent": "subscribed"}); got.Key != adaMember.Key {
				t.Errorf("member %s has the new address, want %s", got.Key, adaMember.Key)
			}
		},
		"race": func() {
			contacts.Edit(alanContact, page.Fields{"consent": "unsubscribed"})
			members.Edit(alanMember, page.Fields{"consent": "subscribed"})
			p.Terminal("main").Await("entente record why alan@example.com consent", `is "subscribed"`)
		},
		"opt in": func() {
			members.Await(page.Fields{"last_name": "Turing", "consent": "unsubscribed"})
			contacts.Await(page.Fields{"last_name": "Turing", "consent": "unsubscribed"})
			members.Edit(alanMember, page.Fields{"consent": "subscribed"})
			contacts.Await(page.Fields{"last_name": "Turing", "consent": ""})
		},
		"click": func() {
			sent := mailchimp.Records("contact.campaign").Create(page.Fields{"name": "Spring sale", "status": "completed"})
			mailchimp.Records("contact.membership").Create(page.Fields{"campaign": sent.Key, "contact": adaMember.Key, "status": "clicked"})
			copied := salesforce.Records("contact.campaign").Await(page.Fields{"name": "Spring sale"})
			salesforce.Records("contact.membership").Await(page.Fields{"campaign": copied.Key, "contact": adaContact.Key, "status": "clicked"})
		},
	})
	if a, b := contacts.Rows(), members.Rows(); len(a) != 4 || len(b) != 4 {
		t.Errorf("want four people in each system, got %v and %v", a, b)
	}
	p.Terminal("main").Await("entente inbox --all --kind change,approval --json", rig.NoItems)
	checkOperatorCommands(t, p.Terminal("main"), salesforce, adaContact)
}

// checkOperatorCommands runs commands on a record type that is not the pact's first.
func checkOperatorCommands(t *testing.T, sales *page.Terminal, salesforce page.System, ada page.Row) {
	confirm := func(command string) {
		t.Helper()
		sales.Run(command + " " + regexp.MustCompile(`--confirm [0-9a-f]+`).FindString(sales.Await(command, "--confirm")))
	}
	companies := salesforce.Records("contact.company")
	engines := companies.Create(page.Fields{"name": "Engines", "website": "engines.example"})
	duplicate := companies.Create(page.Fields{"name": "Engines Ltd"})
	salesforce.Records("contact.contact").Edit(ada, page.Fields{"company": engines.Key})
	sales.Await("entente record why Countess@example.com company", `is "Engines"`)
	sales.Await("entente record sync Engines", "salesforce-crm-company: .* was refreshed")
	sales.Await("entente record why Engines email", `record type company of sync crm has no field "email"`)
	sales.Await("entente record trace alan@example.com --field consent", "unsubscribed")
	for _, command := range []string{"record trace alan@example.com", "record why alan@example.com consent", "inbox --all --json"} {
		if out := sales.Run("entente " + command); strings.Contains(out, "1970-01-01") {
			t.Errorf("%s shows the stamp of an opt-in as its time:\n%s", command, out)
		}
	}

	confirm("entente record undo --site acme --since 1h --record Engines --field website")
	companies.Await(page.Fields{"name": "Engines", "website": ""})
	confirm("entente record unlink Engines")
	sales.Await("entente status --details", `salesforce-crm-company +1 `)
	confirm("entente record link Engines " + engines.Key)
	sales.Await("entente status --details", `salesforce-crm-company +2 `)
	sales.Await("entente sync load --again salesforce-crm-company --wait", "2/2")

	// A new version adds a record type, which no site has to bind.
	document := strings.Replace(sales.Run("entente sync export --terms"), "\nrelated:\n",
		"\nmerge: {grant: [acme]}\nrelated:\n  deal: {fields: {amount: {type: money}, company: {type: ref, to: company}}}\n", 1)
	sales.Write("contact.yaml", document)
	sales.Run("entente sync apply contact.yaml --yes")
	sales.Await("entente status --details", "yes .* crm@2")
	sales.Await("entente record merge Engines countess@example.com", "admin.invalid: .*type company .*type contact")
	confirm("entente record merge Engines " + duplicate.Key)
	sales.Await("entente inbox --all --kind change,approval -o wide", "salesforce-crm-company +record.merged")
}
