package shopify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const lineFields = `nodes { id sku title quantity variant { id ` + stateField + ` } customAttributes { key value }
	originalUnitPriceSet ` + moneyFields + ` } ` + pageInfo

// variantProperty is the line property that holds the variant's global id. The underscore hides it
// from customers. A line with a variantId would take its stock when it is fulfilled, even with
// BYPASS, although the system that took the order has done that already.
const variantProperty = "_entente_variant"

// priceProperty is the line property that holds a unit price which Shopify can store only rounded,
// such as the net price of an item that was priced with tax. The connector reports this exact price.
const priceProperty = "_entente_price"

// roundPrice rounds the price of a line input to its currency, and returns the property with the
// exact price, or nil if they are equal.
func roundPrice(line node) node {
	price, _ := at(line, "priceSet", "shopMoney").(node)
	limit := decimalsOf(text(price, "currencyCode"))
	if digits, _ := amountOf(price).FloatPrec(); digits <= limit {
		return nil
	}
	exact := node{"name": priceProperty, "value": text(price, "amount")}
	price["amount"] = amountOf(price).FloatString(limit)
	return exact
}

// exactPrice returns the price in a line's priceProperty if it rounds to stored, and otherwise
// stored. A customer can set properties too.
func exactPrice(line any, stored value.Value) value.Value {
	price := at(line, "originalUnitPriceSet", "shopMoney")
	currency := text(price, "currencyCode")
	for _, p := range list(line, "customAttributes") {
		exact, ok := connectors.Money(text(p, "value"), currency)
		if !ok || text(p, "key") != priceProperty || at(line, "variant") != nil {
			continue
		}
		limit := decimalsOf(currency)
		if amountOf(node{"amount": text(p, "value")}).FloatString(limit) == amountOf(price).FloatString(limit) {
			return exact
		}
	}
	return stored
}

// variantOf returns the key of a line's variant, or "".
func variantOf(line any) string {
	if variant := at(line, "variant"); variant != nil {
		return idOf(variant)
	}
	for _, p := range list(line, "customAttributes") {
		id, ok := strings.CutPrefix(text(p, "value"), globalID("ProductVariant", ""))
		if ok && isID(id) && text(p, "key") == variantProperty {
			return id
		}
	}
	return ""
}

// linesField returns the line items of an order.
func linesField(system string) schema.Field {
	parts := schema.Table{
		field(fieldSKU, connectors.FieldText, "", ""),
		field(fieldTitle, connectors.FieldText, "", ""),
		required(field("quantity", connectors.FieldNumber, "", "")),
		required(moneyField(fieldPrice, "originalUnitPriceSet.shopMoney", "priceSet.shopMoney")),
		refField(fieldVariant, typeVariant, "ProductVariant", fieldVariant),
	}
	f := required(field(fieldLines, connectors.FieldItems, "lineItems.nodes", "lineItems"))
	f.Items = parts.Schema().Fields
	f.Codec.Decode = func(raw any) (value.Value, error) {
		var items []map[string]value.Value
		for _, line := range list(raw) {
			n, _ := line.(node)
			item, err := parts.Read(system, n, connectors.Selection{})
			if err != nil {
				return value.Null(), partError(err)
			}
			item[fieldVariant], item[fieldPrice] = schema.Text(variantOf(n)), exactPrice(n, item[fieldPrice])
			items = append(items, item)
		}
		return connectors.Items(items), nil
	}
	f.Codec.Encode = func(v value.Value) (any, error) {
		items, ok := connectors.ItemsOf(v)
		if !ok {
			return nil, errors.New("want a list of line items")
		}
		lines := []any{}
		for _, item := range items {
			line, err := parts.Write(system, item)
			if err != nil {
				return nil, partError(err)
			}
			if n := quantityOf(item["quantity"]); n <= 0 || n > math.MaxInt32 || item[fieldPrice].IsNull() {
				return nil, errors.New("each line item needs a price and a positive whole quantity")
			}
			line["title"] = cmp.Or(text(line, "title"), text(line, "sku"))
			line["quantity"], line["requiresShipping"] = quantityOf(item["quantity"]), true
			var properties []any
			if id, _ := take(line, fieldVariant); id != nil {
				properties = append(properties, node{"name": variantProperty, "value": id})
			}
			if exact := roundPrice(line); exact != nil {
				properties = append(properties, exact)
			}
			if properties != nil {
				line["properties"] = properties
			}
			lines = append(lines, line)
		}
		return lines, nil
	}
	return f
}

