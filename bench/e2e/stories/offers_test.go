package stories

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// showOffers adds what a buyer sees in Shopify and in Stripe to the account.
func (s *story) showOffers(store, payments *site) {
	var offers [][]string
	store.Sim.Edit(func(e simkit.Editor) { offers = e.(*shopifysim.Shop).Storefront() })
	s.section("What a buyer sees in Shopify")
	s.table([]string{"SKU", "Product", "Option", "Price", "Struck through"}, offers)
	offers = payments.rows("catalog.variant", "sku", "title", "price")
	payments.Sim.Edit(func(e simkit.Editor) {
		account := e.(*stripesim.Account)
		for i, product := range account.All("products") {
			price := lists.Find(account.All("prices"), func(price stripesim.Object) bool { return price["id"] == product["default_price"] })
			offers[i] = append(offers[i], fmt.Sprint(price["tax_behavior"]), fmt.Sprint(product["active"]))
		}
	})
	s.section("What a buyer sees in Stripe")
	s.table([]string{"SKU", "Name", "Price", "Tax", "On sale"}, offers)
}

func TestBuyersPayTheSameInShopifyAndStripe(t *testing.T) {
	s := newStory(t, "sales-shopify-stripe.md")
	store, payments := newSimulatedSite(t, "shopify"), newSimulatedSite(t, "stripe")
	setPrices := func(sku, price, compareAt string) {
		var err error
		store.Sim.Edit(func(e simkit.Editor) { err = e.(*shopifysim.Shop).SetPrices(sku, price, compareAt) })
		rig.Must(t, err)
	}
	s.begin("Sales in a store and in a payment system",
		"Acme sells shirts and caps in sizes, and a mug without options. Stripe already has an older shirt and a newer cap.")
	payments.add("catalog.variant", values{"sku": "TEE-S", "title": "Organic T-shirt, small", "price": "30 USD"})
	for _, p := range []struct {
		sku, title, status, price string
		sizes                     []string
	}{
		{"TEE", "Organic T-shirt", "active", "30 USD", []string{"Small", "Large"}},
		{"CAP", "Baseball cap", "active", "20 USD", []string{"Small", "Large"}},
		{"HAT", "Winter hat", "draft", "25 USD", []string{"Small"}},
	} {
		product := store.add("catalog.product", values{"title": p.title, "status": p.status})
		for _, size := range p.sizes {
			store.add("catalog.variant", values{"product": string(product), "sku": p.sku + "-" + size[:1], "title": size, "price": p.price})
		}
	}
	mug := store.add("catalog.product", values{"title": "Mug", "status": "active"})
	store.add("catalog.variant", values{"product": string(mug), "sku": "MUG", "price": "14 USD"})
	setPrices("TEE-S", "30.00", "50.00")
	setPrices("TEE-L", "40.00", "80.00")
	setPrices("CAP-S", "20.00", "25.00")
	time.Sleep(1100 * time.Millisecond) // both systems report whole seconds
	payments.add("catalog.variant", values{"sku": "CAP-S", "title": "Baseball cap (S)", "price": "20 USD"})
	s.startHub("acme", store, payments)
	s.run(store.Agent, "sync", "create", "shopify", "stripe", "--kind", "catalog", "--existing", "copy")
	s.showOffers(store, payments)

	s.day("The week")
	s.do("The store lowers the large cap from 20 to 15 USD, with 30 struck through.", func() { setPrices("CAP-L", "15.00", "30.00") })
	s.do("The sale of the small shirt ends.", func() { setPrices("TEE-S", "50.00", "") })
	s.do("The accountant lowers the large shirt to 35 USD in Stripe, and renames it.", func() {
		payments.change("catalog.variant", values{"sku": "TEE-L"}, values{"price": "35 USD", "title": "Big shirt"})
	})
	s.do("The store renames the caps, and puts the winter hat on sale.", func() {
		store.change("catalog.product", values{"title": "Baseball cap"}, values{"title": "Summer cap"})
		store.change("catalog.product", values{"title": "Winter hat"}, values{"status": "active"})
	})
	s.do("The store now sells the mug only at the till.", func() {
		store.Sim.Edit(func(e simkit.Editor) { e.(*shopifysim.Shop).SetChannels(mug, false, false) })
	})
	s.showOffers(store, payments)
	s.compare(s.account.String() + s.showAdministration())
}

