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
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const lineFields = `nodes { id sku title variantTitle quantity currentQuantity variant { id ` + stateField + ` } customAttributes { key value }
	originalUnitPriceSet ` + moneyFields + ` } ` + pageInfo

// variantProperty is the line property that holds the variant's global id. The underscore hides it
// from customers. A line with a variantId would take its stock when it is fulfilled, even with
// BYPASS, although the system that took the order has done that already.
const variantProperty = "_entente_variant"

// priceProperty is the line property that holds a unit price which Shopify can store only rounded,
// such as the net price of an item that was priced with tax. The connector reports this exact price.
const priceProperty = "_entente_price"

// optionsProperty is the line property that holds the options of a line in a copy as they were written.
// Other properties show them.
const optionsProperty = "_entente_options"

// partRefunded is the part of a line with its refunded or removed units. completeOrder adds it to the node.
const partRefunded = "refunded_quantity"

// lineOptions returns what the buyer chose: the variant's title when it was ordered, and the visible properties.
func lineOptions(line any) string {
	var options []string
	if title := text(line, "variantTitle"); title != "" && title != defaultTitle {
		options = append(options, title)
	}
	for _, p := range list(line, "customAttributes") {
		switch name, choice := text(p, "key"), text(p, "value"); {
		case name == optionsProperty && at(line, "variant") == nil: // a customer can set properties too
			return choice
		case choice != "" && !strings.HasPrefix(name, "_"):
			options = append(options, name+": "+choice)
		}
	}
	return strings.Join(options, sale.OptionSeparator)
}

// optionProperties returns the properties of a new line with these options.
func optionProperties(options string) (properties []any) {
	if options == "" {
		return nil
	}
	for _, option := range sale.SplitOptions(options) {
		properties = append(properties, node{"name": option.Name, "value": option.Choice})
	}
	return append(properties, node{"name": optionsProperty, "value": options})
}

// roundPrice rounds the price of a line input to its currency, and returns the property with the
// exact price, or nil if they are equal.
func roundPrice(line node) node {
	price, _ := at(line, "priceSet", "shopMoney").(node)
	limit := sale.Decimals(text(price, "currencyCode"))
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
		if sale.Format(sale.Number(exact), currency) == sale.Format(amountOf(price), currency) {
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
		field(fieldOptions, connectors.FieldText, "", ""),
		required(field("quantity", connectors.FieldNumber, "", "")),
		field(partRefunded, connectors.FieldNumber, "", ""),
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
			item[fieldOptions] = schema.Text(lineOptions(n))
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
			if n := item[partRefunded]; quantityOf(n) > quantityOf(item["quantity"]) || quantityOf(n) <= 0 && sale.Number(n).Sign() != 0 {
				return nil, errors.New("the refunded quantity of a line item must be a whole number, and at most its quantity")
			}
			delete(line, partRefunded)
			delete(line, fieldOptions)
			properties := optionProperties(item[fieldOptions].AsText())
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
	if _, ok := order["lineItems"]; !ok {
		return nil
	}
	lines, err := o.allNodes(ctx, req, order, "order", "lineItems")
	if err != nil {
		return err
	}
	for _, line := range lines {
		n, _ := line.(node)
		if err := o.identifyLine(ctx, n); err != nil {
			return err
		}
	}
	order["lineItems"] = node{"nodes": lines}
	return nil
}

// refundedUnits returns the refunded quantity that wanted has for each of the old lines. ok is false if
// the lines differ in anything else. Their order does not matter, and a missing part keeps its value.
func refundedUnits(wanted, old value.Value) (units []int64, ok bool) {
	items, _ := connectors.ItemsOf(wanted)
	lines, _ := connectors.ItemsOf(old)
	if len(items) != len(lines) {
		return nil, false
	}
	units, matched := make([]int64, len(lines)), make([]bool, len(lines))
	for _, ignored := range []string{"", partRefunded} {
		items = slices.DeleteFunc(items, func(item map[string]value.Value) bool {
			for i, l := range lines {
				if !matched[i] && hasParts(l, item, ignored) {
					matched[i], units[i] = true, quantityOf(l[partRefunded])
					if n, ok := item[partRefunded]; ok {
						units[i] = quantityOf(n)
					}
					return true
				}
			}
			return false
		})
	}
	return units, len(items) == 0
}

func hasParts(line, parts map[string]value.Value, ignored string) bool {
	for name, v := range parts {
		same := v.Equal(line[name])
		if name == "quantity" || name == partRefunded {
			same = quantityOf(v) == quantityOf(line[name])
		}
		if !same && name != ignored {
			return false
		}
	}
	return true
}

// amountOf returns the amount of a MoneyInput that moneyField has encoded.
func amountOf(money any) *big.Rat {
	amount := new(big.Rat)
	amount.SetString(text(money, "amount"))
	return amount
}
