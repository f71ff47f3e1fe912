package servicedeskplus

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

func update(key connectors.Key, fields values) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}
}

func openObject(t testing.TB, env connectors.Env, m *module, scope Scope) *object {
	t.Helper()
	conn, err := open(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{Name: "test", Type: m.name, Scope: scope})
	if err != nil {
		t.Fatal(err)
	}
	return o.(*object)
}

// handlerTransport serves requests without a network.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, r)
	resp := recorder.Result()
	resp.Request = r
	return resp, nil
}

// site is a simulator with a clock that only the test moves.
type site struct {
	*simkit.Server
	env     connectors.Env
	elapsed atomic.Int64
}

func newSite(t testing.TB, def simkit.Definition, quota int) *site {
	s := &site{}
	now := func() time.Time {
		return time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC).Add(time.Duration(s.elapsed.Load()))
	}
	s.Server = simkit.New(def, simkit.Config{Quota: quota, Now: now, Company: simkit.Example})
	t.Cleanup(s.Close)
	s.env = connectors.Env{
		Name: "desk", URL: "https://desk.example", Auth: def.SyncAuth, Now: now, RatePerSecond: 1e6, Transport: handlerTransport{s.Server},
		Options: Options{Deployment: def.Options["deployment"], Portal: def.Options["portal"]},
	}.WithDefaults()
	return s
}

func (s *site) advance(d time.Duration) { s.elapsed.Add(int64(d)) }

func (s *site) use(f func(*sim.Desk)) { s.Use(func(t simkit.Tracker) { f(t.(*sim.Desk)) }) }

func (s *site) calls() (n int) {
	for _, count := range s.Counts().ByKind {
		n += count
	}
	return n
}

func mustWrite(t *testing.T, o *object, w connectors.Write) connectors.WriteResult {
	t.Helper()
	result := connectors.WriteOne(t.Context(), o, w)
	if result.Err != nil {
		t.Fatal(result.Err)
	}
	return result
}

func mustCreate(t *testing.T, o *object) connectors.Key {
	t.Helper()
	return mustWrite(t, o, connectors.Write{Kind: connectors.WriteCreate, Fields: values{o.module.title: value.Text("A title")}}).Key
}

func mustRead(t *testing.T, o *object, key connectors.Key) connectors.Record {
	t.Helper()
	rec, err := connectors.ReadOne(t.Context(), o, key, connectors.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

func wantError(t *testing.T, err error, class connectors.Class, field string) *connectors.Error {
	t.Helper()
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != class || e.Field != field {
		t.Fatalf("got the error %v (%#v), want class %s and field %q", err, e, class, field)
	}
	return e
}

// poll calls Changes until it has no more pages.
func poll(t *testing.T, o *object, from connectors.Cursor) ([]connectors.Item, connectors.Cursor) {
	t.Helper()
	var items []connectors.Item
	for {
		page, err := o.Changes(t.Context(), connectors.Query{Cursor: from, Limit: 2})
		if err != nil {
			t.Fatal(err)
		}
		if items, from = append(items, page.Items...), page.Next; !page.More {
			return items, from
		}
	}
}
