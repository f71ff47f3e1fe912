package plan

import (
	"math/big"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A store has a regular price and a sale, but a payment system has only one price. Such a system gets the price in force, which is
// what a buyer pays now; see model.Needs.Sale. Its price is a derived field that is also sent.

// The fields of a record that limit its sale. Either may be empty.
const (
	saleStarts crdt.Field = "sale_starts"
	saleEnds   crdt.Field = "sale_ends"
)

// sharedValue returns the pact's value of any field of the record, or null if that cannot be read.
func sharedValue(p *FieldPlanner, f crdt.Field) value.Value {
	v, _ := desiredRegister(p, f).readable()
	return v
}

// runningSale returns the sale price that replaces the price f now, or null.
func runningSale(p *FieldPlanner, f crdt.Field) value.Value {
	sale := p.Sys.Derived[f].Sale
	if sale == "" {
		return value.Null()
	}
	now, ends, price := time.UnixMilli(p.Now), sharedValue(p, saleEnds), sharedValue(p, sale)
	hasEnded := !ends.IsNull() && !now.Before(ends.AsTime())
	if starts := sharedValue(p, saleStarts); hasEnded || !starts.IsNull() && now.Before(starts.AsTime()) || !isCheaper(price, sharedValue(p, f)) {
		return value.Null()
	}
	return price
}

// isCheaper reports whether a and b are amounts in one currency, and a is the smaller.
func isCheaper(a, b value.Value) bool {
	amountOf := func(money value.Value) (amount *big.Rat, currency string) {
		text, currency, _ := connectors.SplitMoney(money)
		amount, _ = new(big.Rat).SetString(text) // nil if money is null
		return amount, currency
	}
	x, currency := amountOf(a)
	y, other := amountOf(b)
	return x != nil && y != nil && currency == other && x.Cmp(y) < 0
}

// isOwnSalePrice reports whether the pact's price, in want, is the record's sale price. A system with one price has then shared the
// record first, and its price must not replace the regular price.
func isOwnSalePrice(p *FieldPlanner, f crdt.Field, want *Register) bool {
	sale := model.SalePrice(f)
	if want.Value.IsNull() || !slices.Contains(p.Sys.Binding.Fields(), sale) || !sharedValue(p, sale).IsNull() && !sharedValue(p, sale).Equal(want.Value) {
		return false
	}
	observed, complete := p.Observed(sale)
	own, problem := p.Sys.Binding.Get(sale, observed)
	return complete && problem == nil && own.Equal(want.Value)
}

// awaitSale has the record read again when its sale next starts or ends.
func awaitSale(p *FieldPlanner, f crdt.Field) {
	sale := p.Sys.Derived[f].Sale
	if sale == "" || sharedValue(p, sale).IsNull() {
		return
	}
	for _, limit := range []crdt.Field{saleStarts, saleEnds} {
		if at := sharedValue(p, limit); !at.IsNull() && at.AsTime().UnixMilli() > p.Now {
			p.Do(ReadAt{Key: p.Shadow.Key, AtMillis: at.AsTime().UnixMilli()})
		}
	}
}

// editSale handles a price that a user has entered during a sale, so that the buyer pays that price everywhere. A price below the
// regular price becomes the sale price, and editSale returns true. Any other price ends the sale, and the caller sends it as the
// regular price.
func editSale(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, when EditTime) (done bool) {
	if runningSale(p, f).IsNull() {
		return false
	}
	sale, regular := p.Sys.Derived[f].Sale, desiredRegister(p, f)
	next := value.Null()
	if isCheaper(val, regular.Value) {
		next = val
	}
	if _, ok := emitFieldOp(p, sale, next, editBase{version: p.VersionOf(&desiredRegister(p, sale).Register)}, when); !ok {
		return true // it is held
	}
	if next.IsNull() && !val.Equal(regular.Value) {
		return false
	}
	setSynced(p, f, observed, p.VersionOf(&regular.Register))
	finishEdit(p, f)
	return true
}

// SendLastValue sends v as the value of f for a record that was deleted, and reports whether the pact now has that value. The shadow
// gets v too, so that the record's own value is an edit if the record comes back.
func SendLastValue(p *FieldPlanner, f crdt.Field, v value.Value) bool {
	local, problem := p.Sys.Binding.Put(f, v, nil)
	if problem != nil || !p.PactField(f).MayWrite(p.Config.Site) || !p.Overwrite(new(p.Desired(p.Key(f))), PolledOp(p.Key(f), v)) {
		return false
	}
	setSynced(p, f, local, p.VersionOf(new(p.Desired(p.Key(f)))))
	p.Do(WakeOtherSystems)
	return true
}

// LookForRemovedParts has the variants of a product read again if its list of them has changed. A store may keep no other trace of
// a variant that was removed. It must precede [Capture].
func LookForRemovedParts(p *FieldPlanner) {
	if p.Sys.OffSale == nil {
		return
	}
	for _, f := range p.Sys.Binding.Fields() {
		if field, ok := p.Pact.Field(f); !ok || !field.Identifies {
			continue
		}
		observed, complete := p.Observed(f)
		if was := p.Shadow.Field(f).Observed; complete && was != "" && !was.Equal(observed) {
			p.Do(RereadParts)
		}
	}
}
