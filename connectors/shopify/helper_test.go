package shopify_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/shopify/shopifytest"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

const correlation = "0123456789abcdef0123456789abcdef"

func text[S ~string](s S) value.Value { return value.Text(string(s)) }

func usd(amount string) value.Value {
	v, _ := connectors.Money(amount, "USD")
	return v
}

func line(sku string, quantity int64, price string) values {
	return values{"sku": text(sku), "title": text("A " + sku), "quantity": value.Int(quantity), "refunded_quantity": value.Int(0), "price": usd(price)}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, class connectors.Class, field string) {
	t.Helper()
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != class || e.Field != field {
		t.Errorf("got the error %v, want the class %s and the field %q", err, class, field)
	}
}

func wantFields(t *testing.T, got, want values) {
	t.Helper()
	for name, v := range want {
		if g, ok := got[name]; !ok || !g.Equal(v) {
			t.Errorf("%s is %s, want %s", name, g, v)
		}
	}
}

// store is a simulator whose traffic is validated, with a clock that only the test advances.
type store struct {
	t       *testing.T
	sim     *simkit.Server
	env     connectors.Env
	elapsed atomic.Int64
}

func newStore(t *testing.T, cfg simkit.Config) *store {
	s, def := &store{t: t}, shopifysim.Definition()
	cfg.Now = func() time.Time {
		return time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC).Add(time.Duration(s.elapsed.Load()))
	}
	s.sim = simkit.New(def, cfg)
	t.Cleanup(s.sim.Close)
	server := httptest.NewServer(shopifytest.Wrap(t, s.sim))
	t.Cleanup(server.Close)
	s.env = connectors.Env{Name: "shop", URL: server.URL, Auth: def.SyncAuth, Now: cfg.Now, RatePerSecond: 1e6}
	return s
}

func unlimited(t *testing.T) *store { return newStore(t, simkit.Config{Quota: -1}) }

func (s *store) advance(d time.Duration) { s.elapsed.Add(int64(d)) }

type object interface {
	connectors.Object
	connectors.Source
	connectors.Sink
	connectors.Finder
	connectors.Checker
	connectors.Clocked
	connectors.Discoverer
	connectors.WebhookRegistrar
}

// client is an object on a connection of its own.
type client struct {
	object
	t    *testing.T
	conn connectors.Connection
}

func (s *store) open(typ string) client {
	conn, err := shopify.Spec().Open(s.env)
	must(s.t, err)
	s.t.Cleanup(func() { must(s.t, conn.Close()) })
	o, err := conn.Object(connectors.ObjectConfig{Type: typ})
	must(s.t, err)
	return client{o.(object), s.t, conn}
}

func (c client) write(w connectors.Write) connectors.WriteResult {
	return connectors.WriteOne(c.t.Context(), c, w)
}

func (c client) tryCreate(fields values) error {
	return c.write(connectors.Write{Kind: connectors.WriteCreate, Fields: fields}).Err
}

func (c client) create(fields values) connectors.Key {
	c.t.Helper()
	result := c.write(connectors.Write{Kind: connectors.WriteCreate, Fields: fields})
	must(c.t, result.Err)
	return result.Key
}

func (c client) update(key connectors.Key, fields values) error {
	return c.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}).Err
}

func (c client) want(key connectors.Key, fields values) {
	c.t.Helper()
	rec, err := connectors.ReadOne(c.t.Context(), c, key, connectors.Selection{})
	must(c.t, err)
	wantFields(c.t, rec.Fields, fields)
}

// changes lists to the end, one record at a time, and advances the cursor.
func (c client) changes(cursor *connectors.Cursor) map[connectors.Key]connectors.Item {
	c.t.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := c.Changes(c.t.Context(), connectors.Query{Cursor: *cursor, Limit: 1})
		must(c.t, err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		*cursor, more = page.Next, page.More
	}
	return items
}

func (s *store) shop(f func(*shopifysim.Shop)) {
	s.sim.Edit(func(e simkit.Editor) { f(e.(*shopifysim.Shop)) })
}

func (s *store) add(pact, record string, fields values) (key connectors.Key) {
	s.t.Helper()
	var err error
	s.sim.Edit(func(e simkit.Editor) { key, err = e.CreateRow(pact, record, fields) })
	if err != nil {
		s.t.Error(err)
	}
	return key
}

func (s *store) edit(pact, record string, key connectors.Key, fields values) {
	s.t.Helper()
	s.sim.Edit(func(e simkit.Editor) {
		if err := e.EditRow(pact, record, key, fields); err != nil {
			s.t.Error(err)
		}
	})
}

func (s *store) rows(pact, record string) (rows []simkit.Row) {
	s.sim.Edit(func(e simkit.Editor) { rows = e.Rows(pact, record) })
	return rows
}

// stock adds a variant that is in stock at the default location, as a person.
func (s *store) stock(sku string, available int64) (variant, level connectors.Key) {
	variant = s.add("catalog", "variant", values{"sku": text(sku), "price": usd("5")})
	return variant, s.add("catalog", "stock", values{"variant": text(variant), "available": value.Int(available)})
}

func (s *store) sell(sku string, quantity int64) connectors.Key {
	return s.add("order", "order", values{"lines": connectors.Items([]values{line(sku, quantity, "5")})})
}

// subscribe registers the webhooks of an object twice, and returns their deliveries.
func (s *store) subscribe(typ string) <-chan conformance.Delivery {
	deliveries := make(chan conformance.Delivery, 100)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete body fails the signature
		deliveries <- conformance.Delivery{Header: r.Header, Body: body}
	}))
	s.t.Cleanup(listener.Close)
	for range 2 {
		if _, err := s.open(typ).RegisterWebhook(s.t.Context(), connectors.Webhook{URL: listener.URL, Secret: connectors.NewSecret("unused")}); err != nil {
			s.t.Error(err)
		}
	}
	return deliveries
}
