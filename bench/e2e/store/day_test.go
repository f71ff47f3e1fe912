//go:build servers

package store_test

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
)

// TestShopDay copies an untidy catalog from a store to its partner, and then plays a day of business on both
// sides. It judges by what a buyer and a packer see in the systems themselves, and expects no holds.
//
// With WOOCOMMERCE_STORES=http://KEY:SECRET@HOST[,...], real stores replace the simulated WooCommerce. They
// must be new and for tests only, so select one pair with -run.
func TestShopDay(t *testing.T) {
	rounds := 3
	if testing.Short() || realStores != "" {
		rounds = 1
	}
	for _, pair := range []struct {
		name          string
		home, partner func(*testing.T, bool) business
		short         bool
	}{
		{"woocommerce-shopify", newWooCommerce, newShopify, true},
		{"shopify-woocommerce", newShopify, newWooCommerce, false},
		{"woocommerce-woocommerce", newWooCommerce, newWooCommerce, false},
		{"woocommerce-warehouse", newWooCommerce, newWarehouse, true},
		{"shopify-warehouse", newShopify, newWarehouse, false},
	} {
		if testing.Short() && !pair.short {
			continue
		}
		t.Run(pair.name, func(t *testing.T) {
			t.Parallel()
			d := &day{sites: sites{t: t, timeout: rig.Timeout}, home: pair.home(t, true), partner: pair.partner(t, false)}
			if realStores != "" {
				d.timeout *= 4
			}
			d.open()
			d.trade(rounds)
			d.close()
		})
	}
}

// business is a store or a warehouse, with the people who work there. Orders are identified by their note.
type business interface {
	connector() string
	join(hub *rig.Server, site string) *rig.Server

	// offers returns what a buyer can put into the cart.
	offers() []offer
	// slips returns what a packer sees of each order.
	slips() []slip
	// mailed returns the recipients of the e-mails so far, apart from the one for a new account.
	mailed() []string

	setPrice(product, price string)
	// checkout places an order, which lowers the stock.
	checkout(o *order)
	pay(note string)
	ship(note string)
	cancel(note string)
	move(note string, to connectors.Address)
}

// shop is a business that has the original catalog, or makes refunds.
type shop interface {
	add(p product)
	// refund pays back an amount, and restocks some units of the first line.
	refund(note, amount string, units int)
}

// product is on sale in the home store.
type product struct {
	name, sku, category string
	grams, images       int
	// options has the values of each option after its name.
	options [][]string
	// sharedStock is kept for all variants together, if it is not zero.
	sharedStock int
	variants    []variant
}

type variant struct {
	// values has one for each option, or "" for any.
	values           []string
	sku, price, sale string
	stock            int // zero if it is not tracked
}

// untidyCatalog has shared stock only if both systems can keep it. Shopify cannot, and opens a hold.
func untidyCatalog(sharedStock bool) []product {
	products := []product{
		{name: "Mug", category: "Pots & Pans", grams: 340, images: 2, variants: []variant{{sku: "MUG", price: "12.50", stock: 500}}},
		{name: "Salt & Pepper", category: "Pots & Pans", variants: []variant{{price: "8.00", sale: "6.50", stock: 300}}},
		{name: "Card", variants: []variant{{sku: "CARD", price: "3.00"}}},
		{
			name: "Sock", sku: "SOCK", category: "Clothing", grams: 60, images: 1, options: [][]string{{"Size", "S", "M", "L", "XL", "XXL", "Kids"}},
			variants: []variant{
				{values: []string{"S"}, price: "9.00", stock: 110},
				{values: []string{"M"}, price: "9.00", stock: 120},
				{values: []string{"L"}, price: "9.50", stock: 130},
				{values: []string{"XL"}, price: "10.00", sale: "7.00", stock: 140},
				{values: []string{"XXL"}, sku: "SOCK-XXL", price: "11.00", stock: 150},
				{values: []string{"Kids"}, price: "5.00"},
			},
		},
		{
			name: "Tee", category: "Clothing", grams: 180, images: 1, options: [][]string{{"Color", "Red", "Black & White"}, {"Fit", "Slim", "Wide"}},
			variants: []variant{
				{values: []string{"Red", ""}, sku: "TEE-R", price: "20.00"},
				{values: []string{"Black & White", "Slim"}, sku: "TEE-BW", price: "22.00", sale: "18.00", stock: 200},
			},
		},
		{
			name: "Candle", sku: "CANDLE", options: [][]string{{"Scent", "Pine", "Rose"}},
			variants: []variant{{values: []string{"Pine"}, sku: "CANDLE-P", price: "15.00"}, {values: []string{"Rose"}, price: "16.00"}},
		},
	}
	if sharedStock {
		products[len(products)-1].sharedStock = 400
	}
	return products
}

