package shopifysim

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	noProduct                   = "Product does not exist"
	defaultOption, defaultTitle = "Title", "Default Title"
	maxName                     = 255
)

type product struct {
	record
	handle, title, description, status, vendor, productType string

	tags        []string
	options     []*option
	images      []*image
	collections []*collection
	published   bool // in the online store
	variants    []*variant

	subscriptionOnly bool
}

func (p *product) render(s *Shop) object {
	options := simkit.Map(p.options, func(o *option) any { return object{"id": o.id, "name": o.name, "values": o.values} })
	var publishedAt any
	if p.published {
		publishedAt = "2020-01-01T00:00:00Z" // publishing cannot be scheduled here
	}
	return p.object(object{
		"publishedAt": publishedAt, "requiresSellingPlan": p.subscriptionOnly,
		"handle": p.handle, "title": p.title, "descriptionHtml": p.description, "status": p.status, "tags": p.tags,
		"vendor": p.vendor, "productType": p.productType, "options": options,
		"isGiftCard": false, "hasVariantsThatRequiresComponents": false, "media": imageList(p.images...),
		"collections": connection(s, &p.collections),
		"variants":    connection(s, &p.variants),
	})
}

type variant struct {
	record
	product           *product
	item              *item
	values            []string // one for each of the product's options
	price, barcode    string
	compareAt, policy string
	image             *image
}

func (v *variant) title() string { return strings.Join(v.values, " / ") }

func (v *variant) render(*Shop) object {
	selected := make([]any, len(v.values))
	for i, o := range v.product.options {
		selected[i] = object{"name": o.name, "value": v.values[i]}
	}
	return v.object(object{
		"sku": simkit.OrNull(v.item.sku), "title": v.title(), "price": v.price, "barcode": simkit.OrNull(v.barcode),
		"compareAtPrice": simkit.OrNull(v.compareAt), "inventoryPolicy": cmp.Or(v.policy, "DENY"), "inventoryQuantity": v.item.available(),
		"media": imageList(v.image), "selectedOptions": selected, "product": v.product, "inventoryItem": v.item,
	})
}

var nonHandle = regexp.MustCompile(`[^\pL\pN_]+`)

func handleOf(text string) string {
	return strings.Trim(nonHandle.ReplaceAllString(strings.ToLower(text), "-"), "-")
}

// editProduct returns p with an input applied. A handle that is given must be free; one that is
// derived from the title gets a number.
func (s *Shop) editProduct(p product, in args) (product, *userError) {
	if e := checkLengths(in, maxName, "title", "handle", "vendor", "productType"); e != nil {
		return p, e
	}
	set(&p.title, in, "title")
	set(&p.description, in, "descriptionHtml")
	set(&p.vendor, in, "vendor")
	set(&p.productType, in, "productType")
	setTags(&p.tags, in)
	p.status = cmp.Or(str(in, "status"), p.status)
	if p.title = strings.TrimSpace(p.title); p.title == "" {
		return p, reject("Title can't be blank", "title")
	}
	if e := s.editCollections(&p, in); e != nil {
		return p, e
	}
	taken := func(handle string) bool {
		return slices.ContainsFunc(s.products, func(other *product) bool { return other.handle == handle && other.id != p.id })
	}
	if handle := handleOf(str(in, "handle")); handle != "" {
		if p.handle = handle; taken(handle) {
			return p, reject("Handle '"+handle+"' already in use. Please provide a new handle.", "input", "handle")
		}
	} else if given := strings.TrimSpace(str(in, "handle")); given != "" || p.handle == "" {
		base := cmp.Or(handleOf(cmp.Or(given, p.title)), "product")
		p.handle = base
		for n := 1; taken(p.handle); n++ {
			p.handle = base + "-" + strconv.Itoa(n)
		}
	}
	return p, nil
}

// addProduct creates a product with one variant.
func (s *Shop) addProduct(in args, options []*option, first args) (*product, *userError) {
	p, e := s.editProduct(product{status: "ACTIVE", vendor: "example", tags: []string{}, options: options}, in)
	if e = cmp.Or(e, s.checkMetafields("Product", nil, in), s.checkMetafields("ProductVariant", nil, first)); e != nil {
		return nil, e
	}
	v, e := s.editVariant(variant{product: &p, price: "0.00"}, first)
	if e != nil {
		return nil, e
	}
	s.add(&p, "Product")
	s.products = append(s.products, &p)
	s.logEvent("create", "PRODUCT", &p)
	s.storeMetafields(&p, in)
	s.addVariant(&v, first)
	s.notifyProduct("PRODUCTS_CREATE", &p)
	return &p, nil
}

