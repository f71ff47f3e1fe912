package stripe

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The amount of a price cannot be changed, so a write replaces the price:
//
//  1. Create the new price, with a mark in its metadata that names the old one.
//  2. Make it the product's default. This request is the commit, and carries the other fields.
//  3. Move the lookup key, archive the old price, and remove the mark.
//
// To remove a product's price, step 1 marks the old price itself, and step 2 clears the default.
//
// A mark thus shows an unfinished write, and settle ends it from Stripe's state alone. The agent
// does not repeat a write that got as far as step 2, or whose value is no longer wanted, so Changes
// calls settle too.
//
// https://docs.stripe.com/products-prices/manage-prices

// markKey is the metadata key of the mark. Its value is connection.tag and the id of the old price.
const markKey = ownMetadata + "replaces"

// amountOf returns the amount of a price, or null for nil. The error is a noun phrase.
func amountOf(price node) (value.Value, error) {
	switch {
	case price == nil:
		return value.Null(), nil
	case price.text("billing_scheme") == "tiered":
		return value.Null(), errors.New("a tiered price, which has no single amount")
	case price.child("custom_unit_amount") != nil:
		return value.Null(), errors.New("a price whose amount the customer chooses")
	}
	return fromMinorUnits(unitAmount(price), price.text("currency"))
}

func unitAmount(price node) string {
	return cmp.Or(price.text("unit_amount_decimal"), price.text("unit_amount"))
}

// nested returns the name of a parameter within parent, which may be "".
func nested(parent, name string) string {
	if parent == "" {
		return name
	}
	return parent + "[" + name + "]"
}

// setAmount adds money that the price field has accepted to a form.
func setAmount(form url.Values, parent string, money value.Value) {
	amount, currency, _ := toMinorUnits(money)
	form.Set(nested(parent, "currency"), currency)
	if strings.Contains(amount, ".") {
		form.Set(nested(parent, "unit_amount_decimal"), amount)
	} else {
		form.Set(nested(parent, "unit_amount"), amount)
	}
}

// successor returns the parameters of a price that differs from old only in its amount. old may be
// nil. The error is a noun phrase.
func successor(old node, money value.Value) (url.Values, error) {
	form := url.Values{}
	setAmount(form, "", money)
	keep := func(parent string, from node, names ...string) {
		for _, name := range names {
			if text := from.text(name); text != "" {
				form.Set(nested(parent, name), text)
			}
		}
	}
	if days := old.child("recurring").text("trial_period_days"); days != "" && days != "0" {
		return nil, errors.New("a price with a trial period, which a new price cannot have")
	}
	keep("", old, "nickname", "tax_behavior")
	keep("recurring", old.child("recurring"), "interval", "interval_count", "usage_type", "meter")
	keep("transform_quantity", old.child("transform_quantity"), "divide_by", "round")
	for key := range old.child("metadata") {
		keep("metadata", old.child("metadata"), key)
	}
	for currency := range old.child("currency_options") {
		if currency != old.text("currency") && currency != form.Get("currency") {
			option := old.child("currency_options").child(currency)
			keep(nested("currency_options", currency), option, "tax_behavior")
			form.Set(nested(nested("currency_options", currency), "unit_amount_decimal"), unitAmount(option))
		}
	}
	return form, nil
}

// replacePrice updates a product with form and gives it a price, which may be null.
func (p *products) replacePrice(ctx context.Context, key connectors.Key, money value.Value, form url.Values) (node, error) {
	p.priceMu.Lock()
	defer p.priceMu.Unlock()
	old, err := p.settledPrice(ctx, key)
	if err != nil {
		return nil, priceError(err)
	}
	current, err := amountOf(old)
	if err != nil {
		return nil, p.unsupportedPrice(err)
	}
	if current.Equal(money) {
		return p.update(ctx, key, form)
	}
	_, from, hadPrice := connectors.SplitMoney(current)
	if _, to, ok := connectors.SplitMoney(money); ok && hadPrice && from != to {
		e := p.Rejected("change price", fieldPrice, "the product's price in Stripe is in "+from+", and the new price is in "+to+"; amounts are never converted")
		e.Hint = "give the product a default price in " + to + " in Stripe's Dashboard, or skip the change to keep both prices"
		return nil, e
	}
	marked, err := p.markPrice(ctx, key, old, money)
	if err != nil {
		return nil, priceError(err)
	}
	if form.Set("default_price", marked.id()); money.IsNull() {
		form.Set("default_price", "")
	}
	product, err := p.update(ctx, key, form)
	if err != nil {
		return nil, err // the next write or poll settles the marked price
	}
	return product, httpx.Ambiguous(p.finish(ctx, marked, product.ref("default_price"), old))
}

