package woocommerce

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/crdt/value"
)

func list(texts ...string) value.Value { return catalog.List(texts) }

// sibling opens another object of the same connection.
func (o *object) sibling(t *testing.T, name string) *object {
	other, err := o.Object(connectors.ObjectConfig{Type: name})
	if err != nil {
		t.Fatal(err)
	}
	return other.(*object)
}

// copy creates a record as the agent does, with a correlation key.
func (s *store) copy(o *object, fields values) connectors.Key {
	s.Helper()
	correlation := fmt.Sprintf("%032x", s.correlations.Add(1))
	result := connectors.WriteOne(s.Context(), o, connectors.Write{Kind: connectors.WriteCreate, Fields: fields, Correlation: correlation})
	if result.Err != nil {
		s.Error(result.Err)
	}
	return result.Key
}

// post creates a resource as a person, and returns its key.
func (s *store) post(path string, body document) connectors.Key {
	s.Helper()
	r, err := s.open(typeProduct).put(s.Context(), path, nil, body)
	if err != nil {
		s.Fatal(err)
	}
	return r.address().key()
}

func (s *store) wantOffers(want ...string) {
	s.Helper()
	var got []string
	s.use(func(e *woocommercesim.Store) error {
		for _, offer := range e.Offers() {
			got = append(got, offer.Name+" for "+offer.Price)
		}
		return nil
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		s.Errorf("a buyer can choose %q, want %q", got, want)
	}
}

func TestConcurrentVariantsAreAllOffered(t *testing.T) {
	s := newStore(t)
	products := s.open(typeProduct)
	variants := products.sibling(t, typeVariant)
	product := s.copy(products, values{"name": value.Text("Sock")})
	var want []string
	var all sync.WaitGroup
	for size := 36; size < 44; size++ {
		want = append(want, fmt.Sprintf("Sock, Variant: %d for 9", size))
		all.Go(func() {
			fields := values{"sku": value.Text(fmt.Sprint("SOCK-", size)), "product": ref(product), "title": value.Text(fmt.Sprint(size)), "price": dollars("9")}
			s.wantFields(variants, s.copy(variants, fields), fields)
		})
	}
	all.Wait()
	s.wantOffers(want...)
	s.wantFields(products, product, values{"options": value.Null(), "skus": value.Null()})

	damaged := document{"attributes": []attribute{{Name: defaultAttribute, Variation: true, Options: []string{"36"}}}}
	if _, err := products.call(t.Context(), http.MethodPut, "products/"+string(product), damaged); err != nil {
		t.Fatal(err)
	}
	s.wantOffers(want[0])
	page, err := variants.Scan(t.Context(), connectors.Query{})
	if err != nil {
		t.Fatal(err)
	}
	for _, item := range page.Items {
		if item.Record == nil { // the agent reads those
			s.wantFields(variants, item.Key, nil)
		}
	}
	s.wantOffers(want...)
}

func TestCopyIsNoMoreVisibleThanItsOriginal(t *testing.T) {
	s := newStore(t)
	products := s.open(typeProduct)
	wantStored := func(key connectors.Key, want string) {
		t.Helper()
		stored, err := products.call(t.Context(), http.MethodGet, "products/"+string(key), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := stored.doc["catalog_visibility"]; got != want {
			t.Errorf("catalog_visibility is %v, want %s", got, want)
		}
	}
	for _, visibility := range []string{"hidden", "search", "catalog"} {
		original := s.post("products", document{"name": "Hoodie", "catalog_visibility": visibility})
		s.wantFields(products, original, values{"visibility": value.Text(visibility)})
		key := s.copy(products, values{"name": value.Text("Copy"), "visibility": value.Text(visibility)})
		s.copy(products.sibling(t, typeVariant), values{"sku": value.Text(visibility), "product": ref(key), "price": dollars("9")})
		wantStored(key, visibility)
		s.mustWrite(products, key, values{"visibility": value.Null()})
		wantStored(key, "visible")
		s.wantFields(products, key, values{"visibility": value.Null()})
	}
}

func TestCopyGoesOnSaleWhenComplete(t *testing.T) {
	s := newStore(t)
	s.post("products/attributes", document{"name": "Size"})
	products := s.open(typeProduct)
	variants, stock := products.sibling(t, typeVariant), products.sibling(t, typeStock)
	fields := values{
		"name": value.Text("Tee"), "slug": value.Text("чашка"), "status": value.Text(statusPublish), "sku": value.Text("TEE"),
		"options": list("Color: Red | Black & White", "Size: S | L"), "skus": list("TEE-R", "~TEE/Black & White/L"),
		"images": list("https://a.example/2.jpg", "https://a.example/1.jpg"), "categories": list("Clothing > R&D", "Sale"),
	}
	product := s.copy(products, fields)
	red := values{
		"sku": value.Text("TEE-R"), "product": ref(product), "options": list("Color: Red"), "title": value.Text("Red"), "price": dollars("20"),
		"sale_price": dollars("15"), "sale_ends": value.Time(time.Now().Add(time.Hour).Truncate(time.Second)), "weight": value.Int(500),
		"image": value.Text("https://a.example/1.jpg"), "availability": value.Text(catalog.Available),
	}
	s.wantFields(variants, s.copy(variants, red), red)
	s.wantOffers()
	s.wantFields(products, product, fields)

	white := values{
		"sku": value.Text("~TEE/Black & White/L"), "product": ref(product), "options": list("Color: Black & White", "Size: L"), "price": dollars("22"),
		"image": value.Text("https://a.example/3.jpg"), "tracked": value.Bool(true), "availability": value.Text(catalog.Backorder),
	}
	key := s.copy(variants, white)
	s.wantFields(variants, key, white)
	s.wantOffers("Tee, Color: Red, Size: L for 15", "Tee, Color: Red, Size: S for 15")
	level := values{"sku": white["sku"], "variant": ref(key), fieldAvailable: value.Int(0)}
	s.wantFields(stock, s.copy(stock, level), level)
	s.wantFields(variants, key, white)
	s.wantFields(products, product, fields)
	s.advance(2 * time.Hour)
	s.wantOffers("Tee, Color: Black & White, Size: L for 22", "Tee, Color: Red, Size: L for 20", "Tee, Color: Red, Size: S for 20")

	s.mustWrite(products, product, values{"images": list("https://a.example/3.jpg", "https://a.example/1.jpg", "https://a.example/2.jpg")})
	s.mustWrite(variants, key, values{"availability": value.Text(catalog.Unavailable), "image": value.Null()})
	s.wantOffers("Tee, Color: Red, Size: L for 20", "Tee, Color: Red, Size: S for 20")
	s.use(func(e *woocommercesim.Store) error {
		if e.Uploads != 3 {
			t.Errorf("the store loaded %d images, want 3", e.Uploads)
		}
		return nil
	})
	if err := s.write(products, product, values{"images": list("https://a.example/page")}).Err; err == nil || !strings.Contains(err.Error(), "(field images)") {
		t.Errorf("got %v, want a rejected image", err)
	}
}

func TestSimpleProductGainsAVariant(t *testing.T) {
	for refused := range 6 {
		s := newStore(t)
		products := s.open(typeProduct)
		variants, stock := products.sibling(t, typeVariant), products.sibling(t, typeStock)
		product := s.copy(products, values{"name": value.Text("Mug")})
		s.wantOffers()
		mug := values{"sku": value.Text("MUG"), "product": ref(product), "title": value.Null(), "price": dollars("12.5"), "weight": value.Int(300)}
		key := s.copy(variants, mug)
		s.copy(stock, values{"sku": mug["sku"], "variant": ref(key), fieldAvailable: value.Int(40)})
		s.sell(key, 3)
		s.wantOffers("Mug for 12.5")
		before, _ := connectors.ReadOne(t.Context(), variants, key, connectors.Selection{})

		writes := 0
		s.intercept(func(r *http.Request) bool {
			if r.Method != http.MethodGet {
				writes++
			}
			return r.Method == http.MethodGet || writes <= refused
		})
		large := values{"sku": value.Text("MUG-L"), "product": ref(product), "title": value.Text("Large"), "price": dollars("14"), "weight": value.Null()}
		result := s.write(variants, "", large)
		s.intercept(nil)
		s.wantFields(stock, key, values{"sku": mug["sku"], "variant": ref(key), fieldAvailable: value.Int(37)})
		if result.Err != nil {
			result.Key = s.copy(variants, large)
		}
		s.wantFields(variants, result.Key, large)
		s.wantFields(variants, key, mug)
		s.wantOffers("Mug, Variant: Large for 14", "Mug, Variant: MUG for 12.5")
		if after, _ := connectors.ReadOne(t.Context(), variants, key, connectors.Selection{}); !after.Created.Equal(before.Created) || after.Correlation != before.Correlation {
			t.Errorf("the first variant was %+v and is %+v, want the same record", before, after)
		}
		w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{fieldAvailable: {By: 5}}}
		if result := connectors.WriteOne(t.Context(), stock, w); result.Err != nil || result.Record.Fields[fieldAvailable].AsInt() != 42 {
			t.Errorf("adding 5 returned %+v, want a stock of 42", result)
		}
		if page, err := stock.Scan(t.Context(), connectors.Query{}); err != nil || len(page.Items) != 1 || page.Items[0].Key != key {
			t.Errorf("Scan returned %+v, %v; want the stock %s", page, err, key)
		}
	}
}

// socks adds a product whose variations have no SKU, and draw on its stock.
func (s *store) socks() (product connectors.Key, sizes []connectors.Key) {
	product = s.post("products", document{
		"name": "Sock", "type": productVariable, "sku": "SOCK", "manage_stock": true, "stock_quantity": 30,
		"attributes": []attribute{{Name: "Size", Variation: true, Options: []string{"S", "M"}}},
	})
	for _, size := range []string{"S", "M"} {
		sizes = append(sizes, s.post("products/"+string(product)+"/variations", document{"regular_price": "9", "attributes": []document{{"name": "Size", "option": size}}}))
	}
	return product, sizes
}

func TestVariantsWithoutSKU(t *testing.T) {
	s := newStore(t)
	product, sizes := s.socks()
	pot := s.post("products", document{"name": "Tea pot", "regular_price": "30"})
	variants := s.open(typeVariant)
	for key, sku := range map[connectors.Key]string{sizes[0]: "~SOCK/S", sizes[1]: "~SOCK/M", pot: "~tea-pot"} {
		s.wantFields(variants, key, values{"sku": value.Text(sku)})
		order, err := connectors.ReadOne(t.Context(), s.open(typeOrder), s.sell(key, 1), connectors.Selection{})
		items, _ := connectors.ItemsOf(order.Fields["line_items"])
		if err != nil || items[0]["sku"].AsText() != sku || !items[0]["variant"].Equal(ref(key)) {
			t.Errorf("an order of %s has the lines %v, %v", sku, items, err)
		}
	}
	s.wantFields(s.open(typeProduct), product, values{"sku": value.Text("SOCK"), "skus": list("~SOCK/M", "~SOCK/S"), "options": list("Size: S | M")})
	if got, err := variants.Warnings(t.Context()); err != nil || len(got) != 1 || !strings.HasSuffix(got[0], fmt.Sprintf(": %s, %s", product, pot)) {
		t.Errorf("the warnings are %q, %v; want one that lists both products", got, err)
	}
}

func TestSharedStockRecoversASaleOfAnyVariation(t *testing.T) {
	s := newStore(t)
	product, sizes := s.socks()
	stock, key := s.open(typeStock), product+"-"+product
	s.wantFields(stock, key, values{"sku": value.Text("SOCK"), "variant": ref(sizes[0]), "product": ref(product), fieldAvailable: value.Int(30)})
	sold := false
	s.intercept(func(r *http.Request) bool {
		if r.Method == http.MethodPut && !sold {
			sold = true
			s.sell(sizes[1], 2)
		}
		return true
	})
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{fieldAvailable: {By: -5}}}
	if err := connectors.WriteOne(t.Context(), stock, w).Err; err != nil {
		t.Fatal(err)
	}
	s.wantFields(stock, key, values{fieldAvailable: value.Int(23)})
}

