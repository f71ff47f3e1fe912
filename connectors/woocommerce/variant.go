package woocommerce

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// metaVariant holds a variantState.
	metaVariant = "_entente_variant"

	inStock     = "instock"
	outOfStock  = "outofstock"
	onBackorder = "onbackorder"
)

// variantState holds what the agent wrote to a variant and WooCommerce has no place for.
type variantState struct {
	// Product is the id of the product, or 0 after a create without one. Duplicating a product copies the
	// metadata of its variations.
	Product int64 `json:"product,omitempty"`
	// SKU is a generated one. It applies while the variant has none of its own.
	SKU string `json:"sku,omitempty"`
	// Title, Options and Image are those of a simple product.
	Title   string   `json:"title,omitempty"`
	Options []string `json:"options,omitempty"`
	Image   string   `json:"image,omitempty"`
	// Untitled is the option that a variation got for lack of a title.
	Untitled string          `json:"untitled,omitempty"`
	Images   catalog.Sources `json:"images,omitzero"`
	// Awaiting is the availability of a variant that is sold out until its stock record arrives, or "".
	Awaiting string `json:"awaiting,omitempty"`
	// Since is set for a variation that was a simple product, and is the time when that was created.
	Since time.Time `json:"since,omitzero"`
}

func variantStateOf(r *resource) variantState {
	var s variantState
	product := cmp.Or(r.address().parent, r.ID)
	if !r.Meta.decode(metaVariant, &s) || s.Product != 0 && s.Product != product {
		s = variantState{Images: s.Images}
	}
	if s.Product = product; r.ManageStock != false || r.StockStatus != outOfStock {
		s.Awaiting = ""
	}
	return s
}

// variantSources list the things that can be sold.
func variantSources() []source { return []source{{"products", "any"}, {"variations", "any"}} }

// isVariant leaves out a simple product that has neither a SKU nor a price, as a new copy has until its variant arrives.
func isVariant(r *resource) bool {
	switch {
	case r.isVariation():
		return true
	case r.hasVariations(), r.Type == "grouped", r.Type == "external":
		return false
	}
	return r.SKU != "" || r.RegularPrice != "" || r.Meta.get(metaVariant) != ""
}

// isCopy reports whether the agent created a variant.
func (r *resource) isCopy() bool { return r.Meta.get(correlationKey(typeVariant)) != "" }

// variantType is the variations, and the simple products as their own single variant.
func variantType() objectType {
	return objectType{
		name: typeVariant, collection: "products", sources: variantSources(),
		fields: schema.Table{
			derivedOfKind("sku", connectors.FieldText), textField("barcode", "global_unique_id"),
			derivedField(connectors.FieldSchema{Name: "product", Kind: connectors.FieldRef, Target: typeProduct}),
			derivedOfKind("title", connectors.FieldText), listField("options"), derivedOfKind("image", connectors.FieldText),
			derivedOfKind("price", connectors.FieldMoney), derivedOfKind("sale_price", connectors.FieldMoney),
			timeField("sale_starts", "date_on_sale_from_gmt"), timeField("sale_ends", "date_on_sale_to_gmt"),
			derivedOfKind("weight", connectors.FieldNumber), derivedOfKind("virtual", connectors.FieldBool),
			derivedOfKind("availability", connectors.FieldEnum, catalog.Availabilities()...), derivedOfKind("tracked", connectors.FieldBool),
		},
		caps:     connectors.Capabilities{Quiet: true, Partition: typeProduct, Normalizes: []string{"sku", "barcode", "title"}},
		includes: isVariant, derive: deriveVariant, save: saveVariant,
	}
}

// productOf returns the key of a variant's product.
func productOf(a address) connectors.Key { return address{id: cmp.Or(a.parent, a.id)}.key() }

// ownSKU returns "" for a variation without a SKU, for which the API reports that of its product.
func ownSKU(variant, product *resource) string {
	if variant.isVariation() && variant.SKU == product.SKU {
		return ""
	}
	return variant.SKU
}

// skuOf returns the SKU that identifies a variant.
func skuOf(variant, product *resource) string {
	choices := variant.options()
	if variant.isVariation() && choices == nil && len(product.Variations) > 1 { // as each one is when it is added
		choices = []catalog.Option{{Values: []string{fmt.Sprint("#", variant.ID)}}}
	}
	return cmp.Or(ownSKU(variant, product), variantStateOf(variant).SKU, catalog.GenerateSKU(product.code(), choices))
}

// encodeSKU adds a SKU to the request for a variant, unless it is a generated one.
func encodeSKU(sku string, s *variantState, body document) {
	if s.SKU, body["sku"] = "", sku; catalog.IsGenerated(sku) {
		s.SKU, body["sku"] = sku, ""
	}
}

