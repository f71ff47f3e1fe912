package woocommercesim

import (
	"cmp"
	"math/big"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// charge is a shipping line or a fee line.
type charge struct {
	id         int64
	name       string
	total, tax *big.Rat
}

type refund struct {
	id     int64
	amount *big.Rat
	units  map[int64]int64 // by the id of the line
}

// amountRoutes adds the endpoints for refunds, and those that set up taxes and percentage coupons.
func (s *Store) amountRoutes() {
	write := func(pattern string, h func(*simkit.Call, document) (any, error)) {
		s.route(pattern, simkit.KindWrite, func(r *simkit.Call) (any, error) {
			var body document
			if simkit.DecodeJSON(r.Body, &body) != nil {
				return nil, reject("rest_invalid_json", "Invalid JSON body passed.")
			}
			return h(r, body)
		})
	}
	s.settings, s.taxRates, s.coupons = map[string]string{}, map[string]*big.Rat{}, map[string]*big.Rat{}
	write("PUT settings/{group}/{id}", func(r *simkit.Call, body document) (any, error) {
		s.settings[r.PathValue("id")] = text(body["value"])
		return body, nil
	})
	write("POST taxes", func(_ *simkit.Call, body document) (any, error) {
		s.taxRates[text(body["country"])] = times(amount(body["rate"]), 1, 100)
		return body, nil
	})
	write("POST coupons", func(_ *simkit.Call, body document) (any, error) {
		if body["discount_type"] != "percent" {
			return nil, invalidParameter("discount_type")
		}
		s.coupons[text(body["code"])] = amount(body["amount"])
		return body, nil
	})
	write("POST orders/{id}/refunds", s.createRefund)
	s.route("GET orders/{id}/refunds", simkit.KindRead, func(r *simkit.Call) (any, error) {
		e := s.find(orders, r.PathValue("id"))
		if e == nil {
			return nil, errNoOrder()
		}
		offset := r.Number("offset", 0)
		return simkit.Map(e.refunds[min(len(e.refunds), offset):], (*refund).render), nil
	})
}

func errNoOrder() error {
	return failure(http.StatusNotFound, "woocommerce_rest_invalid_order_id", "Invalid order ID.", nil)
}

func cents(amount *big.Rat) *big.Rat { return sale.Round(amount, storeCurrency) }

// taxRate returns the rate for a country, or for the store's own if it is "".
func (s *Store) taxRate(country string) *big.Rat {
	home, _, _ := strings.Cut(cmp.Or(s.settings["woocommerce_default_country"], "US"), ":")
	if rate := s.taxRates[cmp.Or(country, home)]; rate != nil && s.settings["woocommerce_calc_taxes"] == "yes" {
		return rate
	}
	return new(big.Rat)
}

// netPrice returns the current price of a variant without tax.
func (s *Store) netPrice(variant *entity) *big.Rat {
	price, one := amount(variant.price(s.now())), big.NewRat(1, 1)
	if s.settings["woocommerce_prices_include_tax"] == "yes" {
		return sale.Scale(price, one, sale.Sum(one, s.taxRate("")))
	}
	return price
}

// calculate computes the taxes of an order for its current address, with the current rates.
func (s *Store) calculate(e *entity) {
	rate := s.taxRate(cmp.Or(text(e.object("shipping")["country"]), text(e.object("billing")["country"])))
	if e.meta.get("is_vat_exempt") == "yes" {
		rate = new(big.Rat)
	}
	for _, l := range e.lines {
		l.subtotalTax, l.totalTax = sale.Mul(l.subtotal, rate), sale.Mul(l.total, rate)
	}
	for _, c := range slices.Concat(e.shipping, e.fees) {
		c.tax = cents(sale.Mul(c.total, rate))
	}
}

// discount replaces the discount of an order's lines.
func (e *entity) discount(amount *big.Rat) {
	subtotal := e.subtotal()
	for _, l := range e.lines {
		l.total = sale.Sub(l.subtotal, sale.Scale(amount, l.subtotal, subtotal))
	}
}

func (e *entity) subtotal() *big.Rat {
	subtotal := new(big.Rat)
	for _, l := range e.lines {
		subtotal.Add(subtotal, l.subtotal)
	}
	return subtotal
}

func sum(charges []*charge) *big.Rat {
	total := new(big.Rat)
	for _, c := range charges {
		total.Add(total, c.total)
	}
	return total
}

func (e *entity) tax() *big.Rat {
	tax := new(big.Rat)
	for _, l := range e.lines {
		tax.Add(tax, cents(l.totalTax))
	}
	for _, c := range slices.Concat(e.shipping, e.fees) {
		tax.Add(tax, c.tax)
	}
	return tax
}

func (e *entity) total() *big.Rat {
	total := sale.Sum(sum(e.shipping), sum(e.fees), e.tax())
	for _, l := range e.lines {
		total.Add(total, cents(l.total))
	}
	return cents(total)
}

// saveCharges adds the lines of a request without an id, and removes those with a null name or method.
func (s *Store) saveCharges(charges []*charge, items any) []*charge {
	for _, item := range documents(items) {
		if id := number(item["id"]); id == 0 {
			charges = append(charges, &charge{s.newID(), cmp.Or(text(item["name"]), text(item["method_title"])), amount(item["total"]), new(big.Rat)})
		} else if item["name"] == nil && item["method_id"] == nil {
			charges = slices.DeleteFunc(charges, func(c *charge) bool { return c.id == id })
		}
	}
	return charges
}

func renderCharges(charges []*charge, nameMember string, decimals int) []document {
	docs := []document{}
	for _, c := range charges {
		docs = append(docs, document{"id": c.id, nameMember: c.name, "total": c.total.FloatString(decimals), "total_tax": c.tax.FloatString(decimals)})
	}
	return docs
}

func (e *entity) refunded() *big.Rat {
	total := new(big.Rat)
	for _, r := range e.refunds {
		total.Add(total, r.amount)
	}
	return total
}

func (e *entity) refundedUnits(l *line) (n int64) {
	for _, r := range e.refunds {
		n += r.units[l.id]
	}
	return n
}

// createRefund fails unless api_refund is false, because the store has no gateway that could pay it.
func (s *Store) createRefund(request *simkit.Call, body document) (any, error) {
	e := s.find(orders, request.PathValue("id"))
	if e == nil {
		return nil, errNoOrder()
	}
	if body["api_refund"] != false {
		return nil, refundError("The payment gateway for this order does not support automatic refunds.")
	}
	r := &refund{amount: amount(body["amount"]), units: map[int64]int64{}}
	for _, item := range documents(body["line_items"]) {
		r.units[number(item["id"])] = number(item["quantity"])
	}
	if err := s.addRefund(e, r, body["api_restock"] != false); err != nil {
		return nil, err
	}
	return r.render(), nil
}

func refundError(message string) error {
	return failure(http.StatusInternalServerError, "woocommerce_rest_cannot_create_order_refund", message, nil)
}

// addRefund restocks only units that the order has taken. A refund of all that is left changes the status.
func (s *Store) addRefund(e *entity, r *refund, restock bool) error {
	r.amount = cents(r.amount)
	rest := sale.Sub(sale.Sub(e.total(), e.refunded()), r.amount)
	if r.amount.Sign() < 0 || rest.Sign() < 0 {
		return refundError("Invalid refund amount.")
	}
	r.id, e.refunds = s.newID(), append(e.refunds, r)
	for _, l := range e.lines {
		if taken, n := number(l.meta.get(metaReduced)), r.units[l.id]; restock && taken > 0 && n > 0 {
			s.setTaken(l, taken-n)
			s.setMeta(&l.meta, metaRestocked, text(number(l.meta.get(metaRestocked))+n))
		}
	}
	if rest.Sign() == 0 && e.text("status") != statusRefunded {
		s.changeStatus(e, statusRefunded)
	} else {
		s.mailCustomer(e)
	}
	s.commit(e)
	return nil
}

func (r *refund) render() document {
	lines := []document{}
	for _, id := range lists.SortedKeys(r.units) {
		lines = append(lines, document{"id": id, "quantity": -r.units[id], "meta_data": metadata{{"key": "_refunded_item_id", "value": text(id)}}})
	}
	return document{"id": r.id, "amount": r.amount.FloatString(2), "line_items": lines}
}

// Set changes a setting of the store, such as woocommerce_calc_taxes.
func (s *Store) Set(setting, value string) { s.settings[setting] = value }