func TestProductThatCannotBeCopiedStaysADraft(t *testing.T) {
	s := newStore(t)
	products := s.open(typeProduct)
	fields := values{"name": value.Text("Album"), "kind": value.Text(catalog.Download), "status": value.Text(statusPublish)}
	if err := s.write(products, "", fields).Err; err == nil || !strings.Contains(err.Error(), "(field status)") {
		t.Errorf("got %v, want a rejected status", err)
	}
	delete(fields, "status") // as the agent does next
	product := s.copy(products, fields)
	s.copy(products.sibling(t, typeVariant), values{"sku": value.Text("ALBUM"), "product": ref(product), "price": dollars("15")})
	s.wantFields(products, product, values{"kind": fields["kind"], "status": value.Text(statusDraft)})
	if err := s.write(products, product, values{"status": value.Text(statusPublish)}).Err; err == nil {
		t.Error("the product was published without its files")
	}
	s.wantOffers()
}

func TestDescriptionKeepsItsFrame(t *testing.T) {
	s := newStore(t)
	products, video := s.open(typeProduct), `<iframe src="https://video.example/1"></iframe>`
	key := s.mustWrite(products, "", values{"name": value.Text(`Cup 5\8`), "description": value.Text(`<p>C:\cups</p>`)})
	s.setMember(key, "description", "One."+video)
	if err := s.write(products, key, values{"description": value.Text("Two." + video)}).Err; err == nil || !strings.Contains(err.Error(), "<iframe>") {
		t.Errorf("got %v, want a rejected description", err)
	}
	s.wantFields(products, key, values{"description": value.Text("One." + video)})
}

