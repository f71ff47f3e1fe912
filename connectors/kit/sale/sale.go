// Package sale has the amounts and options of an order in the form of the built-in pact "order", for the connectors
// of stores. A store computes an order's total itself, so a copy of an order keeps the original [Terms]
// and is entered with a [Bill] that adds up to the same total.
//
// Within connectors, it may import connectors and schema.
package sale

import (
	"errors"
	"math/big"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Terms are the fields of an order that the system which took it sets. Amounts are decimal numbers
// that are not negative, or "" if they are unknown. Refunds do not change them.
type Terms struct {
	Currency string `json:"currency,omitempty"`
	// Total is the lines, less Discount, plus Shipping and Fees, plus Tax unless TaxIncluded is true.
	Total    string `json:"total,omitempty"`
	Discount string `json:"discount,omitempty"`
	Shipping string `json:"shipping,omitempty"`
	Fees     string `json:"fees,omitempty"`
	Tax      string `json:"tax,omitempty"`
	// TaxIncluded means that the prices of the lines and the other amounts include Tax.
	TaxIncluded    *bool  `json:"tax_included,omitempty"`
	CashOnDelivery *bool  `json:"cash_on_delivery,omitempty"`
	ShippingMethod string `json:"shipping_method,omitempty"`
}

// Fields describes the fields of Terms.
func Fields() []connectors.FieldSchema {
	return []connectors.FieldSchema{
		{Name: "total", Kind: connectors.FieldMoney},
		{Name: "discount", Kind: connectors.FieldMoney},
		{Name: "shipping", Kind: connectors.FieldMoney},
		{Name: "fees", Kind: connectors.FieldMoney},
		{Name: "tax", Kind: connectors.FieldMoney},
		{Name: "tax_included", Kind: connectors.FieldBool},
		{Name: "cash_on_delivery", Kind: connectors.FieldBool},
		{Name: "shipping_method", Kind: connectors.FieldText},
	}
}

func (t *Terms) amounts() map[string]*string {
	return map[string]*string{"total": &t.Total, "discount": &t.Discount, "shipping": &t.Shipping, "fees": &t.Fees, "tax": &t.Tax}
}

func (t *Terms) flags() map[string]**bool {
	return map[string]**bool{"tax_included": &t.TaxIncluded, "cash_on_delivery": &t.CashOnDelivery}
}

// Values returns all of [Fields] by name.
func (t *Terms) Values() map[string]value.Value {
	fields := map[string]value.Value{"shipping_method": schema.Text(t.ShippingMethod)}
	for name, amount := range t.amounts() {
		fields[name], _ = connectors.Money(*amount, t.Currency) // null if it is unknown
	}
	for name, flag := range t.flags() {
		if fields[name] = value.Null(); *flag != nil {
			fields[name] = value.Bool(**flag)
		}
	}
	return fields
}

// Apply copies those of [Fields] that fields has, and returns the names of the changed ones. The caller
// checks the currency with [OtherCurrency].
func (t *Terms) Apply(fields map[string]value.Value) (changed []string) {
	old := t.Values()
	for _, f := range Fields() {
		v, ok := fields[f.Name]
		if !ok || v.Equal(old[f.Name]) {
			continue
		}
		changed = append(changed, f.Name)
		switch amount, flag := t.amounts()[f.Name], t.flags()[f.Name]; {
		case amount != nil:
			*amount, _, _ = connectors.SplitMoney(v)
		case flag == nil:
			t.ShippingMethod = v.AsText()
		case v.IsNull():
			*flag = nil
		default:
			*flag = new(v.AsBool())
		}
	}
	return changed
}

// IsCashOnDelivery reports whether the order ships before it is paid.
func (t *Terms) IsCashOnDelivery() bool { return t.CashOnDelivery != nil && *t.CashOnDelivery }

// IncludesTax reports whether the prices are known to include the tax.
func (t *Terms) IncludesTax() bool { return t.TaxIncluded != nil && *t.TaxIncluded }

// OtherCurrency returns the name of a field that has money in another currency, or "".
func OtherCurrency(fields map[string]value.Value, currency string) (name string) {
	for n, v := range fields {
		if _, c, ok := connectors.SplitMoney(v); ok && c != currency && (name == "" || n < name) {
			name = n
		}
	}
	return name
}

// Bill is what a copy adds to its lines. No amount is negative, and each is rounded to the currency.
type Bill struct {
	// Discount is subtracted, and is at most the sum of the lines.
	Discount       *big.Rat
	Shipping, Fees *big.Rat
	// Tax is zero if the prices include it.
	Tax *big.Rat
	// Other is the part of the total that the terms do not explain.
	Other *big.Rat
	Total *big.Rat
}

// Bill returns the charges that bring goods, the sum of the lines as the store rounds it, to the total.
// If the terms add up to more, the difference is a discount. Without a total, they are taken as they are.
func (t *Terms) Bill(goods *big.Rat) Bill {
	amount := func(text string) *big.Rat { return Round(Parse(text), t.Currency) }
	b := Bill{Discount: amount(t.Discount), Shipping: amount(t.Shipping), Fees: amount(t.Fees), Tax: amount(t.Tax), Other: new(big.Rat)}
	if t.IncludesTax() {
		b.Tax = new(big.Rat)
	}
	if t.Total != "" {
		b.Other = Sub(amount(t.Total), Sub(Sum(goods, b.Shipping, b.Fees, b.Tax), b.Discount))
	}
	if b.Other.Sign() < 0 {
		b.Discount, b.Other = Sub(b.Discount, b.Other), new(big.Rat)
	}
	for _, charge := range []*big.Rat{b.Other, b.Shipping, b.Fees, b.Tax} { // such as a coupon for free shipping
		if excess := Min(Sub(b.Discount, goods), charge); excess.Sign() > 0 {
			b.Discount = Sub(b.Discount, excess)
			charge.Set(Sub(charge, excess))
		}
	}
	b.Discount = Min(b.Discount, goods)
	b.Total = Sub(Sum(goods, b.Shipping, b.Fees, b.Tax, b.Other), b.Discount)
	return b
}

// Spread divides an amount in proportion to weights. The shares are rounded to the currency, and add up
// to the rounded amount unless the weights add up to zero.
func Spread(amount *big.Rat, weights []*big.Rat, currency string) []*big.Rat {
	shares, all := make([]*big.Rat, len(weights)), Sum(weights...)
	weight, given := new(big.Rat), new(big.Rat)
	for i, w := range weights {
		weight = Sum(weight, w)
		due := Round(Scale(amount, weight, all), currency)
		shares[i], given = Sub(due, given), due
	}
	return shares
}

// Decimals returns the decimal places of a currency in ISO 4217.
func Decimals(currency string) int {
	switch currency {
	case "BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG", "RWF", "UGX", "VND", "VUV", "XAF", "XOF", "XPF":
		return 0
	case "BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND":
		return 3
	}
	return 2
}

// Format returns an amount with the decimal places of its currency. Halves are rounded away from zero.
func Format(amount *big.Rat, currency string) string { return amount.FloatString(Decimals(currency)) }

// Round is like Format, but returns a number.
func Round(amount *big.Rat, currency string) *big.Rat { return Parse(Format(amount, currency)) }

// Parse returns a decimal number, or zero for any other text.
func Parse(text string) *big.Rat {
	v, _ := value.ParseDecimal(text) // big.Rat would also accept fractions and huge exponents
	return Number(v)
}

// Number returns an integer, a decimal or the amount of money, and zero for any other value.
func Number(v value.Value) *big.Rat {
	if amount, ok := v.Get("amount"); ok {
		v = amount
	}
	if v.Kind() == value.KindDecimal {
		if r, ok := new(big.Rat).SetString(v.AsDecimal()); ok {
			return r
		}
	}
	return new(big.Rat).SetInt64(v.AsInt())
}

// Sum returns the sum of the numbers.
func Sum(numbers ...*big.Rat) *big.Rat {
	sum := new(big.Rat)
	for _, n := range numbers {
		sum.Add(sum, n)
	}
	return sum
}

// Sub returns a - b.
func Sub(a, b *big.Rat) *big.Rat { return new(big.Rat).Sub(a, b) }

// Mul returns a * b.
func Mul(a, b *big.Rat) *big.Rat { return new(big.Rat).Mul(a, b) }

// Scale returns a * numerator / denominator, or zero if the denominator is zero.
func Scale(a, numerator, denominator *big.Rat) *big.Rat {
	if denominator.Sign() == 0 {
		return new(big.Rat)
	}
	return new(big.Rat).Quo(Mul(a, numerator), denominator)
}

// Min returns a copy of the smaller number.
func Min(a, b *big.Rat) *big.Rat {
	if b.Cmp(a) < 0 {
		a = b
	}
	return new(big.Rat).Set(a)
}

// CheckAmount is the schema.Codec.Encode of a money field that the connector adds to a request itself. It only
// rejects a value that is neither null nor an amount of at least zero.
func CheckAmount(v value.Value) (any, error) {
	if amount, _, ok := connectors.SplitMoney(v); !v.IsNull() && (!ok || strings.HasPrefix(amount, "-")) {
		return nil, errors.New("want an amount that is not negative, with its currency")
	}
	return "", nil
}
