package woocommercesim

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

func recordTypes() []simkit.RecordType {
	return []simkit.RecordType{
		{Pact: "catalog", Record: "product", Fields: []string{"handle", "title", "description", "status"}},
		{Pact: "catalog", Record: "variant", Fields: []string{"sku", "product", "title", "price", "barcode"}},
		{Pact: "catalog", Record: "stock", Fields: []string{"sku", "location", "variant", "available"}},
		{Pact: "contact", Record: "contact", Fields: []string{"email", "first_name", "last_name", "phone", "address"}},
		{Pact: "order", Record: "customer", Fields: []string{"email", "first_name", "last_name", "phone"}},
		{Pact: "order", Record: "product", Fields: []string{"sku"}},
		{Pact: "order", Record: "order", Fields: orderFields()},
	}
}

// view is how a person sees and edits one record type.
type view struct {
	includes func(*entity) bool
	row      func(*entity) values
	// edit creates a record if its entity is nil.
	edit func(*entity, values) (*entity, error)
}

func (s *Store) view(t simkit.RecordType) view {
	is := func(kind string) func(*entity) bool { return func(e *entity) bool { return e.kind == kind } }
	switch t.String() {
	case "catalog.variant", "order.product":
		return view{func(e *entity) bool {
			return e.isVariant() && e.text("sku")+e.text("regular_price")+e.meta.get(metaVariant) != "" || e.kind == variations
		}, variantRow, s.editVariant}
	case "catalog.product":
		return view{is(products), productRow, s.editProduct}
	case "catalog.stock":
		return view{func(e *entity) bool { return e.isVariant() && e.tracksStock }, stockRow, s.editStock}
	case "order.order":
		return view{is(orders), s.orderRow, s.editOrder}
	}
	return view{is(customers), customerRow, s.editCustomer}
}

// listRows is Records.List. A variant has a stock row once it tracks stock.
func (s *Store) listRows(t simkit.RecordType, add simkit.AddRow) {
	v := s.view(t)
	for _, e := range s.entities {
		if v.includes(e) && e.text("status") != "trash" {
			add(e.key(), v.row(e))
		}
	}
}

// saveRow is Records.Save. A product is a variable one, and a variant without a product is
// a simple product. An order is a sale and lowers the stock; the store sets its number, time and total.
func (s *Store) saveRow(t simkit.RecordType, key connectors.Key, fields values) (connectors.Key, error) {
	v, e := s.view(t), s.lookup(key)
	if key != "" && (e == nil || !v.includes(e)) {
		return "", fmt.Errorf("the store has no %s with the key %q", t.Record, key)
	}
	e, err := v.edit(e, fields)
	if err != nil {
		return "", err
	}
	return e.key(), nil
}

// SetMember edits a text that no pact has, such as a product's "post_password" or a variation's "status".
func (s *Store) SetMember(key connectors.Key, member, text string) error {
	e := s.lookup(key)
	if e == nil {
		return fmt.Errorf("the store has nothing with the key %q", key)
	}
	return s.save(e, document{member: text})
}

func (e *entity) key() connectors.Key {
	if e.parent != 0 {
		return connectors.Key(fmt.Sprintf("%d-%d", e.parent, e.id))
	}
	return connectors.Key(text(e.id))
}

func (s *Store) lookup(key connectors.Key) *entity {
	return s.byID[number(key[strings.IndexByte(string(key), '-')+1:])]
}

func textValue(v any) value.Value { return schema.Text(text(v)) }

func money(amount, currency string) value.Value {
	v, _ := connectors.Money(amount, currency) // null if there is no amount
	return v
}

func productRow(e *entity) values {
	words := strings.Fields(simkit.StripTags(e.text("description"), " "))
	return values{
		"handle": textValue(e.text("slug")), "title": textValue(html.UnescapeString(e.text("name"))), "description": textValue(strings.Join(words, " ")),
		"status": value.Text(cmp.Or(map[string]string{"publish": "active", "private": "archived"}[e.text("status")], "draft")),
	}
}

func (s *Store) editProduct(e *entity, fields values) (*entity, error) {
	body := simkit.Texts(fields, map[string]string{"handle": "slug", "title": "name", "description": "description"})
	if description := text(body["description"]); description != "" {
		body["description"] = "<p>" + html.EscapeString(description) + "</p>"
	}
	if status, ok := fields["status"]; ok {
		body["status"] = map[string]string{"draft": "draft", "active": "publish", "archived": "private"}[status.AsText()]
	}
	if e == nil {
		e, body["type"] = newEntity(products, 0), "variable"
	}
	return e, s.save(e, body)
}

