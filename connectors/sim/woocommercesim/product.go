package woocommercesim

import (
	"cmp"
	"fmt"
	"html"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	variable = "variable"
	// WeightUnit is the store's unit of weight.
	WeightUnit = "lbs"
	// mediaURL is where the store serves its images.
	mediaURL = "https://shop.example/wp-content/uploads/"
)

func (e *entity) isVariable() bool { return e.kind == products && e.text("type") == variable }

var (
	notInSlug = regexp.MustCompile(`[^\pL\pN_]+`)
	// unsafeTag stands for the tags that the API's HTML filter removes.
	unsafeTag = regexp.MustCompile(`(?i)</?(iframe|script|style|form|input|embed|svg|source)\b[^>]*>`)
)

func slugOf(name string) string {
	if decoded, err := url.PathUnescape(name); err == nil {
		name = decoded
	}
	slug := strings.Trim(notInSlug.ReplaceAllString(strings.ToLower(html.UnescapeString(name)), "-"), "-")
	return strings.ToLower(url.PathEscape(slug))
}

// validateImages rejects an unknown id, and a source that is not the public URL of an image.
func (s *Store) validateImages(e *entity, body document) error {
	images, noun := documents(body["images"]), "product"
	if image, ok := body["image"].(document); ok && e.kind == variations {
		images, noun = []document{image}, "variation"
	}
	for _, image := range images {
		source, _, _ := strings.Cut(text(image["src"]), "?")
		switch id := number(image["id"]); {
		case id != 0 && s.media[id] == "":
			return reject("woocommerce_"+noun+"_invalid_image_id", "The image ID is invalid.")
		case id == 0 && source != "" && (!strings.HasPrefix(source, "http") || !slices.Contains([]string{".jpg", ".png", ".webp"}, path.Ext(source))):
			return reject("woocommerce_"+noun+"_image_upload_error", "Error getting remote image.")
		}
	}
	return nil
}

// attach returns an image of a request as the store keeps it. Each source is loaded anew, under a new URL.
func (s *Store) attach(image document) any {
	id := number(image["id"])
	if source, _, _ := strings.Cut(text(image["src"]), "?"); id == 0 && source != "" {
		id = s.newID()
		s.media[id] = fmt.Sprint(mediaURL, id, "-", path.Base(source))
		s.Uploads++
	}
	if id == 0 {
		return nil
	}
	return document{"id": id, "src": s.media[id]}
}

func (s *Store) saveProduct(e *entity, body document) {
	for _, name := range []string{"virtual", "downloadable"} {
		if flag, ok := body[name].(bool); ok {
			e.members[name] = flag
		}
	}
	if body["virtual"] == true {
		e.members["weight"] = ""
	}
	e.savePrices(body)
	e.saveStock(body)
	if body["attributes"] != nil {
		e.members["attributes"] = s.attributesOf(e, documents(body["attributes"]))
	}
	if e.kind == variations {
		if image, ok := body["image"].(document); ok {
			e.members["image"] = s.attach(image)
		}
		s.byID[e.parent].modified = s.now() // the store saves the product too, for its range of prices
		return
	}
	if body["images"] != nil {
		e.members["images"] = simkit.Map(documents(body["images"]), s.attach)
	}
	if body["categories"] != nil {
		e.categories = nil
		for _, c := range documents(body["categories"]) {
			if category := s.find(categories, c["id"]); category != nil {
				e.categories = append(e.categories, category)
			}
		}
	}
	if body["tags"] != nil {
		tags := []any{}
		for _, tag := range documents(body["tags"]) {
			tags = append(tags, document{"id": s.newID(), "name": html.EscapeString(text(tag["name"]))})
		}
		e.members["tags"] = tags
	}
	if body["slug"] == nil && e.text("slug") != "" || e.text("slug") == "" && e.text("status") == "draft" {
		return
	}
	slug := slugOf(cmp.Or(e.text("slug"), e.text("name")))
	e.members["slug"] = slug
	for n := 2; s.holder(e, e.members, "slug") != nil; n++ {
		e.members["slug"] = fmt.Sprintf("%s-%d", slug, n)
	}
}

// savePrices drops a sale price that is not below the regular one, and the prices of a variable product.
func (e *entity) savePrices(body document) {
	for i, name := range []string{"date_on_sale_from_gmt", "date_on_sale_to_gmt"} {
		if body[name] != nil || e.isVariable() {
			e.sale[i], _ = time.Parse(timeLayout, text(body[name])) // "" clears it
		}
	}
	if e.isVariable() {
		e.members["regular_price"] = ""
	}
	if e.text("sale_price") != "" && amount(e.text("sale_price")).Cmp(amount(cmp.Or(e.text("regular_price"), "0"))) >= 0 {
		e.members["sale_price"] = ""
	}
}

// price returns what a variant costs at a time, or "".
func (e *entity) price(now time.Time) string {
	if now.Before(e.sale[0]) || !e.sale[1].IsZero() && now.After(e.sale[1]) {
		return e.text("regular_price")
	}
	return cmp.Or(e.text("sale_price"), e.text("regular_price"))
}