// ownImage returns the image of a variation, if it has one.
func (r *resource) ownImage() []catalog.Image {
	if r.Image == nil || r.Image.ID == 0 {
		return nil
	}
	return variantStateOf(r).Images.Resolve([]catalog.Image{{ID: formatID(r.Image.ID), URL: r.Image.Src}})
}

func availabilityOf(r *resource) string {
	switch awaiting := variantStateOf(r).Awaiting; {
	case r.isVariation() && r.Status == statusPrivate:
		return catalog.Unavailable
	case awaiting != "":
		return awaiting
	case r.ManageStock != false && r.Backorders != "no", r.ManageStock == false && r.StockStatus == onBackorder:
		return catalog.Backorder
	case r.ManageStock == false && r.StockStatus == outOfStock:
		return catalog.Unavailable
	}
	return catalog.Available
}

func deriveVariant(ctx context.Context, o *object, r *resource, fields values) error {
	product, err := o.parentOf(ctx, r)
	if err != nil {
		return err
	}
	s := variantStateOf(r)
	if r.isVariation() {
		s.Title, s.Options, s.Image = catalog.Title(r.options()), catalog.Format(r.namedOptions()), ""
		if s.Title == s.Untitled {
			s.Title = ""
		}
		if images := r.ownImage(); images != nil {
			s.Image = sharedURL(images[0], product)
		}
	}
	fields["sku"], fields["product"] = value.Text(skuOf(r, product)), value.Text(string(productOf(r.address())))
	fields["title"], fields["options"], fields["image"] = schema.Text(s.Title), catalog.List(s.Options), schema.Text(s.Image)
	fields["availability"], fields["virtual"] = value.Text(availabilityOf(r)), value.Bool(r.Virtual)
	// Null instead of false, so that the initial sync of two stores never turns tracking off.
	if fields["tracked"] = value.Null(); r.ManageStock != false || s.Awaiting != "" {
		fields["tracked"] = value.Bool(true)
	}
	if fields["weight"] = value.Null(); r.Weight != "" && !r.Virtual {
		unit, err := o.weightUnit.Get(ctx, o.loadWeightUnit)
		if err != nil {
			return err
		}
		fields["weight"] = catalog.Grams(r.Weight, unit)
	}
	currency, err := o.currency.Get(ctx, o.loadCurrency)
	if err != nil {
		return err
	}
	if fields["price"], err = o.money("price", r.RegularPrice, currency); err != nil {
		return err
	}
	fields["sale_price"], err = o.money("sale_price", r.SalePrice, currency)
	return err
}

// sharedURL returns the URL of a variation's image, which a person may have chosen from the product's.
func sharedURL(image catalog.Image, product *resource) string {
	gallery := product.gallery()
	if i := slices.IndexFunc(gallery, func(g catalog.Image) bool { return g.ID == image.ID }); i >= 0 && image.Source == "" {
		return gallery[i].Shared()
	}
	return image.Shared()
}

// saveVariant leaves the stock of a new variant untracked, so that no stock record exists until
// the agent creates it. The caller holds the lock of the product.
func saveVariant(ctx context.Context, o *object, current *resource, w connectors.Write, body document) (*resource, error) {
	if err := o.encodeAmounts(ctx, cmp.Or(current, &resource{}), w.Fields, body); err != nil {
		return nil, err
	}
	if _, err := catalog.Parse(catalog.Texts(w.Fields["options"]), true); err != nil {
		return nil, o.Invalid("options", err.Error())
	}
	key := connectors.Key(w.Fields["product"].AsText())
	if current != nil {
		own := productOf(current.address())
		if key != "" && key != own {
			return nil, o.Invalid("product", "WooCommerce cannot move a variant to another product")
		}
		key = own
	}
	if key == "" {
		body["type"], body["name"] = productSimple, escapeName(cmp.Or(w.Fields["title"].AsText(), w.Fields["sku"].AsText()))
		return o.saveSimple(ctx, nil, w.Fields, body)
	}
	if current != nil && !current.isVariation() {
		return o.saveSimple(ctx, current, w.Fields, body)
	}
	product, err := o.fetchParent(ctx, parseKey(key))
	switch {
	case httpx.IsNotFound(err):
		return nil, o.Invalid("product", fmt.Sprintf("the product %s does not exist or is in the trash", key))
	case err != nil:
		return nil, connectors.NotWritten(err)
	case product.Type == productSimple && !isVariant(product):
		return o.saveSimple(ctx, product, w.Fields, body)
	case product.Type == productSimple:
		if product, err = o.convert(ctx, product, w.Fields); err != nil {
			return nil, connectors.NotWritten(err)
		}
	case product.Type != productVariable:
		// Without a field name, or the agent would go on to create a variant without a product.
		return nil, o.Invalid("", fmt.Sprintf("the product %s cannot have a variant; change its type to variable in WooCommerce", key))
	}
	return o.saveVariation(ctx, product, current, w.Fields, body)
}

