//go:build servers && long

package store_test

import (
	"fmt"
	"net"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

func TestStoreAndWarehouseTutorial(t *testing.T) {
	t.Parallel()
	p, server := page.New(t, "bench/e2e/store/testdata/store-and-warehouse.md"), startPostgres(t)
	host, port, err := net.SplitHostPort(server.Addr)
	must(t, err)
	p.Env = []string{"PGHOST=" + host, "PGPORT=" + port, "PGUSER=postgres"}
	p.Set(p.Address("5432"), server.Addr)

	shop, gateway, warehouse := p.System("7801"), p.System("7802"), p.Terminal("main")
	awaitStock := func(inStore, inWarehouse int) func() {
		return func() {
			shop.Records("catalog.stock").Await(page.Fields{"sku": "MUG", "available": fmt.Sprint(inStore)})
			warehouse.Await("psql warehouse -Atc 'SELECT available FROM stock'", fmt.Sprintf(`^%d\n$`, inWarehouse))
		}
	}
	p.Run(page.Hooks{
		"the catalog arrives": func() {
			shop.Records("catalog.variant").Await(page.Fields{"sku": "MUG", "price": "12.5 USD"})
			awaitStock(40, 40)()
		},
		"sell three": func() {
			ada := shop.Records("order.customer").Create(page.Fields{"email": "ada@example.com"})
			shop.Records("order.order").Create(page.Fields{"customer": ada.Key, "payment": "paid", "lines": "sku=MUG, quantity=3"})
		},
		"the order is fulfilled": func() { shop.Records("order.order").Await(page.Fields{"fulfillment": "fulfilled"}) },
		"sell two":               func() { shop.Records("order.order").Create(page.Fields{"lines": "sku=MUG, quantity=2"}) },
		"both have 45": func() {
			awaitStock(45, 45)()
			warehouse.Await("entente record trace postgres-catalog-stock:1", `available\[.* \+5 in total`)
		},
		"both have -2": awaitStock(-2, -2),
		"both have 20": func() {
			awaitStock(20, 20)()
			warehouse.Await("entente inbox --all --kind change,approval --json", rig.NoItems)
		},
		"the store keeps a reserve": awaitStock(15, 20),
		"the gateway catches up":    func() { gateway.Records("catalog.variant").Await(page.Fields{"sku": "MUG", "price": "12.5 USD"}) },
		"the price changes": func() {
			for _, system := range []page.System{shop, gateway} {
				system.Records("catalog.variant").Await(page.Fields{"sku": "MUG", "price": "14 USD"})
			}
		},
		"pay": func() {
			ada := gateway.Records("order.customer").Await(page.Fields{"email": "ada@example.com"})
			gateway.Records("order.payment").Create(page.Fields{"customer": ada.Key, "order_number": "#1001", "amount": "37.50 USD", "status": "succeeded"})
		},
	})
	warehouse.Await("entente inbox --all --kind change,approval --json", rig.NoItems)
}
