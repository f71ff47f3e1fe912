package woocommerce

import (
	"context"
	"encoding/json"
	"math/big"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors/kit/sale"
)

// metaRefundedLine is the id of the order's line in the line of a refund.
const metaRefundedLine = "_refunded_item_id"

// refundsOf returns the sum of an order's refunds, and the refunded units by the id of their line. It counts
// only the refunds that r lists, unless all is set.
// https://woocommerce.github.io/woocommerce-rest-api-docs/#order-refunds
func (o *object) refundsOf(ctx context.Context, r *resource, all bool) (amount *big.Rat, units map[int64]*big.Rat, err error) {
	amount, units = new(big.Rat), map[int64]*big.Rat{}
	for _, l := range r.Lines {
		units[l.ID] = new(big.Rat)
	}
	if len(r.Refunds) == 0 && !all {
		return amount, units, nil
	}
	list := source{path: r.address().path(o.collection) + "/refunds"}
	_, err = o.each(ctx, list, url.Values{}, func(refund *resource) {
		if !all && !slices.ContainsFunc(r.Refunds, func(c charge) bool { return c.ID == refund.ID }) {
			return
		}
		amount.Add(amount, sale.Parse(refund.Amount))
		for _, l := range refund.Lines {
			id, _ := strconv.ParseInt(l.Meta.get(metaRefundedLine), 10, 64) // zero matches no line
			if n := units[id]; n != nil {
				n.Sub(n, sale.Parse(l.Quantity.String())) // it is negative
			}
		}
	})
	return amount, units, err
}

// addRefunds completes ord with the refunds of r.
func (o *object) addRefunds(ctx context.Context, r *resource, ord *order) error {
	amount, units, err := o.refundsOf(ctx, r, false)
	if err != nil {
		return err
	}
	if ord.refunded = amount; amount.Sign() > 0 && ord.Progress.Payment == paymentPaid {
		ord.Progress.Payment = paymentPartlyRefunded
	}
	for i, l := range ord.lines {
		if ord.lines[i].refunded = units[l.ID]; !ord.Copy && ord.Progress.Payment == paymentRefunded {
			ord.lines[i].refunded = l.quantity // a refund of everything need not name the lines
		}
	}
	return nil
}

// rejectRefund returns an error if a write changes the refunds of an order that this store took.
func (w *orderWrite) rejectRefund(lines []wantedLine) error {
	const message = "the agent pays no money back; make the same refund in WooCommerce"
	if v := w.fields[fieldRefunded]; !v.IsNull() && sale.Number(v).Cmp(w.old.refunded) != 0 {
		return w.Invalid(fieldRefunded, message)
	}
	if slices.ContainsFunc(lines, func(l wantedLine) bool { return l.old != nil && l.refunded.Cmp(l.old.refunded) != 0 }) {
		return w.Invalid(fieldLines, message)
	}
	return nil
}

// refundTarget is the sum of the refunds that a copy is to have.
type refundTarget struct {
	Amount string `json:"amount"`
	// Units has a whole number for each line, in the order of their ids.
	Units []int64 `json:"units,omitempty"`
}

// refundTarget returns nil if a copy has all refunds of the original.
func (w *orderWrite) refundTarget(lines []wantedLine) (*refundTarget, error) {
	const message = "the original has fewer refunds than this copy; delete the refund in WooCommerce"
	amount := w.old.refunded
	if v := w.fields[fieldRefunded]; !v.IsNull() {
		amount = sale.Number(v)
	}
	if amount.Cmp(w.old.refunded) < 0 {
		return nil, w.Invalid(fieldRefunded, message)
	}
	target, grows := &refundTarget{Amount: amount.FloatString(decimals)}, amount.Cmp(w.old.refunded) > 0
	for _, l := range lines {
		before := new(big.Rat)
		if l.old != nil {
			before = l.old.refunded
		}
		if l.refunded.Cmp(before) < 0 {
			return nil, w.Invalid(fieldLines, message)
		}
		target.Units, grows = append(target.Units, l.refunded.Num().Int64()), grows || l.refunded.Cmp(before) > 0
	}
	if !grows {
		return nil, nil
	}
	return target, nil
}

// recordRefund adds the refund that a copy lacks to reach target. It moves neither money nor stock.
func (o *object) recordRefund(ctx context.Context, r *resource, target *refundTarget) error {
	amount, units, err := o.refundsOf(ctx, r, true)
	if err != nil {
		return err
	}
	due := sale.Round(sale.Sub(sale.Min(sale.Parse(target.Amount), sale.Parse(r.Total)), amount), r.Currency)
	if due.Sign() < 0 { // the status "refunded" has added a refund of everything
		due = new(big.Rat)
	}
	lines := []document{}
	var worth []*big.Rat
	for i, l := range r.Lines[:min(len(r.Lines), len(target.Units))] {
		if n := sale.Sub(big.NewRat(target.Units[i], 1), units[l.ID]); n.Sign() > 0 {
			lines = append(lines, document{"id": l.ID, "quantity": n.Num().Int64()})
			worth = append(worth, sale.Scale(sale.Parse(l.Total), n, sale.Parse(l.Quantity.String())))
		}
	}
	if len(lines) == 0 && due.Sign() == 0 {
		return nil
	}
	for i, share := range sale.Spread(sale.Min(due, sale.Sum(worth...)), worth, r.Currency) {
		lines[i]["refund_total"] = json.Number(sale.Format(share, r.Currency))
	}
	body := document{
		"amount": sale.Format(due, r.Currency), "reason": "Refunded where the order was placed", fieldLines: lines,
		"api_refund": false, "api_restock": false,
	}
	_, err = o.call(ctx, http.MethodPost, r.address().path(o.collection)+"/refunds", body)
	return err
}
