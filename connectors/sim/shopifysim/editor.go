package shopifysim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var choices = map[string][]string{
	typeProduct + " status":    {"draft", "active", "archived"},
	typeContact + " consent":   {"", "subscribed", "unsubscribed", "pending"},
	typeOrder + " status":      {"open", "canceled"},
	typeOrder + " payment":     {"pending", "authorized", "paid", "partially_refunded", "refunded", "voided"},
	typeOrder + " fulfillment": {"unfulfilled", "partial", "fulfilled"},
}

// saveRow is Records.Save. A new order is a sale: it lowers the tracked stock at the primary location, also below
// zero. Canceling it restocks what it has claimed. A variant is not tracked until it gets a stock record.
func (s *Shop) saveRow(t simkit.RecordType, key connectors.Key, fields values) (connectors.Key, error) {
	typ := t.String()
	for name, v := range fields {
		if allowed := choices[typ+" "+name]; allowed != nil && !slices.Contains(allowed, v.AsText()) && (key != "" || !v.IsNull()) {
			return "", fmt.Errorf("%s must be one of %q", name, allowed)
		}
	}
	var e *userError
	switch typ {
	case typeProduct:
		key, e = s.saveProduct(key, fields)
	case typeVariant, typeOrdered:
		key, e = s.saveVariant(key, fields)
	case typeStock:
		key, e = s.saveStock(key, fields)
	case typeCustomer, typeContact:
		key, e = s.saveCustomer(key, fields)
	case typeOrder:
		key, e = s.saveOrder(key, fields)
	}
	if e != nil {
		return "", e
	}
	return key, nil
}

// inputOf converts tags, and the text fields that names maps to members of an input.
func inputOf(fields values, names map[string]string) args {
	in := simkit.Texts(fields, names)
	if tags, ok := fields["tags"]; ok {
		in["tags"] = []any{strings.Join(connectors.Elements(tags), ",")}
	}
	return in
}

func upper(v value.Value) string { return strings.ToUpper(v.AsText()) }

func (s *Shop) saveProduct(key connectors.Key, fields values) (connectors.Key, *userError) {
	in := inputOf(fields, map[string]string{"handle": "handle", "title": "title", "description": "descriptionHtml"})
	in["id"], in["status"] = globalID("Product", key), upper(fields["status"])
	if key != "" {
		_, e := s.updateProduct(in)
		return key, e
	}
	p, e := s.createProduct(args{"product": in})
	if e != nil {
		return "", e
	}
	p.published = true // as the admin does
	return p.key(), nil
}

func (s *Shop) saveVariant(key connectors.Key, fields values) (connectors.Key, *userError) {
	in := inputOf(fields, map[string]string{"barcode": "barcode"})
	in["inventoryItem"] = inputOf(fields, map[string]string{"sku": "sku"})
	if price := fields["price"]; !price.IsNull() {
		amount, currency, _ := connectors.SplitMoney(price)
		if in["price"] = amount; currency != Currency {
			return "", reject("the price must be in " + Currency)
		}
	}
	title, hasTitle := fields["title"]
	productKey, id := fields["product"].AsText(), globalID("ProductVariant", key)
	productID := globalID("Product", productKey)
	if v := lookup[*variant](s, id); v != nil && productKey == "" {
		productID = v.product.globalID()
	}
	p := lookup[*product](s, productID)
	if hasTitle || key == "" {
		name := defaultOption
		if p != nil {
			name = p.options[0].name
		}
		in["optionValues"] = []any{args{"optionName": name, "name": cmp.Or(title.AsText(), defaultTitle)}}
	}
	a := args{"productId": productID, "variants": []any{in}}
	if key != "" {
		in["id"] = id
		_, e := s.updateVariants(a)
		return key, e
	}
	if productKey == "" {
		p, e := s.addProduct(args{"title": cmp.Or(title.AsText(), fields["sku"].AsText())}, s.defaultOptions(), in)
		if e != nil {
			return "", e
		}
		p.published = true
		return p.variants[0].key(), nil
	}
	if p != nil && p.variants[0].item.sku != "" {
		a["strategy"] = "PRESERVE_STANDALONE_VARIANT"
	}
	if _, e := s.createVariants(a); e != nil {
		return "", e
	}
	return s.variants[len(s.variants)-1].key(), nil
}

