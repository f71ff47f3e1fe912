package binding_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const shopPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: shop, version: 1}
members: [acme, globex]
record: order
fields:
  email: {type: email}
  total: {type: money}
  address: {type: address}
  images: {type: list<text>}
  consent: {type: consent}
  lines:
    type: items
    key: [sku]
    fields:
      sku: {type: text}
      quantity: {type: number}
      price: {type: money}
      product: {type: ref}
      shipped_at: {type: datetime}
      state: {type: enum, values: [open, shipped]}
`

// loadShop loads a binding with one rule and the given test cases.
func loadShop(t *testing.T, rule string, cases ...string) (*binding.Binding, []binding.Finding) {
	t.Helper()
	p, findings := pactfile.Load("pact.yaml", []byte(shopPact))
	if p == nil {
		t.Fatal(findings)
	}
	text := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: shop\nsystem: {name: s}\nfields:\n  " + rule + "\ntests: ["
	for _, c := range cases {
		text += "{name: case, " + c + "}, "
	}
	return binding.Load("binding.yaml", []byte(text+"]\n"), p)
}

const linesRule = "lines: {field: l, items: {sku: code, quantity: qty, price: {field: unit, currency: USD}, product: variant, state: {field: done, map: {open: false, shipped: true}}}}"

func TestStructuredRules(t *testing.T) {
	for rule, cases := range map[string][]string{
		"email: mail": {
			"local: {mail: ' Ann@X.com '}, receive: {email: ann@x.com}, expect: {sent: {email: ann@x.com}, writes: {}}",
			"local: {mail: ' '}, expect: {sent: {email: null}}",
		},
		"total: sum": {"local: {sum: {amount: '12.50', currency: usd}}, receive: {total: {amount: 12.5, currency: USD}}, expect: {writes: {}}"},
		"total: {field: sum, currency: USD}": {
			"local: {sum: '12.50'}, receive: {total: {amount: 12.5, currency: USD}}, expect: {sent: {total: {amount: '12.5', currency: USD}}, writes: {}}",
			"local: {sum: 3}, receive: {total: {amount: '0.10', currency: USD}}, expect: {writes: {sum: '0.1'}}",
			"local: {sum: null}, expect: {sent: {total: null}}",
		},
		"total: {parts: {amount: sum, currency: cur}}": {
			"local: {sum: 5, cur: eur}, receive: {total: {amount: 6, currency: EUR}}, expect: {sent: {total: {amount: 5, currency: EUR}}, writes: {sum: 6}}",
			"local: {sum: 5, cur: EUR}, receive: {total: null}, expect: {writes: {sum: null}}",
			"local: {sum: null, cur: EUR}, expect: {sent: {total: null}}",
		},
		"address: addr": {"local: {addr: {city: Bonn, line2: '', postal_code: 53111}}, expect: {sent: {address: {city: Bonn, postal_code: '53111'}}}"},
		"address: {parts: {line1: Street, city: City, country: {field: Land, map: {DE: Germany}, unmapped: hold}}}": {
			"local: {Street: null, City: Bonn, Land: Germany}, receive: {address: {city: Bonn, country: DE, line2: Floor 2}}, expect: {sent: {address: {city: Bonn, country: DE}}, writes: {}}",
			"local: {Street: Main St, City: Bonn, Land: null}, receive: {address: {city: Ulm}}, expect: {writes: {Street: null, City: Ulm}}",
		},
		"address: {field: addr, parts: {city: town}}": {
			"local: {addr: {town: Bonn, id: 7}}, receive: {address: {city: Ulm, line1: Main St}}, expect: {sent: {address: {city: Bonn}}, writes: {addr: {town: Ulm, id: 7}}}",
		},
		"images: urls": {"local: {urls: [b, '', a]}, expect: {sent: {images: [b, a]}}", "local: {urls: []}, expect: {sent: {images: null}}"},
		"lines: l": {
			"local: {l: [{sku: 7, quantity: '2', product: 12, shipped_at: '2026-01-02 03:04:05+01:00', price: {amount: '1.50', currency: USD}}]}, " +
				"expect: {sent: {lines: [{sku: '7', quantity: 2, product: '12', shipped_at: '2026-01-02T02:04:05Z', price: {amount: 1.5, currency: USD}}]}}",
		},
		linesRule: {
			"local: {l: [{code: B, qty: 1, done: true}, {code: A, unit: '2.50'}]}, expect: {sent: {lines: [{sku: A, price: {amount: 2.5, currency: USD}}, {sku: B, quantity: 1, state: shipped}]}}",
			// Neither the order, nor the form of a number, nor a part that is not mapped causes a write.
			"local: {l: [{code: B, qty: '1', id: 8}, {code: A}]}, receive: {lines: [{sku: A, shipped_at: '2026-01-02T03:04:05Z'}, {sku: B, quantity: 1}]}, expect: {writes: {}}",
			"local: {l: [{code: C, id: 7}, {code: B, qty: 1, variant: v1, id: 8}]}, receive: {lines: [{sku: A, state: open}, {sku: B, quantity: 2}]}, " +
				"expect: {writes: {l: [{code: B, qty: 2, id: 8}, {code: A, done: false}]}}",
			"local: {l: [{qty: 1, id: 7}, {qty: 2, id: 8}, {qty: 3, id: 9}]}, receive: {lines: [{quantity: 5}, {quantity: 3}]}, expect: {writes: {l: [{qty: 5, id: 7}, {qty: 3, id: 9}]}}",
			"local: {l: [{code: A}]}, receive: {lines: []}, expect: {writes: {l: null}}",
		},
		"consent: {field: out, opt_out: true}": {
			"local: {out: false}, receive: {consent: subscribed}, expect: {sent: {consent: null}, writes: {}}",
			"local: {out: true}, receive: {consent: subscribed}, expect: {sent: {consent: unsubscribed}, writes: {out: false}}",
			"local: {out: true}, receive: {consent: pending}, expect: {writes: {}}",
			"local: {out: true}, receive: {consent: null}, expect: {writes: {}}",
		},
		"consent: {field: s, map: {subscribed: in, unsubscribed: [out, cleaned], pending: wait}, empty: [none, archived]}": {
			"local: {s: archived}, receive: {consent: null}, expect: {sent: {consent: null}, writes: {}}",
			"local: {s: in}, receive: {consent: null}, expect: {writes: {s: none}}",
			"local: {s: cleaned}, receive: {consent: null}, expect: {sent: {consent: unsubscribed}, writes: {}}",
		},
	} {
		b, findings := loadShop(t, rule, cases...)
		if b == nil {
			t.Errorf("%s: %v", rule, findings)
			continue
		}
		for _, result := range slices.Concat(b.Checks().Test(), b.Checks().RoundTrips()) {
			for _, f := range result.Failures {
				t.Errorf("%s: %s", rule, f.Message)
			}
		}
	}
}

func TestStructuredValuesThatAreHeld(t *testing.T) {
	euros, _ := connectors.Money("1", "EUR")
	item := func(name string, v value.Value) value.Value {
		return connectors.Items([]map[string]value.Value{{name: v}})
	}
	for _, c := range []struct {
		rule            string
		local, received value.Value
		want            string
	}{
		{rule: "email: l", local: value.Text("ann@example"), want: "value.invalid: field email: is not a valid e-mail address"},
		{rule: "total: {field: l, currency: USD}", local: value.Text("1,50"), want: "value.type: the amount is not a decimal number"},
		{rule: "total: {field: l, currency: USD}", received: euros, want: "value.currency: received an amount in EUR, but the system stores only USD"},
		{rule: "total: l", local: item("amount", value.Int(1)).At(0), want: "value.invalid: field total: has no ISO 4217 currency code"},
		{rule: "address: l", local: value.Text("Main St"), want: "value.type: cannot convert text to address"},
		{rule: linesRule, local: item("qty", value.Text("many")), want: "value.type: item 1: quantity: cannot convert text to number"},
		{rule: linesRule, received: item("price", euros), want: "value.currency: item 1: price: received an amount in EUR"},
	} {
		b, findings := loadShop(t, c.rule)
		if b == nil {
			t.Fatal(findings)
		}
		name, _, _ := strings.Cut(c.rule, ":")
		_, p := b.Get(crdt.Field(name), shadow.TupleFrom(map[string]value.Value{"l": c.local}))
		if c.local.IsNull() {
			_, p = b.Put(crdt.Field(name), c.received, nil)
		}
		if p == nil || !strings.HasPrefix(p.Code+": "+p.Message, c.want) {
			t.Errorf("%s: problem %+v, want %s", c.rule, p, c.want)
		}
	}
}

func TestInvalidStructuredRules(t *testing.T) {
	for rule, want := range map[string]string{
		"email: {field: a, currency: USD}":                                                     "binding.invalid: currency applies only to",
		"total: {field: a, currency: usd}":                                                     "binding.invalid: invalid currency",
		"total: {currency: USD, parts: {amount: a, currency: b}}":                              "binding.invalid: currency cannot be combined with parts",
		"total: {parts: {amount: a}}":                                                          "binding.required: must be mapped",
		"total: {field: a, read: it.value, write: it}":                                         "binding.invalid: maps to one local field",
		"address: {parts: {}}":                                                                 "binding.required: no part of",
		"address: {parts: {town: a}}":                                                          "binding.pact: has no part",
		"address: {parts: {city: a, region: a}}":                                               "binding.local_field",
		"lines: {items: {sku: a}}":                                                             "binding.local_field",
		"lines: {field: l, items: {quantity: a}}":                                              "binding.required: must be mapped",
		"lines: {field: l, items: {sku: {field: a, direction: send}}}":                         "yaml.unknown_key",
		"lines: {field: l, items: {sku: a, state: {field: b, map: {open: x}}}}":                "binding.map: no counterpart for",
		"consent: {field: a, default: subscribed}":                                             "binding.invalid: consent cannot have a default",
		"consent: {field: a, map: {subscribed: x}, unmapped: keep}":                            "binding.invalid: must read and write unsubscribed",
		"consent: {field: a, opt_out: true, empty: x}":                                         "binding.invalid: cannot be combined in this way",
		"consent: {field: a, map: {subscribed: x, unsubscribed: z}, unmapped: hold, empty: z}": "binding.map: is already mapped to",
	} {
		code, message, _ := strings.Cut(want, ": ")
		if _, findings := loadShop(t, rule); len(findings) != 1 || findings[0].Code != code || !strings.Contains(findings[0].Message, message) {
			t.Errorf("%s: findings %v, want %s", rule, findings, want)
		}
	}
}

func TestStructuredRulesAndSchema(t *testing.T) {
	schema := connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "json", Kind: connectors.FieldJSON},
		{Name: "l", Kind: connectors.FieldItems, Items: []connectors.FieldSchema{{Name: "code", Kind: connectors.FieldText}, {Name: "unit", Kind: connectors.FieldText}}},
		{Name: "number", Kind: connectors.FieldNumber},
		{Name: "text", Kind: connectors.FieldText},
	}}
	for rule, want := range map[string]string{
		"total: {field: number, currency: USD}":            "",
		"total: {parts: {amount: number, currency: text}}": "",
		"lines: json":                                        "",
		"total: number":                                      "binding.kind",
		"address: {parts: {city: town}}":                     "binding.local_field",
		"lines: {field: l, items: {sku: sku}}":               "binding.local_field",
		"lines: {field: l, items: {sku: code, price: unit}}": "binding.kind",
		"consent: {field: text, opt_out: true}":              "binding.kind",
	} {
		b, findings := loadShop(t, rule)
		if b == nil {
			t.Fatal(findings)
		}
		got := ""
		for _, f := range b.Checks().CheckSchema(schema) {
			got += f.Code
		}
		if got != want {
			t.Errorf("%s: findings %q, want %q", rule, got, want)
		}
	}
	b, _ := loadShop(t, "lines: {field: l, items: {sku: code, price: {field: unit, currency: USD}}}")
	price, _ := connectors.Money("2.50", "USD")
	writes, p := b.ForSystem(schema, connectors.Capabilities{}).Put("lines", connectors.Items([]map[string]value.Value{{"price": price}}), nil)
	if got := writes.Get("l").String(); p != nil || got != `[{unit: "2.5"}]` {
		t.Errorf("an amount for a local text is written as %s, %v", got, p)
	}
}

func TestCreateWithoutConsentWritesTheEmptyValue(t *testing.T) {
	b, findings := loadShop(t, "consent: {field: status, empty: [none, archived]}")
	if b == nil {
		t.Fatal(findings)
	}
	if got := value.Map(b.OnCreate()).String(); got != `{status: "none"}` {
		t.Errorf("OnCreate = %s", got)
	}
}
