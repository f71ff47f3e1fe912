package woocommerce

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sale"
)

// wantedLine is a line of the order after a write.
type wantedLine struct {
	// old is nil for a new line.
	old     *soldLine
	name    string
	article article
	// price is nil if a new line has the price of its product.
	price, quantity, refunded *big.Rat
}

func (l wantedLine) changesAmount() bool {
	return l.old == nil || l.price.Cmp(l.old.price) != 0 || l.quantity.Cmp(l.old.quantity) != 0
}

func (l wantedLine) isChanged() bool {
	return l.changesAmount() || l.name != unescape(l.old.Name) || l.article != l.old.article
}

// wantedLines returns the lines after the write: the remaining ones in their order, and then the new ones.
// Lines are matched by SKU, or by name if they have none, and by their options where possible.
func (w *orderWrite) wantedLines() ([]wantedLine, error) {
	v, written := w.fields[fieldLines]
	items, _ := connectors.ItemsOf(v) // the table has checked it
	if !written {
		for _, l := range w.old.lines {
			items = append(items, l.item(w.old.Currency))
		}
	}
	matches := make([]values, len(w.old.lines))
	for _, sameOptions := range []bool{true, false} {
		items = slices.DeleteFunc(items, func(item values) bool {
			for i, l := range w.old.lines {
				sku, options := item["sku"].AsText(), item["options"].AsText()
				if matches[i] == nil && l.article.SKU == sku && (sku != "" || unescape(l.Name) == item["name"].AsText()) &&
					(options == l.article.Options || !sameOptions && (options == "" || !w.old.Copy)) {
					matches[i] = item
					return true
				}
			}
			return false
		})
	}
	var lines []wantedLine
	for i, item := range append(matches, items...) {
		if item == nil {
			continue
		}
		var old *soldLine
		if i < len(matches) {
			old = &w.old.lines[i]
		}
		l, err := w.parseLine(item, old)
		if err != nil {
			return nil, err
		}
		lines = append(lines, l)
	}
	return lines, nil
}

// parseLine converts an item. A part that it lacks keeps its old value, except for the variant in a copy.
func (w *orderWrite) parseLine(item values, old *soldLine) (wantedLine, error) {
	l := wantedLine{old: old, quantity: new(big.Rat), refunded: new(big.Rat)}
	if old != nil {
		l = wantedLine{old, unescape(old.Name), old.article, old.price, old.quantity, old.refunded}
	}
	if w.old.Copy {
		l.article.Variant = ""
	}
	for name, v := range item {
		if v.IsNull() {
			continue
		}
		switch name {
		case "name":
			l.name = v.AsText()
		case "sku":
			l.article.SKU = v.AsText()
		case "variant":
			l.article.Variant = connectors.Key(v.AsText())
		case "options":
			l.article.Options = v.AsText()
		case "quantity":
			l.quantity = sale.Number(v)
		case "refunded_quantity":
			l.refunded = sale.Number(v)
		case "price":
			if _, currency, ok := connectors.SplitMoney(v); !ok || currency != w.old.Currency {
				return l, w.Invalid(fieldLines, "the price of a line must be in the order's currency")
			}
			l.price = sale.Number(v)
			if digits, _ := l.price.FloatPrec(); digits > decimals {
				return l, w.Invalid(fieldLines, fmt.Sprintf("the price of a line can have at most %d decimal places; round it in the system that it comes from", decimals))
			}
		default:
			return l, w.Invalid(fieldLines, fmt.Sprintf("a line has no part %q", name))
		}
	}
	isCount := func(n *big.Rat) bool { return n.IsInt() && n.Sign() >= 0 && n.Num().IsInt64() }
	switch {
	case !l.changesAmount() && l.refunded.Cmp(old.refunded) == 0:
	case !isCount(l.quantity) || l.quantity.Sign() == 0:
		return l, w.Invalid(fieldLines, "the quantity of a line must be a whole number above zero")
	case !isCount(l.refunded) || l.refunded.Cmp(l.quantity) > 0:
		return l, w.Invalid(fieldLines, "the refunded quantity of a line must be a whole number, and at most its quantity")
	}
	return l, nil
}

