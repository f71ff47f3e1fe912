package woocommercesim

import (
	"cmp"
	"encoding/json"
	"errors"
	"math/big"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const statusCanceled = "cancelled" // the name in the API

const (
	metaReduced   = "_reduced_stock"
	metaRestocked = "_restock_refunded_items"
)

type line struct {
	id, product, variation, quantity int64
	name                             string
	subtotal, total                  *big.Rat
	meta                             metadata
}

// amount returns zero if v is not a decimal number.
func amount(v any) *big.Rat {
	if decimal, ok := value.ParseDecimal(text(v)); ok {
		if r, ok := new(big.Rat).SetString(decimal.AsDecimal()); ok {
			return r
		}
	}
	return new(big.Rat)
}

func times(r *big.Rat, numerator, denominator int64) *big.Rat {
	return new(big.Rat).Mul(r, big.NewRat(numerator, max(denominator, 1)))
}

func (e *entity) line(id int64) *line {
	if i := slices.IndexFunc(e.lines, func(l *line) bool { return l.id == id }); i >= 0 {
		return e.lines[i]
	}
	return nil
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

func (s *Store) validateOrder(e *entity, body document) *apiError {
	if id := number(body["customer_id"]); id != 0 && (s.byID[id] == nil || s.byID[id].kind != customers) {
		return reject("woocommerce_rest_invalid_customer_id", "Customer ID is invalid.")
	}
	for _, item := range documents(body["line_items"]) {
		switch id := number(item["id"]); {
		case id != 0 && e.line(id) == nil:
			return reject("woocommerce_rest_invalid_item_id", "The order has no item with this ID.")
		case id != 0 || s.named(item) != nil:
		case text(item["sku"]) != "" || number(item["product_id"]) != 0 || number(item["variation_id"]) != 0:
			return reject("woocommerce_rest_invalid_product_id", "Invalid product ID.")
		case text(item["name"]) == "" || item["total"] == nil: // not a custom line either
			return reject("woocommerce_rest_required_product_reference", "Product ID or SKU is required.")
		}
	}
	return nil
}

func takesStock(status string) bool {
	return status == "processing" || status == "on-hold" || status == "completed"
}

func (s *Store) saveOrder(e *entity, body document) {
	if body["customer_id"] != nil {
		e.customer = number(body["customer_id"])
	}
	if billing := e.object("billing"); billing["email"] == "" && e.customer != 0 {
		billing["email"] = s.byID[e.customer].text("email")
	}
	for _, item := range documents(body["line_items"]) {
		s.saveLine(e, item)
	}
	if status := text(body["status"]); status != "" && status != e.text("status") {
		s.changeStatus(e, status)
	}
}

func (s *Store) saveLine(e *entity, item document) {
	l := e.line(number(item["id"]))
	if l != nil && item["quantity"] != nil && number(item["quantity"]) == 0 {
		s.setTaken(l, 0)
		e.lines = slices.DeleteFunc(e.lines, func(other *line) bool { return other == l })
		return
	}
	isNew := l == nil
	if isNew {
		l = &line{id: s.newID(), subtotal: new(big.Rat), total: new(big.Rat)}
		e.lines = append(e.lines, l)
	}
	l.quantity = cmp.Or(number(item["quantity"]), l.quantity, 1)
	if variant := s.named(item); variant != nil {
		l.product, l.variation, l.name = variant.id, 0, variant.text("name")
		if variant.kind == variations {
			l.product, l.variation, l.name = variant.parent, variant.id, s.byID[variant.parent].text("name")+" - "+variant.title(", ")
		}
		if isNew {
			l.subtotal = times(amount(variant.members["regular_price"]), l.quantity, 1)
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
	if status == "processing" || status == "completed" {
		e.paid = cmp.Or(e.paid, s.now())
	}
	if status == "completed" {
		e.completed = s.now()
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
	if to := text(e.object("billing")["email"]); to != "" && status != "pending" {
		s.Mails = append(s.Mails, to)
	}
}

// Refund refunds some units of an order's first line and returns them to stock.
func (s *Store) Refund(order connectors.Key, units int64) error {
	e := s.lookup(order)
	if e == nil || len(e.lines) == 0 || units > number(e.lines[0].meta.get(metaReduced)) {
		return errors.New("the order does not exist, or its first line has taken fewer units from stock")
	}
	l := e.lines[0]
	s.setTaken(l, number(l.meta.get(metaReduced))-units)
	s.setMeta(&l.meta, metaRestocked, text(number(l.meta.get(metaRestocked))+units))
	e.refunds = append(e.refunds, document{"id": s.newID(), "reason": "", "total": times(l.total, -units, l.quantity).FloatString(2)})
	s.commit(e)
	return nil
}

func (e *entity) total() *big.Rat {
	total := new(big.Rat)
	for _, l := range e.lines {
		total.Add(total, l.total)
	}
	return total
}

func (s *Store) renderOrder(e *entity, doc document, decimals int) {
	lines := []document{}
	for _, l := range e.lines {
		var sku any
		if variant := s.variant(l); variant != nil {
			sku = s.skuOf(variant)
		}
		lines = append(lines, document{
			"id": l.id, "name": l.name, "product_id": l.product, "variation_id": l.variation, "quantity": l.quantity, "sku": sku,
			"subtotal": l.subtotal.FloatString(decimals), "total": l.total.FloatString(decimals),
			"price": json.Number(times(l.total, 1, l.quantity).FloatString(8)), "meta_data": append(metadata{}, l.meta...),
		})
	}
	doc["number"], doc["customer_id"], doc["total"] = text(e.id), e.customer, e.total().FloatString(decimals)
	doc["line_items"], doc["refunds"] = lines, append([]document{}, e.refunds...)
}
