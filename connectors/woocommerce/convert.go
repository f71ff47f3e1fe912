package woocommerce

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/connectors/kit/catalog"
)

// A simple product that gets a second variant becomes a variable one, and its first variant becomes a
// variation. That variation keeps the key of the simple product, so that its records, its stock and the
// orders that refer to it stay as they are. The change takes three requests:
//
//  1. The product becomes variable, which takes it off sale. It keeps its stock, and stores the rest of the
//     variant in productState.Converting.
//  2. The variation is created, with that stock.
//  3. The product gives up the stock, and stores the variation's id in productState.First.
//
// After an interruption, the next read or write of the product continues at step 2.

// convert makes a simple product variable. added has the fields of its second variant. The caller holds the
// product's lock.
func (o *object) convert(ctx context.Context, product *resource, added values) (*resource, error) {
	if ledgerOf(product).Unverified != nil { // the ledger does not move along
		snap, err := o.takeSnapshot(ctx, product, nil)
		if err != nil {
			return nil, err
		}
		if product, err = o.settle(ctx, snap); err != nil {
			return nil, err
		}
	}
	s, v := productStateOf(product), variantStateOf(product)
	more, _ := catalog.Parse(catalog.Texts(added["options"]), true) // saveVariant has checked them
	options := catalog.Union(product.wantedOptions(), more)
	choices, err := catalog.Parse(v.Options, true)
	if err != nil || choices == nil {
		name := defaultAttribute
		if options != nil {
			name = options[0].Name
		}
		if v.Title == "" {
			v.Untitled = cmp.Or(product.SKU, unescape(product.Name))
		}
		if choices, err = catalog.SplitTitle(cmp.Or(v.Title, v.Untitled, defaultAttribute), []catalog.Option{{Name: name}}); err != nil {
			return nil, err
		}
	}
	body := document{"type": productVariable, "sku": "", "global_unique_id": ""}
	if err := o.encodeOffer(ctx, product, catalog.Union(options, choices), &s, body); err != nil {
		return nil, err
	}
	attributes, _ := body["attributes"].([]attribute)
	s.Converting = document{"attributes": encodeChoices(attributes, choices)}
	for _, member := range []string{
		"sku", "global_unique_id", "regular_price", "sale_price", "date_on_sale_from_gmt", "date_on_sale_to_gmt", "weight", "virtual",
		"downloadable", "downloads", "stock_status",
	} {
		if raw := product.doc[member]; raw != nil {
			s.Converting[member] = raw
		}
	}
	if chosen := catalog.Choose([]string{v.Image}, product.gallery()); v.Image != "" && chosen[0].ID != "" {
		v.Images, s.Converting["image"] = catalog.SourcesOf(chosen), encodeImage(chosen[0])
	}
	if v.Title, v.Options, v.Image, v.Since = "", nil, "", product.Created.Time; product.SKU == "" {
		v.SKU = skuOf(product, product)
	}
	setMetaJSON(s.Converting, metaVariant, v)
	setMetaJSON(body, metaProduct, s)
	if product, err = o.putProduct(ctx, product, body); err != nil {
		return nil, err
	}
	return o.finishConversion(ctx, product)
}

// finishConversion performs the steps 2 and 3, if they are due. The caller holds the product's lock, and has
// loaded its variations.
func (c *connection) finishConversion(ctx context.Context, product *resource) (*resource, error) {
	s := productStateOf(product)
	if s.Converting == nil {
		return product, nil
	}
	body := document{"manage_stock": false, "weight": "", "virtual": false, "downloadable": false}
	moved := []string{correlationKey(typeVariant), correlationKey(typeStock), metaLedger}
	updated := *product // which the cache shares
	i := slices.IndexFunc(product.variations, (*resource).wasSimple)
	if i < 0 {
		request := s.Converting
		entries, _ := request["meta_data"].([]any)
		for _, key := range moved {
			if text := product.Meta.get(key); text != "" {
				entries = append(entries, metaEntry{Key: key, Value: text})
			}
		}
		if request["meta_data"] = entries; product.ManageStock == true {
			request["manage_stock"], request["stock_quantity"], request["backorders"] = true, cmp.Or(product.StockQuantity, "0"), product.Backorders
		}
		variation, err := c.put(ctx, fmt.Sprintf("products/%d/variations", product.ID), nil, request)
		if err != nil {
			return nil, err
		}
		i, updated.variations = len(product.variations), append(slices.Clip(product.variations), variation)
	}
	first := updated.variations[i]
	if s.Converting, s.First = nil, first.ID; s.SKU != first.SKU {
		body["sku"] = s.SKU
	}
	for _, key := range append(moved, metaVariant) {
		setMeta(body, key, "")
	}
	setMetaJSON(body, metaProduct, s)
	return c.putProduct(ctx, &updated, body)
}

// wasSimple reports whether a variation has taken the place of a simple product.
func (r *resource) wasSimple() bool { return r.isVariation() && !variantStateOf(r).Since.IsZero() }

// variantAddress returns the address in the key of a variant.
func (r *resource) variantAddress() address {
	if r.wasSimple() {
		return address{id: r.ParentID}
	}
	return r.address()
}

// firstVariation returns the address of the variation that has the key of a product, or the zero address.
func (r *resource) firstVariation() address {
	if id := productStateOf(r).First; r.hasVariations() && slices.Contains(r.Variations, id) {
		return address{r.ID, id}
	}
	return address{}
}

// followConversion is firstVariation after a conversion that is under way has finished.
func (c *connection) followConversion(ctx context.Context, product *resource) (address, error) {
	if productStateOf(product).Converting == nil || catalog.IsWithinWrite(ctx) {
		return product.firstVariation(), nil
	}
	product, err := c.repair(ctx, product)
	if err != nil {
		return address{}, err
	}
	return product.firstVariation(), nil
}

// firstHasSKU reports whether the variation that was a simple product has a SKU. The variations must be loaded.
func (r *resource) firstHasSKU(sku string) bool {
	return sku != "" && slices.ContainsFunc(r.variations, func(v *resource) bool { return v.wasSimple() && skuOf(v, r) == sku })
}

// replacedVariation returns the variation that was a simple product, if it is still on sale although the
// original has replaced it: a person has made that product variable, and all its new variants have arrived.
func (r *resource) replacedVariation() *resource {
	wanted := productStateOf(r).SKUs.Texts
	for _, v := range r.variations {
		if v.wasSimple() && v.Status == statusPublish && len(wanted) > 0 && !slices.Contains(wanted, skuOf(v, r)) && r.isComplete() &&
			variantStateOf(v).Untitled != "" {
			return v
		}
	}
	return nil
}

// retire disables the result of replacedVariation. Its SKU passes to the product if the original has kept it there.
func (c *connection) retire(ctx context.Context, product, variation *resource) (*resource, error) {
	body, s, sku := document{"status": statusPrivate}, variantStateOf(variation), productStateOf(product).SKU
	passes := product.firstHasSKU(sku)
	if passes {
		s.SKU, body["sku"] = sku, ""
		setMetaJSON(body, metaVariant, s)
	}
	saved, err := c.put(ctx, "products", variation, body)
	if err != nil {
		return nil, err
	}
	updated := *product // which the cache may share
	updated.variations = slices.Clone(product.variations)
	if updated.variations[slices.Index(product.variations, variation)] = saved; !passes {
		return &updated, nil
	}
	return c.putProduct(ctx, &updated, document{"sku": sku})
}
