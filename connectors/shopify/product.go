package shopify

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	fieldCategories = "categories"
	fieldImages     = "images"
	fieldKind       = "kind"
	fieldOffline    = "offline"
	fieldOptions    = "options"
	fieldSKUs       = "skus"
	fieldVisibility = "visibility"

	statusActive   = "ACTIVE"
	statusDraft    = "DRAFT"
	statusUnlisted = "UNLISTED"

	// stateField selects the metafield with a productState or a variantState.
	stateKey   = "state"
	stateField = `state: metafield(namespace: "` + metafieldNamespace + `", key: "` + stateKey + `") { value }`

	kindFields    = `isGiftCard requiresSellingPlan hasVariantsThatRequiresComponents`
	mediaFields   = `nodes { id mediaContentType ... on MediaImage { image { url } } }`
	galleryFields = `media(first: 250) { ` + mediaFields + ` }`
	// memberFields selects what a product needs to know about each of its variants.
	memberFields = `nodes { id sku price selectedOptions { name value } inventoryItem { tracked } ` + correlationField + ` ` + stateField + ` } ` + pageInfo
	// varietyFields selects the options and the first variants of a product.
	varietyFields = `variants(first: 100) { ` + memberFields + ` } handle options { id name values }`
)

var productSelections = map[string]string{
	"handle": "handle", fieldTitle: "title", "description": "descriptionHtml", fieldStatus: "status", fieldTags: "tags", "vendor": "vendor",
	"product_type": "productType", fieldKind: kindFields, fieldOptions: varietyFields, fieldSKUs: varietyFields, fieldImages: galleryFields,
	fieldVisibility: "status", fieldOffline: "status publishedAt", fieldCategories: `collections(first: 50) { nodes { ` + collectionFields + ` } }`,
}

// productState holds what the agent wrote to a product and Shopify has no place for.
type productState struct {
	// ID is that of the product, or "" after a create. Duplicating a product copies its metafields.
	ID string `json:"id,omitempty"`
	// Incomplete is set until a copy has its variants. It stays a draft until then, and gets Status afterward.
	Incomplete bool            `json:"incomplete,omitempty"`
	Status     string          `json:"status,omitempty"`
	Kind       string          `json:"kind,omitempty"`
	SKU        string          `json:"sku,omitempty"`
	SKUs       catalog.Written `json:"skus,omitzero"`
	Options    catalog.Written `json:"options,omitzero"`
	Images     catalog.Sources `json:"images,omitzero"`
	// Visibility is the written restriction. While it is set, the product is unlisted instead of active.
	Visibility string `json:"visibility,omitempty"`
	// Gallery has the written images while Arranging is set; see arrangeGallery.
	Gallery   []string `json:"gallery,omitempty"`
	Arranging bool     `json:"arranging,omitempty"`
	// Extra has the images that are in the gallery only because a variant needs them there.
	Extra []string `json:"extra,omitempty"`
}

func productStateOf(product any) productState {
	var s productState
	if json.Unmarshal([]byte(text(product, "state", "value")), &s) != nil || s.ID != "" && s.ID != idOf(product) {
		s = productState{}
	}
	s.ID = idOf(product)
	return s
}

// addState adds the metafield for a productState or a variantState to an input.
func addState(input node, state any) {
	input["metafields"] = append(list(input, "metafields"), jsonMetafield(stateKey, state))
}

// derivedField returns a field that resource.complete computes, and that a write takes from Write.Fields.
func derivedField(name string, kind connectors.FieldKind, choices ...string) schema.Field {
	f := field(name, kind, "$"+name, "$."+name)
	switch kind {
	case connectors.FieldList:
		f.Codec = catalog.ListCodec()
	case connectors.FieldMoney:
		f = moneyField(name, f.Path, f.WritePath)
	case connectors.FieldEnum:
		f = enumField(name, f.Path, f.WritePath, choices)
	}
	return f
}

// https://shopify.dev/docs/api/admin-graphql/2026-07/objects/Product
type products struct{ resource }

