package pact_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

func lines() pact.Field {
	return pact.Field{Name: "lines", Type: pact.TypeItems, Key: []crdt.Field{"sku"}, Parts: []pact.Field{
		{Name: "product", Type: pact.TypeRef}, {Name: "quantity", Type: pact.TypeNumber}, {Name: "sku", Type: pact.TypeText, Required: true},
	}}
}

func TestStructuredValues(t *testing.T) {
	type parts = map[string]value.Value
	text, object := value.Text, value.Map
	amount, _ := value.ParseDecimal("12.50")
	for typ, c := range map[pact.FieldType]struct{ valid, invalid []value.Value }{
		pact.TypeEmail: {
			[]value.Value{text("ann@example.com"), text("o'neil+news@mail.example.com"), text("jörg@bücher.example")},
			[]value.Value{
				text("Ann@example.com"), text("ann"), text("@example.com"), text("ann@example"), text("a@b@example.com"), text("ann lee@example.com"),
				text("ann@example..com"), text("ann.@example.com"), text("<ann@example.com>"), text(strings.Repeat("a", 250) + "@b.com"),
			},
		},
		pact.TypeConsent: {[]value.Value{text(pact.Pending), value.Null()}, []value.Value{text("yes"), value.Bool(true)}},
		pact.TypeMoney: {
			[]value.Value{object(parts{"amount": amount, "currency": text("USD")})},
			[]value.Value{amount, object(parts{"amount": amount, "currency": text("usd")}), object(parts{"amount": value.Int(1), "currency": text("USD")})},
		},
		pact.TypeAddress: {
			[]value.Value{object(parts{"city": text("Bonn")})},
			[]value.Value{object(nil), object(parts{"town": text("Bonn")}), object(parts{"city": text("")})},
		},
		pact.TypeTextList: {[]value.Value{value.List(text("b"), text("a"), text("b"))}, []value.Value{value.List(), value.List(value.Int(1))}},
		pact.TypeItems: {
			[]value.Value{value.List(object(parts{"sku": text("AA")}), object(parts{"sku": text("B"), "quantity": value.Int(2)}), object(parts{"sku": text("B")}))},
			[]value.Value{
				value.List(slices.Repeat([]value.Value{object(parts{"sku": text("A")})}, pact.ItemsMax+1)...),
				value.List(), value.List(text("A")), value.List(object(parts{"quantity": value.Int(1)})),
				value.List(object(parts{"sku": text("B")}), object(parts{"sku": text("A")})),
				value.List(object(parts{"sku": text("A"), "quantity": value.Null()})), value.List(object(parts{"sku": text("A"), "product": text("7")})),
			},
		},
	} {
		f := pact.Field{Name: "f", Type: typ}
		if typ == pact.TypeItems {
			f = lines()
		}
		for _, v := range c.valid {
			if err := pact.CheckValue(&f, v); err != nil {
				t.Errorf("%s %s: %v", typ, v, err)
			}
		}
		for _, v := range c.invalid {
			if pact.CheckValue(&f, v) == nil {
				t.Errorf("%s accepts %s", typ, v)
			}
		}
	}
}

func TestInvalidItemsAndConsent(t *testing.T) {
	for i, c := range []struct {
		change func(*pact.Field)
		path   string
	}{
		{func(f *pact.Field) { f.Key, f.Parts = nil, nil }, "/fields"},
		{func(f *pact.Field) { f.Key[0] = "title" }, "/key"},
		{func(f *pact.Field) { f.Key[0] = "product" }, "/key"},
		{func(f *pact.Field) { f.Parts[1].Type = pact.TypeItems }, "/fields/quantity/type"},
		{func(f *pact.Field) { f.Parts[1].Writers = []crdt.Site{"acme"} }, "/fields/quantity"},
		{func(f *pact.Field) { f.Parts[0].To = "robot" }, "/fields/product/to"},
		{func(f *pact.Field) { f.Type, f.Key = pact.TypeJSON, nil }, "/fields"},
		{func(f *pact.Field) {
			*f = pact.Field{Name: f.Name, Type: pact.TypeConsent, Conflict: pact.Prefer("acme")}
		}, "/conflict"},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			p := &pact.Pact{Name: "shop", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "order", Fields: []pact.Field{lines()}}
			c.change(&p.Fields[0])
			if got := p.Problems(); len(got) != 1 || got[0].Path != "/fields/lines"+c.path {
				t.Errorf("problems = %v, want one at %s", got, c.path)
			}
		})
	}
}