// settledPrice ends earlier attempts and returns a product's default price, or nil.
func (p *products) settledPrice(ctx context.Context, key connectors.Key) (node, error) {
	expand := indexed("expand", "default_price.currency_options")
	product, err := p.fetch(ctx, key, expand)
	if err != nil {
		return nil, err
	}
	if err := p.settle(ctx, key); err != nil {
		return nil, err
	}
	if p.isMarked(product.child("default_price")) { // it may have got the lookup key
		product, err = p.fetch(ctx, key, expand)
	}
	return product.child("default_price"), err
}

func (p *products) unsupportedPrice(reason error) error {
	e := p.Rejected("change price", fieldPrice, "the product's default price in Stripe is "+reason.Error()+"; the agent does not replace it")
	e.Hint = "change the price in Stripe's Dashboard and skip the hold, or make a fixed price the default and retry the hold"
	return e
}

// priceError attributes the failure of a step before the commit to the price. The product is
// unchanged even if that step took effect.
func priceError(err error) error {
	err = connectors.NotWritten(err)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Status != 0 && (e.Class == connectors.ClassInvalid || e.Class == connectors.ClassDenied) {
		e.Field = newPriceParam
	}
	return err
}

// markPrice is step 1. It returns the marked price.
func (p *products) markPrice(ctx context.Context, key connectors.Key, old node, money value.Value) (node, error) {
	if money.IsNull() {
		return p.post(ctx, "mark price", url.Values{metadataParam(markKey): {p.tag}}, "prices", old.id())
	}
	form, err := successor(old, money)
	if err != nil {
		return nil, p.unsupportedPrice(err)
	}
	form.Set("product", string(key))
	form.Set(metadataParam(markKey), p.tag+old.id())
	return p.post(ctx, "create price", form, "prices")
}

func (p *products) isMarked(price node) bool {
	return strings.HasPrefix(price.metadata(markKey), p.tag)
}

// finish is step 3 if the marked price is the default, and otherwise archives it. old is the price
// that it replaces, or nil.
func (p *products) finish(ctx context.Context, marked node, defaultID string, old node) error {
	last := url.Values{metadataParam(markKey): {""}}
	if marked.id() != defaultID {
		last.Set("active", "false")
	} else if old != nil {
		if key := old.text("lookup_key"); key != "" {
			if _, err := p.post(ctx, "move lookup key", url.Values{"lookup_key": {key}, "transfer_lookup_key": {"true"}}, "prices", marked.id()); err != nil {
				return err
			}
		}
		if _, err := p.post(ctx, "archive price", url.Values{"active": {"false"}}, "prices", old.id()); err != nil {
			return err
		}
	}
	_, err := p.post(ctx, "finish price change", last, "prices", marked.id())
	return err
}

// settle ends the unfinished writes of a product's price. The caller holds p.priceMu.
func (p *products) settle(ctx context.Context, key connectors.Key) error {
	filter := indexed("expand", "data.product")
	filter.Set("product", string(key))
	filter.Set("active", "true")
	prices, err := p.listAll(ctx, "prices", filter, func(node) bool { return true })
	if err != nil {
		return err
	}
	for _, price := range prices {
		if !p.isMarked(price) {
			continue
		}
		old := lists.Find(prices, func(n node) bool { return p.tag+n.id() == price.metadata(markKey) })
		if err := p.finish(ctx, price, price.child("product").ref("default_price"), old); err != nil {
			return err
		}
	}
	return nil
}

// Changes implements connectors.Source. It also settles the prices that the connection's own writes
// left marked. The cursor passes the event of a mark only after that.
func (p *products) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	var marked []node
	seen := map[string]bool{} // only the newest event of a price counts
	page, err := p.changes(ctx, q, func(e event) {
		price := e.object()
		if p.isMarked(price) && !seen[price.id()] {
			marked = append(marked, price)
		}
		seen[price.id()] = true
	})
	if err != nil {
		return page, err
	}
	if len(q.Cursor) == 0 { // the page has no events, and some may have been missed
		if marked, err = p.listAll(ctx, "prices", url.Values{"active": {"true"}}, p.isMarked); err != nil {
			return connectors.Page{}, err
		}
	}
	for _, price := range marked {
		if err := p.settleAfterPoll(ctx, connectors.Key(price.ref("product"))); err != nil {
			return connectors.Page{}, err
		}
	}
	return page, nil
}

// settleAfterPoll logs a rejection instead of returning it, since it must not stop other products.
func (p *products) settleAfterPoll(ctx context.Context, key connectors.Key) error {
	p.priceMu.Lock()
	defer p.priceMu.Unlock()
	err := p.settle(ctx, key)
	if httpx.IsRefusal(err) {
		p.env.Log.Warn("cannot finish a price change; archive the product's unused price in Stripe", "key", key, "error", err)
		return nil
	}
	return connectors.NotWritten(err)
}
