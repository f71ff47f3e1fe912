//go:build servers

package store_test

import (
	"cmp"
	"encoding/json"
	"math"
	"math/big"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// shopifyStore keeps its catalog through the API, and its orders through the simulator's forms.
type shopifyStore struct {
	simulated
	collections map[string]string // ids by title
}

func newShopify(t *testing.T, _ bool) business {
	return &shopifyStore{simulate(t, shopifysim.Definition()), map[string]string{}}
}

func (s *shopifyStore) graphQL(query string, variables doc, out any) {
	s.t.Helper()
	var raw json.RawMessage
	s.send(http.MethodPost, "/admin/api/"+shopify.APIVersion+"/graphql.json", doc{"query": query, "variables": variables}, &raw)
	if strings.Contains(string(raw), `"message"`) {
		s.t.Fatalf("%s: %s", query, raw)
	}
	must(s.t, json.Unmarshal(raw, &struct{ Data any }{out}))
}

func (s *shopifyStore) edit(f func(simkit.Editor) error) {
	s.t.Helper()
	var err error
	s.sim.Edit(func(e simkit.Editor) { err = f(e) })
	must(s.t, err)
}

type shopifyNode struct{ ID string }

// add creates a variant for each choice, since Shopify has none for "any".
func (s *shopifyStore) add(p product) {
	input, options, media := doc{"title": p.name}, []doc{}, []doc{}
	if p.category != "" {
		if s.collections[p.category] == "" {
			var out struct {
				R struct{ Collection shopifyNode }
			}
			s.graphQL(`mutation M($in: CollectionInput!) { r: collectionCreate(input: $in) { collection { id } userErrors { message } } }`, doc{"in": doc{"title": p.category}}, &out)
			s.collections[p.category] = out.R.Collection.ID
		}
		input["collectionsToJoin"] = []string{s.collections[p.category]}
	}
	for _, option := range p.options {
		var values []doc
		for _, name := range option[1:] {
			values = append(values, doc{"name": name})
		}
		options = append(options, doc{"name": option[0], "values": values})
	}
	for _, source := range imageURLs(s.t, p) {
		media = append(media, doc{"originalSource": source, "mediaContentType": "IMAGE"})
	}
	input["productOptions"] = options
	var created struct {
		R            struct{ Product shopifyNode }
		Publications struct{ Nodes []shopifyNode }
	}
	s.graphQL(`mutation M($in: ProductCreateInput!, $media: [CreateMediaInput!]) { r: productCreate(product: $in, media: $media) { product { id } userErrors { message } } }`,
		doc{"in": input, "media": media}, &created)
	s.graphQL(`query Q { publications(first: 1) { nodes { id } } }`, nil, &created)
	id := created.R.Product.ID
	s.graphQL(`mutation M($id: ID!, $channel: ID!) { publishablePublish(id: $id, input: [{publicationId: $channel}]) { userErrors { message } } }`,
		doc{"id": id, "channel": created.Publications.Nodes[0].ID}, nil)
	strategy := "REMOVE_STANDALONE_VARIANT"
	for _, v := range p.variants {
		choices := p.choices(v)
		for _, chosen := range choices {
			if len(choices) > 1 {
				v.sku = ""
			}
			s.addVariant(id, strategy, p, v, chosen)
			strategy = "PRESERVE_STANDALONE_VARIANT"
		}
	}
}

func (s *shopifyStore) addVariant(productID, strategy string, p product, v variant, chosen []string) {
	options := []doc{{"optionName": "Title", "name": "Default Title"}}
	for i, name := range chosen {
		options = append(options[:i], doc{"optionName": p.options[i][0], "name": name})
	}
	input := doc{
		"optionValues": options, "price": cmp.Or(v.sale, v.price),
		"inventoryItem": doc{"sku": v.sku, "measurement": doc{"weight": doc{"unit": "GRAMS", "value": p.grams}}},
	}
	if v.sale != "" {
		input["compareAtPrice"] = v.price
	}
	var out struct {
		R struct{ ProductVariants []shopifyNode }
	}
	s.graphQL(`mutation M($id: ID!, $in: ProductVariantsBulkInput!, $strategy: ProductVariantsBulkCreateStrategy) {
		r: productVariantsBulkCreate(productId: $id, variants: [$in], strategy: $strategy) { productVariants { id } userErrors { message } } }`,
		doc{"id": productID, "in": input, "strategy": strategy}, &out)
	if v.stock != 0 {
		s.edit(func(e simkit.Editor) error {
			_, err := e.CreateRow("catalog", "stock", values{"variant": value.Text(path.Base(out.R.ProductVariants[0].ID)), "available": value.Int(int64(v.stock))})
			return err
		})
	}
}

// shelves returns the offers by the keys of their variants.
func (s *shopifyStore) shelves() map[string]offer {
	var out struct {
		ProductVariants struct {
			Nodes []struct {
				ID, Price         string
				InventoryQuantity int
				SelectedOptions   []struct{ Value string }
				InventoryItem     struct {
					Tracked     bool
					Measurement struct {
						Weight struct {
							Unit  string
							Value json.Number
						}
					}
				}
				Product struct {
					Title              string
					Media, Collections struct{ Nodes []struct{ Title string } }
				}
			}
		}
	}
	s.graphQL(`query Q { productVariants(first: 100) { nodes { id price inventoryQuantity selectedOptions { value }
		inventoryItem { tracked measurement { weight { unit value } } }
		product { title media(first: 5) { nodes { id } } collections(first: 5) { nodes { title } } } } } }`, nil, &out)
	onSale, offers := map[connectors.Key]bool{}, map[string]offer{}
	s.sim.Edit(func(e simkit.Editor) {
		for _, o := range e.(*shopifysim.Shop).Offers() {
			onSale[o.Variant] = true
		}
	})
	for _, v := range out.ProductVariants.Nodes {
		weight, _ := v.InventoryItem.Measurement.Weight.Value.Float64()
		o := offer{product: v.Product.Title, price: v.Price, images: len(v.Product.Media.Nodes)}
		o.grams = int(math.Round(weight * map[string]float64{"GRAMS": 1, "KILOGRAMS": 1000}[v.InventoryItem.Measurement.Weight.Unit]))
		if v.InventoryItem.Tracked {
			o.stock = v.InventoryQuantity
		}
		for _, c := range v.Product.Collections.Nodes {
			o.category += c.Title
		}
		for _, option := range v.SelectedOptions {
			if option.Value != "Default Title" {
				o.values = append(o.values, option.Value)
			}
		}
		if key := path.Base(v.ID); onSale[connectors.Key(key)] {
			offers[key] = o
		}
	}
	return offers
}

func (s *shopifyStore) offers() (offers []offer) {
	for _, o := range s.shelves() {
		offers = append(offers, o)
	}
	return offers
}

func (s *shopifyStore) choose(i item) (key string, o offer) {
	for key, o := range s.shelves() {
		if o.product == i.product && slices.Equal(o.values, i.values()) {
			return key, o
		}
	}
	s.t.Fatalf("the store does not offer %v", i)
	return "", o
}

func dollars(amount string) value.Value {
	v, _ := connectors.Money(amount, "USD")
	return v
}

func (s *shopifyStore) setPrice(product, price string) {
	key, _ := s.choose(item{product: product})
	s.edit(func(e simkit.Editor) error {
		return e.EditRow("catalog", "variant", connectors.Key(key), values{"price": dollars(price)})
	})
}

// checkout adds 8% tax to the goods. Shopify makes a customer of every buyer.
func (s *shopifyStore) checkout(o *order) {
	var lines []values
	goods, discount, billing := new(big.Rat), new(big.Rat), o.address
	for _, i := range o.items {
		key, chosen := s.choose(i)
		lines = append(lines, values{"product": value.Text(key), "quantity": value.Int(int64(i.quantity))})
		goods.Add(goods, new(big.Rat).Mul(rat(chosen.price), big.NewRat(int64(i.quantity), 1)))
	}
	if billing.Phone = buyerPhone; o.coupon {
		discount.Mul(goods, big.NewRat(1, 2))
	}
	tax := goods.Mul(goods.Sub(goods, discount), big.NewRat(8, 100))
	s.edit(func(e simkit.Editor) error {
		_, err := e.CreateRow("order", "order", values{
			"note": value.Text(o.note), "email": value.Text(o.email), "shipping_address": o.address.Value(), "billing_address": billing.Value(),
			"payment": value.Text(choose(o.paid, "paid", "pending")), "cash_on_delivery": value.Bool(o.method == cashOnDelivery), "lines": connectors.Items(lines),
			"discount": dollars(discount.FloatString(2)), "tax": dollars(tax.FloatString(2)), "shipping": dollars(shippingFee),
		})
		placed, _ := find(e, "order", "order", "note", o.note)
		o.total = amount(placed.Fields["total"])
		return err
	})
}

func (s *shopifyStore) slips() (slips []slip) {
	var rows []simkit.Row
	s.sim.Edit(func(e simkit.Editor) { rows = e.Rows("order", "order") })
	for _, row := range rows {
		f, payment := row.Fields, row.Fields["payment"].AsText()
		to, _ := connectors.AddressOf(f["shipping_address"])
		billing, _ := connectors.AddressOf(f["billing_address"])
		p := slip{
			note: f["note"].AsText(), email: f["email"].AsText(), phone: billing.Phone, total: amount(f["total"]), refunded: amount(f["refunded"]), address: to,
			paid: payment == "paid" || payment == "partially_refunded", cashOnDelivery: f["cash_on_delivery"].AsBool(),
			shipped: f["fulfillment"].AsText() == "fulfilled", stopped: f["status"].AsText() == "canceled" || payment == "refunded",
		}
		lines, _ := connectors.ItemsOf(f["lines"])
		for _, l := range lines {
			p.due = append(p.due, dueLine(int(l["quantity"].AsInt()-l["refunded_quantity"].AsInt()), l["title"].AsText(), l["options"].AsText()))
		}
		slips = append(slips, p)
	}
	return slips
}

func (s *shopifyStore) update(note string, change func(order values) values) {
	s.edit(func(e simkit.Editor) error {
		row, _ := find(e, "order", "order", "note", note)
		return e.EditRow("order", "order", row.Key, change(row.Fields))
	})
}

func (s *shopifyStore) set(note, field string, v value.Value) {
	s.update(note, func(values) values { return values{field: v} })
}

func (s *shopifyStore) pay(note string)    { s.set(note, "payment", value.Text("paid")) }
func (s *shopifyStore) ship(note string)   { s.set(note, "fulfillment", value.Text("fulfilled")) }
func (s *shopifyStore) cancel(note string) { s.set(note, "status", value.Text("canceled")) }

func (s *shopifyStore) move(note string, to connectors.Address) {
	s.set(note, "shipping_address", to.Value())
}

func (s *shopifyStore) refund(note, amount string, units int) {
	s.update(note, func(order values) values {
		lines, _ := connectors.ItemsOf(order["lines"])
		lines[0]["refunded_quantity"] = value.Int(int64(units))
		return values{"refunded": dollars(amount), "lines": connectors.Items(lines)}
	})
}

// mailed fails the test if there was any mail, since the simulator counts only that which the API has caused.
func (s *shopifyStore) mailed() []string {
	s.sim.Edit(func(e simkit.Editor) {
		if n := e.(*shopifysim.Shop).Mails; n > 0 {
			s.t.Errorf("Shopify has sent %d e-mails", n)
		}
	})
	return nil
}