// createProduct gives the product one variant, with the first value of each option. It is in no sales channel.
func (s *Shop) createProduct(a args) (*product, *userError) {
	in := child(a, "product")
	options := s.newOptions(children(in, "productOptions"))
	if options == nil {
		options = s.defaultOptions()
	}
	var values []any
	for _, o := range options {
		if o.values == nil {
			return nil, reject("Each option must have at least one value.", "productOptions")
		}
		values = append(values, args{"optionName": o.name, "name": o.values[0]})
	}
	if e := checkMedia(a); e != nil {
		return nil, e
	}
	p, e := s.addProduct(in, options, args{"optionValues": values})
	if e == nil {
		s.addMedia(p, a)
	}
	return p, e
}

// setProduct implements productSet for a new product with one variant.
func (s *Shop) setProduct(a args) (*product, *userError) {
	in := child(a, "input")
	options := s.newOptions(children(in, "productOptions"))
	variants := children(in, "variants")
	if a["identifier"] != nil || len(variants) != 1 || options == nil {
		return nil, reject("Only a new product with options and one variant is simulated.", "input")
	}
	return s.addProduct(in, options, variants[0])
}

func (s *Shop) updateProductWithMedia(a args) (*product, *userError) {
	if e := checkMedia(a); e != nil {
		return nil, e
	}
	p, e := s.updateProduct(child(a, "product"))
	if e == nil {
		s.addMedia(p, a)
	}
	return p, e
}

func (s *Shop) updateProduct(in args) (*product, *userError) {
	p := lookup[*product](s, str(in, "id"))
	if p == nil {
		return nil, reject(noProduct, "id")
	}
	edited, e := s.editProduct(*p, in)
	if e != nil {
		return nil, e
	}
	*p = edited
	s.storeMetafields(p, in)
	s.productChanged(p)
	return p, nil
}

func (s *Shop) productChanged(p *product) {
	s.touch(&p.record)
	s.notifyProduct("PRODUCTS_UPDATE", p)
}

func (s *Shop) deleteProduct(p *product, _ args) (string, *userError) {
	for len(p.variants) > 0 {
		s.removeVariant(p.variants[0])
	}
	s.products = remove(s, s.products, p)
	s.logEvent("destroy", "PRODUCT", p)
	return p.globalID(), nil
}

// editVariant returns v with an input applied, except for its inventory item.
func (s *Shop) editVariant(v variant, in args) (variant, *userError) {
	if e := cmp.Or(checkLengths(in, maxName, "barcode"), checkLengths(child(in, "inventoryItem"), maxName, "sku")); e != nil {
		return v, e
	}
	set(&v.barcode, in, "barcode")
	if in["price"] != nil {
		price := parseAmount(str(in, "price"))
		if price == nil {
			return v, reject("Price must be greater than or equal to 0", "variants", "0", "price")
		}
		v.price = price.FloatString(2)
	}
	set(&v.policy, in, "inventoryPolicy")
	if set(&v.compareAt, in, "compareAtPrice"); v.compareAt != "" {
		price := parseAmount(v.compareAt)
		if price == nil {
			return v, reject("Compare at price must be greater than or equal to 0", "variants", "0", "compareAtPrice")
		}
		v.compareAt = price.FloatString(2)
	}
	if id, ok := in["mediaId"]; ok {
		if v.image = lookup[*image](s, str(in, "mediaId")); id != nil && !slices.Contains(v.product.images, v.image) {
			return v, reject("Media does not exist on the product", "variants", "0", "mediaId")
		}
	}
	values := make([]string, len(v.product.options))
	copy(values, v.values)
	for _, option := range children(in, "optionValues") {
		i := v.product.optionIndex(str(option, "optionName"))
		if i < 0 {
			return v, reject("Option does not exist", "variants", "0", "optionValues", "0")
		}
		values[i] = strings.TrimSpace(str(option, "name"))
	}
	if i := slices.Index(values, ""); i >= 0 {
		return v, reject("You need to add option values for "+v.product.options[i].name, "variants", "0")
	}
	v.values = values
	return v, nil
}