func newProducts(c *connection) *products {
	description := textField("description", "descriptionHtml", "", 0)
	description.Kind, description.Format = connectors.FieldRichText, connectors.FormatHTML
	p := &products{}
	p.resource = resource{
		object: object{c, typeProduct, schema.Table{
			textField("handle", "", "", maxName),
			required(textField(fieldTitle, "", "", maxName)),
			description,
			enumField(fieldStatus, "$status", fieldStatus, []string{"active", "draft", "archived", "unlisted"}),
			derivedField(fieldVisibility, connectors.FieldEnum, "catalog", "search", "hidden"),
			derivedField(fieldOffline, connectors.FieldBool),
			tagsField(),
			textField("vendor", "", "", maxName),
			textField("product_type", "productType", "", maxName),
			derivedField(fieldKind, connectors.FieldEnum, catalog.Kinds()...), derivedField(fieldSKU, connectors.FieldText),
			derivedField(fieldOptions, connectors.FieldList), derivedField(fieldSKUs, connectors.FieldList),
			derivedField(fieldImages, connectors.FieldList), derivedField(fieldCategories, connectors.FieldList),
		}, []string{"PRODUCTS_CREATE", "PRODUCTS_UPDATE"}},
		typeName: "Product", root: "product", always: stateField, selections: productSelections, pageSize: 25, readBatch: 5, sortKey: "UPDATED_AT",
		subjectType: "PRODUCT", normalizes: []string{"handle", fieldTitle, "description"},
		complete: p.derive, unsettled: isUnsettled, settle: p.repair, create: p.createProduct, update: p.updateProduct, remove: p.deleteProduct,
	}
	return p
}

// ownKind ignores the kind of a copy's original.
func ownKind(product any) string {
	switch {
	case at(product, "hasVariantsThatRequiresComponents") == true:
		return catalog.Bundle
	case at(product, "isGiftCard") == true, at(product, "requiresSellingPlan") == true:
		return catalog.Other
	}
	return catalog.Goods
}

// visibilityOf returns the restriction of a product, or "" if it is listed whenever it is on sale.
func visibilityOf(product any) string {
	switch written := productStateOf(product).Visibility; text(product, fieldStatus) {
	case statusActive:
		return ""
	case statusUnlisted:
		return cmp.Or(written, "HIDDEN")
	default:
		return written
	}
}

// derive computes the fields whose members the query has selected.
func (p *products) derive(ctx context.Context, n node) error {
	s := productStateOf(n)
	n["$sku"] = s.SKU
	if status, ok := n[fieldStatus]; ok {
		if n["$status"] = status; s.Incomplete && status == statusDraft {
			n["$status"] = cmp.Or(s.Status, statusDraft)
		}
		if n["$status"] == statusUnlisted && s.Visibility != "" {
			n["$status"] = statusActive
		}
		n["$visibility"] = visibilityOf(n)
	}
	if _, ok := n["publishedAt"]; ok {
		offline, err := p.isOffline(ctx, n, text(n, fieldStatus))
		if err != nil {
			return err
		}
		n["$offline"] = offline
	}
	if _, ok := n["isGiftCard"]; ok {
		if n["$kind"] = ownKind(n); n["$kind"] == catalog.Goods {
			n["$kind"] = cmp.Or(s.Kind, catalog.Goods)
		}
	}
	if _, ok := n["media"]; ok {
		n["$images"] = sharedImages(n)
	}
	if _, ok := n["collections"]; ok {
		n["$categories"] = categoryPaths(list(n, "collections", "nodes"))
	}
	if at(n, "variants", "pageInfo") == nil {
		return nil
	}
	if err := p.loadVariants(ctx, n, memberFields); err != nil {
		return err
	}
	var skus []string
	var used []catalog.Option
	for _, v := range variantsOf(n) {
		skus, used = append(skus, skuOf(v, n)), catalog.Union(used, choicesOf(v))
	}
	slices.Sort(skus)
	own := ownVariety(n)
	n["$skus"], n["$options"] = s.SKUs.Or(own, slices.Compact(skus)), s.Options.Or(own, catalog.Format(orderedLike(used, n)))
	return nil
}

// loadVariants adds the variants that did not fit into the first page of a product.
func (o *object) loadVariants(ctx context.Context, product node, selection string) error {
	req := request{op: "read variants", query: `query Variants($id: ID!, $after: String) {
		product(id: $id) { variants(first: 250, after: $after) { ` + selection + ` } } }`}
	all, err := o.allNodes(ctx, req, product, "product", "variants")
	if err != nil {
		return err
	}
	product["variants"] = node{"nodes": all, "pageInfo": node{"hasNextPage": false}}
	return nil
}