// encodeAmounts adds the prices and the weight to the request for a variant.
func (o *object) encodeAmounts(ctx context.Context, old *resource, fields values, body document) error {
	for name, member := range map[string]string{"price": "regular_price", "sale_price": "sale_price"} {
		price, ok := fields[name]
		if !ok {
			continue
		}
		want, err := o.currency.Get(ctx, o.loadCurrency)
		if err != nil {
			return connectors.NotWritten(err)
		}
		amount, currency, ok := connectors.SplitMoney(price)
		if ok && currency != want {
			return o.Invalid(name, fmt.Sprintf("the store sells in %s, and the price is in another currency", want))
		}
		body[member] = amount
	}
	regular, ok := fields["price"]
	if !ok {
		regular, _ = value.ParseDecimal(old.RegularPrice) // null if there is none
	}
	if salePrice := fields["sale_price"]; !salePrice.IsNull() && sale.Number(salePrice).Cmp(sale.Number(regular)) >= 0 {
		return o.Invalid("sale_price", "WooCommerce drops a sale price that is not below the regular price")
	}
	if v, ok := fields["virtual"]; ok {
		body["virtual"] = v.AsBool()
	}
	grams, ok := fields["weight"]
	if !ok {
		return nil
	}
	unit, err := o.weightUnit.Get(ctx, o.loadWeightUnit)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if body["weight"], err = catalog.Weight(grams, unit); err != nil {
		return o.Invalid("weight", err.Error())
	}
	return nil
}

// encodeAvailability adds the fields availability and tracked to the request for a variant.
func (o *object) encodeAvailability(old *resource, fields values, s *variantState, body document) error {
	written, hasAvailability := fields["availability"]
	tracked, hasTracked := fields["tracked"]
	if !hasAvailability && !hasTracked {
		return nil
	}
	availability, counted := availabilityOf(old), old.ManageStock != false
	if hasAvailability {
		availability = cmp.Or(written.AsText(), catalog.Available)
	}
	if hasTracked && !tracked.AsBool() && old.ManageStock == true {
		body["manage_stock"], counted = false, false
	}
	awaits := !counted && (tracked.AsBool() || !hasTracked && s.Awaiting != "")
	switch disable := availability == catalog.Unavailable && (counted || awaits); {
	case disable && !old.isVariation():
		return o.Invalid("availability", "WooCommerce sells a simple product while it has stock; make the product a draft instead")
	case disable:
		body["status"] = statusPrivate
	case old.isVariation() && old.Status == statusPrivate && availability != catalog.Unavailable:
		body["status"] = statusPublish
	}
	switch s.Awaiting = ""; {
	case awaits:
		s.Awaiting, body["stock_status"] = availability, outOfStock
	case !counted:
		body["stock_status"] = map[string]string{catalog.Available: inStock, catalog.Backorder: onBackorder, catalog.Unavailable: outOfStock}[availability]
	case availability != catalog.Unavailable && (availability == catalog.Backorder) != (old.Backorders != "no"):
		body["backorders"] = backordersFor(availability)
	}
	return nil
}

// backordersFor returns the setting of tracked stock. With "notify", a buyer sees that the item comes later.
func backordersFor(availability string) string {
	if availability == catalog.Backorder {
		return "notify"
	}
	return "no"
}

// saveSimple writes a product that is its own variant. current is nil for a new one.
func (o *object) saveSimple(ctx context.Context, current *resource, fields values, body document) (*resource, error) {
	old := cmp.Or(current, &resource{ManageStock: false})
	s := variantStateOf(old)
	if err := o.encodeAvailability(old, fields, &s, body); err != nil {
		return nil, err
	}
	for name, v := range fields {
		switch name {
		case "sku":
			encodeSKU(v.AsText(), &s, body)
		case "title":
			s.Title = v.AsText()
		case "options":
			s.Options = catalog.Texts(v)
		case "image":
			s.Image = v.AsText()
		}
	}
	setMetaJSON(body, metaVariant, s)
	saved, err := o.put(ctx, o.collection, current, body)
	if err != nil {
		return nil, err
	}
	return o.settleLater(ctx, saved), nil
}

