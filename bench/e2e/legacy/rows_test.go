//go:build long

package legacy_test

import (
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// table describes a table of schema. Its label is a column that users never change and never reuse, and so
// identifies a row on both sides without help from the agents.
type table struct {
	name, label string
	columns     []column
}

// column has a kind, or else the name of the table that it refers to.
type column struct{ name, kind, target string }

var tables = map[string]table{
	"customers": {"customers", "email", []column{
		{"by_old", "mark", ""},
		{"by_new", "mark", ""},
		{"name", "text", ""},
		{"credit", "decimal", ""},
		{"born", "date", ""},
		{"seen_at", "time", ""},
		{"referrer_id", "", "customers"},
	}},
	"products": {"products", "sku", []column{
		{"by_old", "mark", ""}, {"by_new", "mark", ""}, {"name", "text", ""}, {"price", "decimal", ""}, {"stock", "counter", ""},
	}},
	"orders": {"orders", "number", []column{
		{"by_old", "mark", ""},
		{"by_new", "mark", ""},
		{"customer_id", "", "customers"},
		{"placed_at", "time", ""},
		{"total", "decimal", ""},
		{"note", "text", ""},
	}},
	"order_lines": {"order_lines", "code", []column{
		{"order_id", "", "orders"}, {"product_id", "", "products"}, {"price", "decimal", ""}, {"note", "text", ""},
	}},
}

// row is a row whose values were formatted by its database. A reference is the label of its target.
type row struct {
	table, id string
	values    map[string]string
}

// dump has all rows of a database by label. A duplicate has further characters after its label.
type dump map[string]row

// selectList returns the expressions for the id, the label and the columns of a table with the alias t.
func (s *site) selectList(t table) string {
	list := []string{"t.id", "t." + t.label}
	for _, c := range t.columns {
		switch {
		case c.target != "":
			list = append(list, fmt.Sprintf("(SELECT %s FROM %s r WHERE r.id = t.%s)", tables[c.target].label, c.target, c.name))
		case !s.postgres:
			list = append(list, "CAST("+c.name+" AS char)")
		case c.kind == "time":
			list = append(list, "to_char("+c.name+", 'YYYY-MM-DD HH24:MI:SS.MS')")
		default:
			list = append(list, c.name+"::text")
		}
	}
	return strings.Join(list, ", ")
}

func (s *site) dump() dump {
	s.t.Helper()
	tx, err := s.db.BeginTx(s.t.Context(), &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true})
	must(s.t, err)
	defer func() { must(s.t, tx.Rollback()) }()
	d := dump{}
	for _, t := range tables {
		rows, err := query(tx, "SELECT %s FROM %s t", s.selectList(t), t.name)
		must(s.t, err)
		for _, texts := range rows {
			r, label := row{t.name, texts[0], map[string]string{}}, texts[1]
			for i, c := range t.columns {
				r.values[c.name] = texts[2+i]
			}
			for d[label].table != "" {
				label += " again"
			}
			d[label] = r
		}
	}
	return d
}

// diff returns the differences between two dumps, apart from the ids.
func diff(a, b dump) (list []string) {
	for label, r := range a {
		other, ok := b[label]
		if !ok {
			list = append(list, fmt.Sprintf("%s (id %s) is only in the first: %v", label, r.id, r.values))
			continue
		}
		for name, v := range r.values {
			if v != other.values[name] {
				list = append(list, fmt.Sprintf("%s (ids %s, %s) has the %s %q and %q", label, r.id, other.id, name, v, other.values[name]))
			}
		}
	}
	for _, label := range slices.Collect(maps.Keys(b)) {
		if _, ok := a[label]; !ok {
			list = append(list, fmt.Sprintf("%s (id %s) is only in the second: %v", label, b[label].id, b[label].values))
		}
	}
	return list
}

// problems returns an error with the first few of list, or nil if it is empty.
func problems(list []string) error {
	if len(list) == 0 {
		return nil
	}
	slices.Sort(list)
	return fmt.Errorf("%d problems:\n%s", len(list), strings.Join(list[:min(len(list), 25)], "\n"))
}

// checkSynced returns an error unless the databases are equal and the agents have no holds and no work.
func (w *world) checkSynced() error {
	if err := problems(diff(w.old.dump(), w.new.dump())); err != nil {
		return err
	}
	if len(w.old.holds())+len(w.new.holds()) > 0 {
		return errors.New("there are holds")
	}
	return w.checkDrained()
}
