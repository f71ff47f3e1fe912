package woocommerce

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/crdt/value"
)

// WooCommerce saves a product's metadata before its stock settings, and without a transaction.
func TestHalfSavedStockLeavesVariantTracked(t *testing.T) {
	s := newStore(t)
	variants, stock := s.open(typeVariant), s.open(typeStock)
	tracked := values{"sku": value.Text("MUG"), "tracked": value.Bool(true), "availability": value.Text(catalog.Available)}
	variant := s.mustWrite(variants, "", tracked)
	level := values{"variant": ref(variant), fieldAvailable: value.Int(5)}
	s.intercept(func(r *http.Request) bool {
		var body map[string]json.RawMessage
		if r.Method != http.MethodPut || json.NewDecoder(r.Body).Decode(&body) != nil {
			return true
		}
		s.api(http.MethodPut, strings.TrimPrefix(r.URL.Path, "/"+apiPath), `{"meta_data": `+string(body["meta_data"])+`}`)
		return false
	})
	if s.write(stock, "", level).Err == nil {
		t.Fatal("the write was not interrupted")
	}
	s.intercept(nil)
	s.wantFields(variants, variant, tracked)

	s.mustWrite(stock, "", level)
	s.api(http.MethodPut, "products/"+string(variant), `{"manage_stock": false, "stock_status": "outofstock"}`)
	s.wantFields(variants, variant, values{"tracked": value.Null(), "availability": value.Text(catalog.Unavailable)})
}