// checkUnique rejects a variant that has the option values of another than replaced.
func checkUnique(v, replaced *variant) *userError {
	if slices.ContainsFunc(v.product.variants, func(other *variant) bool { return other != replaced && slices.Equal(other.values, v.values) }) {
		return reject("The variant '"+v.title()+"' already exists. Please change at least one option value.", "variants", "0")
	}
	return nil
}

// addVariant stores a new variant, which is stocked at the primary location. Its SKU need not be unique.
func (s *Shop) addVariant(v *variant, in args) {
	s.add(v, "ProductVariant")
	s.logEvent("create", "PRODUCT_VARIANT", v)
	v.item = &item{variant: v}
	v.item.apply(child(in, "inventoryItem"))
	v.listValues()
	s.add(v.item, "InventoryItem")
	s.variants, v.product.variants = append(s.variants, v), append(v.product.variants, v)
	s.storeMetafields(v, in)
	s.stock(v.item, s.locations[0])
}

func (s *Shop) removeVariant(v *variant) {
	for _, l := range v.item.levels {
		l.location.levels = remove(s, l.location.levels, l)
	}
	delete(s.byID, v.item.globalID())
	s.variants, v.product.variants = remove(s, s.variants, v), remove(s, v.product.variants, v)
}

// eachVariant applies a bulk mutation. Unlike in Shopify, the inputs before a rejected one take effect.
func (s *Shop) eachVariant(a args, save func(p *product, in args) (*variant, *userError)) ([]any, *userError) {
	p, saved := lookup[*product](s, str(a, "productId")), []any{}
	if p == nil {
		return nil, reject(noProduct, "productId").withCode("PRODUCT_DOES_NOT_EXIST")
	}
	for _, in := range children(a, "variants") {
		v, e := save(p, in)
		if e != nil {
			return nil, e
		}
		saved = append(saved, v)
		s.productChanged(p)
	}
	return saved, nil
}

func (s *Shop) createVariants(a args) ([]any, *userError) {
	strategy := cmp.Or(str(a, "strategy"), "DEFAULT")
	return s.eachVariant(a, func(p *product, in args) (*variant, *userError) {
		var replaced *variant
		if only := p.variants[0]; len(p.variants) == 1 && (strategy == "REMOVE_STANDALONE_VARIANT" || strategy == "DEFAULT" && only.title() == defaultTitle) {
			replaced = only
		}
		v, e := s.editVariant(variant{product: p, price: "0.00"}, in)
		if e = cmp.Or(e, s.checkMetafields("ProductVariant", nil, in), checkUnique(&v, replaced)); e != nil {
			return nil, e
		}
		if strategy = "PRESERVE_STANDALONE_VARIANT"; replaced != nil {
			s.removeVariant(replaced)
			s.logEvent("destroy", "PRODUCT_VARIANT", replaced)
		}
		s.addVariant(&v, in)
		return &v, nil
	})
}

func (s *Shop) updateVariants(a args) ([]any, *userError) {
	return s.eachVariant(a, func(p *product, in args) (*variant, *userError) {
		v := lookup[*variant](s, str(in, "id"))
		if v == nil || v.product != p {
			return nil, reject("Product variant does not exist", "variants", "0", "id").withCode("PRODUCT_VARIANT_DOES_NOT_EXIST")
		}
		edited, e := s.editVariant(*v, in)
		if e = cmp.Or(e, checkUnique(&edited, v)); e != nil {
			return nil, e
		}
		*v = edited
		v.listValues()
		s.storeMetafields(v, in)
		s.editItem(v.item, child(in, "inventoryItem"))
		s.touch(&v.record)
		return v, nil
	})
}

func (s *Shop) deleteVariants(p *product, a args) (*product, *userError) {
	for _, id := range texts(a, "variantsIds") {
		v := lookup[*variant](s, id)
		if v == nil || v.product != p {
			return nil, reject("At least one variant does not belong to the product", "variantsIds", "0")
		}
		s.removeVariant(v)
		s.logEvent("destroy", "PRODUCT_VARIANT", v)
	}
	if len(p.variants) == 0 {
		p.options = s.defaultOptions()
		s.addVariant(&variant{product: p, price: "0.00", values: []string{defaultTitle}}, nil)
	}
	s.productChanged(p)
	return p, nil
}
