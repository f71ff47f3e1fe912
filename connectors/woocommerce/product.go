package woocommerce

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	productSimple   = "simple"
	productVariable = "variable"

	statusDraft   = "draft"
	statusPublish = "publish"
	statusPrivate = "private"

	// metaProduct holds a productState.
	metaProduct = "_entente_product"
)

// productState holds what the agent wrote to a product and WooCommerce has no place for.
type productState struct {
	// ID is that of the product, or 0 after a create. Duplicating a product copies its metadata.
	ID int64 `json:"id,omitempty"`
	// Incomplete is set until a copy has its variants. It stays a draft until then, and is published
	// afterward if Publish is set.
	Incomplete bool   `json:"incomplete,omitempty"`
	Publish    bool   `json:"publish,omitempty"`
	Kind       string `json:"kind,omitempty"`
	// SKU is the one that a simple product gets when it becomes variable.
	SKU     string          `json:"sku,omitempty"`
	SKUs    catalog.Written `json:"skus,omitzero"`
	Options catalog.Written `json:"options,omitzero"`
	Images  catalog.Sources `json:"images,omitzero"`
	// Converting is the request for the variation that takes the place of a simple product, and First is
	// the id of that variation once it has; see convert.
	Converting document `json:"converting,omitempty"`
	First      int64    `json:"first,omitempty"`
}

func productStateOf(r *resource) productState {
	var s productState
	if !r.Meta.decode(metaProduct, &s) || s.ID != 0 && s.ID != r.ID {
		s = productState{Images: s.Images}
	}
	s.ID = r.ID
	return s
}

func productType() objectType {
	name := nameField("name", "name")
	name.Required = true
	tag := schema.Member("name")
	decodeTag := tag.Decode
	tag.Decode = func(raw any) (value.Value, error) {
		v, err := decodeTag(raw)
		return schema.Text(unescape(v.AsText())), err
	}
	return objectType{
		name: typeProduct, collection: "products", sources: []source{{"products", "any"}, {"products", statusTrash}},
		fields: schema.Table{
			name, textField("slug", "slug"), htmlField("description"), htmlField("short_description"),
			enumField("status", statusDraft, "pending", statusPrivate, statusPublish, "future"), visibilityField(),
			enumField("type", productVariable, productSimple, "grouped", "external"),
			{FieldSchema: connectors.FieldSchema{Name: "tags", Kind: connectors.FieldSet}, Codec: schema.Set(tag)},
			derivedOfKind("kind", connectors.FieldEnum, catalog.Kinds()...),
			derivedOfKind("sku", connectors.FieldText),
			listField("options"), listField("skus"), listField("images"), listField("categories"),
		},
		caps: connectors.Capabilities{
			Deletes: true, DeleteEvidence: true, Quiet: true, Partition: typeProduct,
			Normalizes: []string{"name", "slug", "description", "short_description"},
		},
		includes: func(r *resource) bool { return !r.isVariation() },
		derive:   deriveProduct, save: saveProduct,
	}
}

// visibilityField returns the member catalog_visibility. It is null for a product that is listed everywhere, so
// that a restriction is kept when two products are linked.
func visibilityField() schema.Field {
	const visible = "visible"
	f := enumField("visibility", "catalog", "search", "hidden")
	f.Path, f.Codec = "catalog_visibility", f.Codec.WithEmpty(visible)
	f.Codec.Decode = func(raw any) (value.Value, error) {
		if raw == visible {
			return value.Null(), nil
		}
		return schema.CodecOf(connectors.FieldText).Decode(raw)
	}
	return f
}

// handle returns the slug of a product, which WordPress stores percent-encoded. A draft may have none.
func (r *resource) handle() string {
	if decoded, err := url.PathUnescape(r.Slug); err == nil {
		return decoded
	}
	return r.Slug
}

// code returns the start of the SKUs that are generated for a product. An id alone would also match a
// product of another store.
func (r *resource) code() string {
	return cmp.Or(r.SKU, r.handle(), fmt.Sprint("#", r.ID, "-", r.Created.Unix()))
}

// ownKind ignores the kind of a copy's original.
func (r *resource) ownKind() string {
	switch {
	case r.Type == "grouped":
		return catalog.Bundle
	case r.Type == "external":
		return catalog.External
	case r.Type != productSimple && r.Type != productVariable:
		return catalog.Other
	case r.Downloadable || slices.ContainsFunc(r.variations, func(v *resource) bool { return v.Downloadable }):
		return catalog.Download
	}
	return catalog.Goods
}

// variants returns the variations of a product, or the product itself if it is its own variant.
func (r *resource) variants() []*resource {
	if isVariant(r) {
		return []*resource{r}
	}
	return r.variations
}