// SetPrices enters the price of a variant and its compare-at price, which the storefront strikes through. "" removes that.
func (s *Shop) SetPrices(sku, price, compareAt string) error {
	v := s.findVariant(value.Null(), value.Text(sku))
	if v == nil {
		return fmt.Errorf("no variant has the SKU %s", sku)
	}
	in := args{"id": globalID("ProductVariant", v.key()), "price": price, "compareAtPrice": simkit.OrNull(compareAt)}
	if _, e := s.updateVariants(args{"productId": v.product.globalID(), "variants": []any{in}}); e != nil {
		return e
	}
	return nil
}

// Storefront returns the SKU, the product, the option, the price and the compare-at price of each variant that is on sale in the online store.
func (s *Shop) Storefront() (offers [][]string) {
	for _, v := range s.variants {
		if product := v.product.row(); product["status"].AsText() == "active" && v.product.published {
			offers = append(offers, []string{v.item.sku, product["title"].AsText(), strings.TrimPrefix(v.title(), defaultTitle), v.price, v.compareAt})
		}
	}
	return offers
}

// findVariant returns the variant that a reference names, or else the first with a SKU, or nil.
func (s *Shop) findVariant(ref, sku value.Value) *variant {
	if !ref.IsNull() {
		return lookup[*variant](s, globalID("ProductVariant", ref.AsText()))
	}
	return lists.Find(s.variants, func(v *variant) bool { return v.item.sku != "" && v.item.sku == sku.AsText() })
}

func (s *Shop) saveStock(key connectors.Key, fields values) (connectors.Key, *userError) {
	available, hasAvailable := fields["available"]
	if !available.IsNull() && available.Kind() != value.KindInt {
		return "", reject("available must be a whole number")
	}
	var l *level
	if key == "" {
		v, name := s.findVariant(fields["variant"], fields["sku"]), cmp.Or(fields["location"].AsText(), "default")
		at := lists.FindBy(s.locations, (*location).rowName, name)
		if v == nil || at == nil {
			return "", reject("the variant or the location does not exist")
		}
		l = s.stock(v.item, at)
		s.editItem(v.item, args{"tracked": true})
	} else {
		itemKey, locationKey, _ := strings.Cut(string(key), "@")
		if i := lookup[*item](s, globalID("InventoryItem", itemKey)); i != nil {
			l = i.levelAt(lookup[*location](s, globalID("Location", locationKey)))
		}
		if l == nil {
			return "", reject("the stock record does not exist")
		}
		if e := checkUnchanged(l.row(), fields, "location", "variant"); e != nil {
			return "", e
		}
		s.editItem(l.item, inputOf(fields, map[string]string{"sku": "sku"}))
	}
	if hasAvailable {
		s.adjust(l, available.AsInt()-l.available)
	}
	return l.rowKey(), nil
}

func checkUnchanged(row, fields values, names ...string) *userError {
	for _, name := range names {
		if v, ok := fields[name]; ok && !v.Equal(row[name]) {
			return reject(name + " cannot be changed")
		}
	}
	return nil
}

// addressInput returns a MailingAddressInput, or nil. The region of v is the code of a province.
func addressInput(v value.Value) args {
	a, _ := connectors.AddressOf(v)
	if a == (connectors.Address{}) {
		return nil
	}
	firstName, lastName, _ := strings.Cut(a.Name, " ")
	in := addressMembers.Write(args{"firstName": firstName, "lastName": lastName, "company": a.Company, "phone": a.Phone}, a)
	if found, _ := findProvince(in); found != nil {
		in["province"] = found[1]
	}
	return in
}

func (s *Shop) saveCustomer(key connectors.Key, fields values) (connectors.Key, *userError) {
	in := inputOf(fields, map[string]string{"email": "email", "first_name": "firstName", "last_name": "lastName", "phone": "phone"})
	in["id"] = globalID("Customer", key)
	save := s.updateCustomer
	if key == "" {
		save = s.createCustomer
	}
	c, e := save(in) // nobody can read the customer before the changes below
	if e != nil {
		return "", e
	}
	if address, ok := fields["address"]; ok {
		c.address = addressInput(address)
	}
	if consent := fields["consent"]; !consent.IsNull() { // a consent cannot be removed
		c.consent = upper(consent)
	}
	return c.key(), nil
}