// quantityOf returns the value of a whole number, and 0 for any other.
func quantityOf(v value.Value) int64 {
	if v.Kind() == value.KindDecimal {
		v, _ = schema.CodecOf(connectors.FieldNumber).Decode(v.AsDecimal()) // a decimal is a valid number
	}
	if v.Kind() != value.KindInt {
		return 0
	}
	return v.AsInt()
}

// partError removes the class from the error about a part, so that it is reported for the whole field.
func partError(err error) error {
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		return fmt.Errorf("%s of a line item: %s", e.Field, e.Message)
	}
	return err
}

// loadLines adds the line items that did not fit into the first page of an order.
func (o *orders) loadLines(ctx context.Context, order node) error {
	req := request{op: "read line items", query: `query Lines($id: ID!, $after: String) {
		order(id: $id) { lineItems(first: 250, after: $after) { ` + lineFields + ` } } }`}
	connection, ok := order["lineItems"]
	if !ok {
		return nil
	}
	var all []any
	for {
		lines, next, err := o.page(req, connection)
		if err != nil {
			return err
		}
		for _, line := range lines {
			n, _ := line.(node)
			if err := o.identifyLine(ctx, n); err != nil {
				return err
			}
		}
		if all = append(all, lines...); next == "" {
			order["lineItems"] = node{"nodes": all}
			return nil
		}
		req.vars = node{"id": order["id"], "after": next}
		resp, err := o.call(ctx, req)
		if err != nil {
			return err
		}
		connection = at(resp.data, "order", "lineItems")
	}
}

// sameLines reports whether two values have the same line items, in any order.
func sameLines(a, b value.Value) bool {
	sorted := func(v value.Value) []string {
		lines := make([]string, v.Len())
		for i := range lines {
			lines[i] = string(v.At(i).Canonical())
		}
		slices.Sort(lines)
		return lines
	}
	return slices.Equal(sorted(a), sorted(b))
}

// setTotal sets the currency of a new order, and makes its total that of the original. Shopify
// computes the total, so the difference to the sum of the lines becomes a shipping line or a discount.
func (o *orders) setTotal(input node) error {
	lines := list(input, "lineItems")
	if len(lines) == 0 {
		return o.invalid(fieldLines, "an order needs at least one line item")
	}
	currency := text(lines[0], "priceSet", "shopMoney", "currencyCode")
	input["currency"] = currency
	rest := new(big.Rat)
	for _, line := range lines {
		price := at(line, "priceSet", "shopMoney")
		if text(price, "currencyCode") != currency {
			return o.invalid(fieldLines, "the line items have different currencies")
		}
		quantity, _ := at(line, "quantity").(int64)
		rest.Sub(rest, new(big.Rat).Mul(amountOf(price), big.NewRat(quantity, 1)))
	}
	total, ok := take(input, fieldTotal)
	if !ok {
		return nil
	}
	if text(total, "currencyCode") != currency {
		return o.invalid(fieldTotal, "the total has another currency than the line items")
	}
	if err := o.checkDecimals(fieldTotal, total); err != nil {
		return err
	}
	rest.Add(rest, amountOf(total))
	digits, _ := rest.FloatPrec()
	amount := node{"shopMoney": node{"amount": strings.TrimPrefix(rest.FloatString(digits), "-"), "currencyCode": currency}}
	switch rest.Sign() {
	case 1:
		input["shippingLines"] = []any{node{"title": "Shipping and taxes", "priceSet": amount}}
	case -1:
		input["discountCode"] = node{"itemFixedDiscountCode": node{"code": "Discount", "amountSet": amount}}
	}
	return nil
}

// amountOf returns the amount of a MoneyInput that moneyField has encoded.
func amountOf(money any) *big.Rat {
	amount := new(big.Rat)
	amount.SetString(text(money, "amount"))
	return amount
}
