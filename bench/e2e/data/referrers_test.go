//go:build servers

package data_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// awaitItem returns the first item of the inbox that fits, even if it needs no action yet.
func (s *site) awaitItem(what string, fits func(*adminv1.InboxItem) bool) (item *adminv1.InboxItem) {
	s.t.Helper()
	s.await(what, "true", func() string {
		list, _ := s.agent.API().ListInbox(s.t.Context(), &adminv1.ListInboxRequest{All: true}) // the agent may be restarting
		item = lists.Find(list.GetItems(), fits)
		return fmt.Sprint(item != nil)
	})
	return item
}

func (s *site) awaitRows(n int, from string) {
	s.t.Helper()
	s.await(from, fmt.Sprint(n), func() string { return fmt.Sprint(s.count(from)) })
}

func (s *site) awaitNoHolds() {
	s.t.Helper()
	s.await("the inbox", "<nil>", func() string { return fmt.Sprint(s.agent.CheckNoHolds()) })
}

func TestDeleteLeavesTablesThatAreNotSynced(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}, {postgres, mysql}, {sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE customers (id int PRIMARY KEY, name text); INSERT INTO customers VALUES (1, 'Ann'), (2, 'Bob'), (3, 'Cy'), (4, 'Dee'), (5, 'Eve')")
		createSync(a, b, a.name, b.name)
		b.awaitRows(5, "customers")
		b.administer(`CREATE TABLE invoices (id int PRIMARY KEY, customer int, FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
			CREATE TABLE calls (id int PRIMARY KEY, customer int, FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE SET NULL);
			INSERT INTO invoices VALUES (1, 1), (2, 4); INSERT INTO calls VALUES (1, 2)`)
		a.exec("DELETE FROM customers WHERE id IN (1, 2, 3)")
		for _, key := range []string{"calls.customer", "invoices.customer"} {
			if b.kind == postgres { // the role has no rights on new tables
				item := a.awaitItem("the grant", func(item *adminv1.InboxItem) bool { return item.ForeignKey == key && item.Grant != "" })
				wantText(t, a.entente("inbox", "show", item.Id), item.Grant)
				b.administer(item.Grant)
				a.entente("inbox", "resolve", item.Id, "retry")
			}
		}
		b.awaitRows(0, "customers WHERE id = 3")
		isKey := func(key string) func(*adminv1.InboxItem) bool {
			return func(item *adminv1.InboxItem) bool {
				return item.ForeignKey == key && item.Grant == "" && item.Records == 1
			}
		}
		a.awaitItem("the calls", isKey("calls.customer"))
		item := a.awaitItem("the invoices", isKey("invoices.customer"))
		if b.count("customers") != 4 || b.count("invoices") != 2 || b.count("calls WHERE customer = 2") != 1 {
			t.Fatal("a delete has changed another table")
		}

		a.entente("inbox", "resolve", item.Id, "always", "--all")
		b.awaitRows(0, "customers WHERE id = 1")
		a.exec("DELETE FROM customers WHERE id = 4")
		b.awaitRows(0, "invoices")
		b.awaitRow("calls WHERE customer = 2")
		b.exec("DELETE FROM calls")
		b.awaitRows(1, "customers")
		a.awaitNoHolds()
	})
}

// The agent knows the first foreign key, but not the second.
const cascadingSchema = `CREATE TABLE customers (id int PRIMARY KEY, name varchar(20));
	CREATE TABLE orders (id int PRIMARY KEY, customer int NOT NULL, UNIQUE (customer, id), FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
	CREATE TABLE parcels (id int PRIMARY KEY, customer int, sale int, FOREIGN KEY (customer, sale) REFERENCES orders (customer, id) ON DELETE CASCADE);`

