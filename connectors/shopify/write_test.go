package shopify_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

var boston = connectors.Address{Name: "Ada King Lovelace", Line1: "1 Main St", City: "Boston", Region: "MA", PostalCode: "02134", Country: "US"}

func TestVariantsOfProduct(t *testing.T) {
	s := unlimited(t)
	products, variants := s.open("product"), s.open("variant")
	product := products.create(values{"title": text("Mug"), "handle": text("mug")})
	wantError(t, products.tryCreate(values{"title": text("Cup"), "handle": text("mug")}), connectors.ClassInvalid, "handle")
	var cursor connectors.Cursor
	if items := variants.changes(&cursor); len(items) > 0 {
		t.Errorf("the initial variant, which has no SKU, is listed: %v", items)
	}
	plain := values{"sku": text("MUG"), "product": text(product), "title": value.Null(), "price": usd("12345678901234567.89")}
	blue := values{"sku": text("MUG-B"), "product": text(product), "title": text("Blue / Large"), "price": usd("0.1")}
	first, second := variants.create(plain), variants.create(blue)
	variants.want(first, plain) // the default strategy would have deleted it
	variants.want(second, blue)
	wantError(t, variants.tryCreate(blue), connectors.ClassInvalid, "")

	edit := values{"title": text("Red"), "price": usd("20.07"), "sku": text("MUG-R"), "product": text(product)}
	must(t, variants.update(second, edit))
	euros, _ := connectors.Money("1", "EUR")
	for _, bad := range []values{{"price": euros}, {"price": usd("-1")}, {"price": value.Null()}, {"product": text("1")}, {"sku": value.Null()}} {
		for name := range bad {
			wantError(t, variants.update(second, bad), connectors.ClassInvalid, name)
		}
	}
	variants.want(second, edit)
}

func TestVariantWithoutProduct(t *testing.T) {
	s := unlimited(t)
	key := s.open("variant").create(values{"sku": text("MUG"), "title": text("Blue mug"), "price": usd("5")})
	product := s.rows("catalog", "product")[0]
	wantFields(t, product.Fields, values{"title": text("Blue mug")})
	s.open("variant").want(key, values{"product": text(product.Key), "title": text("Blue mug"), "price": usd("5")})
}

// The agent holds records with the same natural key. For that, the connector must report all of them.
func TestDuplicateSKU(t *testing.T) {
	s := unlimited(t)
	for _, sku := range []string{"MUG", "MUG", "CAP"} {
		s.stock(sku, 1)
	}
	for _, typ := range []string{"variant", "inventory"} {
		var cursor connectors.Cursor
		skus := map[string]int{}
		for _, item := range s.open(typ).changes(&cursor) {
			skus[item.Record.Fields["sku"].AsText()]++
		}
		if !maps.Equal(skus, map[string]int{"MUG": 2, "CAP": 1}) {
			t.Errorf("%s lists the SKUs %v", typ, skus)
		}
	}
}

func TestCustomerAddressAndConsent(t *testing.T) {
	s := unlimited(t)
	customers := s.open("customer")
	fields := values{"email": text("ada@example.com"), "phone": text("+16175550100"), "address": boston.Value(), "email_marketing": value.Null()}
	key := customers.create(fields)
	customers.want(key, fields)
	moved := boston
	moved.City = "Salem"
	for _, edit := range []values{
		{"email_marketing": value.Null()},
		{"address": moved.Value(), "email_marketing": text("pending")},
		{"address": value.Null(), "email_marketing": text("subscribed"), "email": text("lovelace@example.com")},
		{"address": boston.Value(), "email_marketing": text("unsubscribed"), "phone": value.Null()},
	} {
		must(t, customers.update(key, edit))
		customers.want(key, edit)
	}
	wantFields(t, s.rows("contact", "contact")[0].Fields, values{"consent": text("unsubscribed"), "address": boston.Value()})

	customers.create(values{"email": text("taken@example.com")})
	moved.Country = "United States"
	for name, v := range (values{"email": text("taken@example.com"), "phone": text("12"), "address": moved.Value(), "email_marketing": value.Null()}) {
		wantError(t, customers.update(key, values{name: v}), connectors.ClassInvalid, name)
	}
}

