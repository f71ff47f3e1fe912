package connectors

import "github.com/entente-sync/entente/crdt/value"

// Money returns the value of a [FieldMoney] field. amount is a decimal number in the currency's
// main unit, such as "12.50", and currency is an ISO 4217 code in upper case. ok is false if either
// is malformed.
func Money(amount, currency string) (v value.Value, ok bool) {
	decimal, ok := value.ParseDecimal(amount)
	if !ok || !isCurrencyCode(currency) {
		return value.Null(), false
	}
	return value.Map(map[string]value.Value{"amount": decimal, "currency": value.Text(currency)}), true
}

// SplitMoney returns the arguments of [Money]. The amount has no trailing zeros: "12.5". ok is
// false for any other value, including null.
func SplitMoney(v value.Value) (amount, currency string, ok bool) {
	a, _ := v.Get("amount")
	c, _ := v.Get("currency")
	if v.Len() != 2 || a.Kind() != value.KindDecimal || !isCurrencyCode(c.AsText()) {
		return "", "", false
	}
	return a.AsDecimal(), c.AsText(), true
}

func isCurrencyCode(s string) bool {
	for _, r := range s {
		if r < 'A' || r > 'Z' {
			return false
		}
	}
	return len(s) == 3
}

// Address is the content of a [FieldAddress] field. Any part may be empty. The agent writes codes in place of the names that it knows.
type Address struct {
	// Name, Company and Phone identify the recipient.
	Name, Company, Phone string
	Line1, Line2, City   string
	// Region is a state or province, as a code where the system has one: "CA".
	Region     string
	PostalCode string
	// Country is an ISO 3166-1 alpha-2 code where the system has one, and otherwise a name.
	Country string
}

// Street returns both lines of a as one line.
func (a Address) Street() string {
	if a.Line1 == "" || a.Line2 == "" {
		return a.Line1 + a.Line2
	}
	return a.Line1 + ", " + a.Line2
}

// parts returns the parts of a by their keys in a value.
func (a *Address) parts() map[string]*string {
	return map[string]*string{
		"name": &a.Name, "company": &a.Company, "phone": &a.Phone, "line1": &a.Line1, "line2": &a.Line2,
		"city": &a.City, "region": &a.Region, "postal_code": &a.PostalCode, "country": &a.Country,
	}
}

// Value returns a map of the parts that are not empty, or null if there are none. The keys are name,
// company, phone, line1, line2, city, region, postal_code and country.
func (a Address) Value() value.Value {
	parts := map[string]value.Value{}
	for key, text := range a.parts() {
		if *text != "" {
			parts[key] = value.Text(*text)
		}
	}
	if len(parts) == 0 {
		return value.Null()
	}
	return value.Map(parts)
}

// AddressOf reverses [Address.Value]. ok is false unless v is null or a map of such parts.
func AddressOf(v value.Value) (a Address, ok bool) {
	if v.IsNull() {
		return a, true
	}
	parts := a.parts()
	for _, key := range v.Keys() {
		part, _ := v.Get(key)
		if parts[key] == nil || part.Kind() != value.KindText && !part.IsNull() {
			return Address{}, false
		}
		*parts[key] = part.AsText()
	}
	return a, v.Kind() == value.KindMap
}

// Items returns the value of a [FieldItems] field: a list with one map for each item, or null if
// there are none. Parts that are null are left out.
func Items(items []map[string]value.Value) value.Value {
	if len(items) == 0 {
		return value.Null()
	}
	list := make([]value.Value, len(items))
	for i, item := range items {
		parts := make(map[string]value.Value, len(item))
		for name, v := range item {
			if !v.IsNull() {
				parts[name] = v
			}
		}
		list[i] = value.Map(parts)
	}
	return value.List(list...)
}

// ItemsOf reverses [Items]. ok is false unless v is null or a list of maps.
func ItemsOf(v value.Value) (items []map[string]value.Value, ok bool) {
	if v.Kind() != value.KindList {
		return nil, v.IsNull()
	}
	for i := range v.Len() {
		item := v.At(i)
		if item.Kind() != value.KindMap {
			return nil, false
		}
		parts := make(map[string]value.Value, item.Len())
		for _, name := range item.Keys() {
			parts[name], _ = item.Get(name)
		}
		items = append(items, parts)
	}
	return items, true
}