// removals returns the line_items of a request that remove the lines which are not wanted.
func (w *orderWrite) removals(lines []wantedLine) (changes []document) {
	for _, old := range w.old.lines {
		if !slices.ContainsFunc(lines, func(l wantedLine) bool { return l.old != nil && l.old.ID == old.ID }) {
			changes = append(changes, document{"id": old.ID, "quantity": 0})
		}
	}
	return changes
}

// originalLines returns the line_items of a request for an order that this store took. A changed line keeps
// its rate of discount.
func (w *orderWrite) originalLines(ctx context.Context, lines []wantedLine) ([]document, error) {
	changes := w.removals(lines)
	if len(changes) == 0 && !slices.ContainsFunc(lines, wantedLine.isChanged) {
		return nil, nil
	}
	if p := w.old.Progress.Payment; p != paymentPending && p != paymentVoided {
		return nil, w.Invalid(fieldLines, "the order is paid, and editing its lines would change the amount; refund the units in WooCommerce, or enter another order")
	}
	for _, l := range lines {
		if !l.isChanged() {
			continue
		}
		change, err := w.encodeLine(ctx, l)
		if err != nil {
			return nil, err
		}
		switch {
		case l.old != nil && l.article.Options != l.old.article.Options:
			return nil, w.Invalid(fieldLines, "the options of a line can only be changed in WooCommerce")
		case l.price == nil || !l.changesAmount():
		case l.old != nil && l.old.price.Sign() != 0:
			// The old amounts are without tax, also if the price includes it.
			before, after := sale.Mul(l.old.price, l.old.quantity), sale.Mul(l.price, l.quantity)
			change["subtotal"] = sale.Scale(sale.Parse(l.old.Subtotal), after, before).FloatString(decimals)
			change["total"] = sale.Scale(sale.Parse(l.old.Total), after, before).FloatString(decimals)
		case w.old.IncludesTax() && l.price.Sign() != 0:
			return nil, w.Invalid(fieldLines, "the prices of the order include tax, whose rate for this line only WooCommerce knows; add the line there")
		default:
			amount := sale.Mul(l.price, l.quantity).FloatString(decimals)
			change["subtotal"], change["total"] = amount, amount
		}
		changes = append(changes, change)
	}
	return changes, nil
}

// billCopy adds the lines of a copy to the request. If an amount has changed, it also replaces the shipping
// and fee lines, so that the order adds up to the original's total. The original's tax becomes a fee,
// because this store does not owe it.
func (w *orderWrite) billCopy(ctx context.Context, lines []wantedLine, termsChanged bool) error {
	changes, currency := w.removals(lines), w.old.Currency
	rebill := termsChanged || len(changes) > 0 || slices.ContainsFunc(lines, wantedLine.changesAmount)
	amounts := make([]*big.Rat, len(lines))
	for i, l := range lines {
		if l.price == nil && w.next.Total != "" { // the total decides, not this store's price
			lines[i].price = new(big.Rat)
		}
		amounts[i] = sale.Round(sale.Mul(cmp.Or(l.price, new(big.Rat)), l.quantity), currency)
	}
	bill := w.next.Bill(sale.Sum(amounts...))
	discounts := sale.Spread(bill.Discount, amounts, currency)
	for i, l := range lines {
		if !rebill && !l.isChanged() {
			continue
		}
		change, err := w.encodeLine(ctx, l)
		if err != nil {
			return err
		}
		setMeta(change, metaRestocked, l.quantity.RatString())
		if rebill && l.price != nil {
			change["subtotal"], change["total"] = sale.Mul(l.price, l.quantity).FloatString(decimals), sale.Format(sale.Sub(amounts[i], discounts[i]), currency)
		}
		changes = append(changes, change)
	}
	if len(changes) > 0 {
		w.body[fieldLines] = changes
	}
	if rebill {
		w.replaceCharges(bill)
	}
	return nil
}

