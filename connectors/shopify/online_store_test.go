package shopify_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestProductForTheTillIsOfflineUntilItIsPutOnSale(t *testing.T) {
	s := unlimited(t)
	products := s.open("product")
	key := s.add("catalog", "product", values{"title": text("Paper bag"), "status": text("active")})
	products.want(key, values{"offline": value.Bool(false)})
	s.shop(func(shop *shopifysim.Shop) { shop.SetChannels(key, false, false) })
	must(t, products.update(key, values{"title": text("Bag")}))
	products.want(key, values{"status": text("active"), "offline": value.Bool(true)})
	must(t, products.update(key, values{"offline": value.Bool(false)}))
	products.want(key, values{"status": text("active"), "offline": value.Bool(false)})
}

func TestSubscriptionIsNotSoldOnce(t *testing.T) {
	s := unlimited(t)
	key := s.add("catalog", "product", values{"title": text("Coffee club"), "status": text("active")})
	s.shop(func(shop *shopifysim.Shop) { shop.SetChannels(key, true, true) })
	s.open("product").want(key, values{"kind": text("other")})
}