// skus returns the sorted SKUs of a product's variants: all that are shared, and those of them that a person
// has added.
func (r *resource) skus() (all, own []string) {
	for _, v := range r.variants() {
		if v != r && v.Status == statusPrivate {
			continue
		}
		if all = append(all, skuOf(v, r)); !v.isCopy() {
			own = append(own, skuOf(v, r))
		}
	}
	slices.Sort(all)
	slices.Sort(own)
	return all, own
}

func deriveProduct(ctx context.Context, o *object, r *resource, fields values) error {
	s := productStateOf(r)
	if s.Incomplete && s.Publish && r.Status == statusDraft {
		fields["status"] = value.Text(statusPublish)
	}
	kind := r.ownKind()
	if kind == catalog.Goods {
		kind = cmp.Or(s.Kind, kind)
	}
	if r.Type != productSimple && !isVariant(r) && (r.SKU != "" || !r.firstHasSKU(s.SKU)) {
		s.SKU = r.SKU
	}
	all, own := r.skus()
	options := catalog.Format(r.namedOptions())
	fields["slug"], fields["kind"], fields["sku"] = schema.Text(r.handle()), value.Text(kind), schema.Text(s.SKU)
	fields["skus"], fields["options"] = catalog.List(s.SKUs.Or(own, all)), catalog.List(s.Options.Or(optionsState(r.Attributes), options))
	fields["images"] = catalog.List(catalog.URLs(r.gallery()))
	paths, err := o.categoryPaths(ctx, r.Categories)
	fields["categories"] = catalog.List(paths)
	return err
}

// gallery returns the images of a product.
func (r *resource) gallery() []catalog.Image {
	images := make([]catalog.Image, len(r.Images))
	for i, image := range r.Images {
		images[i] = catalog.Image{ID: formatID(image.ID), URL: image.Src}
	}
	return productStateOf(r).Images.Resolve(images)
}

// knownImages returns the images of a product and of its variations. Another use of one needs no upload.
func (r *resource) knownImages() []catalog.Image {
	images := r.gallery()
	for _, v := range r.variations {
		images = append(images, v.ownImage()...)
	}
	return images
}

// encodeImage returns an image of a request. WooCommerce loads one that has no id from its source.
func encodeImage(image catalog.Image) document {
	if image.ID == "" {
		return document{"src": image.Source}
	}
	return document{"id": json.Number(image.ID)}
}

// saveProduct creates a product as a draft, which settleProduct publishes once it has its variants.
func saveProduct(ctx context.Context, o *object, current *resource, w connectors.Write, body document) (*resource, error) {
	old := cmp.Or(current, &resource{Type: productSimple, Status: statusDraft})
	s := productStateOf(old)
	if current == nil {
		s = productState{Incomplete: true, SKUs: catalog.Remember(nil, nil), Options: catalog.Remember(nil, nil)}
	}
	if err := o.encodeStatus(current, w.Fields, &s, body); err != nil {
		return nil, err
	}
	if err := o.encodeVariety(ctx, old, w.Fields, &s, body); err != nil {
		return nil, err
	}
	if v, ok := w.Fields["categories"]; ok {
		categories, err := o.encodeCategories(ctx, catalog.Texts(v))
		if err != nil {
			return nil, connectors.NotWritten(err)
		}
		body["categories"] = categories
	}
	if v, ok := w.Fields["images"]; ok {
		chosen, images := catalog.Choose(catalog.Texts(v), old.knownImages()), []document{}
		for _, image := range chosen {
			images = append(images, encodeImage(image))
		}
		s.Images, body["images"] = catalog.SourcesOf(chosen), images
	}
	setMetaJSON(body, metaProduct, s)
	saved, err := o.put(ctx, o.collection, current, body)
	if err != nil {
		return nil, err
	}
	saved.variations = old.variations
	return o.settleLater(ctx, saved), nil
}

// encodeStatus keeps a product off sale that is incomplete, or of a kind that cannot be copied. A new one
// without a status is published.
func (o *object) encodeStatus(current *resource, fields values, s *productState, body document) error {
	onSale, isGoods := current != nil && current.Status == statusPublish, current == nil || current.ownKind() == catalog.Goods
	if kind, ok := fields["kind"]; ok {
		if s.Kind = kind.AsText(); onSale && isGoods && catalog.CheckKind(s.Kind) != nil {
			return o.Invalid("kind", fmt.Sprintf("the original has become a product of the kind %q, whose files, parts or link are not synced; change the product here too", s.Kind))
		}
	}
	var unsellable error
	if isGoods && !onSale {
		unsellable = catalog.CheckKind(s.Kind)
	}
	status, written := body["status"]
	if status == statusPublish && unsellable != nil {
		return o.Invalid("status", unsellable.Error())
	}
	if s.Incomplete = s.Incomplete && !onSale; !s.Incomplete {
		return nil
	}
	if written || current == nil {
		s.Publish = !written || status == statusPublish
		if s.Publish {
			body["status"] = statusDraft
		}
	}
	s.Publish = s.Publish && unsellable == nil
	return nil
}

