package woocommerce

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"
)

const (
	// metaLedger holds the ledger of a product or variation.
	metaLedger = "_entente_stock"
	// maxApplied is the number of correlation keys that a ledger keeps. The agent repeats only its
	// latest delta, so this allows for other agents that write to the same store.
	maxApplied = 16
	// orderHorizon is the age up to which orders are indexed.
	orderHorizon = 60 * 24 * time.Hour
	// writeWindow is how long after its snapshot a write is assumed to have arrived, in seconds.
	// The sale of a later order cannot have been overwritten.
	writeWindow = 60
	// stockDelay is how long WooCommerce may take from saving an order's status to recording the
	// change of stock in its lines, in seconds.
	stockDelay = 5
)

// ledger is stored with a stock quantity, in the request that writes it.
//
// The API can only set a quantity, which overwrites any sale since the quantity was read. But each
// order records how many units it has taken. The ledger therefore keeps the written quantity and what
// the orders had taken at that point. Afterward, the stock should have fallen by as much as the
// orders have risen. If it is off by exactly the movements of some recent orders, those were
// overwritten. Any other difference is a person's edit, which states the true quantity.
type ledger struct {
	// ID is that of the product or variation. Duplicating a product copies its metadata.
	ID int64 `json:"id"`
	// Applied lists the correlation keys of the latest deltas, oldest first.
	Applied []string `json:"applied,omitempty"`
	// Unverified is set until the write was checked against the orders, and corrected if necessary.
	Unverified *stockWrite `json:"unverified,omitempty"`
}

func ledgerOf(r *resource) ledger {
	var l ledger
	if !r.Meta.decode(metaLedger, &l) || l.ID != r.ID && l.ID != r.variantAddress().id {
		l = ledger{}
	}
	l.ID = r.ID
	return l
}

// stockWrite describes a write of a quantity. Times are Unix times of the store.
type stockWrite struct {
	Quantity int64 `json:"quantity"`
	// At is the time of the snapshot that Quantity was computed from.
	At int64 `json:"at"`
	// Taken is what the orders created after From had taken then.
	From  int64 `json:"from"`
	Taken int64 `json:"taken"`
	// Recent has the share of each order that had changed after Since, by id.
	Since  int64           `json:"since"`
	Recent map[int64]int64 `json:"recent,omitempty"`
}

// overwritten returns the units that the orders took and w put back. It is negative for returns that
// w took away. quantity and orders are the current state.
func (w *stockWrite) overwritten(quantity int64, orders map[int64]orderShare) int64 {
	var moved, taken int64
	var candidates, older []int64 // movements that w may have overwritten
	for id, share := range orders {
		taken += share.taken
		before, known := w.Recent[id]
		if share.modified <= w.Since {
			continue
		}
		if !known && share.created <= w.Since {
			older = append(older, share.quantity, -share.quantity)
			continue
		}
		moved += share.taken - before
		if share.created > w.At+writeWindow {
			continue
		}
		candidates = append(candidates, share.taken-before)
		if !known && share.canceled { // the write may have come between the sale and its cancellation
			candidates = append(candidates, share.quantity)
		}
	}
	// The earlier shares of older orders are known only as a sum. If there are several, each may
	// have been paid or canceled.
	if len(older) > 0 {
		candidates, moved = append(candidates, taken-w.Taken-moved), taken-w.Taken
	}
	if len(older) > 2 {
		candidates = append(candidates, older...)
	}
	if excess := quantity - (w.Quantity - moved); isSubsetSum(excess, candidates) {
		return excess
	}
	return 0
}

// isSubsetSum reports whether some of the terms add up to sum.
func isSubsetSum(sum int64, terms []int64) bool {
	const maxSums = 1 << 16 // bounds the work for orders with huge quantities
	sums := map[int64]bool{0: true}
	for _, term := range terms {
		if sums[sum] || len(sums) > maxSums {
			break
		}
		for _, s := range slices.Collect(maps.Keys(sums)) {
			sums[s+term] = true
		}
	}
	return sums[sum]
}

// orderShare is one order's part in the stock of one variant.
type orderShare struct {
	quantity, taken   int64
	created, modified int64 // Unix times of the store
	canceled          bool
	// changing means that the order's status implies a change of stock that its lines do not record.
	changing bool
}

// orderIndex holds the orders of one product that were created after from, as of the time listed. It
// is not modified after it was built.
type orderIndex struct {
	from, listed int64
	shares       map[int64]map[int64]orderShare // by the ids of the variant and the order
}

// indexOrders brings the index of a product up to date. If from is zero, any horizon will do.
func (c *connection) indexOrders(ctx context.Context, product, from int64, now time.Time) (*orderIndex, error) {
	old := c.orders.Peek(product)
	if horizon := now.Add(-orderHorizon); from == 0 {
		if from = horizon.Unix(); old != nil && old.from > horizon.Add(-orderHorizon).Unix() {
			from = old.from
		}
	}
	index, filter := &orderIndex{from: from, shares: map[int64]map[int64]orderShare{}}, modifiedAfter(0)
	if old != nil && old.from == from {
		filter = modifiedAfter(old.listed - c.overlapSeconds())
		for variant, shares := range old.shares {
			index.shares[variant] = maps.Clone(shares)
		}
	}
	filter.Set("product", formatID(product))
	filter.Set("after", formatTime(from))
	filter.Set("dates_are_gmt", "true")
	filter.Set("_fields", "id,status,date_created_gmt,date_modified_gmt,line_items")
	listed, err := c.each(ctx, source{"orders", "any"}, filter, func(order *resource) { index.add(product, order) })
	if err != nil {
		return nil, err
	}
	index.listed = listed.Unix()
	c.orders.Put(product, index)
	return index, nil
}

// sharesOf returns the part of each order in the stock that some variants draw on.
func (x *orderIndex) sharesOf(variants []int64) map[int64]orderShare {
	if len(variants) == 1 {
		return x.shares[variants[0]]
	}
	all := map[int64]orderShare{}
	for _, variant := range variants {
		for order, share := range x.shares[variant] {
			sum := all[order]
			share.quantity, share.taken, share.changing = share.quantity+sum.quantity, share.taken+sum.taken, share.changing || sum.changing
			all[order] = share
		}
	}
	return all
}

func (x *orderIndex) add(product int64, order *resource) {
	empty := orderShare{created: order.Created.Unix(), modified: order.Modified.Unix(), canceled: order.Status == statusCanceled}
	for _, shares := range x.shares {
		if _, ok := shares[order.ID]; ok {
			shares[order.ID] = empty
		}
	}
	takesStock := slices.Contains([]string{"processing", "on-hold", "completed"}, order.Status)
	for _, l := range order.Lines {
		if l.ProductID != product {
			continue
		}
		variant := l.variant().id
		if x.shares[variant] == nil {
			x.shares[variant] = map[int64]orderShare{}
		}
		share, ok := x.shares[variant][order.ID]
		if !ok {
			share = empty
		}
		quantity, _ := l.Quantity.Int64()                             // a fraction makes the stock unreadable too
		taken, _ := strconv.ParseInt(l.Meta.get(metaReduced), 10, 64) // zero if it is missing
		share.quantity, share.taken = share.quantity+quantity, share.taken+taken
		share.changing = share.changing || takesStock && taken == 0 && l.Meta.get(metaRestocked) == "" || share.canceled && taken != 0
		x.shares[variant][order.ID] = share
	}
}
