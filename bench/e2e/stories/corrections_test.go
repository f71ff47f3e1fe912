package stories

import (
	"path/filepath"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// These stories begin with the rules that the setup of version 0.3 wrote.

// editRules changes the one file of rules whose name matches a pattern.
func (s *story) editRules(agent *rig.Server, pattern string, edit func(*yamlfile.Editor)) {
	s.t.Helper()
	files, _ := filepath.Glob(filepath.Join(agent.Dir, "*", "bindings", pattern))
	more, _ := filepath.Glob(filepath.Join(agent.Dir, "bindings", pattern))
	if files = append(files, more...); len(files) != 1 {
		s.t.Fatalf("%s matches %v", pattern, files)
	}
	e := &yamlfile.Editor{Text: rig.ReadFile(s.t, files[0])}
	edit(e)
	rig.Must(s.t, e.Err)
	rig.WriteFile(s.t, files[0], e.Text)
}

// correct adds the inbox and the correction of a sync to the account.
func (s *story) correct(agent *rig.Server, sync string) {
	s.t.Helper()
	inbox, err := agent.API().Inbox(s.t.Context())
	rig.Must(s.t, err)
	for _, item := range inbox {
		s.tell("The inbox has %s.", item.Code)
	}
	s.run(agent, "sync", "edit", sync, "--correct", "--yes")
}

// revisions matches the lines of a plan that name the revisions of the rules.
var revisions = regexp.MustCompile(`rules \w+ -> \w+`)

func TestOutdatedRulesOfAPaymentSystemAreCorrected(t *testing.T) {
	s := newStory(t, "corrected-shopify-stripe.md")
	store, payments := newSimulatedSite(t, "shopify"), newSimulatedSite(t, "stripe")
	s.begin("Correcting the rules for Stripe", "Acme set up this sync with an earlier version. The large shirt is on sale.")
	shirt := store.add("catalog.product", values{"title": "Organic T-shirt", "status": "active"})
	for _, size := range []string{"Small", "Large"} {
		store.add("catalog.variant", values{"product": string(shirt), "sku": "TEE-" + size[:1], "title": size, "price": "30 USD"})
	}
	store.Sim.Edit(func(e simkit.Editor) { rig.Must(t, e.(*shopifysim.Shop).SetPrices("TEE-L", "40.00", "80.00")) })
	s.startHub("acme", store, payments)
	create := []string{"sync", "create", "shopify", "stripe", "--kind", "catalog", "--existing", "copy"}
	store.Agent.Entente(append(create, "--no-start")...)
	s.editRules(store.Agent, "*-stripe-acme*", func(e *yamlfile.Editor) {
		e.Set("'it.sku != null'", "match")
		e.Set("\nsku: sku\ntitle: name\nprice: price", "fields")
		e.Set("", "tests")
	})
	store.Agent.Entente(create...)
	s.settle()
	s.showOffers(store, payments)

	s.day("After the upgrade")
	s.correct(store.Agent, "acme-shopify-stripe")
	s.showOffers(store, payments)
	s.compare(revisions.ReplaceAllString(s.account.String(), "rules OLD -> NEW") + s.showAdministration())
}

func TestOutdatedSyncOfOrdersGetsItsHolds(t *testing.T) {
	s := newStory(t, "corrected-shopify-woocommerce.md")
	store, depot := newSimulatedSite(t, "shopify"), newSimulatedSite(t, "woocommerce")
	s.begin("Correcting the rules for orders", "Acme set up this sync with an earlier version. Its WooCommerce ships the orders of its Shopify store.")
	for _, at := range []*site{store, depot} {
		at.add("catalog.variant", values{"sku": "MUG", "title": "Enamel mug", "price": "14 USD"})
	}
	s.startHub("acme", store, depot)
	store.Agent.Entente("sync", "create", "shopify", "woocommerce", "--kind", "order", "--name", "current")
	store.Agent.Entente("sync", "edit", "current", "--field", "on_hold", "--remove", "--yes")
	earlier := filepath.Join(t.TempDir(), "orders.yaml")
	rig.WriteFile(t, earlier, regexp.MustCompile(`(?m)^ *on_hold:.*\n`).ReplaceAllString(store.Agent.Entente("sync", "export", "current", "--yaml"), ""))
	store.Agent.Entente("sync", "remove", "current", "--yes")
	store.Agent.Entente("sync", "create", "shopify", "woocommerce", "--from", earlier, "--name", "orders")
	order := store.add("order.order", values{"lines": "price=14 USD, quantity=3, sku=MUG", "payment": "paid"})
	s.settle()
	s.do("The store puts a paid order on hold.", func() { store.Sim.Edit(func(e simkit.Editor) { e.(*shopifysim.Shop).HoldOrder(order) }) })
	s.showOrders(depot)

	s.day("After the upgrade")
	s.correct(store.Agent, "orders")
	s.showOrders(depot)
	s.compare(revisions.ReplaceAllString(s.account.String(), "rules OLD -> NEW") + s.showAdministration())
}

func (s *story) showOrders(at *site) {
	var orders [][]string
	at.Sim.Edit(func(e simkit.Editor) {
		for _, row := range e.Rows("order", "order") {
			orders = append(orders, []string{simkit.FormatField("total", row.Fields["total"]), e.(*woocommercesim.Store).OrderStatus(row.Key)})
		}
	})
	s.section("What the staff sees in WooCommerce")
	s.table([]string{"Total", "Status"}, orders)
}
