//go:build servers || long

package store_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

// skus are the variants, in sorted order. Each costs 12.50 USD.
var skus = []string{"CAP", "MUG", "PEN", "TEE"}

const unitCents = 1250

type line struct {
	sku      string
	quantity int
}

// sale is an order, and what happens to it later.
type sale struct {
	note        string // identifies the order on both sides
	email       string
	lines       []line // sorted by SKU
	inWarehouse bool   // where it is entered
	// The store takes a late payment. The warehouse ships and cancels.
	paidLater, shipped, canceled bool
}

// movement changes the stock without an order: a restock or a pick.
type movement struct {
	line
	inWarehouse bool
}

// plan is everything that people do. The expected result follows from it alone, and from neither system.
type plan struct {
	initial   int // stock of each SKU
	sales     []sale
	movements []movement
}

func newPlan(random *rand.Rand, sales int) plan {
	p := plan{initial: 2 * sales}
	for i := range sales {
		s := sale{
			// Most customers are new. Some return, and some are entered on both sides.
			note: fmt.Sprintf("sale %d", i), email: fmt.Sprintf("customer%d@example.com", max(0, i-random.IntN(4))),
			inWarehouse: i%4 == 3, paidLater: i%3 == 0, shipped: i%6 < 2, canceled: i%24 == 2,
		}
		for _, k := range slices.Sorted(slices.Values(random.Perm(len(skus))[:1+random.IntN(3)])) {
			s.lines = append(s.lines, line{skus[k], 1 + random.IntN(3)})
		}
		p.sales = append(p.sales, s)
		if i%2 == 0 {
			m := movement{line{skus[random.IntN(len(skus))], 1 + random.IntN(9)}, i%6 != 0}
			if i%6 == 2 {
				m.quantity = -1 - random.IntN(3)
			}
			p.movements = append(p.movements, m)
		}
	}
	return p
}

// stock returns the expected stock, as "SKU=NUMBER".
func (p plan) stock() (want []string) {
	tally := map[string]int{}
	for _, m := range p.movements {
		tally[m.sku] += m.quantity
	}
	for _, s := range p.sales {
		for _, l := range s.lines {
			if !s.canceled { // only orders of the store are canceled, and it restocks those
				tally[l.sku] -= l.quantity
			}
		}
	}
	for _, sku := range skus {
		want = append(want, fmt.Sprintf("%s=%d", sku, p.initial+tally[sku]))
	}
	return want
}

func (s sale) total() string {
	cents := 0
	for _, l := range s.lines {
		cents += l.quantity * unitCents
	}
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%02d", cents/100, cents%100), "0"), ".")
}

func choose(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}

// String describes the order's expected final state.
func (s sale) String() string {
	text := fmt.Sprintf("%s %s %s paid %s %s Boston", s.note, s.email, choose(s.canceled, "canceled", "open"), choose(s.shipped, "fulfilled", "unfulfilled"), s.total())
	for _, l := range s.lines {
		text += fmt.Sprintf(" %s=%[1]s*%d@12.5", l.sku, l.quantity)
	}
	return text
}

// find returns the first record of the store whose field has a text.
func find(e simkit.Editor, pact, record, field, text string) (simkit.Row, bool) {
	for _, row := range e.Rows(pact, record) {
		if row.Fields[field].AsText() == text {
			return row, true
		}
	}
	return simkit.Row{}, false
}

// createCatalog creates half of the products on each side, and waits until both have all.
func (w *world) createCatalog(available int) {
	w.t.Helper()
	price, _ := connectors.Money("12.50", "USD")
	for i, sku := range skus {
		if i%2 == 0 {
			must(w.t, w.exec(`WITH p AS (INSERT INTO products (handle, name) VALUES (lower($1), $1) RETURNING id),
				v AS (INSERT INTO variants (product_id, sku, name, price) SELECT id, $1, 'Blue', 12.50 FROM p RETURNING id)
				INSERT INTO stock (variant_id, sku, available) SELECT id, $1, $2 FROM v`, sku, available))
			continue
		}
		must(w.t, w.edit(func(e simkit.Editor) error {
			product, err := e.CreateRow("catalog", "product", values{"handle": value.Text(strings.ToLower(sku)), "title": value.Text(sku), "status": value.Text("active")})
			if err != nil {
				return err
			}
			variant, err := e.CreateRow("catalog", "variant", values{"sku": value.Text(sku), "product": value.Text(string(product)), "title": value.Text("Blue"), "price": price})
			if err != nil {
				return err
			}
			_, err = e.CreateRow("catalog", "stock", values{"variant": value.Text(string(variant)), "available": value.Int(int64(available))})
			return err
		}))
	}
	want := plan{initial: available}.stock()
	w.await("the catalog", func() error { return w.checkStock(want, want) })
}

func (w *world) move(m movement) error {
	if m.inWarehouse {
		return w.exec("UPDATE stock SET available = available + $2 WHERE sku = $1", m.sku, m.quantity)
	}
	return w.edit(func(e simkit.Editor) error {
		row, _ := find(e, "catalog", "stock", "sku", m.sku)
		return e.EditRow("catalog", "stock", row.Key, values{"available": value.Int(row.Fields["available"].AsInt() + int64(m.quantity))})
	})
}