// encodeVariety writes the fields that describe a product's variants. A product is variable only if its
// original has a choice of variants, or a SKU besides theirs.
func (o *object) encodeVariety(ctx context.Context, old *resource, fields values, s *productState, body document) error {
	sku, hasSKU := fields["sku"]
	if hasSKU {
		s.SKU = sku.AsText()
	}
	if v, ok := fields["skus"]; ok {
		_, own := old.skus()
		s.SKUs = catalog.Remember(catalog.Texts(v), own)
	}
	texts, hasOptions := fields["options"]
	options, err := catalog.Parse(catalog.Texts(texts), false)
	if err != nil {
		return o.Invalid("options", err.Error())
	}
	hasChoice := len(s.SKUs.Texts) > 1 || slices.ContainsFunc(options, func(o catalog.Option) bool { return len(o.Values) > 1 })
	if old.ID == 0 && body["type"] == nil && (hasChoice || s.SKU != "") {
		body["type"] = productVariable
	}
	productType, _ := body["type"].(string)
	productType = cmp.Or(productType, old.Type)
	if hasSKU && productType != productSimple && !old.firstHasSKU(s.SKU) {
		body["sku"] = s.SKU
	}
	if !hasOptions {
		return nil
	}
	attributes := old.Attributes
	if productType == productVariable {
		if attributes, err = o.attributesFor(ctx, old, catalog.Union(options, old.usedOptions())); err != nil {
			return connectors.NotWritten(err)
		}
		body["attributes"] = attributes
	}
	s.Options = catalog.Remember(catalog.Texts(texts), optionsState(attributes))
	return nil
}

// isUnsettled reports whether settleProduct may have something to do. The variations must be loaded.
func (r *resource) isUnsettled() bool {
	s := productStateOf(r)
	return r.Status != statusTrash && (s.Converting != nil || s.Images.Pending != nil || s.Incomplete && r.isComplete() || r.replacedVariation() != nil)
}

func (r *resource) isComplete() bool {
	var have []string
	priced := false
	for _, v := range r.variants() {
		have, priced = append(have, skuOf(v, r)), priced || v.RegularPrice != ""
	}
	return catalog.IsComplete(productStateOf(r).SKUs.Texts, have, priced)
}

// settleProduct finishes the writes to a product that need a further request: it retires a replaced
// variation, stores the ids of new images, and publishes a copy that has become complete. The caller holds the
// product's lock, and has loaded its variations. The fields of the product are the same before and after.
func (c *connection) settleProduct(ctx context.Context, r *resource) (*resource, error) {
	if replaced := r.replacedVariation(); replaced != nil {
		var err error
		if r, err = c.retire(ctx, r, replaced); err != nil {
			return nil, err
		}
	}
	if !r.isUnsettled() {
		return r, nil
	}
	s, body := productStateOf(r), document{}
	s.Images = catalog.SourcesOf(r.gallery())
	if s.Incomplete && r.isComplete() {
		if s.Publish && r.Status == statusDraft {
			body["status"] = statusPublish
		}
		s.Incomplete, s.Publish = false, false
	}
	setMetaJSON(body, metaProduct, s)
	return c.putProduct(ctx, r, body)
}

// settleLater is settleProduct after a write that has taken effect. If it fails, the next read repeats it.
func (c *connection) settleLater(ctx context.Context, r *resource) *resource {
	settled, err := c.settleProduct(ctx, r)
	if err != nil {
		c.env.Log.Warn("a product was saved but not finished; its next read finishes it", "product", r.ID, "error", err)
		return r
	}
	return settled
}

// putProduct updates a product, and keeps its loaded variations.
func (c *connection) putProduct(ctx context.Context, r *resource, body document) (*resource, error) {
	saved, err := c.put(ctx, "products", r, body)
	if err != nil {
		return nil, err
	}
	saved.variations = r.variations
	c.products.Put(saved.ID, saved)
	return saved, nil
}

// hasVariations reports whether a product is variable, or of a plugin's type that extends that.
func (r *resource) hasVariations() bool { return strings.HasPrefix(r.Type, productVariable) }