func TestSyncedCascadeKeepsOnlyNewRows(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer(cascadingSchema)
		for id := 1; id <= 60; id++ {
			a.exec(fmt.Sprintf("INSERT INTO customers VALUES (%d, 'Ann'); INSERT INTO orders VALUES (%[1]d, %[1]d); INSERT INTO parcels VALUES (%[1]d, %[1]d, %[1]d)", id))
		}
		tables := a.tables()
		createSync(a, b, a.name, b.name)
		awaitEqual(t, "first load", tables, a, b)
		a.exec("DELETE FROM customers WHERE id > 55")
		awaitEqual(t, "a cascade", tables, a, b)
		a.awaitNoHolds()

		a.exec("DELETE FROM orders WHERE id <= 20")
		awaitEqual(t, "customers without orders", tables, a, b)
		committed := 0
		for id := 1; id <= 20; id++ {
			a.exec(fmt.Sprint("DELETE FROM customers WHERE id = ", id))
			time.Sleep(time.Duration(id) * 3 * time.Millisecond) // some of the inserts meet the agent's delete
			if _, err := b.db.ExecContext(t.Context(), fmt.Sprintf("INSERT INTO orders VALUES (%d, %d)", 1000+id, id)); err == nil {
				committed++
			}
		}
		b.awaitRows(committed, "customers WHERE id <= 20")
		b.awaitRows(committed, "orders WHERE id > 1000")
		t.Logf("%d orders were committed", committed)
	})
}

func TestChangedKeyKeepsWhatOnlyTheReceiverHas(t *testing.T) {
	t.Parallel()
	run := func(t *testing.T, a, b *site, join func()) {
		a.administer(`CREATE TABLE products (code varchar(20) PRIMARY KEY, name varchar(20) UNIQUE, note varchar(20));
			CREATE TABLE prices (code varchar(20), n int, PRIMARY KEY (code, n), FOREIGN KEY (code) REFERENCES products (code) ON UPDATE CASCADE ON DELETE CASCADE);
			CREATE TABLE reviews (id int PRIMARY KEY, code varchar(20), FOREIGN KEY (code) REFERENCES products (code) ON UPDATE CASCADE);
			INSERT INTO products VALUES ('MUG', 'Mug', 'old'), ('CUP', 'Cup', NULL); INSERT INTO prices VALUES ('MUG', 1); INSERT INTO reviews VALUES (1, 'MUG')`)
		tables := a.tables()
		join()
		awaitEqual(t, "first load", tables, a, b)
		b.administer(`ALTER TABLE products ADD cost int; UPDATE products SET cost = 3;
			CREATE TABLE stock (code varchar(20) ` + map[string]string{mysql: "COLLATE utf8mb4_0900_bin"}[b.kind] + `, n int,
				FOREIGN KEY (code) REFERENCES products (code) ON UPDATE CASCADE ON DELETE CASCADE); INSERT INTO stock VALUES ('MUG', 5)`)
		wantCode := func(code string) {
			t.Helper()
			b.awaitRow("products p JOIN stock s ON s.code = p.code WHERE cost = 3 AND note IS NULL AND p.code = '" + code + "'")
			for _, s := range []*site{a, b} {
				s.awaitRow("prices p, reviews r WHERE p.code = r.code AND p.code = '" + code + "'")
				s.awaitRows(1, "prices")
				s.awaitRows(2, "products")
			}
			for _, s := range agentsOf(a, b) {
				s.awaitNoHolds()
			}
		}
		a.exec("UPDATE products SET code = 'MUG-1', note = NULL WHERE code = 'MUG'")
		wantCode("MUG-1")
		a.exec("UPDATE products SET code = 'MUG' WHERE code = 'MUG-1'")
		wantCode("MUG")

		// Two changes arrive together. With partners, the first one has reached the hub before the second is made.
		must(t, b.agent.Stop(time.Minute))
		a.exec("UPDATE products SET code = 'MUG-2' WHERE code = 'MUG'")
		if a.agent != b.agent {
			time.Sleep(3 * time.Second)
		}
		a.exec("UPDATE products SET code = 'MUG-3' WHERE code = 'MUG-2'")
		b.agent.Up()
		wantCode("MUG-3")

		b.exec("UPDATE products SET code = 'CUP-1' WHERE code = 'CUP'")
		a.awaitRow("products WHERE code = 'CUP-1'")
		a.awaitRows(2, "products")
		for _, s := range agentsOf(a, b) {
			s.awaitNoHolds()
			must(t, s.agent.CheckInbox("--kind=conflict"))
		}
	}
	forEachPair(t, [][2]string{{postgres, postgres}, {mysql, sqlite}, {postgres, mysql}}, func(t *testing.T, a, b *site) {
		run(t, a, b, func() { createSync(a, b, a.name, b.name) })
	})
	t.Run("partners", func(t *testing.T) {
		t.Parallel()
		a, b := newSite(t, "acme", postgres), newSite(t, "globex", postgres)
		run(t, a, b, func() { asPartners(a, b, "") })
	})
}