// saveVariation writes a variation of a product. current is nil for a new one.
func (o *object) saveVariation(ctx context.Context, product, current *resource, fields values, body document) (*resource, error) {
	old := current
	if current == nil {
		old = &resource{ParentID: product.ID, ManageStock: false, Backorders: cmp.Or(product.Backorders, "no")}
		if product.ManageStock == true {
			old.ManageStock = sharedWithParent
		}
	}
	s := variantStateOf(old)
	if err := o.encodeAvailability(old, fields, &s, body); err != nil {
		return nil, err
	}
	if sku, ok := fields["sku"]; ok {
		encodeSKU(sku.AsText(), &s, body)
	}
	if url, ok := fields["image"]; ok {
		s.Images, body["image"] = catalog.Sources{}, document{"id": 0}
		if !url.IsNull() {
			family, err := o.withVariations(ctx, product)
			if err != nil {
				return nil, connectors.NotWritten(err)
			}
			chosen := catalog.Choose([]string{url.AsText()}, family.knownImages())
			s.Images, body["image"] = catalog.SourcesOf(chosen), encodeImage(chosen[0])
		}
	}
	choices, changes, err := o.choicesOf(product, current, fields, &s)
	if err == nil && changes {
		if product, err = o.offer(ctx, product, catalog.Union(product.options(), choices)); err == nil {
			body["attributes"] = encodeChoices(product.Attributes, choices)
		}
	}
	if backorders, ok := body["backorders"]; err == nil && ok && old.ManageStock == sharedWithParent && current != nil {
		product, err = o.putProduct(ctx, product, document{"backorders": backorders})
	}
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	setMetaJSON(body, metaVariant, s)
	collection := o.collection
	if current == nil {
		collection = fmt.Sprintf("products/%d/variations", product.ID)
	}
	saved, err := o.put(ctx, collection, current, body)
	if err != nil {
		return nil, err
	}
	return o.finishVariation(ctx, product, saved, changes && current != nil), nil
}

// finishVariation makes the requests that follow the write of a variation: it stores the id of a new image,
// removes the options that are no longer used if prune is set, and settles the product. A failure changes no
// field, and a read of the product repeats the last step.
func (o *object) finishVariation(ctx context.Context, product, saved *resource, prune bool) *resource {
	if s := variantStateOf(saved); s.Images.Pending != nil {
		s.Images = catalog.SourcesOf(saved.ownImage())
		body := document{}
		setMetaJSON(body, metaVariant, s)
		if again, err := o.put(ctx, o.collection, saved, body); err == nil {
			saved = again
		}
	}
	state := productStateOf(product)
	if !prune && (!state.Incomplete && state.First == 0 || len(product.Variations)+1 < len(state.SKUs.Texts)) {
		return saved
	}
	family, err := o.withVariations(ctx, product)
	if err != nil {
		return saved
	}
	updated := *family // which the cache may share
	updated.variations = append(lists.Without(family.variations, func(v *resource) bool { return v.ID == saved.ID }), saved)
	if product = &updated; prune {
		if pruned, err := o.offer(ctx, product, catalog.Union(product.wantedOptions(), product.usedOptions())); err == nil {
			product = pruned
		}
	}
	o.settleLater(ctx, product)
	return saved
}

// choicesOf returns the options of a variation after a write, and whether the write changes them. A
// variation without options has its title, or else its SKU, as the value of the product's attributes.
func (o *object) choicesOf(product, current *resource, fields values, s *variantState) (choices []catalog.Option, changes bool, err error) {
	if choices, _ = catalog.Parse(catalog.Texts(fields["options"]), true); choices != nil { // saveVariant has checked them
		s.Untitled = ""
		return choices, true, nil
	}
	title, hasTitle := fields["title"]
	_, hasOptions := fields["options"]
	named := product.options()
	if current != nil && current.options() != nil {
		named = current.options()
	}
	switch sku := fields["sku"].AsText(); {
	case current != nil && !hasTitle && !hasOptions:
		return nil, false, nil
	case title.IsNull() && product.namedOptions() != nil && !productStateOf(product).lacksOptions():
		return nil, true, nil // a buyer chooses any value of each option
	case current != nil && !hasTitle:
		return nil, false, nil
	case title.IsNull() && current != nil:
		s.Untitled = cmp.Or(sku, skuOf(current, product))
	case title.IsNull():
		s.Untitled = cmp.Or(sku, defaultAttribute)
	default:
		s.Untitled = ""
	}
	if named == nil {
		named = []catalog.Option{{Name: defaultAttribute}}
	}
	if choices, err = catalog.SplitTitle(cmp.Or(title.AsText(), s.Untitled), named); err != nil {
		return nil, false, o.Invalid("title", err.Error())
	}
	return choices, true, nil
}

// lacksOptions reports whether no site has written options to the product. Its variants then come from a
// system that has only titles.
func (s productState) lacksOptions() bool { return len(s.Options.Texts) == 0 }