func (w *orderWrite) replaceCharges(bill sale.Bill) {
	was, shipping, fees := cmp.Or(w.current, &resource{}), []document{}, []document{}
	for _, c := range was.ShippingLines {
		shipping = append(shipping, document{"id": c.ID, "method_id": nil}) // removes it
	}
	for _, c := range was.FeeLines {
		fees = append(fees, document{"id": c.ID, "name": nil})
	}
	if bill.Shipping.Sign() > 0 || w.next.ShippingMethod != "" {
		title := escapeName(cmp.Or(w.next.ShippingMethod, "Shipping"))
		shipping = append(shipping, document{"method_id": "other", "method_title": title, "total": sale.Format(bill.Shipping, w.old.Currency)})
	}
	addFee := func(name string, amount *big.Rat) {
		if amount.Sign() > 0 {
			fees = append(fees, document{"name": name, "tax_status": "none", "total": sale.Format(amount, w.old.Currency)})
		}
	}
	addFee("Fees", bill.Fees)
	addFee("Tax", bill.Tax)
	addFee("Other charges", bill.Other)
	w.body["shipping_lines"], w.body["fee_lines"] = shipping, fees
}

// noProduct is the product_id of a line that has no product. The API requires an id or a SKU, and ignores
// one that does not exist; see WC_REST_Orders_V2_Controller::prepare_line_items.
const noProduct = math.MaxInt32

// encodeLine returns a line of a request, without its amounts.
func (w *orderWrite) encodeLine(ctx context.Context, l wantedLine) (document, error) {
	change := document{"quantity": l.quantity.Num().Int64()}
	if l.name != "" {
		change["name"] = escapeName(l.name)
	}
	if l.old == nil || l.article != l.old.article {
		setMetaJSON(change, metaLine, l.article)
	}
	variant, err := w.locateVariant(ctx, l.article.Variant)
	if err != nil {
		return nil, err
	}
	if l.old != nil {
		change["id"] = l.old.ID
	} else if err := w.setOptions(ctx, change, variant, l.article.Options); err != nil {
		return nil, connectors.NotWritten(err)
	}
	switch {
	case l.old != nil && (variant.id == 0 || l.article.Variant == l.old.article.Variant):
	case variant.parent != 0:
		change["product_id"], change["variation_id"] = variant.parent, variant.id
	case variant.id != 0:
		change["product_id"] = variant.id
	case l.article.SKU != "":
		change["sku"] = l.article.SKU
	default:
		change["product_id"] = noProduct
	}
	if l.old == nil && l.name == "" && l.article.Variant == "" {
		change["name"] = escapeName(cmp.Or(l.article.SKU, "Item")) // the store may have no product to take it from
	}
	return change, nil
}

var plainName = regexp.MustCompile(`^[A-Za-z0-9]+( [A-Za-z0-9]+)*$`)

// setOptions makes a new line show its options. One that is an attribute of the product is written under that
// attribute's key, so that it replaces the entry which WooCommerce takes from the variation.
func (w *orderWrite) setOptions(ctx context.Context, change document, variant address, options string) error {
	keys := map[string]string{}
	if variant.parent != 0 && options != "" {
		product, err := w.cachedProduct(ctx, variant.parent)
		if err != nil {
			return err
		}
		attributes, _ := product.doc["attributes"].([]any)
		for _, element := range attributes {
			a, _ := element.(document)
			name, _ := a["name"].(string)
			if slug, _ := a["slug"].(string); strings.HasPrefix(slug, "pa_") { // a global attribute
				keys[strings.ToLower(unescape(name))] = slug
			} else if plainName.MatchString(name) {
				keys[strings.ToLower(name)] = strings.ReplaceAll(strings.ToLower(name), " ", "-")
			}
		}
	}
	for _, option := range sale.SplitOptions(options) {
		setMeta(change, cmp.Or(keys[strings.ToLower(option.Name)], escapeName(option.Name)), escapeName(option.Choice))
	}
	return nil
}