// choices returns the values that a buyer can choose to get v.
func (p product) choices(v variant) [][]string {
	all := [][]string{nil}
	for i, option := range p.options {
		var longer [][]string
		for _, start := range all {
			for _, value := range option[1:] {
				if v.values[i] == "" || v.values[i] == value {
					longer = append(longer, append(slices.Clip(start), value))
				}
			}
		}
		all = longer
	}
	return all
}

// offer is one combination of a product's options.
type offer struct {
	product, category, price string
	values                   []string
	grams, images, stock     int
}

func (o offer) String() string {
	return fmt.Sprintf("%s %q for %s, %d g, %d images, in %q, stock %d", o.product, o.values, cents(o.price), o.grams, o.images, o.category, o.stock)
}

func rat(amount string) *big.Rat {
	r := new(big.Rat)
	r.SetString(amount) // "" is zero
	return r
}

func cents(amount string) string { return rat(amount).FloatString(2) }

// item is a line of an order.
type item struct {
	product string
	// options are pairs of a name and a value.
	options  [][2]string
	quantity int
}

func (i item) values() (values []string) {
	for _, option := range i.options {
		values = append(values, option[1])
	}
	return values
}

// Methods of payment, with WooCommerce's names.
const (
	card           = "card"
	transfer       = "bacs"
	cashOnDelivery = "cod"
)

// order is a checkout, and what has happened to it since.
type order struct {
	note, email, method string
	address             connectors.Address
	items               []item
	customer, coupon    bool // the coupon halves the prices

	seller, other business
	// total is what the seller's system charged at the checkout.
	total, refunded         string
	paid, shipped, canceled bool
}

const (
	buyerPhone  = "+49 30 5550100"
	shippingFee = "4.90"
	// handlingFee is charged for cash on delivery, by systems that have fees.
	handlingFee = "2.00"
)

// slip is what a packer needs to know about an order.
type slip struct {
	note, email, phone, total, refunded string
	address                             connectors.Address
	// due has a result of dueLine for each line.
	due                                    []string
	paid, cashOnDelivery, shipped, stopped bool
}

// dueLine describes units of a product. options may repeat a value, in any of the stores' notations.
func dueLine(units int, title string, options ...string) string {
	var values []string
	for option := range strings.SplitSeq(strings.Join(options, "; "), "; ") {
		if _, value, ok := strings.Cut(option, ": "); ok {
			option = value
		}
		values = append(values, strings.Split(option, " / ")...)
	}
	slices.Sort(values)
	product, _, _ := strings.Cut(title, " - ")
	return fmt.Sprintf("%d x %s %q", units, product, slices.DeleteFunc(slices.Compact(values), func(v string) bool { return v == "" }))
}

func (s slip) String() string {
	task := "await the payment"
	switch {
	case s.stopped:
		task, s.due = "do not ship", nil
	case s.shipped:
		task = "shipped"
	case s.paid:
		task = "ship"
	case s.cashOnDelivery:
		task = "ship and collect " + new(big.Rat).Sub(rat(s.total), rat(s.refunded)).FloatString(2)
	}
	a := s.address
	return fmt.Sprintf("%s: %s; %v; total %s, refunded %s; to %s, %s, %s %s, %s; %s, %s", s.note, task, slices.Sorted(slices.Values(s.due)),
		cents(s.total), cents(s.refunded), a.Name, a.Line1, a.PostalCode, a.City, a.Country, s.email, s.phone)
}

