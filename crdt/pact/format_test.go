package pact_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/formattest"
	"github.com/entente-sync/entente/crdt/pact"
)

// Members sign these bytes. Encode needs no valid pact, so each sample has every part that its branch of the encoding takes.
func TestEveryPartOfTheEncodingIsPinned(t *testing.T) {
	column := func(name string) *pact.Column {
		return &pact.Column{Name: name, Type: "numeric", TypeName: "price", Labels: []string{"label"}, Position: 2, Generate: "sequence", PartnerIDs: 3}
	}
	table := func() *pact.Table {
		return &pact.Table{
			Name: "orders", Dialect: "postgres", Site: "acme", Unique: [][]crdt.Field{{"number"}}, Parent: "order", ParentColumn: column("order_id"),
			ForeignKeys: []pact.ForeignKey{{Fields: []crdt.Field{"buyer"}, To: "customer", Targets: []crdt.Field{"id"}, OnDelete: "cascade", OnUpdate: "restrict"}},
		}
	}
	items := func(table *pact.Table) pact.Field {
		return pact.Field{Name: "lines", Type: pact.TypeItems, Key: []crdt.Field{"sku"}, Table: table, Parts: []pact.Field{{Name: "sku", Type: pact.TypeText}}}
	}
	tickets, rows := sample(), sample()
	tickets.Fields = append(tickets.Fields, items(nil))
	rows.Table, rows.Fields = table(), []pact.Field{{Name: "id", Type: pact.TypeNumber, Column: column("id")}, items(table())}
	formattest.Pin(t, "pact", pact.Format, slices.Concat(
		formattest.Encodings(tickets, (*pact.Pact).Encode), formattest.Encodings(rows, (*pact.Pact).Encode))...)
}
