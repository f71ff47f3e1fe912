//go:build servers

package store_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// warehouse is the database of the example.
type warehouse struct {
	t       *testing.T
	db      *pgtest.Database
	address string
}

func newWarehouse(t *testing.T, _ bool) business {
	server := startPostgres(t)
	db, err := server.NewDatabase(t.Context(), exampleFile(t, "schema.sql"), tables...)
	must(t, err)
	t.Cleanup(db.Close)
	return &warehouse{t, db, server.Addr}
}

func (w *warehouse) connector() string { return "postgres" }
func (w *warehouse) mailed() []string  { return nil }

func (w *warehouse) join(hub *rig.Server, site string) *rig.Server {
	return joinWarehouse(w.t, hub, site, w.db, w.address)
}

// each scans each row of a query, and then calls visit.
func (w *warehouse) each(sql string, scans []any, visit func()) {
	w.t.Helper()
	rows, err := w.db.Admin.Query(w.t.Context(), sql)
	must(w.t, err)
	_, err = pgx.ForEachRow(rows, scans, func() error {
		visit()
		return nil
	})
	must(w.t, err)
}

// stockOf is the condition for the stock row s of the variant v. A row whose SKU is that of no variant is shared
// by all variants of the product.
const stockOf = `(s.variant_id = v.id OR s.sku NOT IN (SELECT sku FROM variants) AND s.variant_id IN (SELECT id FROM variants WHERE product_id = v.product_id))`

func (w *warehouse) offers() (offers []offer) {
	var o offer
	w.each(`SELECT p.name, coalesce(string_to_array(v.name, ' / '), '{}'), coalesce(price, 0)::text, coalesce(available, 0)
		FROM products p JOIN variants v ON product_id = p.id LEFT JOIN stock s ON `+stockOf,
		[]any{&o.product, &o.values, &o.price, &o.stock}, func() { offers = append(offers, o) })
	return offers
}

// slips adds the name of a line's variant to its options, so that the row of another variant shows.
func (w *warehouse) slips() (slips []slip) {
	var note, title, options, variant string
	var units int
	due := map[string][]string{}
	w.each(`SELECT coalesce(note, ''), quantity - refunded_quantity, coalesce(p.name, 'no product'), coalesce(options, ''), coalesce(v.name, '')
		FROM orders o JOIN order_lines ON order_id = o.id LEFT JOIN variants v ON v.id = variant_id LEFT JOIN products p ON p.id = product_id`,
		[]any{&note, &units, &title, &options, &variant}, func() { due[note] = append(due[note], dueLine(units, title, options, variant)) })
	var s slip
	a := &s.address
	w.each(`SELECT concat(note), concat(buyer_email), concat(buyer_phone), concat(total), refunded::text,
		payment IN ('paid', 'partially_refunded'), cash_on_delivery, fulfillment = 'fulfilled', status = 'canceled' OR payment = 'refunded',
		concat(ship_name), concat(ship_street), concat(ship_zip), concat(ship_city), concat(ship_country) FROM orders`,
		[]any{&s.note, &s.email, &s.phone, &s.total, &s.refunded, &s.paid, &s.cashOnDelivery, &s.shipped, &s.stopped, &a.Name, &a.Line1, &a.PostalCode, &a.City, &a.Country},
		func() {
			s.due = due[s.note]
			slips = append(slips, s)
		})
	return slips
}

func (w *warehouse) exec(sql string, args ...any) {
	w.t.Helper()
	_, err := w.db.Admin.Exec(w.t.Context(), sql, args...)
	must(w.t, err)
}

func (w *warehouse) setPrice(product, price string) {
	w.exec("UPDATE variants SET price = $2::text::numeric WHERE product_id = (SELECT id FROM products WHERE name = $1)", product, price)
}

// checkout enters an order and picks its goods in one transaction. Only the total has the coupon and the shipping.
func (w *warehouse) checkout(o *order) {
	const (
		id     = "currval('orders_id_seq')"
		chosen = `p.id = v.product_id AND p.name = $1 AND $2::text[] @> coalesce(string_to_array(v.name, ' / '), '{}')`
	)
	var b pgx.Batch
	if o.customer {
		b.Queue("INSERT INTO customers (email) VALUES ($1)", o.email)
	}
	a := o.address
	b.Queue(`INSERT INTO orders (customer_id, buyer_email, note, buyer_phone, payment, cash_on_delivery, ship_name, ship_street, ship_zip, ship_city, ship_country)
		VALUES ((SELECT id FROM customers WHERE email = $1), $1, $2, $3, $4, $5, $6, $7, $8, $9, $10)`,
		o.email, o.note, buyerPhone, choose(o.paid, "paid", "pending"), o.method == cashOnDelivery, a.Name, a.Line1, a.PostalCode, a.City, a.Country)
	for _, i := range o.items {
		var options []string
		for _, option := range i.options {
			options = append(options, option[0]+": "+option[1])
		}
		values := append([]string{}, i.values()...)
		b.Queue(`INSERT INTO order_lines (order_id, variant_id, sku, title, options, quantity, price)
			SELECT `+id+`, v.id, sku, p.name, nullif($4, ''), $3, price FROM products p, variants v WHERE `+chosen, i.product, values, i.quantity, strings.Join(options, "; "))
		b.Queue(`UPDATE stock s SET available = available - $3 FROM products p, variants v WHERE `+chosen+` AND `+stockOf, i.product, values, i.quantity)
	}
	b.Queue(`UPDATE orders SET number = 'W-' || id, total = ` + shippingFee + ` + (SELECT sum(quantity * price) FROM order_lines WHERE order_id = ` + id + `) * ` +
		choose(o.coupon, "0.5", "1") + ` WHERE id = ` + id + ` RETURNING total::text`).QueryRow(func(row pgx.Row) error { return row.Scan(&o.total) })
	must(w.t, w.db.Admin.SendBatch(w.t.Context(), &b).Close())
}

func (w *warehouse) pay(note string) {
	w.exec("UPDATE orders SET payment = 'paid' WHERE note = $1", note)
}

func (w *warehouse) ship(note string) {
	w.exec("UPDATE orders SET fulfillment = 'fulfilled' WHERE note = $1", note)
}

func (w *warehouse) cancel(note string) {
	w.exec("UPDATE orders SET status = 'canceled' WHERE note = $1", note)
}

func (w *warehouse) move(note string, to connectors.Address) {
	w.exec("UPDATE orders SET (ship_name, ship_street, ship_zip, ship_city, ship_country) = ($2, $3, $4, $5, $6) WHERE note = $1",
		note, to.Name, to.Line1, to.PostalCode, to.City, to.Country)
}
