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

func TestDriftAndRenames(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", []byte(shipperPact))
	if p == nil {
		t.Fatal(findings)
	}
	for _, c := range []struct {
		columns, rules, stated string
		neverDropped           bool
		warning, renames       string // a certain rename ends with !
	}{
		{"id stars", "rating: rating", "", false, "shippers.rating (gone), shippers.stars (new)", "stars"},
		{"id stars", "rating: rating", "", true, "shippers.rating (gone), shippers.stars (new)", "stars!"},
		{"id stars pay", "rating: rating", "", true, "shippers.rating (gone), shippers.stars (new), shippers.pay (new)", "stars pay"},
		{"id stars pay", "rating: rating", "pay", false, "shippers.rating (gone), shippers.stars (new), shippers.pay (new)", "pay!"},
		{"id pay rating", "rating: old", "", false, "shippers.old (gone), shippers.pay (new), shippers.rating (new)", "rating!"},
		{"id stars", "rating: stars", "", true, "", ""},
		{"id", "rating: rating", "", false, "shippers.rating (gone)", ""},
		{"id rating stars", "rating: rating", "", true, "shippers.stars (new)", ""},
	} {
		b, findings := binding.Load("shop.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: db}\npact: shop\n"+
			"system: {name: db, scope: {table: shippers}}\nfields: {id: id, "+c.rules+"}\n"), p)
		if b == nil {
			t.Fatal(findings)
		}
		table := &sqlschema.Table{Name: "shippers", PrimaryKey: []string{"id"}, NeverDropped: c.neverDropped}
		for name := range strings.FieldsSeq(c.columns) {
			table.Columns = append(table.Columns, &sqlschema.Column{Name: name, Type: "integer"})
		}
		schema := &sqlschema.Schema{Dialect: sqlkit.Postgres, Tables: []*sqlschema.Table{table}}
		drift := FindDrift(p, schema, []*binding.Binding{b}, []*binding.Header{&b.Header}, "acme")
		if c.warning != "" {
			c.warning = "db differs from the sync in " + c.warning + FollowAdvice + "sync edit shop --follow"
		}
		var renames []string
		for _, r := range drift.Renames(map[string]string{"shippers.rating": c.stated}) {
			renames = append(renames, r.New+map[bool]string{true: "!"}[r.Certain])
		}
		if drift.Warning() != c.warning || strings.Join(renames, " ") != c.renames {
			t.Errorf("%+v: got %q and %q", c, drift.Warning(), renames)
		}
	}
}
