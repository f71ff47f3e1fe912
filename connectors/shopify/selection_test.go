package shopify_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestFieldsThatTheAppMayNotRead(t *testing.T) {
	for _, tc := range []struct {
		object, denied, field, bound string
		create                       values
	}{
		{"customer", "defaultPhoneNumber", "phone", "note", values{"email": text("ada@example.com")}},
		{"customer", "defaultEmailAddress", "email", "note", values{"last_name": text("Lovelace")}},
		{"order", "customer", "customer", "note", values{"line_items": connectors.Items([]values{line("MUG", 1, "5")})}},
		{"order", "shippingAddress", "shipping_address", "note", values{"line_items": connectors.Items([]values{line("MUG", 1, "5")})}},
		{"product", "vendor", "vendor", "title", values{"title": text("Mug")}},
		{"variant", "barcode", "barcode", "sku", values{"sku": text("MUG")}},
	} {
		t.Run(tc.object+" "+tc.field, func(t *testing.T) {
			s := unlimited(t)
			s.shop(func(shop *shopifysim.Shop) { shop.Denied = []string{tc.denied} })
			c, bound := s.open(tc.object), connectors.Selection{Fields: []string{tc.bound}}
			must(t, c.Check(t.Context()))
			created := c.write(connectors.Write{Kind: connectors.WriteCreate, Fields: tc.create, Select: bound})
			must(t, created.Err)
			want := map[string]value.Value{tc.bound: text("edited")}
			must(t, c.write(connectors.Write{Kind: connectors.WriteUpdate, Key: created.Key, Fields: want, Select: bound}).Err)
			page, err := c.Changes(t.Context(), connectors.Query{Select: bound})
			if must(t, err); len(page.Items) != 1 {
				t.Fatalf("listed %v, want one record", page.Items)
			}
			wantFields(t, page.Items[0].Record.Fields, want)

			all, err := connectors.ReadOne(t.Context(), c, created.Key, connectors.Selection{})
			must(t, err)
			if _, known := all.Fields[tc.field]; known {
				t.Errorf("%s was read as %s, want it left out", tc.field, all.Fields[tc.field])
			}
			wantFields(t, all.Fields, want)
			must(t, c.update(created.Key, want))
			_, err = connectors.ReadOne(t.Context(), c, created.Key, connectors.Selection{Fields: []string{tc.bound, tc.field}})
			wantError(t, err, connectors.ClassDenied, tc.field)
		})
	}
}