func (o *order) slip() slip {
	s := slip{
		note: o.note, email: o.email, phone: buyerPhone, total: o.total, refunded: o.refunded, address: o.address,
		paid: o.paid, cashOnDelivery: o.method == cashOnDelivery, shipped: o.shipped, stopped: o.canceled || o.refunded == o.total,
	}
	for _, i := range o.items {
		s.due = append(s.due, dueLine(i.quantity, i.product, i.values()...))
	}
	return s
}

// day has the expected state of both systems.
type day struct {
	sites
	home, partner business
	catalog       []product
	orders        []*order
}

func (d *day) open() {
	hasShopify := d.home.connector() == "shopify" || d.partner.connector() == "shopify"
	d.catalog = untidyCatalog(!hasShopify)
	for _, p := range d.catalog {
		d.home.(shop).add(p)
	}
	hub := startHub(d.t)
	d.agents = []*rig.Server{d.home.join(hub, "home"), d.partner.join(hub, "partner")}
	agree(d.t, d.agents[0], d.home.connector(), d.agents[1], "partner", d.partner.connector())
	d.settle("the catalog")
}

// moveStock changes the expected stock of an item.
func (d *day) moveStock(i item, by int) {
	p := &d.catalog[slices.IndexFunc(d.catalog, func(p product) bool { return p.name == i.product })]
	if p.sharedStock != 0 {
		p.sharedStock += by
	}
	for j, v := range p.variants {
		if v.stock != 0 && slices.ContainsFunc(p.choices(v), func(values []string) bool { return slices.Equal(values, i.values()) }) {
			p.variants[j].stock += by
		}
	}
}

// sell places an order, and expects the total that its seller computes from then on.
func (d *day) sell(seller business, story, method string, o order) *order {
	o.note, o.method, o.paid = fmt.Sprintf("%s #%d", story, len(d.orders)), method, method == card
	o.email = fmt.Sprintf("buyer%d@example.com", len(d.orders))
	o.address = connectors.Address{Name: "Ida O'Neil", Line1: fmt.Sprint("Am Rhein ", len(d.orders)), PostalCode: "50667", City: "Köln", Country: "DE"}
	if o.seller, o.other = seller, d.home; seller == d.home {
		o.other = d.partner
	}
	seller.checkout(&o)
	for _, i := range o.items {
		d.moveStock(i, -i.quantity)
	}
	d.orders = append(d.orders, &o)
	return &o
}

func (d *day) refund(o *order, amount string, units int) {
	o.seller.(shop).refund(o.note, amount, units)
	d.moveStock(o.items[0], units)
	o.refunded, o.items[0].quantity = amount, o.items[0].quantity-units
}

// story is an order, and the steps that follow once both systems have it. It returns those.
type story func(d *day, seller business) []func()

func stories() []story {
	mugs := func(n int) item { return item{"Mug", nil, n} }
	socks := func(size string, n int) item { return item{"Sock", [][2]string{{"Size", size}}, n} }
	tee := func(color, fit string, n int) item {
		return item{"Tee", [][2]string{{"Color", color}, {"Fit", fit}}, n}
	}
	ship := func(o *order) func() { return func() { o.other.ship(o.note); o.shipped = true } }
	pay := func(o *order, b business) func() { return func() { b.pay(o.note); o.paid = true } }
	return []story{
		func(d *day, seller business) []func() {
			o := d.sell(seller, "any fit", card, order{items: []item{tee("Red", "Slim", 1), tee("Red", "Wide", 2), tee("Black & White", "Slim", 1)}})
			return []func(){ship(o)}
		},
		func(d *day, seller business) []func() {
			o := d.sell(seller, "shipped before the transfer", transfer, order{items: []item{socks("M", 2), socks("L", 1)}, customer: true})
			return []func(){ship(o), pay(o, seller)}
		},
		func(d *day, seller business) []func() {
			d.sell(seller, "to collect", cashOnDelivery, order{items: []item{{"Salt & Pepper", nil, 2}, {"Candle", [][2]string{{"Scent", "Rose"}}, 1}}, coupon: true})
			o := d.sell(seller, "collected", cashOnDelivery, order{items: []item{socks("XL", 1)}})
			return []func(){ship(o), pay(o, o.other)}
		},
		func(d *day, seller business) []func() {
			o := d.sell(seller, "moved abroad", card, order{items: []item{mugs(4), {"Card", nil, 1}}, customer: true, coupon: true})
			return []func(){func() {
				o.address = connectors.Address{Name: "O'Neil & Sons", Line1: "Seeweg 1", PostalCode: "8001", City: "Zürich", Country: "CH"}
				o.other.move(o.note, o.address)
			}}
		},
		func(d *day, seller business) []func() {
			if _, ok := seller.(shop); !ok {
				return nil
			}
			o := d.sell(seller, "one unit refunded", card, order{items: []item{mugs(3), socks("S", 1)}})
			all := d.sell(seller, "all refunded", card, order{items: []item{socks("XXL", 2)}, customer: true})
			unpaid := d.sell(seller, "never paid", transfer, order{items: []item{socks("S", 3)}})
			return []func(){func() {
				d.refund(o, "12.50", 1)
				d.refund(all, all.total, 2)
				unpaid.other.cancel(unpaid.note)
				unpaid.canceled = true
				d.moveStock(unpaid.items[0], 3)
			}}
		},
	}
}