func TestImportedOrder(t *testing.T) {
	s := unlimited(t)
	variant, level := s.stock("MUG", 10)
	customer := s.add("order", "customer", values{"email": text("ada@example.com")})
	orders := s.open("order")
	mugs := line("MUG", 3, "0.1")
	mugs["variant"] = text(variant)
	for i, state := range []values{
		{"total": usd("1.3"), "status": text("open"), "financial_status": text("paid"), "fulfillment_status": text("fulfilled")},
		{"total": usd("6.25"), "status": text("canceled"), "financial_status": text("refunded"), "fulfillment_status": text("unfulfilled")},
		{"total": usd("1.01"), "status": text("open"), "financial_status": text("pending"), "fulfillment_status": text("partially_fulfilled")},
	} {
		fields := values{
			"name": text(fmt.Sprint("W-", i)), "customer": text(customer), "shipping_address": boston.Value(),
			"processed_at": value.Time(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)), "line_items": connectors.Items([]values{mugs, line("GIFT", 1, "1")}),
		}
		maps.Copy(fields, state)
		key := orders.create(fields)
		orders.want(key, fields)
		must(t, orders.update(key, fields)) // unchanged values need no transition
	}
	s.open("inventory").want(level, available(10))
	s.shop(func(shop *shopifysim.Shop) {
		if shop.Mails > 0 {
			t.Errorf("customers got %d mails", shop.Mails)
		}
	})
	for _, lines := range [][]values{nil, {line("MUG", 0, "1")}, {{"sku": text("MUG"), "quantity": value.Int(1)}}} {
		wantError(t, orders.tryCreate(values{"line_items": connectors.Items(lines)}), connectors.ClassInvalid, "line_items")
	}
}

// The system that took the order has lowered the stock already.
func TestFulfillingImportedOrderKeepsStock(t *testing.T) {
	s := unlimited(t)
	variant, level := s.stock("MUG", 10)
	mugs := line("MUG", 3, "5")
	mugs["variant"] = text(variant)
	orders, fields := s.open("order"), values{"line_items": connectors.Items([]values{mugs})}
	byAgent, byPerson := orders.create(fields), orders.create(fields)
	must(t, orders.update(byAgent, values{"fulfillment_status": text("fulfilled")}))
	s.edit("order", "order", byPerson, values{"fulfillment": text("fulfilled")})
	s.open("inventory").want(level, available(10))
	orders.want(byAgent, fields)
	shown, _ := connectors.ItemsOf(s.rows("order", "order")[0].Fields["lines"])
	wantFields(t, shown[0], values{"product": text(variant)})
}

func TestOrderTransitions(t *testing.T) {
	s := unlimited(t)
	_, level := s.stock("MUG", 10)
	customer := s.add("order", "customer", values{"email": text("ada@example.com")})
	orders, shipped, canceled := s.open("order"), s.sell("MUG", 1), s.sell("MUG", 2)
	for key, edit := range map[connectors.Key]values{
		shipped:  {"financial_status": text("paid"), "fulfillment_status": text("fulfilled"), "customer": text(customer), "shipping_address": boston.Value()},
		canceled: {"status": text("canceled"), "note": text("Out of stock")},
	} {
		for range 2 {
			must(t, orders.update(key, edit))
			orders.want(key, edit)
		}
	}
	s.open("inventory").want(level, available(9))
	must(t, orders.update(shipped, values{"customer": value.Null()}))
	orders.want(shipped, values{"customer": value.Null()})

	wantError(t, orders.update(canceled, values{"status": text("open")}), connectors.ClassInvalid, "status")
	for name, v := range (values{
		"status": text("canceled"), "financial_status": text("refunded"), "fulfillment_status": text("unfulfilled"), "customer": text("1"),
		"total": usd("1"), "line_items": connectors.Items([]values{line("MUG", 7, "5")}),
	}) {
		wantError(t, orders.update(shipped, values{name: v}), connectors.ClassInvalid, name)
	}
	authorized := s.sell("MUG", 1)
	s.edit("order", "order", authorized, values{"payment": text("authorized")})
	wantError(t, orders.update(authorized, values{"financial_status": text("paid")}), connectors.ClassInvalid, "financial_status")
	s.shop(func(shop *shopifysim.Shop) {
		if shop.Mails > 0 {
			t.Errorf("customers got %d mails", shop.Mails)
		}
	})
}

