package woocommerce

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	fieldAvailable = "available"
	// location is the name of a store's only location.
	location = "default"
	// maxAttempts limits the reads for one snapshot, and the corrections of one write.
	maxAttempts = 8
)

// stockType is the variants that track their own stock, and the variable products that share theirs among
// their variations.
func stockType() objectType {
	return objectType{
		name: typeStock, collection: "products", sources: variantSources(),
		fields: schema.Table{
			derivedOfKind("sku", connectors.FieldText),
			derivedOfKind("location", connectors.FieldText),
			derivedField(connectors.FieldSchema{Name: "variant", Kind: connectors.FieldRef, Target: typeVariant, Required: true}),
			derivedField(connectors.FieldSchema{Name: "product", Kind: connectors.FieldRef, Target: typeProduct}),
			derivedOfKind(fieldAvailable, connectors.FieldNumber),
		},
		caps: connectors.Capabilities{
			Deltas: []string{fieldAvailable}, IdempotentDeltas: true, Partition: typeProduct,
			QuietAdvice: "WooCommerce may e-mail its owner about low stock. Turn that off under WooCommerce > Settings > Products > Inventory.",
		},
		includes: tracksStock, derive: deriveStock, save: saveStock,
	}
}

// metaStockVariant holds the key of the variant that the shared stock of a product was created for.
const metaStockVariant = "_entente_stock_variant"

func tracksStock(r *resource) bool {
	if r.hasVariations() && r.ManageStock == true {
		return productStateOf(r).Converting == nil && (r.variations == nil || len(r.consumers()) > 0)
	}
	return isVariant(r) && r.ManageStock == true
}

