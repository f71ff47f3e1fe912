//go:build long

package legacy_test

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// The rows that are never deleted. References to a row that is being deleted are moved to them.
const (
	houseCustomer = "house@example.com"
	houseProduct  = "HOUSE"
)

// transaction is one transaction of a user. After an error, its methods do nothing.
type transaction struct {
	*history
	site     *site
	random   *rand.Rand
	tx       *sql.Tx
	err      error
	onCommit []func()
}

var errGone = errors.New("the row is gone")

// transact runs f in a transaction, and reports whether that committed. One that loses a race is rolled back.
func (h *history) transact(s *site, random *rand.Rand, kind string, f func(*transaction)) bool {
	tx, err := s.db.BeginTx(s.t.Context(), &sql.TxOptions{Isolation: sql.LevelReadCommitted})
	if err != nil {
		s.t.Error(err)
		return false
	}
	x := &transaction{history: h, site: s, random: random, tx: tx}
	if f(x); x.err == nil {
		x.err = tx.Commit()
	}
	_ = tx.Rollback()
	h.mu.Lock()
	defer h.mu.Unlock()
	if x.err != nil {
		if h.counts["rolled back"]++; !lostRace(x.err) {
			s.t.Errorf("%s at %s: %v", kind, s.name, x.err)
		}
		return false
	}
	h.counts[kind]++
	for _, f := range x.onCommit {
		f()
	}
	return true
}

// lostRace reports whether err is errGone, a deadlock or the violation of a foreign key.
func lostRace(err error) bool {
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return e.Number == 1213 || e.Number == 1451 || e.Number == 1452
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code == "40P01" || e.Code == "23503"
	}
	return errors.Is(err, errGone)
}

func (x *transaction) query(format string, args ...any) (rows [][]string) {
	if x.err == nil {
		rows, x.err = query(x.tx, format, args...)
	}
	return rows
}

// one returns a random one of the values that a query selects.
func (x *transaction) one(format string, args ...any) string {
	rows := x.query(format, args...)
	if len(rows) > 0 {
		return rows[x.random.IntN(len(rows))][0]
	}
	if x.err == nil {
		x.err = errGone
	}
	return ""
}

// pick returns the label of a row. It prefers the newest, so that the sites often work on the same rows.
func (x *transaction) pick(table string) string {
	return x.one("SELECT %s FROM %s ORDER BY id DESC LIMIT %d", tables[table].label, table, []int{5, 30, 1000}[x.random.IntN(3)])
}

func where(table, label string) string {
	return fmt.Sprintf("%s WHERE %s = '%s'", table, tables[table].label, label)
}

func (x *transaction) literal(c column, v string) string {
	switch {
	case v == null:
		return v
	case c.target != "":
		return x.one("SELECT id FROM %s", where(c.target, v))
	}
	return "'" + strings.ReplaceAll(v, "'", "''") + "'"
}

func (x *transaction) unique(prefix string) string {
	return fmt.Sprintf("%s-%s-%d", prefix, x.site.name, x.serial.Add(1))
}

// value returns a random value for a column.
func (x *transaction) value(c column) string {
	moment := time.UnixMilli(x.random.Int64N(4e12) - 1e12).UTC()
	switch {
	case x.random.IntN(6) == 0 && (c.target == "" || c.name == "referrer_id"):
		return null
	case c.target != "":
		return x.pick(c.target)
	case c.kind == "decimal":
		return fmt.Sprintf("%d.%04d", x.random.Int64N(1e16)-1e15, x.random.IntN(1e4)) // too long for a float
	case c.kind == "date":
		return moment.Format(time.DateOnly)
	case c.kind == "time":
		return moment.Format("2006-01-02 15:04:05.000")
	}
	return x.unique([]string{"Zoë O'Neil", "東京都", "🙂👩‍🔧", "مرحبا", "two\nlines", `"Straße", 5%`}[x.random.IntN(6)])
}

