package servicenow

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// fixture is a simulator whose clock stands still. Requests are served on the caller's
// goroutine, so a test may use the Instance directly.
type fixture struct {
	*servicenowsim.Instance
	t   testing.TB
	sim *simkit.Server
	env connectors.Env
	now time.Time
}

func newFixture(t testing.TB) *fixture {
	f := &fixture{t: t, now: time.Date(2026, 11, 1, 8, 30, 0, 0, time.UTC)}
	def, clock := servicenowsim.Definition(), func() time.Time { return f.now }
	f.sim = simkit.New(def, simkit.Config{Now: clock, Company: simkit.Example})
	t.Cleanup(f.sim.Close)
	use(f.sim, func(in *servicenowsim.Instance) { f.Instance = in })
	f.env = connectors.Env{Name: "snow", URL: "https://acme.example", Auth: def.SyncAuth, RatePerSecond: 1e9, Now: clock, Transport: direct{f.sim}}
	return f
}

// direct is a transport that calls a handler.
type direct struct{ http.Handler }

func (d direct) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := httptest.NewRecorder()
	d.ServeHTTP(w, r)
	return w.Result(), nil
}

func (f *fixture) open(scope Scope) *object { return openObject(f.t, f.env, scope) }

func (f *fixture) incidents() *object { return f.open(Scope{Table: "incident"}) }

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) insert(table string, fields row) connectors.Key {
	f.t.Helper()
	key, err := f.Insert(table, fields)
	f.must(err)
	return key
}

func (f *fixture) read(o *object, key connectors.Key) connectors.Record {
	f.t.Helper()
	rec, err := connectors.ReadOne(f.t.Context(), o, key, connectors.Selection{})
	f.must(err)
	return rec
}

func (f *fixture) write(o *object, w connectors.Write) connectors.WriteResult {
	return connectors.WriteOne(f.t.Context(), o, w)
}

// update writes text fields.
func (f *fixture) update(o *object, key connectors.Key, fields row) error {
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{}}
	for name, text := range fields {
		w.Fields[name] = value.Text(text)
	}
	return f.write(o, w).Err
}

func (f *fixture) add(o *object, key connectors.Key, c connectors.Collection, e connectors.EntryInput) error {
	return f.write(o, connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: c, Entry: e}).Err
}

func (f *fixture) attach(o *object, key connectors.Key, name string) error {
	return f.add(o, key, connectors.Attachments, connectors.EntryInput{Name: name, Bytes: 1, Content: strings.NewReader("x")})
}

// changes lists all pages and advances the cursor.
func (f *fixture) changes(o *object, cursor *connectors.Cursor, limit int) map[connectors.Key]connectors.Item {
	f.t.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := o.Changes(f.t.Context(), connectors.Query{Cursor: *cursor, Limit: limit})
		f.must(err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		*cursor, more = page.Next, page.More
	}
	return items
}

func wantError(t testing.TB, err error, class connectors.Class, field, message string) {
	t.Helper()
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != class || e.Field != field || !strings.Contains(e.Message, message) {
		t.Errorf("got %v, want %s for the field %q with %q", err, class, field, message)
	}
}

// replay returns an object whose every request gets the same response.
func replay(t *testing.T, status int, header row, body []byte) *object {
	return openObject(t, connectors.Env{Name: "snow", URL: "https://acme.example", Transport: direct{http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for name, v := range header {
			w.Header().Set(name, v)
		}
		w.WriteHeader(status)
		_, _ = w.Write(body)
	})}}, Scope{Table: "incident"})
}