func TestLongOrder(t *testing.T) {
	s := unlimited(t)
	var lines []values
	for i := range 280 {
		lines = append(lines, line(fmt.Sprint("SKU-", i), 1, "1"))
	}
	key := s.add("order", "order", values{"lines": connectors.Items(lines)})
	s.open("order").want(key, values{"line_items": connectors.Items(lines), "total": usd("280")})
}

func TestLateCreateMakesNoDuplicate(t *testing.T) {
	s := unlimited(t)
	orders := s.open("order")
	w := connectors.Write{Kind: connectors.WriteCreate, Correlation: fmt.Sprintf("%032x", 1), Fields: values{"line_items": connectors.Items([]values{line("MUG", 1, "5")})}}
	must(t, orders.write(w).Err) // defines the metafield
	w.Correlation = correlation
	s.sim.SetFaults(simkit.Fault{Type: simkit.FaultLate, Kind: simkit.KindWrite, Times: 1, Delay: 50 * time.Millisecond})
	wantError(t, orders.write(w).Err, connectors.ClassAmbiguous, "")
	result := orders.write(w)
	must(t, result.Err)
	for s.sim.LateCalls() > 0 {
		time.Sleep(10 * time.Millisecond)
	}
	if rows := s.rows("order", "order"); len(rows) != 2 || rows[1].Key != result.Key {
		t.Errorf("the store has the orders %v, want one more with the key %s", rows, result.Key)
	}
}

// A rounded amount would be read back as an edit, and replace the original in the partner's system.
func TestAmountsAreNotRounded(t *testing.T) {
	s := unlimited(t)
	variants, orders := s.open("variant"), s.open("order")
	key := variants.create(values{"sku": text("MUG"), "price": usd("1.010")})
	wantError(t, variants.update(key, values{"price": usd("1.005")}), connectors.ClassInvalid, "price")
	variants.want(key, values{"price": usd("1.01")})
	wantError(t, variants.tryCreate(values{"sku": text("API"), "price": usd("0.004")}), connectors.ClassInvalid, "price")

	for _, tt := range []struct{ currency, price, total, refused string }{
		{"USD", "1", "1.005", "total"},
		{"JPY", "1", "1.5", "total"},
		{"KWD", "1.005", "1.0005", "total"},
	} {
		item := line("MUG", 1, "0")
		item["price"], _ = connectors.Money(tt.price, tt.currency)
		total, _ := connectors.Money(tt.total, tt.currency)
		wantError(t, orders.tryCreate(values{"line_items": connectors.Items([]values{item}), "total": total}), connectors.ClassInvalid, tt.refused)
	}
}

func TestUpdateRefusesSKUOfAnotherVariant(t *testing.T) {
	s := unlimited(t)
	const taken = `MUG "XL" \ 1`
	s.stock(taken, 1)
	twin, twinLevel := s.stock(taken, 1)
	variant, level := s.stock("CAP", 1)
	for typ, keys := range map[string][2]connectors.Key{"variant": {variant, twin}, "inventory": {level, twinLevel}} {
		c := s.open(typ)
		wantError(t, c.update(keys[0], values{"sku": text(taken)}), connectors.ClassInvalid, "sku")
		must(t, c.update(keys[1], values{"sku": text(taken)})) // it has that SKU already
		must(t, c.update(keys[0], values{"sku": text("MUG")}))
		c.want(keys[0], values{"sku": text("MUG")})
	}
}

// A store that enters prices with tax reports net prices with many decimal places.
func TestLinePriceIsRoundedOnlyInShopify(t *testing.T) {
	s := unlimited(t)
	orders, fields := s.open("order"), values{"line_items": connectors.Items([]values{line("MUG", 3, "8.403361")})}
	orders.want(orders.create(fields), fields)
	shown, _ := connectors.ItemsOf(s.rows("order", "order")[0].Fields["lines"])
	if amount, _, _ := connectors.SplitMoney(shown[0]["price"]); amount != "8.4" {
		t.Errorf("Shopify has the price %s", amount)
	}
}