// variantsOf returns the variants of a product that are records.
func variantsOf(product any) []any {
	return lists.Filter(list(product, "variants", "nodes"), func(v any) bool { return isRecord(v, product) })
}

// ownVariety describes the variants that a person has added to a product.
func ownVariety(product any) (own []string) {
	for _, v := range variantsOf(product) {
		if at(v, "metafield") == nil {
			own = append(append(own, skuOf(v, product)), catalog.Format(choicesOf(v))...)
		}
	}
	return own
}

// orderedLike returns options in the order in which a product shows them and their values.
func orderedLike(options []catalog.Option, product any) (ordered []catalog.Option) {
	for _, shown := range list(product, "options") {
		i := catalog.Index(options, text(shown, "name"))
		if i < 0 || text(shown, "name") == defaultOption {
			continue
		}
		o := catalog.Option{Name: options[i].Name}
		for _, v := range list(shown, "values") {
			if slices.Contains(options[i].Values, text(v)) {
				o.Values = append(o.Values, text(v))
			}
		}
		ordered = append(ordered, o)
	}
	return catalog.Union(ordered, slices.DeleteFunc(options, func(o catalog.Option) bool { return o.Name == defaultOption }))
}

// createProduct creates a draft, which settleProduct puts on sale once it has its variants.
func (p *products) createProduct(ctx context.Context, w connectors.Write, input node) (node, error) {
	s := productState{Incomplete: true, SKUs: catalog.Remember(nil, nil), Options: catalog.Remember(nil, nil)}
	media, err := p.encode(ctx, nil, w, &s, input)
	if err != nil {
		return nil, err
	}
	if options, _ := catalog.Parse(s.Options.Texts, false); options != nil && len(options) <= maxOptions { // encode has checked them
		input["productOptions"] = optionInputs(options)
	}
	payload, err := p.execute(ctx, "create product", `mutation CreateProduct($product: ProductCreateInput!, $media: [CreateMediaInput!]) {
		productCreate(product: $product, media: $media) { product { ...fields } `+userErrors+` } } `+p.fragment(w.Select), node{"product": input, "media": media})
	return p.nodeIn(payload), err
}

func (p *products) updateProduct(ctx context.Context, w connectors.Write, input node) ([]mutation, error) {
	if len(input) == 0 {
		return nil, nil
	}
	if status, ok := input[fieldStatus]; ok && status == nil {
		return nil, p.invalid(fieldStatus, "a product must have a status")
	}
	var media []any
	if input["$"] != nil || input[fieldStatus] != nil {
		current, err := p.fetchProduct(ctx, globalID(p.typeName, w.Key))
		if err != nil {
			return nil, err
		}
		s := productStateOf(current)
		if media, err = p.encode(ctx, current, w, &s, input); err != nil {
			return nil, err
		}
		if err := p.publishIfWritten(ctx, current, w, input); err != nil {
			return nil, err
		}
	}
	input["id"] = globalID(p.typeName, w.Key)
	if _, ok := input["handle"]; ok {
		input["redirectNewHandle"] = true // keeps links to the old address working
	}
	return []mutation{{byKey: true, request: request{"update product", `mutation UpdateProduct($product: ProductUpdateInput!, $media: [CreateMediaInput!]) {
		productUpdate(product: $product, media: $media) { product { ...fields } ` + userErrors + ` } } ` + p.fragment(w.Select), node{"product": input, "media": media}}}}, nil
}

