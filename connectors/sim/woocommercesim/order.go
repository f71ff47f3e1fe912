package woocommercesim

import (
	"cmp"
	"encoding/json"
	"html"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Statuses of an order, with the names of the API.
const (
	statusProcessing = "processing"
	statusCompleted  = "completed"
	statusRefunded   = "refunded"
	statusCanceled   = "cancelled"
)

const (
	metaReduced   = "_reduced_stock"
	metaRestocked = "_restock_refunded_items"
)

type line struct {
	id, product, variation, quantity       int64
	name                                   string
	subtotal, total, subtotalTax, totalTax *big.Rat
	meta                                   metadata
}

// amount returns zero if v is not a decimal number.
func amount(v any) *big.Rat { return sale.Parse(text(v)) }

func times(r *big.Rat, numerator, denominator int64) *big.Rat {
	return new(big.Rat).Mul(r, big.NewRat(numerator, max(denominator, 1)))
}

func (e *entity) line(id int64) *line {
	return lists.Find(e.lines, func(l *line) bool { return l.id == id })
}

// variant returns what a line sells, or nil.
func (s *Store) variant(l *line) *entity { return s.byID[cmp.Or(l.variation, l.product)] }

// named returns the variant that a line of a request names, or nil.
func (s *Store) named(item document) *entity {
	if text(item["sku"]) != "" {
		return s.holder(nil, item, "sku")
	}
	return s.byID[cmp.Or(number(item["variation_id"]), number(item["product_id"]))]
}

func (s *Store) validateOrder(e *entity, body document) error {
	if id := number(body["customer_id"]); id != 0 && s.find(customers, id) == nil {
		return reject("woocommerce_rest_invalid_customer_id", "Customer ID is invalid.")
	}
	for _, item := range documents(body["line_items"]) {
		switch id := number(item["id"]); {
		case id != 0 && e.line(id) == nil:
			return reject("woocommerce_rest_invalid_item_id", "The order has no item with this ID.")
		case id == 0 && text(item["sku"]) == "" && number(item["product_id"]) == 0 && number(item["variation_id"]) == 0: // they need not exist
			return reject("woocommerce_rest_required_product_reference", "Product ID or SKU is required.")
		}
	}
	for _, item := range documents(body["coupon_lines"]) {
		if s.coupons[text(item["code"])] == nil {
			return reject("woocommerce_rest_invalid_coupon", "The coupon does not exist.")
		}
	}
	return nil
}

func takesStock(status string) bool {
	return status == statusProcessing || status == "on-hold" || status == statusCompleted
}

// setProperty sets the property of an order that a metadata key stands for, and reports whether there is one.
func (e *entity) setProperty(key string, v any) bool {
	member, part, _ := strings.Cut(strings.TrimPrefix(key, "_"), "_")
	switch _, isPart := e.object(member)[part]; {
	case key == "_order_stock_reduced":
		e.stockReduced = v == "true"
	case key == "_new_order_email_sent":
		e.ownerMailed = v == "true"
	case key == "_date_paid":
		e.paid = time.Unix(number(v), 0).UTC()
	case isPart && key[0] == '_':
		e.object(member)[part] = text(v)
	default:
		return false
	}
	return true
}

func (e *entity) isCashOnDelivery() bool { return e.text("payment_method") == "cod" }

func (s *Store) saveOrder(e *entity, body document) {
	if body["customer_id"] != nil {
		e.customer = number(body["customer_id"])
	}
	if billing := e.object("billing"); billing["email"] == "" && e.customer != 0 {
		billing["email"] = s.byID[e.customer].text("email")
	}
	if e.id == 0 {
		e.members["prices_include_tax"] = s.settings["woocommerce_prices_include_tax"] == "yes"
	}
	for _, item := range documents(body["line_items"]) {
		s.saveLine(e, item)
	}
	e.shipping, e.fees = s.saveCharges(e.shipping, body["shipping_lines"]), s.saveCharges(e.fees, body["fee_lines"])
	for _, item := range documents(body["coupon_lines"]) {
		e.discount(sale.Scale(e.subtotal(), s.coupons[text(item["code"])], big.NewRat(100, 1)))
	}
	if e.id == 0 || slices.ContainsFunc(strings.Fields("billing shipping line_items shipping_lines fee_lines coupon_lines"), func(member string) bool { return body[member] != nil }) {
		s.calculate(e)
	}
	if status := text(body["status"]); status != "" && status != e.text("status") {
		s.changeStatus(e, status)
	}
}

func (s *Store) saveLine(e *entity, item document) {
	l := e.line(number(item["id"]))
	if l != nil && item["quantity"] != nil && number(item["quantity"]) == 0 {
		s.setTaken(l, 0)
		e.lines = simkit.Except(e.lines, l)
		return
	}
	isNew := l == nil
	if isNew {
		l = &line{id: s.newID(), subtotal: new(big.Rat), total: new(big.Rat), subtotalTax: new(big.Rat), totalTax: new(big.Rat)}
		e.lines = append(e.lines, l)
	}
	l.quantity = cmp.Or(number(item["quantity"]), l.quantity, 1)
	if variant := s.named(item); variant != nil {
		l.product, l.variation, l.name = variant.id, 0, variant.text("name")
		if variant.kind == variations {
			l.product, l.variation, l.name = variant.parent, variant.id, s.byID[variant.parent].text("name")+" - "+variant.title(", ")
			for _, a := range variant.attributes() {
				s.setMeta(&l.meta, attributeKey(a), a["option"])
			}
		}
		if isNew {
			l.subtotal = times(s.netPrice(variant), l.quantity, 1)
			l.total = l.subtotal
		}
	}
	l.name = cmp.Or(text(item["name"]), l.name)
	if item["subtotal"] != nil {
		l.subtotal = amount(item["subtotal"])
	}
	if item["total"] != nil {
		l.total = amount(item["total"])
	}
	for _, entry := range documents(item["meta_data"]) {
		s.setMeta(&l.meta, text(entry["key"]), entry["value"])
	}
	s.adjustStock(e, l)
}

// adjustStock makes the stock follow a line that was saved.
func (s *Store) adjustStock(e *entity, l *line) {
	if takesStock(e.text("status")) && s.setTaken(l, l.quantity-number(l.meta.get(metaRestocked))) {
		e.stockReduced = true
	}
}

// setTaken changes the stock so that a line has taken n units. It reports whether the stock changed.
func (s *Store) setTaken(l *line, n int64) bool {
	variant, before := s.stockOwner(s.variant(l)), number(l.meta.get(metaReduced))
	if variant == nil || n == before {
		return false
	}
	variant.quantity -= n - before
	s.commit(variant)
	if n == 0 {
		s.setMeta(&l.meta, metaReduced, nil)
	} else {
		s.setMeta(&l.meta, metaReduced, text(n))
	}
	return true
}

func (s *Store) changeStatus(e *entity, status string) {
	e.members["status"] = status
	if status == statusProcessing && !e.isCashOnDelivery() || status == statusCompleted {
		e.paid = cmp.Or(e.paid, s.now())
	}
	if status == statusCompleted {
		e.completed = s.now()
	}
	if rest := sale.Sub(e.total(), e.refunded()); status == statusRefunded && rest.Sign() > 0 {
		e.refunds = append(e.refunds, &refund{id: s.newID(), amount: rest})
	}
	switch {
	case takesStock(status) && !e.stockReduced:
		e.stockReduced = true
		for _, l := range e.lines {
			if l.meta.get(metaReduced) == "" {
				s.setTaken(l, l.quantity)
			}
		}
	case (status == statusCanceled || status == "pending") && e.stockReduced:
		e.stockReduced = false
		for _, l := range e.lines {
			s.setTaken(l, 0)
		}
	}
	if takesStock(status) && !e.ownerMailed || status == statusCanceled && e.id != 0 {
		s.Mails, e.ownerMailed = append(s.Mails, "owner"), true
	}
	if status != "pending" {
		s.mailCustomer(e)
	}
}

func (s *Store) mailCustomer(e *entity) {
	if to := text(e.object("billing")["email"]); to != "" {
		s.Mails = append(s.Mails, to)
	}
}

// attributeKey returns the metadata key under which a line has the option of an attribute.
func attributeKey(attribute document) string {
	key := notInSlug.ReplaceAllString(strings.ToLower(text(attribute["name"])), "-")
	if number(attribute["id"]) != 0 {
		return "pa_" + key
	}
	return key
}

// lineMeta returns the metadata of a line with its display forms, which depend on the current product.
func (s *Store) lineMeta(l *line) metadata {
	entries := metadata{}
	for _, entry := range l.meta {
		entry = maps.Clone(entry)
		entry["display_key"], entry["display_value"] = entry["key"], html.EscapeString(html.UnescapeString(text(entry["value"])))
		if product := s.byID[l.product]; product != nil {
			for _, a := range product.attributes() {
				if attributeKey(a) == entry["key"] {
					entry["display_key"] = a["name"]
				}
			}
		}
		entries = append(entries, entry)
	}
	return entries
}

func (s *Store) renderOrder(e *entity, doc document, decimals int) {
	lines := []document{}
	for _, l := range e.lines {
		item := document{
			"id": l.id, "name": l.name, "product_id": 0, "variation_id": 0, "quantity": l.quantity, "sku": nil, "taxes": []document{},
			"subtotal": l.subtotal.FloatString(decimals), "subtotal_tax": cents(l.subtotalTax).FloatString(decimals),
			"total": l.total.FloatString(decimals), "total_tax": cents(l.totalTax).FloatString(decimals),
			"price": json.Number(times(l.total, 1, l.quantity).FloatString(8)), "meta_data": s.lineMeta(l),
		}
		if product := s.byID[l.product]; product != nil {
			item["product_id"], item["sku"] = l.product, product.text("sku")
		}
		if variation := s.byID[l.variation]; variation != nil {
			item["variation_id"], item["sku"] = l.variation, cmp.Or(variation.text("sku"), text(item["sku"]))
		}
		if l.subtotalTax.Sign() != 0 {
			item["taxes"] = []document{{"id": 1, "subtotal": l.subtotalTax.FloatString(decimals), "total": l.totalTax.FloatString(decimals)}}
		}
		lines = append(lines, item)
	}
	refunds := []document{}
	for _, r := range e.refunds {
		refunds = append(refunds, document{"id": r.id, "reason": "", "total": "-" + r.amount.FloatString(decimals)})
	}
	doc["number"], doc["customer_id"], doc["line_items"], doc["refunds"] = text(e.id), e.customer, lines, refunds
	doc["total"], doc["total_tax"] = e.total().FloatString(decimals), e.tax().FloatString(decimals)
	doc["shipping_lines"], doc["fee_lines"] = renderCharges(e.shipping, "method_title", decimals), renderCharges(e.fees, "name", decimals)
}
