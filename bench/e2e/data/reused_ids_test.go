//go:build servers && long

package data_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// placeOrders returns the statements that insert orders of a customer, each with items that have the customer's name.
func placeOrders(customer string, orders, items int) string {
	return fmt.Sprintf("INSERT INTO orders (customer) VALUES %s;", strings.Repeat(", ('"+customer+"')", orders)[1:]) +
		strings.Repeat("INSERT INTO items (sale, name) SELECT id, customer FROM orders WHERE customer = '"+customer+"';", items)
}

// keepBoth answers all items about rows with one key, until the tables are equal.
func keepBoth(t *testing.T, tables []*table, a, b *site) {
	t.Helper()
	a.await("differing rows", "0", func() string {
		if items, _ := a.agent.API().FindItems(t.Context(), "key.collision", false); len(items) > 0 {
			a.report("inbox", "resolve", "key.collision", "both") // it fails if the last answer has just taken effect
		}
		return fmt.Sprint(compare(tables, a, b).differing)
	})
}

func TestItemsStayWithTheirOrdersWhenIDsAreReused(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", kind), newSite(t, "globex", postgres)
			standby := a.startStandby()
			a.administer("CREATE TABLE orders (id " + generatedKey[kind] + ", customer varchar(20));" +
				"CREATE TABLE items (id " + generatedKey[kind] + ", sale int NOT NULL, name varchar(20), FOREIGN KEY (sale) REFERENCES orders (id));" + placeOrders("first", 3000, 0))
			tables := a.tables()
			onOneAgent(a, b, "")
			awaitEqual(t, "first load", tables, a, b)
			standby.catchUp()
			standby.fallBehind()
			a.exec(placeOrders("Ann", 40, 1))
			awaitEqual(t, "before the failover", tables, a, b)
			must(t, a.agent.Stop(time.Minute)) // so that the application is faster
			standby.takeOver()
			a.exec(placeOrders("Bob", 40, 3))
			a.agent.Up()

			const misplaced = "items i JOIN orders o ON o.id = sale WHERE name <> customer"
			item := a.awaitItem("the reused ids", func(item *adminv1.InboxItem) bool {
				return item.ReusedIds && strings.Contains(item.System.Name, "order")
			})
			a.await("the comparison", "false", func() string { return fmt.Sprint(strings.Contains(a.report("status", "--details"), "comparing")) })
			wantText(t, a.entente("inbox", "show", item.Id), "Ann", "Bob", item.Id+" both")
			if n := a.count(misplaced) + b.count(misplaced); n > 0 {
				t.Fatalf("%d items belong to another customer's order", n)
			}

			keepBoth(t, tables, a, b)
			for _, s := range []*site{a, b} {
				s.awaitRows(0, misplaced)
				s.awaitRows(80, "orders WHERE customer IN ('Ann', 'Bob')")
				s.awaitRows(160, "items")
			}
			a.agent.CheckInSync()
		})
	}
}