// Custom fields in which the connector keeps what WooCommerce has no place for. A person sees them
// on the edit screens.
const (
	metaVariant = "_entente_variant"
	metaOrder   = "_entente_order"
)

// variantNotes is the part of metaVariant that a row shows.
type variantNotes struct {
	Title    string `json:"title,omitempty"`
	Untitled string `json:"untitled,omitempty"`
}

func (e *entity) notes() (n variantNotes) {
	_ = json.Unmarshal([]byte(e.meta.get(metaVariant)), &n) // most variants have none
	return n
}

func variantRow(e *entity) values {
	title := e.notes().Title
	if e.kind == variations && e.title(" / ") != e.notes().Untitled {
		title = e.title(" / ")
	}
	return values{
		"sku": textValue(e.text("sku")), "product": textValue(cmp.Or(e.parent, e.id)), "title": textValue(title),
		"price": money(e.text("regular_price"), storeCurrency), "barcode": textValue(e.text("global_unique_id")),
	}
}

func (s *Store) editVariant(e *entity, fields values) (*entity, error) {
	body := simkit.Texts(fields, map[string]string{"sku": "sku", "barcode": "global_unique_id"})
	if price, ok := fields["price"]; ok {
		amount, currency, _ := connectors.SplitMoney(price)
		if !price.IsNull() && currency != storeCurrency {
			return nil, errors.New("the store sells only in " + storeCurrency)
		}
		body["regular_price"] = amount
	}
	title, hasTitle := fields["title"]
	if e == nil {
		switch product := s.lookup(connectors.Key(fields["product"].AsText())); {
		case fields["product"].IsNull():
			e, body["name"] = newEntity(products, 0), cmp.Or(title.AsText(), fields["sku"].AsText())
		case product == nil || !product.isVariable():
			return nil, errors.New("the product does not exist or is not a variable product")
		default:
			e = newEntity(variations, product.id)
		}
	}
	switch {
	case !hasTitle:
	case e.kind == products:
		notes := document{}
		_ = json.Unmarshal([]byte(e.meta.get(metaVariant)), &notes) // most variants have none
		notes["title"] = title.AsText()
		encoded, _ := json.Marshal(notes) // it was decoded from JSON
		body["meta_data"] = []any{document{"key": metaVariant, "value": string(encoded)}}
	default:
		product := s.byID[e.parent]
		if len(product.attributes()) == 0 {
			product.members["attributes"] = []any{document{"id": 0, "name": "Option", "variation": true}}
		}
		offered := product.attributes()[0]
		if options, _ := offered["options"].([]any); !slices.Contains(options, any(title.AsText())) {
			offered["options"] = append(options, title.AsText())
			s.commit(product)
		}
		body["attributes"] = []any{document{"id": 0, "name": offered["name"], "option": title.AsText()}}
	}
	return e, s.save(e, body)
}

func stockRow(e *entity) values {
	return values{"sku": textValue(e.text("sku")), "location": value.Text("default"), "variant": textValue(e.key()), "available": value.Int(e.quantity)}
}

func (s *Store) editStock(e *entity, fields values) (*entity, error) {
	if e == nil {
		e = s.findVariant(fields["variant"], fields["sku"])
	}
	if e == nil || !e.isVariant() || cmp.Or(fields["location"].AsText(), "default") != "default" {
		return nil, errors.New("stock needs an existing variant and the location default")
	}
	body := document{"manage_stock": true}
	if n, ok := fields["available"]; ok {
		body["stock_quantity"] = n.AsInt()
	}
	return e, s.save(e, body)
}

var addressMembers = simkit.AddressMembers{"address_1", "address_2", "city", "state", "postcode", "country"}

func customerRow(e *entity) values {
	return values{
		"email": textValue(e.text("email")), "first_name": textValue(html.UnescapeString(e.text("first_name"))),
		"last_name": textValue(html.UnescapeString(e.text("last_name"))),
		"phone":     textValue(e.object("billing")["phone"]), "address": addressMembers.Read(e.object("billing")).Value(),
	}
}

func (s *Store) editCustomer(e *entity, fields values) (*entity, error) {
	body := simkit.Texts(fields, map[string]string{"email": "email", "first_name": "first_name", "last_name": "last_name"})
	billing := simkit.Texts(fields, map[string]string{"phone": "phone"})
	if v, ok := fields["address"]; ok {
		a, _ := connectors.AddressOf(v)
		addressMembers.Write(billing, a)
	}
	body["billing"] = billing
	e = cmp.Or(e, newEntity(customers, 0))
	return e, s.save(e, body)
}
