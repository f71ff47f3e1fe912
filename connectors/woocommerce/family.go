package woocommerce

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A variation repeats neither the status nor the password of its product, and a product has only the ids of
// its variations. This file loads the one for the other.

// visibility states whether a product or a variation is hidden from the store's visitors. Larger values
// hide more. A draft counts as visible, because the field status keeps it a draft at other sites.
// https://woocommerce.github.io/woocommerce-rest-api-docs/#product-properties
type visibility uint8

const (
	visible   visibility = iota
	offSale              // a private product, or a variation that is not enabled
	protected            // by a password
)

const (
	// maxListed limits the products whose inherited values are kept in memory, and maxProducts those that are
	// kept whole.
	maxListed, maxProducts = 100_000, 1000

	parentFields    = "id,type,status,post_password,slug,date_created_gmt,sku,regular_price,attributes,variations,images,meta_data"
	variationFields = "id,parent_id,type,status,date_created_gmt,sku,regular_price,downloadable,manage_stock,stock_status,backorders,attributes,image,meta_data"
)

// ownVisibility ignores the product of a variation.
func (r *resource) ownVisibility() visibility {
	switch {
	case r.Password != "":
		return protected
	case r.Status == statusPrivate:
		return offSale
	}
	return visible
}

// parentOf returns the product of a variation as the last loadFamilies has found it, and any other
// resource itself.
func (c *connection) parentOf(ctx context.Context, r *resource) (*resource, error) {
	if !r.isVariation() {
		return r, nil
	}
	return c.cachedProduct(ctx, r.ParentID)
}

// cachedProduct returns at least the parentFields of a product. The result must not be modified.
func (c *connection) cachedProduct(ctx context.Context, id int64) (*resource, error) {
	return c.products.Get(ctx, id, func(ctx context.Context) (*resource, error) {
		found, err := c.readParents(ctx, []int64{id})
		return found[id], err
	})
}

// loadFamilies loads what the records of a page need besides their own resources: the products of
// variations and of order lines, and the variations of products.
func (o *object) loadFamilies(ctx context.Context, page []*resource) error {
	var parents []int64
	var products []*resource
	for _, r := range page {
		switch {
		case r.isVariation() && o.includes(r) && !slices.Contains(parents, r.ParentID):
			parents = append(parents, r.ParentID)
		case o.name == typeOrder:
			for _, l := range r.Lines {
				if l.ProductID != 0 {
					parents = lists.Add(parents, l.ProductID)
				}
			}
		case o.name == typeProduct, o.name == typeStock && r.ManageStock == true:
			products = append(products, r)
		}
	}
	found, err := o.readParents(ctx, parents)
	if err != nil {
		return err
	}
	for id, product := range found {
		o.products.Put(id, product)
	}
	return o.loadVariations(ctx, products...)
}

// readByID reads some members of resources, with one call for each maxPageSize.
func (c *connection) readByID(ctx context.Context, path, members string, ids []int64) (map[int64]*resource, error) {
	found := map[int64]*resource{}
	for chunk := range slices.Chunk(ids, maxPageSize) {
		list, _, err := c.list(ctx, source{path, "any"}, url.Values{"include": {strings.Join(lists.Map(chunk, formatID), ",")}, "_fields": {members}})
		if err != nil {
			return nil, err
		}
		for _, r := range list {
			found[r.ID] = r
		}
	}
	return found, nil
}

// readParents has a result for each id. A product that is not found is off sale.
func (c *connection) readParents(ctx context.Context, ids []int64) (map[int64]*resource, error) {
	found, err := c.readByID(ctx, "products", parentFields, ids)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if found[id] == nil {
			found[id] = &resource{ID: id, Status: statusPrivate}
		}
	}
	return found, nil
}

// loadVariations sets resource.variations of the products that have some.
func (c *connection) loadVariations(ctx context.Context, products ...*resource) error {
	var ids []int64
	for _, r := range products {
		ids = append(ids, r.Variations...)
	}
	found, err := c.readByID(ctx, "variations", variationFields, ids)
	if err != nil {
		return err
	}
	for _, r := range products {
		r.variations = []*resource{}
		for _, id := range r.Variations {
			if v := found[id]; v != nil {
				r.variations = append(r.variations, v)
			}
		}
	}
	return nil
}

// fetchProduct reads a product with its variations, and finishes its conversion if that was interrupted. The
// caller holds the product's lock.
func (c *connection) fetchProduct(ctx context.Context, a address) (*resource, error) {
	r, err := c.fetchParent(ctx, a)
	if err != nil {
		return nil, err
	}
	return c.withVariations(ctx, r)
}

