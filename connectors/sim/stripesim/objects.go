package stripesim

import (
	"cmp"
	"fmt"
	"net/mail"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Post creates a customer, a product or a price with the parameters of the API, or updates the one
// with the given id. It returns the object as the API shows it.
func (a *Account) Post(collection, id string, params url.Values) (Object, error) {
	current, err := a.find(collection, id, "id")
	if err != nil && id != "" {
		return nil, err
	}
	save := map[string]func(Object, url.Values) (Object, error){customers: a.saveCustomer, products: a.saveProduct, prices: a.savePrice}[collection]
	if save == nil {
		return nil, invalid("", "The simulator cannot write %s.", collection)
	}
	o, err := save(current, params)
	return a.render(o, elements(params, "expand")), err
}

// store inserts o if current is nil, and otherwise updates current.
func (a *Account) store(collection string, current, o Object) Object {
	if current == nil {
		return a.insert(collection, o)
	}
	return a.commit(current, o, "updated")
}

// members returns the parameters within parent, with their names shortened by one level.
func members(params url.Values, parent string) url.Values {
	inner := url.Values{}
	for name, values := range params {
		if rest, ok := strings.CutPrefix(name, parent+"["); ok {
			inner[strings.Replace(rest, "]", "", 1)] = values
		}
	}
	return inner
}

// setTexts sets the members whose maximum lengths are in limits, and the metadata. An empty
// parameter clears a member.
func setTexts(o Object, params url.Values, limits map[string]int) error {
	for _, name := range lists.SortedKeys(limits) {
		if s := params.Get(name); utf8.RuneCountInString(s) > limits[name] {
			return invalid(name, "Invalid string: %s; must be at most %d characters", s, limits[name])
		} else if s != "" {
			o[name] = s
		} else if _, known := o[name]; params.Has(name) || !known {
			o[name] = nil
		}
	}
	metadata := child(o, "metadata")
	for key, values := range members(params, "metadata") {
		if len(key) > 40 || utf8.RuneCountInString(values[0]) > 500 {
			return invalid("metadata["+key+"]", "Metadata keys can have up to 40 characters, and values up to 500.")
		}
		if metadata[key] = values[0]; values[0] == "" {
			delete(metadata, key)
		}
	}
	if len(metadata) > 50 {
		return invalid("metadata", "Metadata can have up to 50 keys.")
	}
	return nil
}

func (a *Account) saveCustomer(current Object, params url.Values) (Object, error) {
	o := clone(current)
	if o == nil {
		o = a.newObject("cus", "customer", Object{"address": nil, "tax_exempt": "none"})
	}
	if err := cmp.Or(checkParams(params, "name", "email", "phone", "description", "tax_exempt", "address", "metadata"),
		setTexts(o, params, map[string]int{"name": 256, "email": 512, "phone": 20, "description": 5000})); err != nil {
		return nil, err
	}
	if email := params.Get("email"); email != "" {
		if _, err := mail.ParseAddress(email); err != nil {
			return nil, invalid("email", "Invalid email address: %s", email)
		}
	}
	if params.Has("tax_exempt") {
		if o["tax_exempt"] = cmp.Or(params.Get("tax_exempt"), "none"); !slices.Contains([]string{"none", "exempt", "reverse"}, text(o, "tax_exempt")) {
			return nil, invalid("tax_exempt", "Invalid tax_exempt: must be one of none, exempt, or reverse")
		}
	}
	if parts := members(params, "address"); len(parts) > 0 {
		address := Object{}
		if err := setTexts(address, parts, map[string]int{"line1": 5000, "line2": 5000, "city": 5000, "state": 5000, "postal_code": 5000, "country": 5000}); err != nil {
			return nil, err
		}
		o["address"] = address
	} else if params.Has("address") {
		o["address"] = nil
	}
	return a.store(customers, current, o), nil
}

func (a *Account) saveProduct(current Object, params url.Values) (Object, error) {
	o, priceParam := clone(current), "default_price"
	if o == nil {
		priceParam = "default_price_data"
		o = a.newObject("prod", "product", Object{"active": true, "default_price": nil, "images": []string{}, "marketing_features": []string{}, "updated": a.now()})
	}
	if err := cmp.Or(checkParams(params, "name", "description", "url", "active", "metadata", priceParam),
		setTexts(o, params, map[string]int{"name": 250, "description": 40000, "url": 5000})); err != nil {
		return nil, err
	}
	if o["name"] == nil {
		return nil, invalid("name", "Missing required param: name.")
	}
	if params.Has("active") {
		o["active"] = params.Get("active") == "true"
	}
	if id := params.Get("default_price"); id != "" {
		price, err := a.find(prices, id, "default_price")
		if err != nil {
			return nil, err
		}
		if price["product"] != o["id"] || price["active"] != true {
			return nil, invalid("default_price", "The default price must be an active price of the product.")
		}
		o["default_price"] = id
	} else if params.Has("default_price") {
		o["default_price"] = nil
	}
	if data := members(params, "default_price_data"); len(data) > 0 {
		price, err := a.newPrice(text(o, "id"), data)
		if err != nil {
			return nil, invalid("default_price_data[unit_amount]", "%s", err)
		}
		o["default_price"] = price["id"]
		defer a.insert(prices, price)
	}
	return a.store(products, current, o), nil
}

var (
	amountSyntax   = regexp.MustCompile(`^[0-9]{1,11}(\.[0-9]{1,12})?$`)
	currencySyntax = regexp.MustCompile(`^[a-z]{3}$`)
)

// setAmount sets unit_amount, which is null for a fraction, and unit_amount_decimal.
func setAmount(o Object, params url.Values) error {
	amount := cmp.Or(params.Get("unit_amount"), params.Get("unit_amount_decimal"))
	if !amountSyntax.MatchString(amount) || strings.Contains(params.Get("unit_amount"), ".") || params.Has("unit_amount") && params.Has("unit_amount_decimal") {
		return invalid("unit_amount", "Invalid amount: %s", amount)
	}
	o["unit_amount"], o["unit_amount_decimal"] = nil, amount
	if n, err := strconv.ParseInt(amount, 10, 64); err == nil {
		o["unit_amount"] = n
	}
	return nil
}

func number(params url.Values, name string) int {
	n, _ := strconv.Atoi(params.Get(name)) // 0 if it is absent
	return n
}

// newPrice returns a price without storing it.
func (a *Account) newPrice(product string, params url.Values) (Object, error) {
	o := a.newObject("price", "price", Object{
		"product": product, "active": true, "type": "one_time", "currency": params.Get("currency"), "unit_amount": nil, "unit_amount_decimal": nil,
		"billing_scheme": cmp.Or(params.Get("billing_scheme"), "per_unit"), "tax_behavior": cmp.Or(params.Get("tax_behavior"), "unspecified"),
		"recurring": nil, "custom_unit_amount": nil, "transform_quantity": nil,
	})
	if !currencySyntax.MatchString(params.Get("currency")) {
		return nil, invalid("currency", "Invalid currency: %s", params.Get("currency"))
	}
	if params.Get("custom_unit_amount[enabled]") == "true" {
		o["custom_unit_amount"] = Object{"minimum": nil, "maximum": nil, "preset": nil}
	} else if o["billing_scheme"] != "tiered" {
		if err := setAmount(o, params); err != nil {
			return nil, err
		}
	}
	if r := members(params, "recurring"); len(r) > 0 {
		recurring := Object{"interval": r.Get("interval"), "interval_count": max(1, number(r, "interval_count")), "usage_type": cmp.Or(r.Get("usage_type"), "licensed"), "meter": nil}
		if r.Has("meter") {
			recurring["meter"] = r.Get("meter")
		}
		o["type"], o["recurring"] = "recurring", recurring
	}
	if t := members(params, "transform_quantity"); len(t) > 0 {
		o["transform_quantity"] = Object{"divide_by": number(t, "divide_by"), "round": t.Get("round")}
	}
	options := Object{params.Get("currency"): Object{"unit_amount": o["unit_amount"], "unit_amount_decimal": o["unit_amount_decimal"], "tax_behavior": o["tax_behavior"]}}
	for name := range members(params, "currency_options") {
		currency, _, _ := strings.Cut(name, "[")
		given := members(members(params, "currency_options"), currency)
		option := Object{"tax_behavior": cmp.Or(given.Get("tax_behavior"), "unspecified")}
		if err := setAmount(option, given); err != nil || currency == o["currency"] {
			return nil, invalid(fmt.Sprintf("currency_options[%s]", currency), "Invalid currency option.")
		}
		options[currency] = option
	}
	o["currency_options"] = options
	return o, setTexts(o, params, map[string]int{"nickname": 5000, "lookup_key": 200})
}

func (a *Account) savePrice(current Object, params url.Values) (Object, error) {
	o, err := a.changedPrice(current, params)
	if err != nil {
		return nil, err
	}
	if params.Has("active") {
		o["active"] = params.Get("active") == "true"
	}
	if o["active"] == false && a.byID[products+"/"+text(o, "product")]["default_price"] == o["id"] {
		return nil, invalid("", "This price cannot be archived because it is the default price of its product.")
	}
	for _, other := range a.lists[prices] {
		if o["lookup_key"] != nil && other["lookup_key"] == o["lookup_key"] && other["id"] != o["id"] {
			if params.Get("transfer_lookup_key") != "true" {
				return nil, invalid("lookup_key", "A price (`%s`) already uses that lookup key.", other["id"])
			}
			released := clone(other)
			released["lookup_key"] = nil
			a.commit(other, released, "updated")
		}
	}
	return a.store(prices, current, o), nil
}

// changedPrice returns a new price, or a changed copy of current. The amount cannot change.
func (a *Account) changedPrice(current Object, params url.Values) (Object, error) {
	allowed := []string{"active", "nickname", "lookup_key", "transfer_lookup_key", "metadata"}
	if current != nil {
		o := clone(current)
		return o, cmp.Or(checkParams(params, allowed...), setTexts(o, params, map[string]int{"nickname": 5000, "lookup_key": 200}))
	}
	_, missing := a.find(products, params.Get("product"), "product")
	if err := cmp.Or(missing, checkParams(params, append(allowed, "product", "currency", "unit_amount", "unit_amount_decimal", "billing_scheme",
		"tiers", "tiers_mode", "custom_unit_amount", "tax_behavior", "recurring", "transform_quantity", "currency_options")...)); err != nil {
		return nil, err
	}
	return a.newPrice(params.Get("product"), params)
}
