package shopifysim

import (
	"cmp"
	"math/big"

	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type transaction struct {
	record
	kind, status, gateway string
	amount                *big.Rat
}

func (t *transaction) isManual() bool {
	return t.gateway == "manual" || t.gateway == gatewayCashOnDelivery
}

func (s *Shop) addTransaction(o *order, kind, status, gateway string, amount *big.Rat) {
	o.transactions = append(o.transactions, &transaction{record{typeName: "OrderTransaction", id: s.newID()}, kind, status, gateway, amount})
}

// addAmounts validates the discount, shipping lines, tax lines and transactions of a new order, and adds them.
func (s *Shop) addAmounts(o *order, in args) (e *userError) {
	amount := func(member string, bag args) *big.Rat {
		parsed := amountIn(bag, o.currency)
		if parsed == nil {
			e = reject("Amount is invalid", "order", member).withCode("INVALID")
		}
		return cmp.Or(parsed, new(big.Rat))
	}
	o.discount, o.shipping, o.tax, o.taxesIncluded = new(big.Rat), new(big.Rat), new(big.Rat), in["taxesIncluded"] == true
	if code := child(child(in, "discountCode"), "itemFixedDiscountCode"); code != nil {
		o.discount = sale.Min(amount("discountCode", child(code, "amountSet")), o.subtotal())
	}
	for _, shipping := range children(in, "shippingLines") {
		o.shipping.Add(o.shipping, amount("shippingLines", child(shipping, "priceSet")))
		o.shippingTitle = cmp.Or(o.shippingTitle, str(shipping, "title"))
	}
	for _, tax := range children(in, "taxLines") {
		o.tax.Add(o.tax, amount("taxLines", child(tax, "priceSet")))
	}
	for _, t := range children(in, "transactions") {
		s.addTransaction(o, cmp.Or(str(t, "kind"), "SALE"), cmp.Or(str(t, "status"), "SUCCESS"), str(t, "gateway"), amount("transactions", child(t, "amountSet")))
	}
	return e
}

func (o *order) subtotal() *big.Rat {
	subtotal := new(big.Rat)
	for _, l := range o.lines {
		subtotal.Add(subtotal, sale.Mul(l.price, big.NewRat(l.quantity, 1)))
	}
	return subtotal
}

// total is before refunds.
func (o *order) total() *big.Rat {
	total := sale.Sum(sale.Sub(o.subtotal(), o.discount), o.shipping)
	if !o.taxesIncluded {
		total.Add(total, o.tax)
	}
	return total
}

// worth returns what the buyer pays for some units of a line, with their share of the discount and the tax.
func (o *order) worth(l *line, units int64) *big.Rat {
	return sale.Round(sale.Scale(sale.Sub(o.total(), o.shipping), sale.Mul(l.price, big.NewRat(units, 1)), o.subtotal()), o.currency)
}

func (o *order) currentTotal() *big.Rat {
	total := o.total()
	for _, l := range o.lines {
		total.Sub(total, o.worth(l, l.refunded))
	}
	return total
}

// sum returns the amount of the successful transactions of a kind.
func (o *order) sum(kind string) *big.Rat {
	sum := new(big.Rat)
	for _, t := range o.transactions {
		if t.kind == kind && t.status == "SUCCESS" {
			sum.Add(sum, t.amount)
		}
	}
	return sum
}

func (o *order) gateways() []string {
	names := []string{}
	for _, t := range o.transactions {
		names = lists.Add(names, t.gateway)
	}
	return names
}

func (o *order) renderAmounts(out object) {
	for member, amount := range map[string]*big.Rat{
		"totalPriceSet": o.total(), "currentTotalPriceSet": o.currentTotal(), "totalDiscountsSet": o.discount, "totalShippingPriceSet": o.shipping,
		"totalTaxSet": o.tax, "totalReceivedSet": o.sum("SALE"), "totalRefundedSet": o.sum("REFUND"),
	} {
		out[member] = moneyBag(amount, o.currency)
	}
	transactions := []any{}
	for _, t := range o.transactions {
		transactions = append(transactions, t.object(object{"kind": t.kind, "status": t.status, "gateway": t.gateway, "manualPaymentGateway": t.isManual()}))
	}
	out["taxesIncluded"], out["paymentGatewayNames"], out["transactions"], out["shippingLine"] = o.taxesIncluded, o.gateways(), transactions, nil
	if o.shippingTitle != "" {
		out["shippingLine"] = object{"title": o.shippingTitle}
	}
}

// createRefund restocks only units that have not been shipped.
func (s *Shop) createRefund(in args) (object, *userError) {
	o := lookup[*order](s, str(in, "orderId"))
	if o == nil {
		return nil, reject("Order does not exist", "orderId")
	}
	var apply []func()
	for _, item := range children(in, "refundLineItems") {
		l, n := lists.FindBy(o.lines, (*line).globalID, str(item, "lineItemId")), integer(item, "quantity")
		if l == nil || n <= 0 || n > l.due() || !o.canceled.IsZero() {
			return nil, reject("Quantity cannot refund more items than were purchased", "refundLineItems")
		}
		apply = append(apply, func() {
			l.refunded += n
			s.releaseUnits(l, n, item["restockType"] == "CANCEL")
		})
	}
	rest := sale.Sub(o.sum("SALE"), o.sum("REFUND"))
	for _, t := range children(in, "transactions") {
		parent := lists.FindBy(o.transactions, (*transaction).globalID, str(t, "parentId"))
		amount := parseAmount(str(t, "amount"))
		if parent == nil || amount == nil || rest.Sub(rest, amount).Sign() < 0 {
			return nil, reject("The refund is greater than the net payment received, or lacks its parent transaction", "transactions")
		}
		apply = append(apply, func() {
			s.addTransaction(o, "REFUND", "SUCCESS", parent.gateway, amount)
			if o.financial = "PARTIALLY_REFUNDED"; rest.Sign() == 0 {
				o.financial = "REFUNDED"
			}
		})
	}
	for _, f := range apply {
		f()
	}
	s.mailIf(in["notify"])
	s.orderChanged(o)
	return object{"id": globalID("Refund", o.id)}, nil
}

// releaseUnits ends the claim of a line on n units, if it has one.
func (s *Shop) releaseUnits(l *line, n int64, restock bool) {
	if l.claimed == nil {
		return
	}
	if l.claimed.committed -= n; restock {
		s.adjust(l.claimed, n)
	}
}
