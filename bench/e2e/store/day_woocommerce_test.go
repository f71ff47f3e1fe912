//go:build servers

package store_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"image"
	"image/png"
	"io"
	"math"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
)

type doc = map[string]any

// simulated is a store behind its API.
type simulated struct {
	t          *testing.T
	definition simkit.Definition
	sim        *simkit.Server // nil for a real store
	url        string
}

func simulate(t *testing.T, d simkit.Definition) simulated {
	sim := simkit.New(d, simkit.Config{Quota: -1})
	t.Cleanup(sim.Close)
	api := httptest.NewServer(sim)
	t.Cleanup(api.Close)
	return simulated{t, d, sim, api.URL}
}

func (s *simulated) connector() string { return s.definition.Connector }

func (s *simulated) join(hub *rig.Server, site string) *rig.Server {
	return joinShop(s.t, hub, site, s.definition, s.url)
}

// send makes a request as a person, and decodes the response into out unless that is nil.
func (s *simulated) send(method, path string, body, out any) {
	s.t.Helper()
	var encoded []byte
	if body != nil {
		encoded, _ = json.Marshal(body)
	}
	r, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, bytes.NewReader(encoded))
	must(s.t, err)
	auth := s.definition.UserAuth
	r.SetBasicAuth(auth.Username, auth.Secret.Reveal())
	r.Header.Set("X-Shopify-Access-Token", auth.Secret.Reveal())
	r.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(r)
	must(s.t, err)
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if must(s.t, err); resp.StatusCode >= http.StatusBadRequest {
		s.t.Fatalf("%s %s: %s", method, path, raw)
	}
	if out != nil {
		must(s.t, json.Unmarshal(raw, out))
	}
}

// imageURLs serves some images for a store to load.
func imageURLs(t *testing.T, p product) (urls []string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = png.Encode(w, image.NewGray(image.Rect(0, 0, 8, 8)))
	}))
	t.Cleanup(server.Close)
	for i := range p.images {
		urls = append(urls, fmt.Sprintf("%s/%s-%d.png", server.URL, p.name, i))
	}
	return urls
}

// wooCommerce uses only the REST API, so it also works with a real store.
type wooCommerce struct{ simulated }

const gramsPerPound = 453.59237

// newWooCommerce returns a German store whose prices include VAT if it is the home store, and otherwise one that
// adds another tax. Neither taxes goods for Switzerland.
func newWooCommerce(t *testing.T, home bool) business {
	w := &wooCommerce{}
	if stores := strings.Split(realStores, ","); stores[0] == "" {
		w.simulated = simulate(t, woocommercesim.Definition())
	} else {
		u, err := url.Parse(stores[len(stores)-1])
		if home {
			u, err = url.Parse(stores[0])
		}
		must(t, err)
		d := woocommercesim.Definition()
		secret, _ := u.User.Password()
		d.SyncAuth.Username, d.SyncAuth.Secret, u.User = u.User.Username(), connectors.NewSecret(secret), nil
		d.UserAuth, d.Options = d.SyncAuth, map[string]string{"customer_interval": "5s"}
		w.simulated = simulated{t: t, definition: d, url: u.String()}
	}
	for option, value := range map[string]string{
		"general/woocommerce_calc_taxes": "yes", "general/woocommerce_default_country": "DE:DE-BE",
		"tax/woocommerce_prices_include_tax": choose(home, "yes", "no"),
	} {
		w.call(http.MethodPut, "settings/"+option, doc{"value": value}, nil)
	}
	w.create("taxes", doc{"country": "DE", "rate": choose(home, "19", "7")})
	w.create("coupons", doc{"code": "half", "discount_type": "percent", "amount": "50"})
	return w
}

func (w *wooCommerce) call(method, path string, body, out any) {
	w.t.Helper()
	w.send(method, "/wp-json/wc/v3/"+path, body, out)
}