func (e *entity) saveStock(body document) {
	if tracks, ok := body["manage_stock"].(bool); ok {
		e.tracksStock = tracks
	}
	if !e.tracksStock {
		e.quantity, e.members["backorders"] = 0, "no"
	} else if body["stock_quantity"] != nil {
		e.quantity = number(body["stock_quantity"])
	}
}

// stockOwner returns the entity whose stock a sale of a variant lowers, or nil if that is not tracked.
func (s *Store) stockOwner(e *entity) *entity {
	switch {
	case e == nil, e.tracksStock:
		return e
	case e.kind == variations && s.byID[e.parent].tracksStock:
		return s.byID[e.parent]
	}
	return nil
}

func (s *Store) stockStatus(e *entity) string {
	switch owner := s.stockOwner(e); {
	case owner == nil:
		return e.text("stock_status")
	case owner.quantity > 0:
		return "instock"
	case owner.text("backorders") != "no":
		return "onbackorder"
	}
	return "outofstock"
}

// attributesOf returns the attributes of a request as the store keeps them. A variation can use only those
// that its product varies, and has none for which a buyer may choose any value.
func (s *Store) attributesOf(e *entity, written []document) []any {
	attributes := []any{}
	for _, a := range written {
		if global := s.find(globalAttributes, a["id"]); global != nil {
			a["name"] = global.text("name")
			if options, ok := a["options"].([]any); ok {
				slices.SortFunc(options, func(a, b any) int { return strings.Compare(text(a), text(b)) })
			}
		}
		if e.kind == products {
			attributes = append(attributes, a)
		}
	}
	if e.kind == products {
		return attributes
	}
	for _, offered := range s.byID[e.parent].attributes() {
		i := slices.IndexFunc(written, func(a document) bool { return a["name"] == offered["name"] && text(a["option"]) != "" })
		if i >= 0 && offered["variation"] == true {
			attributes = append(attributes, written[i])
		}
	}
	return attributes
}

// title returns the options of a variation.
func (e *entity) title(separator string) string {
	var options []string
	for _, a := range e.attributes() {
		options = append(options, text(a["option"]))
	}
	return strings.Join(options, separator)
}

// skuOf returns the SKU that the API reports. A variation without one has that of its product.
func (s *Store) skuOf(e *entity) string {
	if e.kind == variations {
		return cmp.Or(e.text("sku"), s.byID[e.parent].text("sku"))
	}
	return e.text("sku")
}

func (s *Store) renderProduct(e *entity, doc document) {
	doc["parent_id"], doc["manage_stock"], doc["stock_quantity"] = e.parent, e.tracksStock, nil
	doc["sku"], doc["stock_status"], doc["price"] = s.skuOf(e), s.stockStatus(e), e.price(s.now())
	if owner := s.stockOwner(e); owner != nil {
		if doc["stock_quantity"], doc["backorders"] = owner.quantity, owner.text("backorders"); owner != e {
			doc["manage_stock"] = "parent"
		}
	}
	if e.kind == variations {
		doc["weight"] = cmp.Or(e.text("weight"), s.byID[e.parent].text("weight"))
		return
	}
	terms := []document{}
	for _, c := range e.categories {
		terms = append(terms, document{"id": c.id, "name": c.text("name"), "slug": slugOf(c.text("name"))})
	}
	if len(terms) == 0 {
		terms = append(terms, document{"id": 1 << 30, "name": "Uncategorized", "slug": "uncategorized"})
	}
	doc["variations"], doc["categories"] = s.variationIDs(e), terms
}

// Offer is something that a buyer can put into the cart.
type Offer struct {
	// Name is that of the product, followed by the buyer's choices: "Sock, Size: M".
	Name  string
	Price string
}

// Offers returns everything that is on sale: published, priced, in stock or on backorder, and for a
// variation with values that its product lists.
func (s *Store) Offers() (offers []Offer) {
	for _, e := range s.entities {
		product := cmp.Or(s.byID[e.parent], e)
		if !e.isVariant() || e.text("status") != "publish" || product.text("status") != "publish" || e.price(s.now()) == "" || s.stockStatus(e) == "outofstock" {
			continue
		}
		names := []string{html.UnescapeString(product.text("name"))}
		for _, offered := range product.attributes() {
			if offered["variation"] == true && e != product {
				names = e.withChoices(names, offered)
			}
		}
		for _, name := range names {
			offers = append(offers, Offer{name, e.price(s.now())})
		}
	}
	return offers
}

// withChoices appends to each name each value of an attribute that selects the variation.
func (e *entity) withChoices(names []string, offered document) (longer []string) {
	chosen := ""
	for _, a := range e.attributes() {
		if a["name"] == offered["name"] {
			chosen = text(a["option"])
		}
	}
	options, _ := offered["options"].([]any)
	for _, name := range names {
		for _, option := range options {
			if chosen == "" || chosen == text(option) {
				longer = append(longer, fmt.Sprintf("%s, %s: %s", name, offered["name"], option))
			}
		}
	}
	return longer
}