// fetchParent is like fetchProduct, but may leave out the variations, which are slow to list.
func (c *connection) fetchParent(ctx context.Context, a address) (*resource, error) {
	r, err := c.fetch(ctx, "products", a)
	if err != nil {
		return nil, err
	}
	c.products.Put(r.ID, r)
	if productStateOf(r).Converting == nil {
		return r, nil
	}
	if r, err = c.withVariations(ctx, r); err != nil {
		return nil, err
	}
	return c.finishConversion(ctx, r)
}

// withVariations returns a product whose variations are loaded. It does not modify r, which may be in the cache.
func (c *connection) withVariations(ctx context.Context, r *resource) (*resource, error) {
	if r.variations != nil {
		return r, nil
	}
	loaded := *r
	return &loaded, c.loadVariations(ctx, &loaded)
}

// fetchRecord reads the resource of a record before a write. The caller holds the lock from lockProduct.
func (o *object) fetchRecord(ctx context.Context, key connectors.Key) (r *resource, err error) {
	switch a := parseKey(key); {
	case o.collection != "products", a.parent != 0 && a.parent != a.id:
		r, err = o.fetch(ctx, o.collection, a)
	case o.name == typeProduct, a.parent != 0:
		r, err = o.fetchProduct(ctx, address{id: a.id})
	default:
		r, err = o.fetchParent(ctx, a)
		if err == nil && r.firstVariation().id != 0 {
			r, err = o.fetch(ctx, o.collection, r.firstVariation())
		}
	}
	if err != nil {
		return nil, err
	}
	if o.keyOf(r) != key {
		return nil, o.NotFound("write "+string(key), "the record is not of the type "+o.name)
	}
	r.Lines, err = o.identifyLines(ctx, r.Lines)
	return r, err
}

// keyOf returns the key of the record for a resource.
func (o *object) keyOf(r *resource) connectors.Key {
	switch {
	case o.name == typeStock && r.hasVariations():
		return address{r.ID, r.ID}.key()
	case o.name == typeStock, o.name == typeVariant:
		return r.variantAddress().key()
	}
	return r.address().key()
}

// lockProduct waits for the other writes to the product that a write concerns. A product, its variants and
// their stock share its attributes and its metadata, which a request replaces as a whole. The stock of an
// ordinary variation shares nothing, and need not wait.
func (o *object) lockProduct(ctx context.Context, w connectors.Write) (unlock func(), err error) {
	a := parseKey(cmp.Or(w.Key, connectors.Key(w.Fields["product"].AsText()), connectors.Key(w.Fields["variant"].AsText())))
	_, hasSKU := w.Fields["sku"]
	if o.collection != "products" || a.id == 0 || o.name == typeStock && a.parent != 0 && a.parent != a.id && w.Key != "" && !hasSKU {
		return func() {}, nil
	}
	return o.lock(ctx, a)
}

func (c *connection) lock(ctx context.Context, a address) (unlock func(), err error) {
	return c.locks.Lock(ctx, lockName(a))
}

func lockName(a address) string { return "the product " + string(productOf(a)) }

// mayBeHalfSaved reports whether the store may have been in the middle of the agent's write of a variant when r
// was read. WooCommerce saves a post, its SKU, its attributes and its metadata one after another. A variant that
// lacks some of these would be taken for another one, and for a person's addition to a copied product.
// During an update, the state in the metadata may not match the rest, which would be taken for an edit.
func (o *object) mayBeHalfSaved(r *resource) bool {
	if o.collection == "products" && r.Status != statusTrash && o.locks.HeldSince(lockName(r.address()), r.listedAt) {
		return true
	}
	if o.name == typeProduct {
		return r.Status != statusTrash && r.Meta.get(metaProduct) != "" && slices.ContainsFunc(r.variants(), isUnmarked)
	}
	return o.collection == "products" && isVariant(r) && isUnmarked(r)
}

// isUnmarked reports whether a variant lacks what the agent's write saves last, and is new enough for that write
// to be under way.
func isUnmarked(variant *resource) bool {
	const longestCreate = 5 * time.Minute
	if variant.isVariation() {
		return variant.Meta.get(metaVariant) == "" && variant.readAt.Sub(variant.Created.Time) < longestCreate
	}
	return variant.SKU == "" && variantStateOf(variant).SKU == "" && variant.isCopy()
}

