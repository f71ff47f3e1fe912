package authoring

import (
	"database/sql"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

const shopTables = `
CREATE TABLE regions (id INTEGER PRIMARY KEY);
CREATE TABLE companies (
  id INTEGER PRIMARY KEY, code text NOT NULL UNIQUE, vat text UNIQUE, parent_id int REFERENCES companies, region_id int REFERENCES regions);
CREATE TABLE orders (id INTEGER PRIMARY KEY, company_id int NOT NULL REFERENCES companies, total decimal(10, 2));
CREATE TABLE order_lines (order_id int NOT NULL REFERENCES orders, sku text NOT NULL, quantity int, PRIMARY KEY (order_id, sku))`

const shopPact = `record: order
table: {name: orders, dialect: sqlite, site: acme, foreign_keys: [{fields: [company], to: company}]}
fields:
  company: {type: ref, to: company, required: true, column: {name: company_id, type: INT, position: 2, not_null: true}}
  total: {type: decimal, exact: true, column: {type: "DECIMAL(10, 2)", position: 3}}
  lines:
    type: items
    key: [sku]
    table: {name: order_lines, dialect: sqlite, site: acme, parent: order, parent_column: {name: order_id, type: INT, position: 1, not_null: true}, primary_key: [order, sku], foreign_keys: [{fields: [order], to: order}]}
    fields:
      sku: {type: text, exact: true, column: {type: TEXT, position: 2, not_null: true}}
      quantity: {type: number, exact: true, column: {type: INT, position: 3}}
related:
  company:
    key: [code]
    table: {name: companies, dialect: sqlite, site: acme, unique: [[vat]], foreign_keys: [{fields: [parent], to: company}]}
    fields:
      code: {type: text, exact: true, required: true, column: {type: TEXT, position: 2, not_null: true}}
      vat: {type: text, exact: true, column: {type: TEXT, position: 3}}
      parent: {type: ref, to: company, column: {name: parent_id, type: INT, position: 4}}
      # region_id refers to regions, which is not shared
`

func TestBindingInitWithTables(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := sql.Open("sqlite", "shop.db")
	must(err)
	defer db.Close()
	_, err = db.ExecContext(t.Context(), shopTables)
	must(err)
	must(os.WriteFile("agent.yaml", []byte(`apiVersion: entente/v1
kind: Agent
metadata: {site: acme, name: main}
connections:
  db: {connector: sqlite, url: "file:///`+strings.TrimPrefix(filepath.ToSlash(dir), "/")+`/shop.db"}
`), 0o600))
	run := func(args string) (string, error) {
		var out strings.Builder
		c := newBindingInit()
		c.SetOut(&out)
		c.SetErr(io.Discard)
		c.SetArgs(strings.Fields(args))
		err := c.ExecuteContext(t.Context())
		return out.String(), err
	}

	text, err := run("--from db:orders+order_lines,companies --new-pact shop.yaml --renumber --save -")
	must(err)
	proposed, err := os.ReadFile("shop.yaml")
	must(err)
	if !strings.HasSuffix(string(proposed), shopPact) {
		t.Fatalf("got the pact\n%s\nwant\n%s", proposed, shopPact)
	}
	p, _ := pactfile.Load("shop.yaml", proposed)
	bindings, findings := binding.LoadAll("bindings.yaml", []byte(text), p)
	if len(bindings) != 2 || len(findings) > 0 || len(bindings[0].UnmappedFields())+len(bindings[1].UnmappedFields()) > 0 ||
		!strings.Contains(text, `scope: {table: orders, children: {lines: {parent: order_id, table: order_lines}}`) ||
		!strings.Contains(text, `unshared_tables: ["*"]}`) {
		t.Errorf("got the findings %v for\n%s", findings, text)
	}

	for args, want := range map[string]string{
		"db":                             "children: {lines: {parent: order_id, table: order_lines}}",
		"db:companies":                   "record: company",
		"db:orders,company=regions":      "record: company",
		"db:orders,regions":              "write TYPE=regions with one of order, company",
		"db:companies,company=companies": "two tables have the record type company",
		"db:orders+regions":              "needs exactly one foreign key to orders",
		"db:orders,missing":              "table missing does not exist",
	} {
		got, err := run("--pact shop.yaml --save - --from " + args)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("--from %s: got %s, want %q", args, got, want)
		}
	}
}

func TestSystemNamesAreValidAndDistinct(t *testing.T) {
	p := &pact.Pact{Name: "shop", Record: "order_item"}
	long := crdt.Type(strings.Repeat("x", 60))
	for _, name := range []crdt.Type{"_", "media_type", "order-item", long + "a", long + "b"} {
		p.Related = append(p.Related, pact.RecordType{Name: name})
	}
	seen := map[string]bool{}
	for _, view := range p.Views() {
		name := builtin.SystemName("My_DB", view)
		if _, _, ok := crdt.NumberField("acme", name).NumberOf(); !ok || seen[name] {
			t.Errorf("the hub refuses %q, or another record type has it", name)
		}
		seen[name] = true
	}
	const text = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: shop\nsystem: {name: db-order_item}\nfields: {}\n"
	if _, findings := binding.LoadHeader("b.yaml", []byte(text), binding.Sources{}); len(findings) != 1 || findings[0].Path != "/system/name" {
		t.Errorf("a name with an underscore has the findings %v", findings)
	}
}
