//go:build servers && long

package legacy_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
)

const orders = 30

// newShop returns a synced world with orders that have two lines and a natural key.
func newShop(t *testing.T) *world {
	w := newWorld(t, setup{flavor: mysqltest.MySQL, mode: "binlog", orderKey: "key: [number]"})
	w.old.exec("INSERT INTO customers (id, email) VALUES (1, 'ann@example.com'); INSERT INTO products (id, sku) VALUES (1, 'MUG')")
	for i := 1; i <= orders; i++ {
		w.old.exec(fmt.Sprintf(`BEGIN; INSERT INTO orders (id, number, customer_id) VALUES (%d, 'order-%[1]d', 1);
			INSERT INTO order_lines (code, order_id, product_id) VALUES ('a%[1]d', %[1]d, 1), ('b%[1]d', %[1]d, 1); COMMIT`, i))
	}
	w.await("the orders", w.checkSynced)
	return w
}

// awaitHolds waits until s has the given numbers of holds by code, and all its ops have been received.
func (w *world) awaitHolds(s *site, want map[string]int) {
	w.t.Helper()
	w.await(fmt.Sprint("the holds ", want), func() error {
		got := map[string]int{}
		for _, h := range s.holds() {
			got[h.Code]++
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("got %v", got)
		}
		return w.checkDrained()
	})
}

// wantKept fails the test unless s has the same orders and lines as before. It first waits for a later edit
// from the other site, which also shows that the other tables still sync.
func (w *world) wantKept(s *site, before dump) {
	w.t.Helper()
	const label = "ann@example.com"
	name := s.dump()[label].values["name"] + "+"
	s.other.exec("UPDATE customers SET name = '" + name + "'")
	before[label].values["name"] = name
	w.await("a later edit, and no other change", func() error { return problems(diff(before, s.dump())) })
}

func TestEmptiedTablesAreHeld(t *testing.T) {
	for _, name := range []string{"MySQL", "PostgreSQL"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newShop(t)
			s, truncate := w.old, "SET foreign_key_checks = 0; TRUNCATE order_lines; TRUNCATE orders; SET foreign_key_checks = 1"
			if name == "PostgreSQL" {
				s, truncate = w.new, "TRUNCATE orders CASCADE"
			}
			before := s.other.dump()

			s.exec("CREATE TABLE saved AS SELECT * FROM order_lines; TRUNCATE order_lines")
			w.awaitHolds(s, map[string]int{"record.key_reused": orders})
			w.wantKept(s.other, before)
			s.exec("INSERT INTO order_lines (code, order_id, product_id) SELECT code, order_id, product_id FROM saved")
			w.await("the holds to close after the reload", w.checkSynced)
			w.wantKept(s.other, before)

			s.exec(truncate)
			w.awaitHolds(s, map[string]int{"brake.restored": orders})
			w.wantKept(s.other, before)
		})
	}
}

func TestDeleteOfAllRowsEngagesTheBrake(t *testing.T) {
	for _, name := range []string{"MySQL", "PostgreSQL"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newShop(t)
			s := map[string]*site{"MySQL": w.old, "PostgreSQL": w.new}[name]
			before := s.other.dump()
			s.exec("BEGIN; DELETE FROM order_lines; DELETE FROM orders; COMMIT")
			w.awaitHolds(s, map[string]int{"brake.delete_out": orders})
			w.wantKept(s.other, before)
		})
	}
}

// Neither a purged log nor a cascade names the deleted rows.
func TestUnloggedDeletesArrive(t *testing.T) {
	t.Parallel()
	w := newShop(t)
	must(t, w.old.agent.Kill())
	w.old.exec(`DELETE FROM order_lines WHERE order_id <= 3; DELETE FROM orders WHERE id <= 3; UPDATE orders SET note = 'found by the rescan';
		INSERT INTO customers (id, email) VALUES (2, 'bob@example.com'); UPDATE orders SET customer_id = 2 WHERE id <= 6;
		ALTER TABLE orders DROP FOREIGN KEY orders_ibfk_1, ADD CONSTRAINT of_customer FOREIGN KEY (customer_id) REFERENCES customers (id) ON DELETE CASCADE;
		ALTER TABLE order_lines DROP FOREIGN KEY order_lines_ibfk_1, ADD CONSTRAINT of_order FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE`)
	must(t, w.mysql.PurgeBinlog(t.Context()))
	w.old.agent.Start()
	w.await("the deletes in the purged log", w.checkSynced)

	w.old.exec("DELETE FROM customers WHERE id = 2")
	w.await("the cascade", w.checkSynced)
	if rows, err := query(w.new.db, "SELECT number FROM orders"); err != nil || len(rows) != orders-6 {
		t.Errorf("%d orders are left, want %d: %v", len(rows), orders-6, err)
	}
}
