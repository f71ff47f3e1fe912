package woocommercesim

import (
	"cmp"
	"encoding/json"
	"errors"
	"html"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// orderFields are those that a person sees. The store computes the number, the time, the total and the tax.
func orderFields() []string {
	return strings.Fields(`number placed_at customer email status payment cash_on_delivery fulfillment total discount shipping fees tax
		refunded shipping_method shipping_address billing_address note lines`)
}

func recipient(doc document) value.Value {
	a := addressMembers.Read(doc)
	a.Name = strings.TrimSpace(text(doc["first_name"]) + " " + text(doc["last_name"]))
	a.Company, a.Phone = text(doc["company"]), text(doc["phone"])
	return a.Value()
}

func recipientForm(v value.Value) document {
	a, _ := connectors.AddressOf(v)
	doc := addressMembers.Write(document{"company": a.Company, "phone": a.Phone}, a)
	doc["first_name"], doc["last_name"], _ = strings.Cut(a.Name, " ")
	return doc
}

// OrderStatus returns the status of an existing order as the staff sees it, such as "processing".
func (s *Store) OrderStatus(order connectors.Key) string { return s.lookup(order).text("status") }

// orderRow shows the store's own status, lines, amounts and customer. Only the number and time of a
// synced order come from its custom field.
func (s *Store) orderRow(e *entity) values {
	status, currency := e.text("status"), e.text("currency")
	cash := func(amount *big.Rat) value.Value { return money(amount.FloatString(6), currency) }
	discount := new(big.Rat)
	var lines []values
	for _, l := range e.lines {
		var options []string
		for _, entry := range s.lineMeta(l) {
			if !strings.HasPrefix(text(entry["key"]), "_") && entry["value"] != "" {
				options = append(options, html.UnescapeString(text(entry["display_key"])+": "+text(entry["value"])))
			}
		}
		item := values{
			"title": textValue(html.UnescapeString(l.name)), "options": textValue(strings.Join(options, sale.OptionSeparator)),
			"quantity": value.Int(l.quantity), "refunded_quantity": value.Int(e.refundedUnits(l)), "price": cash(times(l.subtotal, 1, l.quantity)),
		}
		if variant := s.variant(l); variant != nil {
			item["sku"], item["product"] = textValue(variant.text("sku")), textValue(variant.key())
		}
		lines, discount = append(lines, item), sale.Sum(discount, sale.Sub(l.subtotal, l.total))
	}
	row := values{
		"number": textValue(e.id), "placed_at": value.Time(e.created), "email": textValue(e.object("billing")["email"]),
		"total": cash(e.total()), "discount": cash(discount), "shipping": cash(sum(e.shipping)), "fees": cash(sum(e.fees)), "tax": cash(e.tax()),
		"refunded": cash(e.refunded()), "cash_on_delivery": value.Bool(e.isCashOnDelivery()),
		"shipping_address": recipient(e.object("shipping")), "billing_address": recipient(e.object("billing")),
		"note": textValue(e.text("customer_note")), "lines": connectors.Items(lines),
		"status": value.Text("open"), "payment": value.Text("pending"), "fulfillment": value.Text("unfulfilled"),
	}
	if e.customer != 0 {
		row["customer"] = textValue(e.customer)
	}
	if len(e.shipping) > 0 {
		row["shipping_method"] = textValue(html.UnescapeString(e.shipping[0].name))
	}
	if status == statusCanceled {
		row["status"] = value.Text("canceled")
	}
	switch {
	case status == statusRefunded:
		row["payment"] = value.Text("refunded")
	case status == "failed":
		row["payment"] = value.Text("voided")
	case e.paid.IsZero():
	case e.refunded().Sign() > 0:
		row["payment"] = value.Text("partially_refunded")
	default:
		row["payment"] = value.Text("paid")
	}
	if !e.completed.IsZero() && status != statusProcessing {
		row["fulfillment"] = value.Text("fulfilled")
	}
	var origin struct {
		Copy     bool
		Number   string
		PlacedAt time.Time `json:"placed_at"`
	}
	if json.Unmarshal([]byte(e.meta.get(metaOrder)), &origin) == nil && origin.Copy {
		row["number"], row["placed_at"] = textValue(origin.Number), value.Null()
		if !origin.PlacedAt.IsZero() {
			row["placed_at"] = value.Time(origin.PlacedAt)
		}
	}
	return row
}

func (s *Store) editOrder(e *entity, fields values) (*entity, error) {
	e = cmp.Or(e, newEntity(orders, 0))
	body := simkit.Texts(fields, map[string]string{"note": "customer_note", "customer": "customer_id"})
	for field, member := range map[string]string{"shipping_address": "shipping", "billing_address": "billing"} {
		if v, ok := fields[field]; ok {
			body[member] = recipientForm(v)
		}
	}
	if v, ok := fields["email"]; ok {
		e.object("billing")["email"] = v.AsText()
	}
	if v, ok := fields["cash_on_delivery"]; ok {
		body["payment_method"] = map[bool]string{true: "cod"}[v.AsBool()]
	}
	if v, ok := fields["lines"]; ok {
		body["line_items"] = s.lineForms(e, v)
	}
	chargeForms(e, fields, body)
	row := s.orderRow(e)
	if e.id == 0 && !fields["cash_on_delivery"].AsBool() {
		row["payment"] = value.Text("paid")
	}
	maps.Copy(row, fields)
	switch payment := row["payment"].AsText(); {
	case e.id != 0 && fields["status"].IsNull() && fields["payment"].IsNull() && fields["fulfillment"].IsNull():
	case row["status"].AsText() == "canceled":
		body["status"] = statusCanceled
	case payment == "refunded":
		body["status"] = statusRefunded
	case row["fulfillment"].AsText() == "fulfilled":
		body["status"] = statusCompleted
	case payment == "paid", payment == "partially_refunded", row["cash_on_delivery"].AsBool():
		body["status"] = statusProcessing
	default:
		body["status"] = "on-hold"
	}
	// The edit screen saves every line, whether it changed or not.
	for _, l := range e.lines {
		s.adjustStock(e, l)
	}
	if err := s.save(e, body); err != nil {
		return nil, err
	}
	if v, ok := fields["discount"]; ok {
		e.discount(sale.Number(v))
		s.calculate(e)
		s.commit(e)
	}
	return e, s.refundForm(e, fields)
}

// chargeForms replaces the shipping and fee lines of an order, if fields has them.
func chargeForms(e *entity, fields values, body document) {
	replace := func(old []*charge, amount value.Value, doc document) (forms []any) {
		for _, c := range old {
			forms = append(forms, document{"id": c.id, "name": nil})
		}
		if doc["total"] = sale.Number(amount).FloatString(2); !amount.IsNull() {
			forms = append(forms, doc)
		}
		return forms
	}
	if v, ok := fields["shipping"]; ok {
		body["shipping_lines"] = replace(e.shipping, v, document{"method_id": "flat_rate", "method_title": cmp.Or(fields["shipping_method"].AsText(), "Flat rate")})
	}
	if v, ok := fields["fees"]; ok {
		body["fee_lines"] = replace(e.fees, v, document{"name": "Fee"})
	}
}

// refundForm refunds and restocks what fields has beyond the order's refunds.
func (s *Store) refundForm(e *entity, fields values) error {
	r := &refund{amount: new(big.Rat), units: map[int64]int64{}}
	items, _ := connectors.ItemsOf(fields["lines"])
	for i, l := range s.matchLines(e, items) {
		if n := sale.Number(items[i]["refunded_quantity"]).Num().Int64(); l != nil && n > e.refundedUnits(l) {
			r.units[l.id] = n - e.refundedUnits(l)
			r.amount.Add(r.amount, times(sale.Sum(l.total, l.totalTax), r.units[l.id], l.quantity))
		}
	}
	if v := fields["refunded"]; !v.IsNull() {
		r.amount = sale.Sub(sale.Number(v), e.refunded())
	}
	if len(r.units) == 0 && r.amount.Sign() == 0 {
		return nil
	}
	return s.addRefund(e, r, true)
}

// Refund refunds some units of an order's first line and returns them to stock.
func (s *Store) Refund(order connectors.Key, units int64) error {
	e := s.lookup(order)
	if e == nil || len(e.lines) == 0 || units > number(e.lines[0].meta.get(metaReduced)) {
		return errors.New("the order does not exist, or its first line has taken fewer units from stock")
	}
	l := e.lines[0]
	return s.addRefund(e, &refund{amount: times(l.total, units, l.quantity), units: map[int64]int64{l.id: units}}, true)
}

// findVariant returns the entity that a reference names, or else the one with a SKU, or nil.
func (s *Store) findVariant(ref, sku value.Value) *entity {
	return cmp.Or(s.lookup(connectors.Key(ref.AsText())), s.holder(nil, document{"sku": sku.AsText()}, "sku"))
}

// matchLines returns the line that each item continues, or nil.
func (s *Store) matchLines(e *entity, items []values) []*line {
	matches, rest := make([]*line, len(items)), slices.Clone(e.lines)
	for i, item := range items {
		if j := slices.IndexFunc(rest, func(l *line) bool { return s.variant(l) == s.findVariant(item["product"], item["sku"]) }); j >= 0 {
			matches[i] = rest[j]
			rest = slices.Delete(rest, j, j+1)
		}
	}
	return matches
}

// lineForms replaces all lines of an order.
func (s *Store) lineForms(e *entity, lines value.Value) (forms []any) {
	items, _ := connectors.ItemsOf(lines)
	matches := s.matchLines(e, items)
	for i, item := range items {
		quantity, old := max(1, item["quantity"].AsInt()), matches[i]
		doc := simkit.Texts(item, map[string]string{"sku": "sku", "title": "name"})
		doc["quantity"] = quantity
		variant := s.findVariant(item["product"], item["sku"])
		switch {
		case old != nil:
			doc["id"], doc["sku"] = old.id, nil
		case variant != nil:
			doc["sku"], doc["product_id"] = nil, variant.id
		default:
			doc["sku"] = cmp.Or(text(doc["sku"]), "-") // the edit screen needs no product
		}
		var entries []any
		for _, option := range sale.SplitOptions(item["options"].AsText()) {
			entries = append(entries, document{"key": s.optionKey(variant, option.Name), "value": option.Choice})
		}
		doc["meta_data"] = entries
		if price := item["price"]; !price.IsNull() {
			subtotal := times(sale.Number(price), quantity, 1)
			doc["subtotal"], doc["total"] = subtotal.FloatString(6), subtotal.FloatString(6)
			if old != nil && old.subtotal.Sign() != 0 {
				doc["total"] = sale.Scale(subtotal, old.total, old.subtotal).FloatString(6)
			}
		}
		forms = append(forms, doc)
	}
	for _, l := range e.lines {
		if !slices.Contains(matches, l) {
			forms = append(forms, document{"id": l.id, "quantity": 0})
		}
	}
	return forms
}

// optionKey returns the metadata key of a line's option.
func (s *Store) optionKey(variant *entity, name string) string {
	if variant != nil && variant.kind == variations {
		for _, a := range s.byID[variant.parent].attributes() {
			if a["name"] == name {
				return attributeKey(a)
			}
		}
	}
	return name
}