func (w *world) sell(s sale) error {
	payment := choose(s.paidLater, "pending", "paid")
	if s.inWarehouse {
		return w.sellInWarehouse(s, payment)
	}
	var lines []values
	for _, l := range s.lines {
		lines = append(lines, values{"sku": value.Text(l.sku), "quantity": value.Int(int64(l.quantity))})
	}
	return w.edit(func(e simkit.Editor) (err error) {
		customer, found := find(e, "order", "customer", "email", s.email)
		if !found {
			if customer.Key, err = e.CreateRow("order", "customer", values{"email": value.Text(s.email), "first_name": value.Text("Ada")}); err != nil {
				return err
			}
		}
		_, err = e.CreateRow("order", "order", values{
			"note": value.Text(s.note), "customer": value.Text(string(customer.Key)), "payment": value.Text(payment), "lines": connectors.Items(lines),
			"shipping_address": connectors.Address{Name: "Ada Lovelace", Line1: "1 Main St", City: "Boston", PostalCode: "02134", Country: "US"}.Value(),
		})
		return err
	})
}

// sellInWarehouse enters an order and picks its goods in one transaction.
func (w *world) sellInWarehouse(s sale, payment string) error {
	ctx := w.t.Context()
	return pgx.BeginFunc(ctx, w.db.Admin, func(tx pgx.Tx) error {
		var b pgx.Batch
		b.Queue("INSERT INTO customers (email, first_name) VALUES ($1, 'Ada') ON CONFLICT DO NOTHING", s.email)
		b.Queue(`INSERT INTO orders (customer_id, number, note, payment, total, ship_name, ship_street, ship_city, ship_zip, ship_country)
			SELECT id, upper($2), $2, $3, $4::text::numeric, 'Ada Lovelace', '1 Main St', 'Boston', '02134', 'US' FROM customers WHERE email = $1`,
			s.email, s.note, payment, s.total())
		for _, l := range s.lines {
			b.Queue(`INSERT INTO order_lines (order_id, variant_id, sku, quantity, price)
				SELECT currval('orders_id_seq'), id, sku, $2, price FROM variants WHERE sku = $1`, l.sku, l.quantity)
			b.Queue("UPDATE stock SET available = available - $2 WHERE sku = $1", l.sku, l.quantity)
		}
		return tx.SendBatch(ctx, &b).Close()
	})
}

// followUp pays, ships and cancels each order as soon as the system has it, until none is left.
func (w *world) followUp(sales []sale, interval time.Duration, deadline time.Time) error {
	unpaid, updates := map[string]bool{}, map[string]string{}
	for _, s := range sales {
		if s.paidLater {
			unpaid[s.note] = true
		}
		if s.shipped || s.canceled {
			updates[s.note] = choose(s.shipped, "fulfillment = 'fulfilled'", "status = 'canceled'")
		}
	}
	for ; len(unpaid)+len(updates) > 0; time.Sleep(interval) {
		if time.Now().After(deadline) {
			return fmt.Errorf("%d orders to pay did not reach the store, and %d to ship or cancel did not reach the warehouse", len(unpaid), len(updates))
		}
		err := w.edit(func(e simkit.Editor) (err error) {
			for _, row := range e.Rows("order", "order") {
				if note := row.Fields["note"].AsText(); unpaid[note] {
					delete(unpaid, note)
					err = errors.Join(err, e.EditRow("order", "order", row.Key, values{"payment": value.Text("paid")}))
				}
			}
			return err
		})
		if err != nil {
			return err
		}
		var arrived []string
		if err := w.db.Admin.QueryRow(w.t.Context(), "SELECT array(SELECT coalesce(note, '') FROM orders)").Scan(&arrived); err != nil {
			return err
		}
		for _, note := range arrived {
			if update := updates[note]; update != "" {
				delete(updates, note)
				if err := w.exec("UPDATE orders SET "+update+" WHERE note = $1", note); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// start makes each sale and movement in a goroutine of its own, at a random time within d. The first
// channel is closed after those, and the second after the last follow-up.
func (w *world) start(p plan, random *rand.Rand, d time.Duration) (sold, finished <-chan struct{}) {
	var wg sync.WaitGroup
	schedule := func(i, n int, f func() error) {
		// Neighbors overlap, so that one customer can be entered on both sides at once.
		delay := d*time.Duration(i)/time.Duration(n) + time.Duration(random.Int64N(int64(d/50)))
		wg.Go(func() {
			time.Sleep(delay)
			if err := f(); err != nil {
				w.t.Error(err)
			}
		})
	}
	for i, s := range p.sales {
		schedule(i, len(p.sales), func() error { return w.sell(s) })
	}
	for i, m := range p.movements {
		schedule(i, len(p.movements), func() error { return w.move(m) })
	}
	first, second := make(chan struct{}), make(chan struct{})
	go func() {
		wg.Wait()
		close(first)
	}()
	go func() {
		defer close(second)
		if err := w.followUp(p.sales, 100*time.Millisecond+d/50, time.Now().Add(d+w.timeout)); err != nil {
			w.t.Error(err)
		}
		<-first
	}()
	w.t.Cleanup(func() { <-second })
	return first, second
}