// consumers returns the ids of the variants whose sales lower the stock of r, in ascending order.
func (r *resource) consumers() (ids []int64) {
	if !r.hasVariations() {
		return []int64{r.ID}
	}
	for _, v := range r.variations {
		if v.ManageStock != true {
			ids = append(ids, v.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// identifyStock returns the SKU and the variant of a stock record. Shared stock has the SKU of its product,
// and stands under the first variant that draws on it.
func (o *object) identifyStock(ctx context.Context, r *resource) (sku string, variant connectors.Key, err error) {
	if !r.hasVariations() {
		product, err := o.parentOf(ctx, r)
		if err != nil {
			return "", "", err
		}
		return skuOf(r, product), r.variantAddress().key(), nil
	}
	if r.variations == nil {
		if err := o.loadVariations(ctx, r); err != nil {
			return "", "", err
		}
	}
	consumers := r.consumers()
	for _, v := range r.variations {
		key := v.variantAddress().key()
		if string(key) == r.Meta.get(metaStockVariant) || variant == "" && len(consumers) > 0 && v.ID == consumers[0] {
			variant = key
		}
	}
	return cmp.Or(r.SKU, variantStateOf(r).SKU, catalog.GenerateSKU(r.code(), nil)), variant, nil
}

// quantityOf returns the quantity that the store shows. It is zero if the stock is not tracked.
func (o *object) quantityOf(r *resource) (int64, error) {
	if !tracksStock(r) || r.StockQuantity == "" {
		return 0, nil
	}
	n, err := r.StockQuantity.Int64()
	if err != nil {
		return 0, o.Rejected("read "+string(r.address().key()), fieldAvailable, "the stock quantity is not a whole number")
	}
	return n, nil
}

func deriveStock(ctx context.Context, o *object, r *resource, fields values) error {
	available, err := o.quantityOf(r)
	if err == nil && ledgerOf(r).Unverified != nil {
		var s snapshot
		s, err = o.takeSnapshot(ctx, r, nil)
		available = s.available
	}
	if err != nil {
		return err
	}
	sku, variant, err := o.identifyStock(ctx, r)
	fields["sku"], fields["location"], fields["product"] = schema.Text(sku), value.Text(location), value.Null()
	if r.hasVariations() {
		fields["product"] = value.Text(string(r.address().key()))
	}
	fields["variant"], fields[fieldAvailable] = schema.Text(string(variant)), value.Int(available)
	return err
}

// snapshot is the stock of a variant, and its orders at the same moment.
type snapshot struct {
	variant *resource
	ledger  ledger
	orders  *orderIndex
	shares  map[int64]orderShare // by order
	// quantity is what the store shows, and available what it would show without overwritten sales.
	quantity, available int64
}

// takeSnapshot completes a variant that was just read with its orders. They match if no order changed
// recently, or if the orders were the same before the variant was read; until then it reads both
// again. before is the index from before that read, or nil.
func (o *object) takeSnapshot(ctx context.Context, r *resource, before *orderIndex) (snapshot, error) {
	for range maxAttempts {
		s, from := snapshot{variant: r, ledger: ledgerOf(r)}, int64(0)
		if w := s.ledger.Unverified; w != nil {
			from = w.From
		}
		var err error
		if r.hasVariations() && r.variations == nil {
			if err := o.loadVariations(ctx, r); err != nil {
				return s, err
			}
		}
		if s.quantity, err = o.quantityOf(r); err != nil {
			return s, err
		}
		if s.orders, err = o.indexOrders(ctx, cmp.Or(r.address().parent, r.ID), from, r.readAt); err != nil {
			return s, err
		}
		s.shares = s.orders.sharesOf(r.consumers())
		shares, recent, changing := s.shares, false, false
		for _, share := range shares {
			recent = recent || share.modified > r.readAt.Unix()-o.overlapSeconds()
			changing = changing || share.changing && share.modified > r.readAt.Unix()-stockDelay
		}
		if !tracksStock(r) || !changing && (!recent || before != nil && maps.Equal(before.sharesOf(r.consumers()), shares)) {
			if s.available = s.quantity; s.ledger.Unverified != nil && tracksStock(r) {
				s.available -= s.ledger.Unverified.overwritten(s.quantity, shares)
			}
			return s, nil
		}
		before = s.orders
		if r, err = o.fetch(ctx, o.collection, r.address()); err != nil {
			return s, err
		}
	}
	return snapshot{}, o.Temporary("read "+string(r.address().key()), "the orders of this variant kept changing while its stock was read")
}

// saveStock creates a stock record by turning on the tracking of a variant's stock.
func saveStock(ctx context.Context, o *object, current *resource, w connectors.Write, body document) (*resource, error) {
	if v, ok := w.Fields["location"]; ok && v.AsText() != location {
		return nil, o.Invalid("location", fmt.Sprintf("WooCommerce has only the location %q", location))
	}
	quantity, isSet := w.Fields[fieldAvailable]
	if !quantity.IsNull() && quantity.Kind() != value.KindInt {
		return nil, o.Invalid(fieldAvailable, "want a whole number")
	}
	if current == nil {
		var err error
		if current, err = o.startTracking(ctx, w.Fields, body); err != nil {
			return nil, err
		}
	} else if err := o.encodeStockIdentity(ctx, current, w.Fields, body); err != nil {
		return nil, err
	}
	if w.Kind == connectors.WriteUpdate && !isSet && len(w.Deltas) == 0 {
		return o.put(ctx, o.collection, current, body)
	}

	s, err := o.takeSnapshot(ctx, current, nil)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	if slices.Contains(s.ledger.Applied, w.Correlation) {
		r, err := o.settle(ctx, s)
		return r, httpx.Ambiguous(err)
	}
	if w.Kind == connectors.WriteUpdate && !tracksStock(s.variant) {
		return nil, o.NotFound("write "+string(w.Key), "the variant no longer tracks stock")
	}
	if isSet {
		s.available = quantity.AsInt()
	}
	s.available += w.Deltas[fieldAvailable].By
	if w.Correlation != "" {
		s.ledger.Applied = append(s.ledger.Applied[max(0, len(s.ledger.Applied)-maxApplied+1):], w.Correlation)
	}
	written, err := o.writeQuantity(ctx, s, body)
	if err != nil {
		return nil, err
	}
	// After an ambiguous error the agent repeats the write, which resumes at settle.
	if s, err = o.takeSnapshot(ctx, written, s.orders); err != nil {
		return nil, httpx.Ambiguous(err)
	}
	r, err := o.settle(ctx, s)
	return r, httpx.Ambiguous(err)
}

// startTracking returns the variant or the product that a new stock record belongs to, and adds the
// settings that track its stock to the request.
func (o *object) startTracking(ctx context.Context, fields values, body document) (*resource, error) {
	variants := &object{connection: o.connection, objectType: variantType()}
	variant, err := variants.fetchRecord(ctx, connectors.Key(fields["variant"].AsText()))
	switch {
	case httpx.IsNotFound(err) || err == nil && !isVariant(variant):
		return nil, o.Invalid("variant", "want the key of an existing variant")
	case err != nil:
		return nil, connectors.NotWritten(err)
	}
	owner, sku, shared := variant, fields["sku"].AsText(), !fields["product"].IsNull()
	if shared && variant.isVariation() {
		if owner, err = o.fetchProduct(ctx, address{id: variant.ParentID}); err != nil {
			return nil, connectors.NotWritten(err)
		}
		setMeta(body, metaStockVariant, fields["variant"].AsText())
	} else if shared {
		return nil, o.Invalid("", "the stock is shared by all variants of a product, which is a simple one here; change its type to variable")
	}
	if owner.ManageStock == true {
		return nil, o.Invalid("", "the store already tracks this stock")
	}
	own, _, err := o.identifyStock(ctx, owner)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	s := variantStateOf(owner)
	if sku != "" && sku != own {
		// Stock has the SKU of its variant. A change reaches both records, in either order.
		if !catalog.IsGenerated(own) {
			return nil, o.Invalid("", "the variant has another SKU than its stock")
		}
		encodeSKU(sku, &s, body)
	}
	// s.Awaiting stays until settle. WooCommerce saves metadata first, and a read in between would report a
	// variant that is neither tracked nor available, which would turn off the tracking of the original.
	body["manage_stock"], body["backorders"] = true, backordersFor(availabilityOf(variant))
	if availabilityOf(variant) == catalog.Unavailable && owner.isVariation() {
		body["status"] = statusPrivate
	}
	setMetaJSON(body, metaVariant, s)
	return owner, nil
}

// encodeStockIdentity adds a new SKU to the request for a stock record, and rejects a move to another variant.
func (o *object) encodeStockIdentity(ctx context.Context, current *resource, fields values, body document) error {
	sku, hasSKU := fields["sku"]
	variant, hasVariant := fields["variant"]
	if product, ok := fields["product"]; ok && product.IsNull() == current.hasVariations() {
		return o.Invalid("product", "stock cannot move between a variant and its product")
	}
	if !hasSKU && !hasVariant {
		return nil
	}
	own, ownVariant, err := o.identifyStock(ctx, current)
	switch key := connectors.Key(variant.AsText()); {
	case err != nil:
		return connectors.NotWritten(err)
	case !hasVariant || key == ownVariant:
	case current.hasVariations() && productOf(parseKey(key)) == current.address().key():
		setMeta(body, metaStockVariant, string(key))
	default:
		return o.Invalid("variant", "stock cannot move to another variant")
	}
	if hasSKU && sku.AsText() != own {
		s := variantStateOf(current)
		encodeSKU(sku.AsText(), &s, body)
		setMetaJSON(body, metaVariant, s)
	}
	return nil
}

// writeQuantity writes s.available with a ledger that is yet to be verified.
func (o *object) writeQuantity(ctx context.Context, s snapshot, body document) (*resource, error) {
	at := s.variant.readAt.Unix()
	w := &stockWrite{Quantity: s.available, At: at, From: s.orders.from, Since: at - o.overlapSeconds(), Recent: map[int64]int64{}}
	for id, share := range s.shares {
		if w.Taken += share.taken; share.modified > w.Since {
			w.Recent[id] = share.taken
		}
	}
	s.ledger.Unverified, body["stock_quantity"] = w, s.available
	setMetaJSON(body, metaLedger, s.ledger)
	return o.put(ctx, o.collection, s.variant, body)
}

// settle corrects the quantity until no write has overwritten a sale, and then marks the ledger as
// verified. That last request has no quantity and thus overwrites nothing.
func (o *object) settle(ctx context.Context, s snapshot) (*resource, error) {
	if s.ledger.Unverified == nil {
		return s.variant, nil
	}
	for range maxAttempts {
		body := document{}
		if s.available == s.quantity {
			s.ledger.Unverified = nil
			setMetaJSON(body, metaLedger, s.ledger)
			if s.variant.ManageStock == true && strings.Contains(s.variant.Meta.get(metaVariant), `"awaiting"`) {
				setMetaJSON(body, metaVariant, variantStateOf(s.variant)) // which has cleared it
			}
			return o.put(ctx, o.collection, s.variant, body)
		}
		written, err := o.writeQuantity(ctx, s, body)
		if err != nil {
			return nil, err
		}
		if s, err = o.takeSnapshot(ctx, written, s.orders); err != nil {
			return nil, err
		}
	}
	return nil, o.Temporary("write "+string(s.variant.address().key()), "each correction of the stock coincided with another sale")
}
