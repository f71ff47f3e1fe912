package woocommerce

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math/big"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// decimals is the precision with which WooCommerce computes amounts.
	decimals = 6

	// WooCommerce records in each line how many units it has taken from stock and not returned, and
	// how many a refund has returned. Saving a line takes the rest of its quantity from stock.
	metaReduced   = "_reduced_stock"
	metaRestocked = "_restock_refunded_items"
	// metaLine holds the article of a line that the agent wrote.
	metaLine = "_entente_line"
)

func lineSchema() []connectors.FieldSchema {
	return []connectors.FieldSchema{
		{Name: "name", Kind: connectors.FieldText},
		{Name: "options", Kind: connectors.FieldText},
		{Name: "price", Kind: connectors.FieldMoney},
		{Name: "quantity", Kind: connectors.FieldNumber},
		{Name: "refunded_quantity", Kind: connectors.FieldNumber},
		{Name: "sku", Kind: connectors.FieldText},
		{Name: "variant", Kind: connectors.FieldRef, Target: typeVariant},
	}
}

// article is what a line sells. WooCommerce derives it from the product as it is now, so renaming or
// deleting a product would look like an edit of all its orders. A line therefore keeps the article
// with which the agent wrote or first read it.
type article struct {
	SKU     string         `json:"sku,omitempty"`
	Variant connectors.Key `json:"variant,omitempty"`
	Options string         `json:"options,omitempty"`
}

// lineMemory is the article of a line without metaLine.
type lineMemory struct {
	article
	// Choices is a hash of the metadata that Options was derived from.
	Choices string `json:"choices,omitempty"`
}

// soldLine is a line as the connector reports it.
type soldLine struct {
	line
	article article
	// price is that of one unit before discounts.
	price, quantity, refunded *big.Rat
}

// soldLines returns the lines of an order without their refunds, and what to remember of them.
func (o *object) soldLines(r *resource, withTax bool, known map[int64]lineMemory) ([]soldLine, map[int64]lineMemory, error) {
	lines, seen := make([]soldLine, len(r.Lines)), map[int64]lineMemory{}
	for i, l := range r.Lines {
		_, isQuantity := value.ParseDecimal(l.Quantity.String())
		if _, isAmount := value.ParseDecimal(l.Subtotal); !isQuantity || !isAmount {
			return nil, nil, o.Failure("read", connectors.ClassMalformed, fieldLines, "a quantity or an amount is malformed")
		}
		sold := soldLine{line: l, quantity: sale.Parse(l.Quantity.String())}
		if sold.price, _ = l.amounts(withTax, r.Currency); sold.quantity.Sign() != 0 {
			sold.price = sale.Parse(sold.price.Quo(sold.price, sold.quantity).FloatString(decimals))
		}
		if !l.Meta.decode(metaLine, &sold.article) {
			seen[l.ID] = l.remember(known[l.ID])
			sold.article = seen[l.ID].article
		} else if sold.article.Variant != "" {
			sold.article.Variant = cmp.Or(l.variant().key(), sold.article.Variant)
		}
		lines[i] = sold
	}
	return lines, seen, nil
}

// remember returns m, brought up to date if a person has changed the line itself.
func (l line) remember(m lineMemory) lineMemory {
	if variant := l.variant().key(); variant != "" && variant != m.Variant {
		m.Variant, m.SKU = variant, l.SKU
	}
	m.SKU = cmp.Or(m.SKU, l.SKU)
	var options []string
	hash := sha256.New()
	for _, e := range l.Meta {
		name, _ := e.DisplayKey.(string)
		choice, _ := e.DisplayValue.(string)
		if choice != "" && !strings.HasPrefix(e.Key, "_") {
			options = append(options, unescape(name+": "+choice))
			fmt.Fprintf(hash, "%q%q", e.Key, e.Value)
		}
	}
	if choices := fmt.Sprintf("%.8x", hash.Sum(nil)); choices != m.Choices {
		m.Choices, m.Options = choices, strings.Join(options, sale.OptionSeparator)
	}
	return m
}

// amounts returns the amount of a line before and after discounts. With tax, they are rounded as the buyer saw them.
func (l line) amounts(withTax bool, currency string) (before, after *big.Rat) {
	before, after = sale.Parse(l.Subtotal), sale.Parse(l.Total)
	if !withTax {
		return before, after
	}
	for _, tax := range l.Taxes {
		before, after = sale.Sum(before, sale.Parse(tax.Subtotal)), sale.Sum(after, sale.Parse(tax.Total))
	}
	return sale.Round(before, currency), sale.Round(after, currency)
}

func (l soldLine) item(currency string) values {
	number := func(n *big.Rat) value.Value {
		if n.IsInt() && n.Num().IsInt64() {
			return value.Int(n.Num().Int64())
		}
		v, _ := value.ParseDecimal(n.FloatString(decimals)) // a plugin allows fractions
		return v
	}
	price, _ := connectors.Money(l.price.FloatString(decimals), currency) // deriveOrder has checked the currency
	return values{
		"name": schema.Text(unescape(l.Name)), "price": price, "quantity": number(l.quantity), "refunded_quantity": number(l.refunded),
		"sku": schema.Text(l.article.SKU), "variant": schema.Text(string(l.article.Variant)), "options": schema.Text(l.article.Options),
	}
}