func TestCustomerNamesAreDecoded(t *testing.T) {
	s := newStore(t)
	s.mustWrite(s.open(typeCustomer), "", values{"email": value.Text("a@example.com"), "last_name": value.Text("O'Neil & Sons &copy")})
}

func TestParagraphs(t *testing.T) {
	for text, want := range map[string]string{
		"Soft wool.\r\n\r\nWash cold.":         "<p>Soft wool.</p>\n<p>Wash cold.</p>",
		"One\ntwo<br>\nthree":                  "One<br />\ntwo<br>\nthree",
		"<p>a\n\nb</p>\n<ul>\n<li>c</li></ul>": "<p>a</p>\n<p>b</p>\n<ul>\n<li>c</li></ul>",
		"<h2>a</h2>\nb\n\nc":                   "<h2>a</h2><p>b</p>\n<p>c</p>",
		"<pre>a\n\nb</pre><img\nsrc=\"x\">":    "<pre>a\n\nb</pre><img\nsrc=\"x\">",
		"<!-- wp:paragraph -->\n<p>a\nb</p>":   "<!-- wp:paragraph -->\n<p>a\nb</p>",
	} {
		if got := withParagraphs(text); got != want {
			t.Errorf("withParagraphs(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestOriginalReplacesItsOnlyVariant(t *testing.T) {
	for _, productFirst := range []bool{true, false} {
		s := newStore(t)
		products := s.open(typeProduct)
		variants := products.sibling(t, typeVariant)
		product := s.copy(products, values{"name": value.Text("Mug"), "skus": list("MUG")})
		s.copy(variants, values{"sku": value.Text("MUG"), "product": ref(product), "price": dollars("10")})
		edit := values{"sku": value.Text("MUG"), "skus": list("MUG-L", "MUG-S"), "options": list("Size: S | L")}
		if productFirst {
			s.mustWrite(products, product, edit)
		}
		for _, size := range []string{"S", "L"} {
			s.copy(variants, values{"sku": value.Text("MUG-" + size), "product": ref(product), "options": list("Size: " + size), "price": dollars("12")})
		}
		if !productFirst {
			s.mustWrite(products, product, edit)
		}
		s.wantOffers("Mug, Size: L for 12", "Mug, Size: S for 12")
		s.wantFields(products, product, edit)
		s.wantFields(variants, product, values{"sku": value.Text("MUG"), "availability": value.Text(catalog.Unavailable)})
	}
}

// WooCommerce lists a new post before it has saved the post's SKU and metadata.
func TestHalfSavedVariantIsNotShared(t *testing.T) {
	s := newStore(t)
	o := s.open(typeVariant)
	product, _ := s.socks()
	s.advance(time.Hour)
	s.post("products", document{"name": "Copy"})
	half := s.post("products/"+string(product)+"/variations", document{"regular_price": "9"})
	page, err := o.Scan(t.Context(), connectors.Query{})
	if err != nil || len(page.Items) != 3 || page.Items[2].Key != half || page.Items[2].Record != nil {
		t.Fatalf("Scan returned %+v, %v; want the two sizes, and only the key %s", page, err, half)
	}
	unlock, _ := o.lock(t.Context(), parseKey(half)) // as the write does
	var reading sync.WaitGroup
	listed := make(chan bool, 2)
	s.intercept(func(r *http.Request) bool {
		if r.URL.Query().Has("_fields") { // the read has the variation, and asks for its product
			listed <- true
		}
		return true
	})
	reading.Go(func() { s.wantFields(o, half, values{"sku": value.Text("SOCK-L")}) })
	<-listed
	s.setMember(half, "sku", "SOCK-L")
	unlock()
	reading.Wait()
}

// The agent may read a record again right before the first request of its write, which holds the product's lock.
func TestReadWithinAWriteDoesNotWaitForIt(t *testing.T) {
	s := newStore(t)
	o, variant := s.open(typeVariant), s.stocked(3)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ctx = connectors.WithPrecondition(ctx, func(ctx context.Context) error {
		_, err := connectors.ReadOne(ctx, o, variant, connectors.Selection{})
		return err
	})
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: variant, Fields: values{"options": list("Option: Blue")}}
	if err := connectors.WriteOne(ctx, o, w).Err; err != nil {
		t.Fatal(err)
	}
	s.wantOffers("SKU-1, Option: Blue for 4.5")
}

func TestListingDuringAWriteHasOnlyKeys(t *testing.T) {
	s := newStore(t)
	variant, o := s.stocked(3), s.open(typeStock)
	s.advance(time.Hour)
	for _, writes := range []bool{true, false} {
		s.intercept(func(*http.Request) bool {
			if writes {
				unlock, _ := o.lock(t.Context(), parseKey(variant))
				unlock()
			}
			return true
		})
		if page, err := o.Scan(t.Context(), connectors.Query{}); err != nil || len(page.Items) != 1 || (page.Items[0].Record == nil) != writes {
			t.Errorf("with writes %t, Scan returned %+v, %v", writes, page, err)
		}
	}
}
