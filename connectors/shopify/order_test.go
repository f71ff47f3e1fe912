package shopify_test

import (
	"maps"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/crdt/value"
)

// mugs returns the lines of an order for three mugs at 10.00.
func mugs(refunded int64) value.Value {
	l := line("MUG", 3, "10")
	l["options"], l["refunded_quantity"] = text("Red / L; Engraving: Ada"), value.Int(refunded)
	return connectors.Items([]values{l})
}

// wantShown checks what a person sees of an order, and that no customer got mail.
func (s *store) wantShown(key connectors.Key, want values, refundedUnits int64) {
	s.t.Helper()
	var shown values
	for _, row := range s.rows("order", "order") {
		if row.Key == key {
			shown = row.Fields
		}
	}
	wantFields(s.t, shown, want)
	lines, _ := connectors.ItemsOf(shown["lines"])
	wantFields(s.t, lines[0], values{"refunded_quantity": value.Int(refundedUnits)})
	s.shop(func(shop *shopifysim.Shop) {
		if shop.Mails > 0 {
			s.t.Errorf("customers got %d mails", shop.Mails)
		}
	})
}

func TestCopyShowsWhatWasPaid(t *testing.T) {
	s := unlimited(t)
	orders := s.open("order")
	for _, terms := range []values{
		{"total": usd("32.5"), "discount": usd("6"), "shipping": usd("5"), "tax": usd("2.5"), "tax_included": value.Bool(false), "fees": usd("1")},
		{"total": usd("35"), "shipping": usd("5"), "shipping_method": text("Express"), "tax": usd("5.59"), "tax_included": value.Bool(true)},
		{"total": usd("30.01"), "tax": value.Null(), "cash_on_delivery": value.Bool(true)},
	} {
		fields := values{"line_items": mugs(0), "email": text("guest@example.com"), "billing_address": boston.Value(), "customer": value.Null()}
		maps.Copy(fields, terms)
		key := orders.create(fields)
		orders.want(key, fields)
		shown := values{"total": terms["total"], "email": fields["email"], "cash_on_delivery": value.Bool(terms["cash_on_delivery"].AsBool())}
		if tax := terms["tax"]; !tax.IsNull() {
			shown["tax"] = tax
		}
		s.wantShown(key, shown, 0)

		edit := values{"email": text("ida@example.com"), "billing_address": connectors.Address{Name: "Ida Brook", Phone: "555"}.Value()}
		must(t, orders.update(key, edit))
		orders.want(key, edit)
		wantError(t, orders.update(key, values{"total": usd("1")}), connectors.ClassInvalid, "total")
	}
	if customers := s.rows("order", "customer"); len(customers) > 0 {
		t.Errorf("guests became the customers %v", customers)
	}
}

func TestRefundsOfCopy(t *testing.T) {
	state := func(payment, refunded string, units int64) values {
		return values{"financial_status": text(payment), "refunded": usd(refunded), "line_items": mugs(units)}
	}
	canceled := state("voided", "10", 1)
	canceled["status"] = text("canceled")
	for name, tc := range map[string]struct {
		states []values
		shown  values
		units  int64
	}{
		"in steps": {
			[]values{state("paid", "0", 0), state("partially_refunded", "10", 1), state("partially_refunded", "12", 1), state("refunded", "35", 3)},
			values{"payment": text("refunded"), "refunded": usd("35")},
			3,
		},
		"before the copy": {[]values{state("partially_refunded", "10", 1)}, values{"payment": text("partially_refunded"), "refunded": usd("10")}, 1},
		"before the payment": {
			[]values{state("pending", "0", 0), state("pending", "10", 1), state("partially_refunded", "10", 1), state("partially_refunded", "15", 1)},
			values{"refunded": usd("5")},
			1,
		},
		"and canceled": {[]values{state("pending", "10", 1), canceled}, values{"status": text("canceled")}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := unlimited(t)
			orders, fields := s.open("order"), values{"total": usd("35"), "shipping": usd("5")}
			maps.Copy(fields, tc.states[0])
			key := orders.create(fields)
			orders.want(key, fields)
			for _, next := range tc.states {
				for range 2 {
					must(t, orders.update(key, next))
					orders.want(key, next)
				}
			}
			tc.shown["total"] = usd("35")
			s.wantShown(key, tc.shown, tc.units)
			wantError(t, orders.update(key, values{"refunded": usd("1")}), connectors.ClassInvalid, "refunded")
		})
	}
}

func TestOwnOrder(t *testing.T) {
	s := unlimited(t)
	variant, level := s.stock("MUG", 10)
	orders, item := s.open("order"), line("MUG", 3, "10")
	item["options"] = text("Engraving: Ada")
	terms := values{
		"discount": usd("6"), "shipping": usd("5"), "tax": usd("3"), "tax_included": value.Bool(false), "shipping_method": text("Express"),
		"email": text("ada@example.com"), "billing_address": boston.Value(), "cash_on_delivery": value.Bool(true),
	}
	sell := func(payment string) connectors.Key {
		fields := values{"lines": connectors.Items([]values{item}), "payment": text(payment)}
		maps.Copy(fields, terms)
		return s.add("order", "order", fields)
	}
	paid, unpaid := sell("paid"), sell("pending")
	orders.want(unpaid, terms)

	item["refunded_quantity"], item["product"] = value.Int(1), text(variant)
	for _, key := range []connectors.Key{paid, unpaid} {
		s.edit("order", "order", key, values{"lines": connectors.Items([]values{item})})
	}
	delete(item, "product")
	item["variant"] = text(variant)
	lines := connectors.Items([]values{item})
	orders.want(paid, values{"line_items": lines, "total": usd("32"), "refunded": usd("9"), "financial_status": text("partially_refunded")})
	orders.want(unpaid, values{"line_items": lines, "total": usd("23"), "refunded": usd("0"), "financial_status": text("pending")})
	must(t, orders.update(unpaid, values{"financial_status": text("paid"), "fulfillment_status": text("fulfilled")}))
	orders.want(unpaid, values{"total": usd("23")})
	s.open("inventory").want(level, available(6))

	item["refunded_quantity"] = value.Int(2)
	wantError(t, orders.update(paid, values{"line_items": connectors.Items([]values{item})}), connectors.ClassInvalid, "line_items")
	wantError(t, orders.update(paid, values{"refunded": usd("18")}), connectors.ClassInvalid, "refunded")
}