func TestAddressesAndNamesArriveAsPeopleEnteredThem(t *testing.T) {
	s := newStory(t, "addresses-hubspot-shopify-stripe.md")
	crm, store, payments := newSimulatedSite(t, "hubspot"), newSimulatedSite(t, "shopify"), newSimulatedSite(t, "stripe")
	s.begin("Names and addresses in three systems", "HubSpot has countries by name, Shopify needs codes, and Stripe has one field for the whole name.")
	crm.add("contact.contact", values{
		"email": "ana@example.com", "first_name": "Ana", "last_name": "de la Cruz",
		"address": "line1=1 Main Street, city=Boston, region=Massachusetts, postal_code=02108, country=United States",
	})
	payments.add("contact.contact", values{"email": "ana@example.com", "first_name": "Ana de la", "last_name": "Cruz"})
	s.startHub("acme", crm, store, payments)
	s.run(crm.Agent, "sync", "create", "hubspot", "shopify", "--kind", "contact", "--existing", "copy")
	s.run(crm.Agent, "sync", "create", "shopify", "stripe", "--kind", "contact", "--existing", "copy")
	show := func() {
		for _, at := range []*site{crm, store} {
			s.section("What people see in %s", at.Connector)
			s.table([]string{"First name", "Last name", "Address"}, at.rows("contact.contact", "first_name", "last_name", "address"))
		}
	}
	show()

	s.day("The week")
	s.do("Ana moves to Toronto, and enters her new address in the store.", func() {
		store.change("contact.contact", values{"email": "ana@example.com"},
			values{"address": "line1=2 King Street, line2=Apt 4, city=Toronto, region=ON, postal_code=M5H 1A1, country=CA"})
	})
	s.do("The accountant replaces her name in Stripe by that of her company.", func() {
		payments.change("contact.contact", values{"email": "ana@example.com"}, values{"first_name": "Globex", "last_name": "Inc."})
	})
	show()
	s.showHolds(crm)
	s.do("Ana takes a new name, and the sales team enters it in HubSpot.", func() {
		crm.change("contact.contact", values{"email": "ana@example.com"}, values{"first_name": "Ana Maria", "last_name": "van der Berg"})
	})
	show()
	s.compare(s.account.String() + s.showAdministration())
}

func TestNetPricesAreNotCopiedAsGrossPrices(t *testing.T) {
	s := newStory(t, "taxes-shopify-woocommerce.md")
	gross, net := newSimulatedSite(t, "shopify"), newSimulatedSite(t, "woocommerce")
	s.begin("Prices with and without tax", "Acme's prices in Shopify include the tax. Its WooCommerce store adds the tax at checkout.")
	gross.Sim.Edit(func(e simkit.Editor) { e.(*shopifysim.Shop).TaxesIncluded = true })
	net.Sim.Edit(func(e simkit.Editor) { e.(*woocommercesim.Store).Set("woocommerce_calc_taxes", "yes") })
	s.startHub("acme", gross, net)
	s.run(gross.Agent, "sync", "create", "shopify", "woocommerce", "--kind", "catalog")
	s.day("The next day")
	s.tell("Acme enters its prices in WooCommerce with the tax too.")
	net.Sim.Edit(func(e simkit.Editor) { e.(*woocommercesim.Store).Set("woocommerce_prices_include_tax", "yes") })
	s.run(gross.Agent, "sync", "create", "shopify", "woocommerce", "--kind", "catalog")
	s.compare(s.account.String())
}