// trade plays all stories at once on both sides. After each round, the sides take turns to change a price.
func (d *day) trade(rounds int) {
	for round := range rounds {
		var steps [2][]func()
		for _, seller := range []business{d.home, d.partner} {
			for _, tell := range stories() {
				for i, step := range tell(d, seller) {
					steps[i] = append(steps[i], step)
				}
			}
		}
		d.settle("the checkouts")
		price := fmt.Sprintf("%d.90", 13+round)
		[]business{d.partner, d.home}[round%2].setPrice("Mug", price)
		d.catalog[0].variants[0].price = price
		for i, what := range []string{"the shipments, refunds and a new price", "the payments"} {
			for _, step := range steps[i] {
				step()
			}
			d.settle(what)
		}
	}
}

// wantOffers returns the expected offers. The warehouse knows only names, regular prices and stock.
func (d *day) wantOffers(b business) (want []string) {
	for _, p := range d.catalog {
		for _, v := range p.variants {
			o := offer{product: p.name, price: v.price, stock: v.stock + p.sharedStock}
			choices := p.choices(v)
			if b.connector() != "postgres" {
				o.price, o.grams, o.images, o.category = choose(v.sale != "", v.sale, v.price), p.grams, p.images, p.category
			} else if d.home.connector() != "shopify" { // which has a variant for each choice
				choices = [][]string{slices.DeleteFunc(slices.Clone(v.values), func(value string) bool { return value == "" })}
			}
			for _, o.values = range choices {
				want = append(want, o.String())
			}
		}
	}
	return want
}

func texts[T fmt.Stringer](list []T) (texts []string) {
	for _, element := range list {
		texts = append(texts, element.String())
	}
	return texts
}

// settle waits until both systems are as expected, and the agents have neither holds nor work.
func (d *day) settle(what string) {
	d.t.Helper()
	d.await(what, func() (err error) {
		var want []slip
		for _, o := range d.orders {
			want = append(want, o.slip())
		}
		for name, b := range map[string]business{"home": d.home, "partner": d.partner} {
			err = errors.Join(err,
				compare("what a buyer sees at "+name, texts(b.offers()), d.wantOffers(b)),
				compare("what a packer sees at "+name, texts(b.slips()), texts(want)))
		}
		if err != nil {
			return err
		}
		return d.checkNoWork()
	})
}

func (d *day) close() {
	var lines int
	for _, o := range d.orders {
		if lines += len(o.items); slices.Contains(o.other.mailed(), o.email) && !o.mailedByPerson() {
			d.t.Errorf("the copy of the order %q has sent e-mail to its buyer", o.note)
		}
	}
	d.settle("the end of the day")
	for _, agent := range d.agents {
		agent.CheckInSync()
	}
	d.t.Logf("%d products with %d and %d offers; %d orders with %d lines on each side; 0 differences, 0 holds",
		len(d.catalog), len(d.home.offers()), len(d.partner.offers()), len(d.orders), lines)
}

// mailedByPerson reports whether a person has changed the status of the copy, which a store tells the buyer.
func (o *order) mailedByPerson() bool { return o.shipped || o.canceled }