func TestChangedKeyWaitsWithoutALog(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE products (code text PRIMARY KEY); INSERT INTO products VALUES ('MUG'), ('CUP')")
		createSync(a, b, a.name, b.name)
		b.awaitRows(2, "products")
		b.exec("CREATE TABLE stock (code text REFERENCES products ON UPDATE CASCADE ON DELETE CASCADE); INSERT INTO stock VALUES ('MUG')")
		a.exec("UPDATE products SET code = 'MUG-1' WHERE code = 'MUG'")
		a.awaitItem("the stock", func(item *adminv1.InboxItem) bool { return item.ForeignKey == "stock.code" })
		b.awaitRow("stock")
	})
}

func TestSQLiteDoesNotReuseTheLastID(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}, {sqlite, postgres}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE customers (id INTEGER PRIMARY KEY, name text); INSERT INTO customers (name) VALUES ('Ann'), ('Bob'), ('Cy')")
		createSync(a, b, a.name, b.name)
		b.awaitRows(3, "customers")
		b.administer("CREATE TABLE invoices (customer bigint REFERENCES customers); INSERT INTO invoices VALUES (3)")
		a.exec("DELETE FROM customers WHERE name = 'Cy'; INSERT INTO customers (name) VALUES ('Dee')")
		b.awaitRow("customers WHERE name = 'Dee'")
		b.awaitRow("invoices JOIN customers ON id = customer WHERE name = 'Cy'")
		a.awaitItem("the delete", func(item *adminv1.InboxItem) bool { return item.Code == "record.referenced" })
	})
}

func TestKeepBothRowsOfTwoFiles(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer(`CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT, customer text); INSERT INTO orders (customer) VALUES ('first');
			CREATE TABLE items (sale integer REFERENCES orders, name text, PRIMARY KEY (sale, name))`)
		tables := a.tables()
		createSync(a, b, a.name, b.name)
		awaitEqual(t, "first load", tables, a, b)
		must(t, a.agent.Stop(time.Minute))
		for s, name := range map[*site]string{a: "Ann", b: "Bob"} {
			s.exec("INSERT INTO orders (customer) VALUES ('" + name + "'); INSERT INTO items VALUES (2, '" + name + "')")
		}
		a.agent.Up()
		item := a.awaitItem("the collision", func(item *adminv1.InboxItem) bool { return slices.Contains(item.Actions, admin.Both) })
		wantText(t, a.entente("inbox", "show", item.Id), "Ann", "Bob", item.Id+" both")
		a.entente("inbox", "resolve", item.Id, "both")
		for _, s := range []*site{a, b} {
			s.awaitRows(2, "items JOIN orders ON id = sale WHERE name = customer")
		}
		awaitEqual(t, "both rows", tables, a, b)
		a.agent.CheckInSync()
	})
}

func TestSequenceOutsideItsRangeIsReported(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, postgres}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE t (id serial PRIMARY KEY, v text); INSERT INTO t (v) VALUES ('a')")
		createSync(a, b, a.name, b.name)
		b.awaitRow("t")
		b.exec("INSERT INTO t (v) VALUES ('b')")
		a.awaitRows(2, "t")
		a.exec("SELECT setval('t_id_seq', max(id)) FROM t")
		must(t, a.agent.Stop(time.Minute)) // it would look again within a minute
		a.agent.Up()
		const statement = "SELECT setval("
		rig.Until(t, "the warning", func() bool { return strings.Contains(a.report("status", "--details"), statement) })
		wantText(t, a.report("doctor"), statement)
	})
}