// rereadIfHalfSaved reads a resource again once the agent's writes to its product have finished, if it may be
// half saved.
func (o *object) rereadIfHalfSaved(ctx context.Context, r *resource) (*resource, error) {
	if !o.mayBeHalfSaved(r) || catalog.IsWithinWrite(ctx) {
		return r, nil
	}
	unlock, err := o.lock(ctx, r.address())
	if err != nil {
		return nil, err
	}
	defer unlock()
	if o.name == typeProduct {
		r, err := o.fetchProduct(ctx, r.address())
		return r, connectors.NotWritten(err)
	}
	return o.fetch(ctx, o.collection, r.address())
}

// needsRepair reports whether a read must first finish or correct one of the agent's writes to a product.
func (o *object) needsRepair(r *resource) bool {
	switch {
	case o.name == typeProduct:
		return r.isUnsettled()
	case o.name == typeVariant && r.isVariation():
		product := o.products.Peek(r.ParentID)
		return product != nil && isUnlisted(r, product)
	}
	return false
}

// repair finishes the writes to the product of r, and makes it list the options of the agent's variations.
func (c *connection) repair(ctx context.Context, r *resource) (*resource, error) {
	unlock, err := c.lock(ctx, r.address())
	if err != nil {
		return nil, err
	}
	defer unlock()
	product, err := c.fetchProduct(ctx, parseKey(productOf(r.address())))
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	options := product.options()
	for _, v := range product.variations {
		if isUnlisted(v, product) {
			options = catalog.Union(options, v.options())
		}
	}
	if product, err = c.offer(ctx, product, options); err != nil {
		return nil, err
	}
	product, err = c.settleProduct(ctx, product)
	return product, connectors.NotWritten(err) // it can be repeated
}

// affectedVariations returns the keys of a changed product's variations, unless what they inherit is the same
// as when it was last listed. A change of a product does not change the time of its variations.
// With all set, the caller lists every variation anyway, and gets none.
func (o *object) affectedVariations(ctx context.Context, r *resource, all bool) (keys []connectors.Key, err error) {
	if o.name != typeVariant && o.name != typeStock || !r.hasVariations() {
		return nil, nil
	}
	inherited := fmt.Sprint(r.ownVisibility(), r.SKU, r.handle(), len(r.Variations) > 1)
	if o.name == typeVariant {
		inherited += fmt.Sprint(r.Weight, r.ManageStock, r.Backorders, catalog.Format(r.options()))
	}
	ids := r.Variations
	switch {
	case all || o.listed.Peek(r.ID) == inherited:
		ids = nil
	case o.name == typeStock: // the agent would wait for a listed record that does not exist
		found, err := o.readByID(ctx, "variations", variationFields, ids)
		if err != nil {
			return nil, err
		}
		ids = lists.Without(ids, func(id int64) bool { return found[id] == nil || found[id].ManageStock != true })
	}
	o.listed.Put(r.ID, inherited)
	for _, id := range ids {
		a := address{r.ID, id}
		if a == r.firstVariation() {
			a = address{id: r.ID}
		}
		keys = append(keys, a.key())
	}
	return keys, nil
}

// identifyLines returns the lines of an order with the SKU and the address under which their variants are
// records; see skuOf and variantAddress. The address is zero if the variant is deleted or in the trash.
func (c *connection) identifyLines(ctx context.Context, lines []line) ([]line, error) {
	lines = slices.Clone(lines)
	for i, l := range lines {
		if l.ProductID == 0 {
			continue
		}
		product, err := c.cachedProduct(ctx, l.ProductID)
		if err != nil {
			return nil, err
		}
		first := product.firstVariation()
		if product.Type == "" || l.VariationID == 0 && product.hasVariations() && first.id == 0 && productStateOf(product).Converting == nil {
			lines[i].ProductID, lines[i].VariationID = 0, 0
			continue
		}
		if l.variant() == first {
			lines[i].VariationID = 0
		}
		if l.SKU != "" && (l.SKU != product.SKU || !product.hasVariations()) {
			continue
		}
		variant, id := product, cmp.Or(l.VariationID, first.id)
		if id != 0 {
			found, err := c.readByID(ctx, "variations", variationFields, []int64{id})
			if err != nil {
				return nil, err
			}
			variant = found[id]
		}
		if variant != nil && isVariant(variant) {
			lines[i].SKU = skuOf(variant, product)
		}
	}
	return lines, nil
}

// locateVariant returns the address of the variant with a key, for the line of an order.
func (c *connection) locateVariant(ctx context.Context, key connectors.Key) (address, error) {
	a := parseKey(key)
	if a.id == 0 || a.parent != 0 {
		return a, nil
	}
	product, err := c.cachedProduct(ctx, a.id)
	if err != nil {
		return a, connectors.NotWritten(err)
	}
	return cmp.Or(product.firstVariation(), a), nil
}