func (w *wooCommerce) create(path string, body doc) int {
	w.t.Helper()
	var created struct{ ID int }
	w.call(http.MethodPost, path, body, &created)
	return created.ID
}

func (w *wooCommerce) add(p product) {
	describe := func(v variant, body doc) doc {
		body["sku"], body["regular_price"], body["sale_price"], body["manage_stock"] = v.sku, v.price, v.sale, v.stock != 0
		if v.stock != 0 {
			body["stock_quantity"] = v.stock
		}
		return body
	}
	images, attributes := []doc{}, []doc{}
	for _, source := range imageURLs(w.t, p) {
		images = append(images, doc{"src": source})
	}
	body := doc{"name": p.name, "images": images}
	if p.grams != 0 {
		body["weight"] = fmt.Sprintf("%.4f", float64(p.grams)/gramsPerPound)
	}
	if p.category != "" {
		var categories []wooNamed
		w.call(http.MethodGet, "products/categories", nil, &categories)
		if i := slices.IndexFunc(categories, func(c wooNamed) bool { return html.UnescapeString(c.Name) == p.category }); i >= 0 {
			body["categories"] = []doc{{"id": categories[i].ID}}
		} else {
			body["categories"] = []doc{{"id": w.create("products/categories", doc{"name": p.category})}}
		}
	}
	if p.options == nil {
		w.create("products", describe(p.variants[0], body))
		return
	}
	for _, option := range p.options {
		attributes = append(attributes, doc{"name": option[0], "options": option[1:], "variation": true, "visible": true})
	}
	body["type"], body["attributes"] = "variable", attributes
	id := w.create("products", describe(variant{sku: p.sku, stock: p.sharedStock}, body))
	for _, v := range p.variants {
		var chosen []doc
		for i, value := range v.values {
			if value != "" {
				chosen = append(chosen, doc{"name": p.options[i][0], "option": value})
			}
		}
		w.create(fmt.Sprint("products/", id, "/variations"), describe(v, doc{"attributes": chosen}))
	}
}

type wooNamed struct {
	ID         int
	Name, Slug string
}

// wooProduct is a product or a variation.
type wooProduct struct {
	wooNamed
	Type, Status, Price, Weight string
	Parent                      int    `json:"parent_id"`
	StockStatus                 string `json:"stock_status"`
	Stock                       int    `json:"stock_quantity"`
	Images                      []struct{}
	Categories                  []wooNamed
	Attributes                  []struct {
		Name, Option string
		Options      []string
		Variation    bool
	}
}

// wooOffer is an offer with the ids that the cart needs.
type wooOffer struct {
	offer
	productID, variationID int
}

func (w *wooCommerce) shelves() (offers []wooOffer) {
	var products, variations []wooProduct
	w.call(http.MethodGet, "products?per_page=100", nil, &products)
	w.call(http.MethodGet, "variations?per_page=100", nil, &variations)
	for _, p := range products {
		for _, v := range append([]wooProduct{p}, variations...) {
			isVariant := v.ID == p.ID && p.Type == "simple" || v.Parent == p.ID
			if !isVariant || p.Status != "publish" || v.Status != "publish" || v.Price == "" || v.StockStatus == "outofstock" {
				continue
			}
			pounds, _ := strconv.ParseFloat(cmp.Or(v.Weight, p.Weight), 64)
			o := wooOffer{offer{product: html.UnescapeString(p.Name), price: v.Price, images: len(p.Images), stock: v.Stock}, p.ID, 0}
			if o.grams = int(math.Round(pounds * gramsPerPound)); v.ID != p.ID {
				o.variationID = v.ID
			}
			for _, c := range p.Categories {
				if c.Slug != "uncategorized" {
					o.category += html.UnescapeString(c.Name)
				}
			}
			for _, o.values = range p.selections(v) {
				offers = append(offers, o)
			}
		}
	}
	return offers
}

