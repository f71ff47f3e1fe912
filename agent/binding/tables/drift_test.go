package tables

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
)

const shipperPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: shop, version: 1}
members: [acme, globex]
record: shipper
primary_key: [id]
table: {site: acme, dialect: postgres, name: shippers}
fields:
  id: {type: number, required: true, column: {type: integer}}
  rating: {type: number, required: true, column: {type: integer}}
`

func TestWarningsNameTheRemedyForARenamedColumn(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", []byte(shipperPact))
	if p == nil {
		t.Fatal(findings)
	}
	const renamed = "table shippers may have a renamed column, without which new rows wait or are incomplete: rating; if so, "
	for _, c := range []struct{ columns, rules, first string }{
		{"id stars", "rating: rating", renamed + "change the column of field rating to stars in shop.yaml, and run only: entente agent reload"},
		{"id stars note", "rating: rating", renamed + "put the new names into the rules in shop.yaml"},
		{"id stars", "rating: stars", ""},
		{"id", "rating: rating", "table shippers lacks a column"},
		{"id rating stars", "rating: rating", "table shippers has a new column"},
	} {
		b, findings := binding.Load("shop.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: db}\npact: shop\n"+
			"system: {name: db, scope: {table: shippers}}\nfields: {id: id, "+c.rules+"}\n"), p)
		if b == nil {
			t.Fatal(findings)
		}
		table := &sqlschema.Table{Name: "shippers", PrimaryKey: []string{"id"}}
		for name := range strings.FieldsSeq(c.columns) {
			table.Columns = append(table.Columns, &sqlschema.Column{Name: name})
		}
		schema := &sqlschema.Schema{Dialect: sqlkit.Postgres, Tables: []*sqlschema.Table{table}}
		got := strings.Join(FindDrift(p, schema, []*binding.Binding{b}, []*binding.Header{&b.Header}, "acme").Warnings()["db"], "\n")
		if !strings.HasPrefix(got, c.first) || c.first == "" && got != "" {
			t.Errorf("columns %s with the rule %s:\n got %s\nwant %s", c.columns, c.rules, got, c.first)
		}
	}
}
