package woocommerce

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestVariations(t *testing.T) {
	s := newStore(t)
	o := s.open(typeVariant)
	product := s.mustWrite(s.open(typeProduct), "", values{"name": value.Text("Mug"), "tags": connectors.SetOf([]string{"R&D"})})
	fields := values{"sku": value.Text("MUG-R"), "product": ref(product), "title": value.Text("Red / L"), "price": dollars("19.99"), "barcode": value.Text("4006381333931")}
	red := s.mustWrite(o, "", fields)
	if row := s.row("catalog", "variant", red); !value.Map(row).Equal(value.Map(fields)) {
		t.Errorf("a person sees %v, want %v", row, fields)
	}
	s.mustWrite(o, "", values{"sku": value.Text("MUG"), "product": ref(product), "title": value.Null()})
	s.mustWrite(o, red, values{"title": value.Text("Crimson"), "price": value.Null()})
	r, err := o.fetch(t.Context(), "products", parseKey(product))
	if want := []string{"Red / L", "MUG", "Crimson"}; err != nil || !slices.Equal(r.Attributes[0].Options, want) {
		t.Errorf("the product offers %+v (%v), want %q", r, err, want)
	}
	page, err := o.Scan(t.Context(), connectors.Query{})
	if err != nil || len(page.Items) != 2 || page.More {
		t.Errorf("Scan returned %+v, %v; want the two variations", page, err)
	}
}

func TestRejectedVariantHoldsOnlyItself(t *testing.T) {
	s := newStore(t)
	o := s.open(typeVariant)
	simple := s.mustWrite(o, "", values{"sku": value.Text("MUG"), "title": value.Text("Mug")})
	euros, _ := connectors.Money("1", "EUR")
	for i, tc := range []struct {
		fields         values
		field, message string
	}{
		{values{"sku": value.Text("mug")}, "sku", "with id " + string(simple) + " already has this SKU"},
		{values{"sku": value.Text("A"), "price": euros}, "price", "the store sells in USD"},
		{values{"sku": value.Text("B"), "price": dollars("1"), "sale_price": dollars("1")}, "sale_price", "not below the regular price"},
		{values{"sku": value.Text("C"), "product": ref("999")}, "product", "does not exist"},
	} {
		results := o.Write(t.Context(), []connectors.Write{
			{Kind: connectors.WriteCreate, Fields: tc.fields},
			{Kind: connectors.WriteCreate, Fields: values{"sku": value.Text(fmt.Sprint("OK-", i))}},
		})
		e, ok := errors.AsType[*connectors.Error](results[0].Err)
		if !ok || e.Class != connectors.ClassInvalid || e.Field != tc.field || !strings.Contains(e.Message, tc.message) || results[1].Err != nil {
			t.Errorf("got %v and %v, want only the first rejected, for the field %q with %q", results[0].Err, results[1].Err, tc.field, tc.message)
		}
	}
}

func TestCustomerAddress(t *testing.T) {
	s := newStore(t)
	o := s.open(typeCustomer)
	address := connectors.Address{Line1: "1 Main St", City: "Springfield", Country: "US"}.Value()
	key := s.mustWrite(o, "", values{"email": value.Text("carol@example.com"), "phone": value.Text("555"), "address": address})
	s.mustWrite(o, key, values{"address": value.Null()})
	s.wantFields(o, key, values{"phone": value.Text("555")})
	if err := s.write(o, "", values{"email": value.Text("carol@example.com")}).Err; err == nil || !strings.Contains(err.Error(), "(field email)") {
		t.Errorf("got %v, want a rejected e-mail address", err)
	}
}

func TestTakenAddressConcernsOnlyItsField(t *testing.T) {
	s := newStore(t)
	s.create("order", "customer", values{"email": value.Text("carol@example.com")})
	key := s.create("order", "customer", values{"email": value.Text("dan@example.com")})
	err := s.write(s.open(typeCustomer), key, values{"email": value.Text("carol@example.com")}).Err
	if err == nil || !strings.Contains(err.Error(), "(field email)") {
		t.Errorf("got %v, want a rejected e-mail address", err)
	}
}

func TestNamesArePlainText(t *testing.T) {
	s, name := newStore(t), value.Text("Salt & Pepper <XL>")
	s.mustWrite(s.open(typeProduct), "", values{"name": name})
	variant := s.mustWrite(s.open(typeVariant), "", values{"sku": value.Text("SALT"), "title": name, "price": dollars("2")})
	s.wantFields(s.open(typeProduct), variant, values{"name": name})
	s.wantFields(s.open(typeOrder), s.sell(variant, 1), values{"line_items": connectors.Items([]values{{
		"sku": value.Text("SALT"), "variant": ref(variant), "name": name, "quantity": value.Int(1), "refunded_quantity": value.Int(0), "price": dollars("2"),
	}})})
}