// selections returns the choices on the product's page that lead to v.
func (p wooProduct) selections(v wooProduct) [][]string {
	var page product
	var selected variant
	for _, a := range p.Attributes {
		if !a.Variation {
			continue
		}
		option, value := []string{a.Name}, ""
		for _, listed := range a.Options {
			option = append(option, html.UnescapeString(listed))
		}
		for _, own := range v.Attributes {
			if own.Name == a.Name {
				value = html.UnescapeString(own.Option)
			}
		}
		page.options, selected.values = append(page.options, option), append(selected.values, value)
	}
	return page.choices(selected)
}

func (w *wooCommerce) offers() (offers []offer) {
	for _, o := range w.shelves() {
		offers = append(offers, o.offer)
	}
	return offers
}

func (w *wooCommerce) choose(i item) wooOffer {
	offers := w.shelves()
	return offers[slices.IndexFunc(offers, func(o wooOffer) bool { return o.product == i.product && slices.Equal(o.values, i.values()) })]
}

func (w *wooCommerce) setPrice(product, price string) {
	w.call(http.MethodPut, fmt.Sprint("products/", w.choose(item{product: product}).productID), doc{"regular_price": price}, nil)
}

func wooAddress(a connectors.Address) doc {
	first, last, _ := strings.Cut(a.Name, " ")
	return doc{"first_name": first, "last_name": last, "address_1": a.Line1, "postcode": a.PostalCode, "city": a.City, "country": a.Country}
}

func (w *wooCommerce) checkout(o *order) {
	var lines []doc
	for _, i := range o.items {
		chosen, options := w.choose(i), []doc{}
		for _, option := range i.options {
			options = append(options, doc{"key": strings.ToLower(option[0]), "value": option[1]})
		}
		lines = append(lines, doc{"product_id": chosen.productID, "variation_id": chosen.variationID, "quantity": i.quantity, "meta_data": options})
	}
	billing := wooAddress(o.address)
	billing["email"], billing["phone"] = o.email, buyerPhone
	body := doc{
		"status": choose(o.method == transfer, "on-hold", "processing"), "payment_method": o.method, "customer_note": o.note,
		"billing": billing, "shipping": wooAddress(o.address), "line_items": lines,
		"shipping_lines": []doc{{"method_id": "flat_rate", "method_title": "Parcel", "total": shippingFee}},
	}
	if o.customer {
		body["customer_id"] = w.create("customers", doc{"email": o.email, "username": "", "password": ""})
	}
	if o.coupon {
		body["coupon_lines"] = []doc{{"code": "half"}}
	}
	if o.method == cashOnDelivery {
		body["fee_lines"] = []doc{{"name": "Handling", "total": handlingFee}}
	}
	var placed wooOrder
	w.call(http.MethodPost, "orders", body, &placed)
	o.total = placed.Total
}

type wooMeta []struct {
	Key   string
	Value any
}

type wooLine struct {
	ID, Quantity int
	Name         string
	Product      int     `json:"product_id"`
	Variation    int     `json:"variation_id"`
	Meta         wooMeta `json:"meta_data"`
}

type wooOrder struct {
	ID                int
	Status, Total     string
	Note              string `json:"customer_note"`
	Method            string `json:"payment_method"`
	Paid              string `json:"date_paid_gmt"`
	Billing, Shipping map[string]string
	Lines             []wooLine `json:"line_items"`
	Refunds           []struct{}
	Meta              wooMeta `json:"meta_data"`
}

func (w *wooCommerce) orders() (orders []wooOrder) {
	w.call(http.MethodGet, "orders?per_page=100", nil, &orders)
	return orders
}

func (w *wooCommerce) order(note string) wooOrder {
	orders := w.orders()
	return orders[slices.IndexFunc(orders, func(o wooOrder) bool { return o.Note == note })]
}

