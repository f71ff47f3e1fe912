package stripe

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// money parses "12.50 USD". It returns null for "".
func money(text string) value.Value {
	amount, currency, _ := strings.Cut(text, " ")
	v, _ := connectors.Money(amount, currency)
	return v
}

func validated(t *testing.T, h http.Handler) http.Handler {
	return contract.Wrap(t, "stripe.json", contract.Options{
		Undescribed:   []string{"GET /v1/payment_intents", "GET /v1/payment_intents/{id}"},
		ResponsesOnly: true, // TestStripeMock checks the requests
		Errata: []contract.Erratum{{
			Contains: "value must be a string", Pattern: regexp.MustCompile(`/(default_price|product):`),
			Evidence: "both members are expandable in Stripe's full description; our shortened copy has only their ids",
		}},
	}, h)
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func serve(h http.Handler, r *http.Request) *http.Response {
	if r = r.Clone(r.Context()); r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	response := w.Result()
	response.Request = r
	return response
}

// wrapSimulator puts a judge between the connector and a simulator. The tag servers adds stripe-mock.
type wrapSimulator func(*testing.T, http.Handler) http.Handler

// account is a simulator whose clock moves only when a test sets it, and a connection to it.
type account struct {
	*connection
	t       *testing.T
	sim     *simkit.Server
	handler http.Handler
	now     time.Time
	// intercept replaces the network if it is not nil.
	intercept roundTripFunc
	state     connectors.MemoryState
}

func newAccount(t *testing.T, wrap wrapSimulator) *account {
	a := &account{t: t, now: time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)}
	a.sim = simkit.New(stripesim.Definition(), simkit.Config{Quota: -1, Now: func() time.Time { return a.now }})
	t.Cleanup(a.sim.Close)
	a.handler = wrap(t, a.sim)
	a.restart()
	return a
}

// restart replaces the connection, and with it all that the connector has in memory.
func (a *account) restart() {
	conn, err := open(connectors.Env{
		Name: "stripe", URL: "https://api.stripe.com", Auth: stripesim.Definition().SyncAuth, RatePerSecond: 1e9, State: &a.state,
		Options: Options{Metadata: []string{"tier"}},
		Transport: roundTripFunc(func(r *http.Request) (*http.Response, error) {
			if r.Header.Get("Stripe-Version") != apiVersion || r.Method == http.MethodPost && r.Header.Get("Idempotency-Key") == "" {
				a.t.Errorf("%s %s lacks the API version or an idempotency key", r.Method, r.URL.Path)
			}
			if a.intercept != nil {
				return a.intercept(r)
			}
			return serve(a.handler, r), nil
		}),
	})
	must(a.t, err)
	a.connection = conn.(*connection)
}

func (a *account) do(f func(*stripesim.Account) error) {
	a.t.Helper()
	var err error
	a.sim.Edit(func(e simkit.Editor) { err = f(e.(*stripesim.Account)) })
	must(a.t, err)
}

// userPost writes as another user, with parameters in the form of a URL's query.
func (a *account) userPost(collection string, id connectors.Key, query string) (key connectors.Key) {
	a.t.Helper()
	params, err := url.ParseQuery(query)
	must(a.t, err)
	a.do(func(e *stripesim.Account) error {
		o, err := e.Post(collection, string(id), params)
		key = connectors.Key(node(o).id())
		return err
	})
	return key
}

func (a *account) all(collection string) (all []stripesim.Object) {
	a.sim.Edit(func(e simkit.Editor) { all = e.(*stripesim.Account).All(collection) })
	return all
}

func (a *account) write(object string, w connectors.Write) connectors.WriteResult {
	return connectors.WriteOne(a.t.Context(), a.objects[object].(connectors.Sink), w)
}

func (a *account) create(object string, fields values) connectors.Key {
	a.t.Helper()
	result := a.write(object, connectors.Write{Kind: connectors.WriteCreate, Fields: fields})
	must(a.t, result.Err)
	return result.Key
}

func (a *account) update(object string, key connectors.Key, fields values) error {
	return a.write(object, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}).Err
}

func (a *account) read(object string, key connectors.Key) connectors.Record {
	a.t.Helper()
	rec, err := connectors.ReadOne(a.t.Context(), a.objects[object].(connectors.Source), key, connectors.Selection{})
	must(a.t, err)
	return rec
}

func (a *account) wantFields(object string, key connectors.Key, want values) {
	a.t.Helper()
	got := a.read(object, key).Fields
	for name, v := range want {
		if g, ok := got[name]; !ok || !g.Equal(v) {
			a.t.Errorf("%s is %s (present: %t), want %s", name, g, ok, v)
		}
	}
}

// poll follows Changes to its end.
func (a *account) poll(object string, q *connectors.Query) map[connectors.Key]connectors.Item {
	a.t.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := a.objects[object].(connectors.Source).Changes(a.t.Context(), *q)
		must(a.t, err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		q.Cursor, more = page.Next, page.More
	}
	return items
}

func wantError(t *testing.T, err error, class connectors.Class, field, message string) {
	t.Helper()
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != class || e.Field != field || !strings.Contains(e.Message, message) {
		t.Errorf("got %v, want class %s, field %q and a message with %q", err, class, field, message)
	}
}