// encode replaces the derived fields in an input, and returns the media to add. current is nil for a create.
func (p *products) encode(ctx context.Context, current node, w connectors.Write, s *productState, input node) (media []any, err error) {
	delete(input, "$")
	if err := p.encodeStatus(current, w, s, input); err != nil {
		return nil, err
	}
	encodeVisibility(current, w, s, input)
	for name, v := range w.Fields {
		switch name {
		case fieldOffline:
			if v.AsBool() {
				return nil, p.invalid(name, "Entente does not remove a product from the online store; write the status draft instead")
			}
		case fieldSKU:
			s.SKU = v.AsText()
		case fieldSKUs:
			s.SKUs = catalog.Remember(catalog.Texts(v), ownVariety(current))
		case fieldOptions:
			if _, err := catalog.Parse(catalog.Texts(v), false); err != nil {
				return nil, p.invalid(name, err.Error())
			}
			s.Options = catalog.Remember(catalog.Texts(v), ownVariety(current))
		case fieldImages:
			s.Gallery, s.Arranging = catalog.Texts(v), current != nil || !v.IsNull()
			media = addImages(current, s, s.Gallery)
		}
	}
	if v, ok := w.Fields[fieldCategories]; ok {
		if err := p.encodeCategories(ctx, current, catalog.Texts(v), input); err != nil {
			return nil, connectors.NotWritten(err)
		}
	}
	addState(input, s)
	return media, nil
}

// encodeStatus keeps a product off sale that is incomplete, or of a kind that cannot be copied. A new one
// without a status becomes active.
func (p *products) encodeStatus(current node, w connectors.Write, s *productState, input node) error {
	isGoods, onSale := ownKind(current) == catalog.Goods, isOnSale(text(current, fieldStatus))
	if kind, ok := w.Fields[fieldKind]; ok {
		if s.Kind = kind.AsText(); onSale && isGoods && catalog.CheckKind(s.Kind) != nil {
			return p.invalid(fieldKind, "the original has become a product whose files, parts or link are not synced; change the product here too")
		}
	}
	var unsellable error
	if isGoods && !onSale {
		unsellable = catalog.CheckKind(s.Kind)
	}
	status := text(input, fieldStatus)
	if isOnSale(status) && unsellable != nil {
		return p.invalid(fieldStatus, unsellable.Error())
	}
	if s.Incomplete = s.Incomplete && !onSale; !s.Incomplete {
		return nil
	}
	if status == "" && current == nil {
		status = statusActive
	}
	if isOnSale(status) {
		s.Status, input[fieldStatus] = status, statusDraft
	}
	if status != "" && !isOnSale(status) || unsellable != nil {
		s.Status = ""
	}
	return nil
}

// encodeVisibility makes a product with a restriction unlisted instead of active, also one that goes on sale later.
// It follows encodeStatus. A binding without the field chooses between the two by the status alone.
func encodeVisibility(current node, w connectors.Write, s *productState, input node) {
	v, written := w.Fields[fieldVisibility]
	switch {
	case written:
		s.Visibility = strings.ToUpper(v.AsText())
	case slices.Contains(w.Select.Fields, fieldVisibility):
		s.Visibility = visibilityOf(current)
	}
	onSale := statusUnlisted
	if s.Visibility == "" {
		if !written {
			return
		}
		onSale = statusActive
	}
	if s.Status != "" {
		s.Status = onSale
	}
	status := text(input, fieldStatus)
	if status == "" && written {
		status = text(current, fieldStatus)
	}
	if isOnSale(status) {
		input[fieldStatus] = onSale
	}
}

func isOnSale(status string) bool { return status == statusActive || status == statusUnlisted }

func (p *products) deleteProduct(_ context.Context, key connectors.Key) (mutation, error) {
	return mutation{byKey: true, request: request{"delete product", `mutation DeleteProduct($id: ID!) {
		productDelete(input: {id: $id}) { ` + userErrors + ` } }`, node{"id": globalID(p.typeName, key)}}}, nil
}

// Write implements connectors.Sink.
func (p *products) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(catalog.WithinWrite(ctx), ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		if w.Key != "" {
			unlock, err := p.lockProduct(ctx, string(w.Key))
			if err != nil {
				return connectors.WriteResult{Err: err}
			}
			defer unlock()
		}
		result := p.write(ctx, w)
		_, hasOptions := w.Fields[fieldOptions]
		_, hasSKUs := w.Fields[fieldSKUs]
		_, hasImages := w.Fields[fieldImages]
		if result.Err == nil && (w.Key != "" && (hasOptions || hasSKUs || hasImages) || !w.Fields[fieldImages].IsNull()) {
			if err := p.settleProduct(ctx, globalID(p.typeName, result.Key)); err != nil {
				p.env.Log.Warn("a product was saved but not finished; its next read finishes it", "product", result.Key, "error", err)
			}
		}
		return result
	})
}