func TestCustomersAreListedOncePerInterval(t *testing.T) {
	s := newStore(t)
	s.env.Options = Options{}
	s.create("order", "customer", values{"email": value.Text("carol@example.com")})
	o, q := s.open(typeCustomer), connectors.Query{}
	for _, want := range []int{1, 0, 1} {
		page, err := o.Changes(t.Context(), q)
		if err != nil || len(page.Items) != want {
			t.Fatalf("got %d items and %v, want %d", len(page.Items), err, want)
		}
		q.Cursor = page.Next
		s.advance(defaultCustomerInterval * 2 / 3)
	}
}

func (s *store) mails() (recipients []string) {
	s.use(func(e *woocommercesim.Store) error {
		recipients, e.Mails = e.Mails, nil
		return nil
	})
	return recipients
}

func lines(variant connectors.Key, quantity int64, more ...values) value.Value {
	return connectors.Items(append([]values{{
		"sku": value.Text("SKU-1"), "variant": ref(variant), "name": value.Text("Mug"), "quantity": value.Int(quantity), "price": dollars("3.33"),
		"refunded_quantity": value.Int(0),
	}}, more...))
}

func TestCopiedOrderHasNoSideEffects(t *testing.T) {
	s := newStore(t)
	variant, o := s.stocked(100), s.open(typeOrder)
	customer := s.create("order", "customer", values{"email": value.Text("carol@example.com")})
	s.mails()
	custom := values{"name": value.Text("Wrapping"), "quantity": value.Int(1), "refunded_quantity": value.Int(0), "price": dollars("0.1")}
	order := s.mustWrite(o, "", values{
		"number": value.Text("#1001"), "placed_at": value.Time(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), "total": dollars("15.49"),
		"customer": ref(customer), "state": value.Text("open"), "payment": value.Text("authorized"), "fulfillment": value.Text("partial"),
		"shipping_address": connectors.Address{Name: "Carol Ann Doe", City: "Springfield"}.Value(), "line_items": lines(variant, 3, custom),
	})
	for _, step := range []struct {
		fields values
		status string
	}{
		{values{"payment": value.Text("paid")}, "processing"},
		{values{"line_items": lines(variant, 5)}, "processing"},
		{values{"state": value.Text("canceled")}, statusCanceled},
		{values{"state": value.Text("open"), "fulfillment": value.Text("fulfilled")}, "completed"},
	} {
		s.mustWrite(o, order, step.fields)
		s.edit("order", "order", order, values{"note": value.Text("saved by a person")})
		s.wantFields(o, order, values{"status": value.Text(step.status), "number": value.Text("#1001")})
		s.wantStock(variant, 100)
	}
	if got := s.row("order", "order", order)["customer"]; !got.Equal(ref(customer)) {
		t.Errorf("a person sees the customer %s, want %s", got, customer)
	}
	if got := s.mails(); !slices.Equal(got, []string{"owner"}) {
		t.Errorf("e-mail went to %q, want only the owner's notice of the cancellation", got)
	}
}

func TestCopiedOrderKeepsCustomerIfAttachingFails(t *testing.T) {
	s := newStore(t)
	o, customer := s.open(typeOrder), s.create("order", "customer", values{"email": value.Text("carol@example.com")})
	s.intercept(func(r *http.Request) bool { return r.Method != http.MethodPut })
	order := s.write(o, "", values{"customer": ref(customer)}).Key
	s.intercept(nil)
	s.mustWrite(o, order, values{"note": value.Text("later")})
	if got := s.row("order", "order", order)["customer"]; !got.Equal(ref(customer)) {
		t.Errorf("a person sees the customer %s, want %s", got, customer)
	}
}

func TestReadAttachesCustomerAfterInterruptedWrite(t *testing.T) {
	s := newStore(t)
	o, customer := s.open(typeOrder), s.create("order", "customer", values{"email": value.Text("carol@example.com")})
	s.mails() // discards the welcome message
	s.intercept(func(r *http.Request) bool { return r.Method != http.MethodPut })
	order := s.write(o, "", values{"customer": ref(customer)}).Key
	s.intercept(nil)
	s.wantFields(o, order, values{"customer": ref(customer)})
	if got := s.row("order", "order", order)["customer"]; !got.Equal(ref(customer)) {
		t.Errorf("a person sees the customer %s, want %s", got, customer)
	}
	if got := s.mails(); len(got) > 0 {
		t.Errorf("e-mail went to %q", got)
	}
}