// record notes a write of a locked row. replaced has the row's earlier values, and is nil for an insert.
func (x *transaction) record(label string, values, replaced map[string]string) {
	serial, at := x.serial.Add(1), time.Now()
	x.onCommit = append(x.onCommit, func() {
		for name, v := range values {
			c := cell{label, name}
			list := append(x.writes[x.site][c], write{value: v, replaced: replaced[name], serial: serial, at: at})
			slices.SortFunc(list, func(a, b write) int { return cmp.Compare(a.serial, b.serial) })
			x.writes[x.site][c] = list
		}
	})
}

// insert inserts a row, with random values in the columns that values lacks.
func (x *transaction) insert(table, label string, values map[string]string) {
	names, literals := []string{tables[table].label}, []string{"'" + label + "'"}
	for _, c := range tables[table].columns {
		if c.kind == "counter" {
			continue
		}
		if c.kind == "mark" {
			values[c.name] = null
		} else if values[c.name] == "" {
			values[c.name] = x.value(c)
		}
		names, literals = append(names, c.name), append(literals, x.literal(c, values[c.name]))
	}
	x.query("INSERT INTO %s (%s) VALUES (%s)", table, strings.Join(names, ", "), strings.Join(literals, ", "))
	x.record(label, values, nil)
	x.onCommit = append(x.onCommit, func() { x.tableOf[label] = table })
}

// lock locks a row, notes its values as seen, and returns its id and those values.
func (x *transaction) lock(table, label string) (id string, values map[string]string) {
	id, values = x.one("SELECT id FROM %s FOR UPDATE", where(table, label)), map[string]string{}
	for _, texts := range x.query("SELECT %s FROM %s t WHERE t.id = %s", x.site.selectList(tables[table]), table, id) {
		for i, c := range tables[table].columns {
			values[c.name] = texts[2+i]
		}
	}
	serial := x.serial.Add(1)
	x.onCommit = append(x.onCommit, func() {
		for name, v := range values {
			s := sighting{cell{label, name}, v}
			x.seen[x.site][s] = max(x.seen[x.site][s], serial)
		}
	})
	return id, values
}

// update changes a row. Except in a line, it also sets the site's mark to a new value.
func (x *transaction) update(table, label string, values map[string]string) {
	id, replaced := x.lock(table, label)
	// A customer refers to an older one or to itself. Rows that are deleted together with a cycle among them need a person.
	if referrer, ok := values["referrer_id"]; ok && serialOf(referrer) > serialOf(label) {
		values["referrer_id"] = label
	}
	if table != "order_lines" {
		values["by_"+x.site.name] = x.unique("mark")
	}
	var list []string
	for _, c := range tables[table].columns {
		if v, ok := values[c.name]; ok {
			list = append(list, c.name+" = "+x.literal(c, v))
		}
	}
	x.query("UPDATE %s SET %s WHERE id = %s", table, strings.Join(list, ", "), id)
	x.record(label, values, replaced)
}

// remove deletes a row. It first deletes an order's lines, and moves other references to the house's rows.
func (x *transaction) remove(table, label string) {
	if label == houseCustomer || label == houseProduct {
		x.err = errGone
	}
	id, values := x.lock(table, label)
	for _, t := range tables {
		for _, c := range t.columns {
			if c.target != table {
				continue
			}
			for _, r := range x.query("SELECT %s FROM %s WHERE %s = %s FOR UPDATE", t.label, t.name, c.name, id) {
				if table == "orders" {
					x.remove(t.name, r[0])
				} else {
					x.update(t.name, r[0], map[string]string{c.name: map[string]string{"customers": houseCustomer, "products": houseProduct}[table]})
				}
			}
		}
	}
	x.query("DELETE FROM %s WHERE id = %s", table, id)
	x.onCommit = append(x.onCommit, func() {
		x.deleted[x.site][label] = true
		if stock, ok := values["stock"]; ok {
			x.deletedStock[x.site][label] = stock
		}
	})
}

// sell inserts an order with its lines, and often its customer and a product too.
func (x *transaction) sell() {
	order, line := map[string]string{}, map[string]string{}
	if x.random.IntN(2) == 0 {
		order["customer_id"] = x.unique("customer") + "@example.com"
		x.insert("customers", order["customer_id"], map[string]string{})
	}
	if x.random.IntN(4) == 0 {
		line["product_id"] = x.unique("SKU")
		x.insert("products", line["product_id"], map[string]string{})
	}
	number := x.unique("order")
	x.insert("orders", number, order)
	for range 1 + x.random.IntN(3) {
		line["order_id"] = number
		x.insert("order_lines", x.unique("line"), line)
		line = map[string]string{}
	}
}

