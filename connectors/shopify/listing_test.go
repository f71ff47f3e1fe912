package shopify_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestChangeThatIsIndexedAfterSearchLag(t *testing.T) {
	s := newStore(t, simkit.Config{Quota: -1, SearchLag: 20 * time.Minute})
	products := s.open("product")
	var cursor connectors.Cursor
	products.changes(&cursor)
	key := products.create(values{"title": text("Mug")})
	for range 40 / 5 {
		s.advance(5 * time.Minute)
		if _, listed := products.changes(&cursor)[key]; listed {
			return
		}
	}
	t.Error("the product was not listed within 20 minutes after it was indexed")
}