func TestOwnOrderMovesStockOnce(t *testing.T) {
	s := newStore(t)
	variant, o := s.stocked(100), s.open(typeOrder)
	order := s.sell(variant, 3)
	s.wantFields(o, order, values{"payment": value.Text("paid"), "fulfillment": value.Text("unfulfilled"), "total": dollars("13.5")})
	s.mustWrite(o, order, values{"fulfillment": value.Text("fulfilled")})
	s.wantStock(variant, 97)
	s.use(func(e *woocommercesim.Store) error { return e.Refund(order, 1) })
	s.wantFields(o, order, values{"payment": value.Text("partially_refunded"), "fulfillment": value.Text("fulfilled")})
	s.mustWrite(o, order, values{"state": value.Text("canceled")})
	s.wantStock(variant, 100)
	if err := s.write(o, order, values{"total": dollars("1")}).Err; err == nil || !strings.Contains(err.Error(), "invalid (field total)") {
		t.Errorf("got %v, want a rejected total", err)
	}
}

func TestScanSkipsNothingAfterDeletions(t *testing.T) {
	s := newStore(t)
	o, unlisted := s.open(typeProduct), map[connectors.Key]bool{}
	for range 9 {
		unlisted[s.create("catalog", "product", values{"title": value.Text("Mug")})] = true
	}
	for q, more := (connectors.Query{Limit: 3}), true; more; {
		page, err := o.Scan(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		for _, item := range page.Items {
			delete(unlisted, item.Key)
			if err := connectors.WriteOne(t.Context(), o, connectors.Write{Kind: connectors.WriteDelete, Key: item.Key}).Err; err != nil {
				t.Fatal(err)
			}
		}
		q.Cursor, more = page.Next, page.More
	}
	if len(unlisted) > 0 {
		t.Errorf("Scan skipped %v", unlisted)
	}
}

func TestUnexpectedTypeConcernsOneRecord(t *testing.T) {
	r := parseResource([]byte(`{"sku": 5, "id": 12, "type": "simple"}`), time.Time{})
	o := newStore(t).open(typeVariant)
	if item := o.item(t.Context(), r); item.Key != "12" || item.Record != nil {
		t.Errorf("the listing has %+v, want only the key", item)
	}
	if _, err := o.record(t.Context(), r); connectors.ClassOf(err) != connectors.ClassMalformed {
		t.Errorf("got %v, want a malformed record", err)
	}
}

func TestRenamedSKULeavesOldOrders(t *testing.T) {
	s := newStore(t)
	s.env.State = &connectors.MemoryState{}
	variant, o := s.stocked(100), s.open(typeOrder)
	linesOf := func(order connectors.Key) []values {
		rec, err := connectors.ReadOne(s.Context(), o, order, connectors.Selection{})
		if err != nil {
			t.Fatal(err)
		}
		items, _ := connectors.ItemsOf(rec.Fields["line_items"])
		return items
	}
	own, copied := s.sell(variant, 3), s.mustWrite(o, "", values{"line_items": lines(variant, 2)})
	s.edit("order", "order", own, values{"payment": value.Text("pending")})
	sold := linesOf(own)
	s.edit("catalog", "variant", variant, values{"sku": value.Text("RENAMED")})

	o = s.open(typeOrder)
	s.wantFields(o, own, values{"line_items": connectors.Items(sold)})
	sold[0]["quantity"] = value.Int(4)
	s.mustWrite(o, own, values{"line_items": connectors.Items(sold)})
	s.wantStock(variant, 96)
	if got := linesOf(s.sell(variant, 1))[0]["sku"].AsText(); got != "RENAMED" {
		t.Errorf("a new order has the SKU %q, want the new one", got)
	}
	s.env.State = nil // a copy does not depend on the agent's disk
	s.wantFields(s.open(typeOrder), copied, values{"line_items": lines(variant, 2)})
}

func TestLinePriceIsNotRounded(t *testing.T) {
	s := newStore(t)
	variant, o := s.stocked(100), s.open(typeOrder)
	s.mustWrite(s.open(typeVariant), variant, values{"price": dollars("0.00000125")})
	item := values{"name": value.Text("Call"), "quantity": value.Int(1), "refunded_quantity": value.Int(0), "price": dollars("0.000125")}
	s.mustWrite(o, "", values{"line_items": connectors.Items([]values{item})})
	item["price"] = dollars("0.0000004")
	err := s.write(o, "", values{"line_items": connectors.Items([]values{item})}).Err
	if err == nil || !strings.Contains(err.Error(), "invalid (field line_items)") {
		t.Errorf("got %v, want a rejected line", err)
	}
}