// edit changes one or two columns of a row, which the other site changes too.
func (x *transaction) edit() {
	table := []string{"customers", "products", "orders"}[x.random.IntN(3)]
	label, values := x.pick(table), map[string]string{}
	for range 2 {
		if c := tables[table].columns[x.random.IntN(len(tables[table].columns))]; c.kind != "mark" && c.kind != "counter" {
			values[c.name] = x.value(c)
		}
	}
	x.update(table, label, values)
}

func (x *transaction) reparent() {
	if x.random.IntN(2) == 0 {
		x.update("orders", x.pick("orders"), map[string]string{"customer_id": x.pick("customers")})
	} else {
		x.update("customers", x.pick("customers"), map[string]string{"referrer_id": x.pick("customers")})
	}
}

func (x *transaction) restock() {
	sku, by := x.pick("products"), x.random.IntN(20)-8
	x.update("products", sku, map[string]string{})
	x.query("UPDATE products SET stock = stock + %d WHERE sku = '%s'", by, sku)
	x.onCommit = append(x.onCommit, func() { x.stock[sku] += by })
}

// editLines adds, changes or removes a line of an order, which either site may have inserted. Each order's lines
// are edited at one site, while both edit its columns. Repeated concurrent edits of one order's lines may need
// a person; see docs/limitations.md.
func (x *transaction) editLines() {
	number := x.pick("orders")
	for x.err == nil && (serialOf(number)%2 == 0) != x.site.postgres {
		number = x.one("SELECT number FROM orders ORDER BY id DESC LIMIT 30")
		if x.random.IntN(20) == 0 { // there may be no such order
			x.err = errGone
		}
	}
	switch code := x.one("SELECT code FROM order_lines WHERE order_id = (SELECT min(id) FROM %s)", where("orders", number)); x.random.IntN(4) {
	case 0:
		x.remove("order_lines", code)
	case 1:
		x.update("order_lines", code, map[string]string{"note": x.value(column{kind: "text"}), "product_id": x.pick("products")})
	case 2:
		x.update("order_lines", code, map[string]string{"price": x.value(column{kind: "decimal"})})
	default:
		x.insert("order_lines", x.unique("line"), map[string]string{"order_id": number})
	}
	x.record(number, map[string]string{"lines": "edited"}, map[string]string{"lines": "unedited"})
}

// serialOf returns the number in a label, which is higher for a newer row.
func serialOf(label string) int {
	serial, _ := strconv.Atoi(strings.TrimSuffix(label[strings.LastIndex(label, "-")+1:], "@example.com"))
	return serial
}

func (x *transaction) delete() {
	table := []string{"orders", "orders", "customers", "customers", "products"}[x.random.IntN(5)]
	label := x.pick(table)
	if table == "products" { // moving its lines could be a conflict
		const unused = "SELECT sku FROM products p WHERE NOT EXISTS (SELECT 1 FROM order_lines WHERE product_id = p.id)"
		label = x.one(unused + " FOR UPDATE")
		x.one(unused+" AND sku = '%s'", label) // that statement misses a line that was committed while it waited for the lock
	}
	x.remove(table, label)
}

// work acts as one user until the deadline.
func (h *history) work(s *site, random *rand.Rand, deletes bool, deadline time.Time) {
	for time.Now().Before(deadline) {
		switch n := random.IntN(100); {
		case n < 25:
			h.transact(s, random, "sales", (*transaction).sell)
		case n < 55:
			h.transact(s, random, "edits", (*transaction).edit)
		case n < 67:
			h.transact(s, random, "new parents", (*transaction).reparent)
		case n < 75:
			h.transact(s, random, "stock changes", (*transaction).restock)
		case n < 92:
			h.transact(s, random, "line edits", (*transaction).editLines)
		case deletes:
			h.transact(s, random, "deletes", (*transaction).delete)
		}
		time.Sleep(time.Duration(random.Int64N(int64(2 * *pause))))
	}
}
