package stories

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestWarehouseStoreAndPaymentsAgree(t *testing.T) {
	s := newStory(t, "catalog-sqlite-shopify-stripe.md")
	var losesEvents atomic.Bool
	store := newSimulatedSite(t, "shopify")
	payments := newSiteOf(t, day.SimulateWith(t, "stripe", false, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if losesEvents.Load() && r.URL.Path == "/v1/events" {
				simkit.WriteJSON(w, http.StatusOK, object{"object": "list", "data": []object{}, "has_more": false})
				return
			}
			sim.ServeHTTP(w, r)
		})
	}))
	s.begin("A warehouse, a store and a payment gateway",
		"Acme sells mugs in Shopify, keeps its prices and stock in a database, and bills its trade customers through Stripe.")
	for _, item := range []values{{"sku": "MUG", "title": "Mug", "price": "14 USD"}, {"sku": "CUP", "title": "Espresso cup", "price": "9.50 USD"}} {
		store.add("catalog.variant", item)
		store.add("catalog.stock", values{"sku": item["sku"], "available": "40"})
	}
	s.startHub("acme", store, payments)
	erp := openDatabase(t, store.Agent, "erp.db")
	s.run(store.Agent, "sync", "create", "shopify", erp.path, "--kind", "catalog")
	s.run(store.Agent, "sync", "create", "shopify", "stripe", "--kind", "catalog", "--existing", "copy")

	s.day("The week")
	s.do("The buyer raises the price of the mug from 14 to 15 USD in the database.", func() {
		erp.exec(`UPDATE variant SET price = json_set(price, '$.amount', '15') WHERE sku = 'MUG'`)
	})
	s.do("The warehouse adds a teapot for 32 USD, with 6 in stock.", func() {
		erp.exec(`INSERT INTO product (handle, title, status) VALUES ('teapot', 'Teapot', 'active');
			INSERT INTO variant (product_id, sku, title, price) SELECT id, 'POT', 'Teapot', '{"amount": "32", "currency": "USD"}' FROM product WHERE handle = 'teapot';
			INSERT INTO stock (variant_id, sku, location, available) SELECT id, 'POT', 'default', 6 FROM variant WHERE sku = 'POT'`)
	})
	s.do("The accountant lowers the price of the espresso cup to 9 USD in Stripe.", func() {
		payments.change("catalog.variant", values{"sku": "CUP"}, values{"price": "9 USD"})
	})
	s.do("A customer buys three mugs in Shopify, while the warehouse receives ten.", func() {
		store.add("order.order", values{"lines": "price=15 USD, quantity=3, sku=MUG"})
		erp.exec(`UPDATE stock SET available = available + 10 WHERE sku = 'MUG'`)
	})

	s.section("What the database has")
	s.table([]string{"SKU", "Price", "In stock"},
		erp.rows(`SELECT v.sku, v.price ->> 'amount' || ' ' || (v.price ->> 'currency'), s.available FROM variant v JOIN stock s ON s.variant_id = v.id`))
	s.section("What Shopify has")
	s.table([]string{"SKU", "Price"}, store.rows("catalog.variant", "sku", "price"))
	s.table([]string{"SKU", "In stock"}, store.rows("catalog.stock", "sku", "available"))
	s.section("What Stripe charges")
	s.table([]string{"SKU", "Name", "Price"}, payments.rows("catalog.variant", "sku", "title", "price"))
	s.account.WriteString(s.showAdministration())

	s.section("A difference that nobody has chosen")
	s.account.WriteString("\nSomebody sets the mug's price to 1 USD in Stripe, and Stripe fails to report that change.\n")
	losesEvents.Store(true)
	payments.change("catalog.variant", values{"sku": "MUG"}, values{"price": "1 USD"})
	s.run(store.Agent, "verify")
	s.compare(s.account.String())
}

func TestLeadsAndOrdersAreAnnouncedInSlack(t *testing.T) {
	s := newStory(t, "chat-hubspot-shopify-slack.md")
	crm, store, chat := newSimulatedSite(t, "hubspot"), newSimulatedSite(t, "shopify"), newSimulatedSite(t, "slack")
	s.begin("Leads and orders in a chat", "Acme's sales team wants to read about each new person in HubSpot, and about each order in Shopify, in one channel of Slack.")
	crm.add("contact.contact", values{"email": "old@example.com", "first_name": "Olga", "last_name": "Old"})
	store.add("catalog.variant", values{"sku": "MUG", "title": "Mug", "price": "14.50 USD"})
	s.startHub("acme", crm, store, chat)
	s.run(crm.Agent, "sync", "create", "hubspot", "slack:#tickets")
	s.run(crm.Agent, "sync", "create", "hubspot", "slack:#tickets", "--kind", "contact")
	s.run(crm.Agent, "sync", "create", "shopify", "slack:#tickets", "--kind", "order")

	s.day("The week")
	s.do("Bo Lindqvist of Initech asks for a demo, and so becomes a lead in HubSpot.", func() {
		crm.add("contact.contact", values{"email": "bo@initech.example", "first_name": "Bo", "last_name": "Lindqvist", "company_name": "Initech"})
	})
	s.do("A salesperson adds Ada Okafor, who works at the customer Globex.", func() {
		company := crm.add("contact.company", values{"name": "Globex"})
		crm.add("contact.contact", values{
			"email": "ada@globex.example", "first_name": "Ada", "last_name": "Okafor", "job_title": "Head of Purchasing", "company": string(company),
		})
	})
	s.do("The salesperson calls Bo, and notes the phone number.", func() {
		crm.change("contact.contact", values{"email": "bo@initech.example"}, values{"phone": "+46 8 555 0100"})
	})
	s.do("The salesperson also corrects the phone number of Olga, who has been a contact for years.", func() {
		crm.change("contact.contact", values{"email": "old@example.com"}, values{"phone": "+46 8 555 0199"})
	})
	s.do("A customer orders three mugs.", func() {
		store.add("order.order", values{"lines": "price=14.50 USD, quantity=3, sku=MUG", "payment": "paid"})
	})
	s.do("The order is shipped.", func() { store.change("order.order", values{"number": "#1001"}, values{"fulfillment": "fulfilled"}) })

	s.section("What people read in Slack")
	quote := func(prefix, text string) {
		s.account.WriteString("\n" + prefix + strings.ReplaceAll(text, "\n", "\n"+prefix) + "\n")
	}
	chat.Sim.Use(func(workspace simkit.Tracker) {
		for _, thread := range workspace.Tickets() {
			quote("    ", thread.Fields["title"])
			for _, reply := range thread.Comments {
				quote("    | ", reply.Text)
			}
		}
	})
	s.compare(s.account.String() + s.showAdministration())
}
