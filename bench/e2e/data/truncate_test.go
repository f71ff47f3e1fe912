//go:build servers && long

package data_test

import (
	"fmt"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// forEachOrderTable runs f for each kind of server at the site a, once b has a copy of its 30 orders with generated ids.
// truncate empties the table, and lets its ids begin at 1 again.
func forEachOrderTable(t *testing.T, f func(f *failover, truncate string)) {
	t.Helper()
	t.Parallel()
	for kind, id := range map[string]string{postgres: "serial", mysql: "integer AUTO_INCREMENT"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := &failover{t: t, a: newSite(t, "acme", kind), b: newSite(t, "globex", postgres)}
			s.a.administer("CREATE TABLE orders (id " + id + " PRIMARY KEY, here varchar(40), there varchar(40));" + insertOrders(30, "first"))
			s.tables = []*table{{name: "orders", columns: []column{{name: "id", isKey: true}, {name: "here"}, {name: "there"}}}}
			onOneAgent(s.a, s.b, "")
			awaitEqual(t, "first load", s.tables, s.a, s.b)
			f(s, map[string]string{postgres: "TRUNCATE orders RESTART IDENTITY;", mysql: "TRUNCATE orders;"}[kind])
		})
	}
}

func TestNewRowAfterTruncateOverwritesNoOldRow(t *testing.T) {
	forEachOrderTable(t, func(f *failover, truncate string) {
		f.a.exec(truncate + insertOrders(1, "new"))
		f.a.awaitBrakes(" restored 30")
		f.b.awaitOrders(30, "here = 'first'")
		f.a.exec("UPDATE orders SET id = 100 WHERE id = 1") // to keep both rows
		f.b.awaitOrders(1, "id = 100")
		f.a.await("held rows that are missing", "30", func() string {
			holds, _ := f.a.agent.API().Holds(t.Context(), nil) // an error shows as no holds
			return fmt.Sprint(len(lists.Filter(holds, func(h *adminv1.Hold) bool { return h.Field == "" })))
		})
		f.a.entente("inbox", "resolve", "brake.restored", "reject")
		f.awaitCounts(map[string]int{"here = 'first'": 30, "here = 'new'": 1})
		f.wantInSync()
	})
}

func TestSeedRowsWithTheOldIDsAreRejected(t *testing.T) {
	forEachOrderTable(t, func(f *failover, truncate string) {
		f.a.exec(truncate + insertOrders(24, "seed"))
		f.a.awaitBrakes(" restored 30")
		f.b.awaitOrders(30, "here = 'first'")
		f.a.entente("inbox", "resolve", "brake.restored", "reject")
		f.awaitCounts(map[string]int{"here = 'first'": 30, "true": 30})
		f.wantInSync()
	})
}

// Entente has seen the deletion of the key before, which must not hide the second one from the guard.
func TestGuardCoversARowThatEntenteHasInsertedAgain(t *testing.T) {
	forEachOrderTable(t, func(f *failover, truncate string) {
		f.a.exec("DELETE FROM orders WHERE id = 7")
		f.b.awaitOrders(29, "true")
		f.b.exec("INSERT INTO orders VALUES (7, 'again', 'first')")
		f.a.awaitOrders(30, "true")
		f.a.exec(truncate)
		f.a.awaitBrakes(" restored 30")
		f.a.entente("inbox", "resolve", "brake.restored", "reject")
		f.awaitCounts(map[string]int{"true": 30})
		f.wantInSync()
	})
}

func TestChangeOfAllKeysIsNoMassDelete(t *testing.T) {
	forEachOrderTable(t, func(f *failover, _ string) {
		f.a.exec("UPDATE orders SET id = id + 1000")
		f.b.awaitOrders(30, "id > 1000")
		f.b.awaitOrders(30, "true")
		f.a.awaitNoHolds()
	})
}
