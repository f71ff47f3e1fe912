package shopify_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func available(n int64) values { return values{"available": value.Int(n)} }

func delta(key connectors.Key, by int64, correlation string) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Correlation: correlation, Deltas: map[string]connectors.Delta{"available": {By: by}}}
}

var loseNextResponse = simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Times: 1}

func TestRepeatedDeltaCountsOnce(t *testing.T) {
	s := unlimited(t)
	_, key := s.stock("MUG", 10)
	levels := s.open("inventory")
	s.sim.SetFaults(loseNextResponse)
	wantError(t, levels.write(delta(key, 5, correlation)).Err, connectors.ClassAmbiguous, "")
	s.sell("MUG", 3)
	must(t, s.open("inventory").write(delta(key, 5, correlation)).Err)
	levels.want(key, available(12))
	wantError(t, levels.write(delta(key, 6, correlation)).Err, connectors.ClassInvalid, "available")
	must(t, levels.write(delta(key, -20, "another key")).Err)
	levels.want(key, available(-8))
}

func TestConcurrentSalesAndDeltas(t *testing.T) {
	const sales, restocks = 1000, 50
	s := unlimited(t)
	_, key := s.stock("MUG", 2000)
	levels := s.open("inventory")
	s.sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Rate: 0.3})
	var wg sync.WaitGroup
	for i := range sales {
		wg.Go(func() { s.sell("MUG", 1) })
		if i%(sales/restocks) != 0 {
			continue
		}
		wg.Go(func() {
			w := delta(key, 3, fmt.Sprintf("%032x", i))
			err := levels.write(w).Err
			for connectors.ClassOf(err) == connectors.ClassAmbiguous {
				err = levels.write(w).Err
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	levels.want(key, available(2000-sales+3*restocks))
	if n := len(s.rows("order", "order")); n != sales {
		t.Errorf("the store has %d orders, want %d", n, sales)
	}
}

func TestInventoryChanges(t *testing.T) {
	const lag = 30 * time.Second
	s := newStore(t, simkit.Config{Quota: -1, SearchLag: lag})
	s.env.Options = shopify.Options{SearchLag: lag}
	mug, mugs := s.stock("MUG", 10)
	_, caps := s.stock("CAP", 10)
	remote := s.add("catalog", "stock", values{"variant": text(mug), "location": text(shopifysim.SecondLocation), "available": value.Int(1)})
	pen := s.add("catalog", "variant", values{"sku": text("PEN")})
	levels, products := s.open("inventory"), s.open("product")
	must(t, levels.Check(t.Context()))
	var cursor, productCursor connectors.Cursor
	// want lists at once and after the lag, and then leaves the changes behind the cursor.
	want := func(what string, keys ...connectors.Key) map[connectors.Key]connectors.Item {
		t.Helper()
		levels.changes(&cursor)
		s.advance(lag + time.Second)
		items := levels.changes(&cursor)
		if len(items) != len(keys) || slices.ContainsFunc(keys, func(k connectors.Key) bool { return items[k].Key == "" }) {
			t.Errorf("after %s, Changes lists %v, want %v", what, items, keys)
		}
		return items
	}
	want("the start", mugs, caps, remote)
	want("no change")
	products.changes(&productCursor)

	s.sell("CAP", 4)
	wantFields(t, want("a sale", caps)[caps].Record.Fields, values{"sku": text("CAP"), "location": text("default"), "available": value.Int(6)})
	if items := products.changes(&productCursor); len(items) > 0 {
		t.Errorf("the sale changed the products %v, so this test cannot tell how inventory is listed", items)
	}
	s.edit("catalog", "stock", remote, available(2))
	want("a restock at the second location", remote)
	s.edit("catalog", "variant", mug, values{"sku": text("MUG-2")})
	want("a new SKU", mugs, remote)
	want("the start of tracking", s.add("catalog", "stock", values{"variant": text(pen)}))
}

func TestCreateLevel(t *testing.T) {
	s := unlimited(t)
	s.env.Options = shopify.Options{DefaultLocation: shopifysim.SecondLocation}
	levels := s.open("inventory")
	variant := s.open("variant").create(values{"sku": text("MUG")})
	var cursor connectors.Cursor
	if items := levels.changes(&cursor); len(items) > 0 {
		t.Errorf("a new variant came with the stock %v", items)
	}
	fields := values{"sku": text("MUG"), "variant": text(variant), "location": text("default"), "available": value.Int(40)}
	key := levels.create(fields)
	levels.want(key, fields)
	wantFields(t, s.rows("catalog", "stock")[1].Fields, values{"location": text(shopifysim.SecondLocation), "available": value.Int(40)})

	fields["available"] = value.Int(7)
	wantError(t, levels.tryCreate(fields), connectors.ClassInvalid, "")
	levels.want(key, available(40))
	fields["location"] = text("Moon")
	wantError(t, levels.tryCreate(fields), connectors.ClassInvalid, "location")
	fields["location"], fields["variant"] = text("default"), text("1")
	wantError(t, levels.tryCreate(fields), connectors.ClassInvalid, "variant")

	s.env.Options = shopify.Options{DefaultLocation: "Moon"}
	wantError(t, s.open("inventory").Check(t.Context()), connectors.ClassInvalid, "options.default_location")
}

func TestRepeatedCreateKeepsSales(t *testing.T) {
	s := unlimited(t)
	levels, variants := s.open("inventory"), s.open("variant")
	fields := func(sku string) values {
		return values{"variant": text(variants.create(values{"sku": text(sku)})), "location": text("default"), "available": value.Int(40)}
	}
	if keys, err := levels.Find(t.Context(), correlation); err != nil || keys != nil {
		t.Fatalf("Find returned %v and %v before any create", keys, err)
	}
	levels.create(fields("CAP")) // defines the metafield
	w := connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: fields("MUG")}
	s.sim.SetFaults(loseNextResponse)
	wantError(t, levels.write(w).Err, connectors.ClassAmbiguous, "")
	s.sell("MUG", 1)
	keys, err := levels.Find(t.Context(), correlation)
	must(t, err)
	result := levels.write(w)
	must(t, result.Err)
	rec, err := connectors.ReadOne(t.Context(), levels, result.Key, connectors.Selection{})
	must(t, err)
	if !slices.Equal(keys, []connectors.Key{result.Key}) || rec.Correlation != correlation {
		t.Errorf("Find returned %v, and %s has the correlation key %q", keys, rec.Key, rec.Correlation)
	}
	wantFields(t, rec.Fields, available(39))
}

func TestUpdateLevel(t *testing.T) {
	s := unlimited(t)
	variant, key := s.stock("MUG", 10)
	levels := s.open("inventory")
	fields := values{"sku": text("CUP"), "variant": text(variant), "location": text("default"), "available": value.Int(3)}
	must(t, levels.update(key, fields))
	levels.want(key, fields)
	half, _ := value.ParseDecimal("0.5")
	for name, v := range (values{"location": text(shopifysim.SecondLocation), "sku": value.Null(), "available": half}) {
		wantError(t, levels.update(key, values{name: v}), connectors.ClassInvalid, name)
	}
	wantError(t, levels.write(delta(key, 1<<40, "")).Err, connectors.ClassInvalid, "available")
	wantError(t, levels.write(connectors.Write{Kind: connectors.WriteDelete, Key: key}).Err, connectors.ClassInvalid, "")
	for _, unknown := range []connectors.Key{"1@2", "12", "a@b"} {
		wantError(t, levels.write(delta(unknown, 1, "")).Err, connectors.ClassNotFound, "")
		_, err := connectors.ReadOne(t.Context(), levels, unknown, connectors.Selection{})
		wantError(t, err, connectors.ClassNotFound, "")
	}
	levels.want(key, fields)
}

func TestSaleSendsWebhook(t *testing.T) {
	s := unlimited(t)
	_, key := s.stock("MUG", 10)
	deliveries := s.subscribe("inventory")
	s.sell("MUG", 1)
	d := <-deliveries
	hints, err := s.open("inventory").conn.(connectors.WebhookParser).ParseWebhook(d.Header, d.Body, connectors.NewSecret("not the client secret"))
	must(t, err)
	if want := []connectors.Hint{{Partition: "inventory", Key: key}}; !slices.Equal(hints, want) {
		t.Errorf("got the hints %v, want %v", hints, want)
	}
}
