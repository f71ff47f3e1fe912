//go:build servers || long

package store_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// await waits until check returns nil. If it never does, the failure shows both agents' state.
func (w *sites) await(what string, check func() error) {
	w.t.Helper()
	var err error
	if rig.Reaches(w.timeout, func() bool { err = check(); return err == nil || w.t.Failed() }) && err == nil {
		return
	}
	for _, agent := range w.agents {
		for _, command := range []string{"status", "inbox"} {
			out, _ := agent.Try(command)
			w.t.Log("\n" + out)
		}
	}
	w.t.Fatalf("waiting for %s: %v", what, err)
}

// compare reports the first few texts that do not occur equally often in got and want.
func compare(what string, got, want []string) error {
	surplus := map[string]int{}
	for _, text := range got {
		surplus[text]++
	}
	for _, text := range want {
		surplus[text]--
	}
	var differences []string
	for _, text := range slices.Sorted(maps.Keys(surplus)) {
		if n := surplus[text]; n != 0 {
			differences = append(differences, fmt.Sprintf("%+d %s", n, text))
		}
	}
	if len(differences) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %d differences (+ unexpected, - missing):\n%s", what, len(differences), strings.Join(differences[:min(12, len(differences))], "\n"))
}

func (w *world) rows(pact, record string) (rows []simkit.Row) {
	w.shop.Edit(func(e simkit.Editor) { rows = e.Rows(pact, record) })
	return rows
}

// column returns a text field of the store's records, by their key.
func (w *world) column(pact, record, field string) map[string]string {
	texts := map[string]string{}
	for _, row := range w.rows(pact, record) {
		texts[string(row.Key)] = row.Fields[field].AsText()
	}
	return texts
}

func (w *world) checkStock(inStore, inWarehouse []string) error {
	var got []string
	for _, row := range w.rows("catalog", "stock") {
		got = append(got, fmt.Sprintf("%s=%d", row.Fields["sku"].AsText(), row.Fields["available"].AsInt()))
	}
	return errors.Join(
		compare("the store's stock", got, inStore),
		compare("the warehouse's stock", w.query("SELECT v.sku || '=' || available FROM stock JOIN variants v ON v.id = variant_id"), inWarehouse),
	)
}

func amount(money value.Value) string {
	text, _, _ := connectors.SplitMoney(money)
	return text
}

// checkOrders compares the orders and customers on both sides with the sales. It follows the
// references to the customer and to each line's variant.
func (w *world) checkOrders(sales []sale) error {
	var orders, emails, got []string
	for _, s := range sales {
		orders, emails = append(orders, s.String()), append(emails, s.email)
	}
	slices.Sort(emails)
	emails = slices.Compact(emails)

	customers, variants := w.column("order", "customer", "email"), w.column("catalog", "variant", "sku")
	for _, row := range w.rows("order", "order") {
		f := row.Fields
		address, _ := connectors.AddressOf(f["shipping_address"])
		items, _ := connectors.ItemsOf(f["lines"])
		var lines []string
		for _, l := range items {
			lines = append(lines, fmt.Sprintf("%s=%s*%d@%s", l["sku"].AsText(), variants[l["product"].AsText()], l["quantity"].AsInt(), amount(l["price"])))
		}
		slices.Sort(lines)
		got = append(got, strings.Join(append([]string{
			f["note"].AsText(), customers[f["customer"].AsText()], f["status"].AsText(), f["payment"].AsText(), f["fulfillment"].AsText(), amount(f["total"]), address.City,
		}, lines...), " "))
	}
	return errors.Join(
		compare("the store's orders", got, orders),
		compare("the store's customers", slices.Collect(maps.Values(customers)), emails),
		compare("the warehouse's orders", w.query(`SELECT concat_ws(' ', note, email, status, payment, fulfillment, trim_scale(total), ship_city,
			(SELECT string_agg(format('%s=%s*%s@%s', l.sku, v.sku, quantity, trim_scale(l.price)), ' ' ORDER BY l.sku)
				FROM order_lines l JOIN variants v ON v.id = variant_id WHERE order_id = o.id))
			FROM orders o LEFT JOIN customers c ON c.id = customer_id`), orders),
		compare("the warehouse's customers", w.query("SELECT email FROM customers"), emails),
	)
}

// check reports whether both systems have the plan's result, and the agents have no holds and no work left.
func (w *world) check(p plan) error {
	if err := errors.Join(w.checkStock(p.stock(), p.stock()), w.checkOrders(p.sales)); err != nil {
		return err
	}
	return w.checkNoWork()
}

// checkNoWork reports whether the agents have no holds and no work left.
func (w *sites) checkNoWork() error {
	for _, agent := range w.agents {
		for _, name := range []string{"outbox_ops", "feed_behind_offsets", "reads_waiting", "writes_waiting", "writes_in_doubt"} {
			if n := w.metric(agent, name); n != 0 {
				return fmt.Errorf("an agent's %s is %v", name, n)
			}
		}
	}
	return w.checkHolds("")
}

// checkIdle fails the test if an agent writes to its system while the store answers some more polls.
func (w *world) checkIdle(polls int) {
	w.t.Helper()
	writes := func() string {
		var versions []string // xmin changes with every write to a row, even one that changes no value
		for _, table := range tables {
			versions = append(versions, w.query("SELECT concat(count(*), '/', sum(xmin::text::bigint)) FROM "+table)...)
		}
		return fmt.Sprintf("%d writes to the store, and the row versions %v", w.shop.Counts().ByKind[simkit.KindWrite], versions)
	}
	calls := func() (n int) {
		for _, count := range w.shop.Counts().ByKind {
			n += count
		}
		return n
	}
	const callsPerPoll = 8 // at most, for all bindings together
	before, target := writes(), calls()+polls*callsPerPoll
	w.await("polls", func() error {
		if n := calls(); n < target {
			return fmt.Errorf("%d calls are missing", target-n)
		}
		return nil
	})
	if after := writes(); after != before {
		w.t.Errorf("the agents wrote while idle: %s, then %s", before, after)
	}
}