func (w *wooCommerce) slips() (slips []slip) {
	offers := w.shelves()
	for _, o := range w.orders() {
		to := o.Shipping
		s := slip{
			note: o.Note, email: o.Billing["email"], phone: o.Billing["phone"], total: o.Total, paid: o.Paid != "", cashOnDelivery: o.Method == cashOnDelivery,
			shipped: o.Status == "completed", stopped: o.Status == "cancelled" || o.Status == "refunded",
			address: connectors.Address{
				Name: html.UnescapeString(to["first_name"] + " " + to["last_name"]), Line1: to["address_1"], PostalCode: to["postcode"], City: to["city"], Country: to["country"],
			},
		}
		for _, m := range o.Meta { // no status says that an order was shipped before it was paid
			s.shipped = s.shipped || m.Key == "_entente_order" && strings.Contains(fmt.Sprint(m.Value), `"fulfillment":"fulfilled"`)
		}
		var refunds []struct {
			Amount string
			Lines  []wooLine `json:"line_items"`
		}
		if len(o.Refunds) > 0 {
			w.call(http.MethodGet, fmt.Sprint("orders/", o.ID, "/refunds"), nil, &refunds)
		}
		refundedUnits := map[string]int{} // negative, by the id of the line
		for _, r := range refunds {
			s.refunded = new(big.Rat).Add(rat(s.refunded), rat(r.Amount)).FloatString(2)
			for _, l := range r.Lines {
				for _, m := range l.Meta {
					if m.Key == "_refunded_item_id" {
						refundedUnits[fmt.Sprint(m.Value)] += l.Quantity
					}
				}
			}
		}
		for _, l := range o.Lines {
			s.due = append(s.due, l.due(l.Quantity+refundedUnits[fmt.Sprint(l.ID)], offers))
		}
		slips = append(slips, s)
	}
	return slips
}

// due describes a line, which must refer to an offer with the options that it shows.
func (l wooLine) due(units int, offers []wooOffer) string {
	var options []string
	for _, m := range l.Meta {
		if !strings.HasPrefix(m.Key, "_") {
			options = append(options, html.UnescapeString(fmt.Sprint(m.Value)))
		}
	}
	shown := dueLine(units, html.UnescapeString(l.Name), options...)
	if !slices.ContainsFunc(offers, func(o wooOffer) bool {
		return o.productID == l.Product && o.variationID == l.Variation && dueLine(units, o.product, o.values...) == shown
	}) {
		shown += " of another product"
	}
	return shown
}

func (w *wooCommerce) update(note string, body doc) {
	w.call(http.MethodPut, fmt.Sprint("orders/", w.order(note).ID), body, nil)
}

func (w *wooCommerce) pay(note string) {
	if w.order(note).Status != "completed" {
		w.update(note, doc{"status": "processing"})
	}
}

func (w *wooCommerce) ship(note string)   { w.update(note, doc{"status": "completed"}) }
func (w *wooCommerce) cancel(note string) { w.update(note, doc{"status": "cancelled"}) }

func (w *wooCommerce) move(note string, to connectors.Address) {
	w.update(note, doc{"shipping": wooAddress(to)})
}

func (w *wooCommerce) refund(note, amount string, units int) {
	o := w.order(note)
	w.create(fmt.Sprint("orders/", o.ID, "/refunds"), doc{"amount": amount, "api_refund": false, "line_items": []doc{{"id": o.Lines[0].ID, "quantity": units, "refund_total": 0}}})
}

// mailed knows nothing about a real store.
func (w *wooCommerce) mailed() (recipients []string) {
	if w.sim == nil {
		return nil
	}
	w.sim.Edit(func(e simkit.Editor) {
		recipients = slices.Clone(e.(*woocommercesim.Store).Mails)
		for _, customer := range e.Rows("order", "customer") {
			if i := slices.Index(recipients, customer.Fields["email"].AsText()); i >= 0 {
				recipients = slices.Delete(recipients, i, i+1)
			}
		}
	})
	return recipients
}
