package azuredevops

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

const (
	description  = fieldDescription
	webArea      = azuredevopssim.Project + `\Web`
	securityArea = azuredevopssim.Project + `\Security`
)

func openObject(t testing.TB, env connectors.Env, scope Scope) *object {
	t.Helper()
	conn, err := open(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{Name: "test", Scope: scope})
	if err != nil {
		t.Fatal(err)
	}
	return o.(*object)
}

func update(key connectors.Key, fields values) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}
}

func create(fields values) connectors.Write {
	return connectors.Write{Kind: connectors.WriteCreate, Fields: fields}
}

func titled(title string) values { return values{fieldTitle: value.Text(title)} }

// handlerTransport serves requests without a network.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	request := r.Clone(r.Context())
	if request.Body == nil {
		request.Body = http.NoBody
	}
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, request)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

// fixture is a simulator with the agent's account and a user's.
type fixture struct {
	testing.TB
	sim         *simkit.Server
	env         connectors.Env
	sync, alice *object
}

var defaultScope = Scope{Project: azuredevopssim.Project}

func newFixture(t *testing.T, scope Scope) *fixture {
	f := startFixture(t, simkit.Config{Quota: -1})
	f.env.Transport = handlerTransport{validated(t, f.sim)}
	f.sync, f.alice = openObject(t, f.env, scope), f.user(Options{}, Scope{Project: scope.Project})
	return f
}

// startFixture opens no objects.
func startFixture(t testing.TB, cfg simkit.Config) *fixture {
	cfg.Company = simkit.Example
	sim := simkit.New(azuredevopssim.Services(), cfg)
	t.Cleanup(sim.Close)
	return &fixture{TB: t, sim: sim, env: connectors.Env{
		Name: "ado", URL: "http://ado.test", Auth: sim.Definition.SyncAuth, Transport: handlerTransport{sim}, RatePerSecond: 1e6, Now: cfg.Now,
	}}
}

func (f *fixture) user(options Options, scope Scope) *object {
	env := f.env
	env.Auth, env.Options = f.sim.Definition.UserAuth, options
	return openObject(f, env, scope)
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) use(change func(*azuredevopssim.Organization)) {
	f.sim.Use(func(tracker simkit.Tracker) { change(tracker.(*azuredevopssim.Organization)) })
}

func (f *fixture) write(o *object, w connectors.Write) connectors.Key {
	f.Helper()
	result := connectors.WriteOne(f.Context(), o, w)
	f.must(result.Err)
	return result.Key
}

func (f *fixture) read(key connectors.Key) connectors.Record {
	f.Helper()
	rec, err := connectors.ReadOne(f.Context(), f.sync, key, connectors.Selection{})
	f.must(err)
	return rec
}

// changes lists to the end, and advances the cursor of q.
func (f *fixture) changes(q *connectors.Query) map[connectors.Key]connectors.Item {
	f.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := f.sync.Changes(f.Context(), *q)
		f.must(err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		q.Cursor, more = page.Next, page.More
	}
	return items
}

func (f *fixture) wantError(err error, class connectors.Class, field string) connectors.Error {
	f.Helper()
	e, ok := err.(*connectors.Error)
	if !ok || e.Class != class || e.Field != field {
		f.Fatalf("error = %#v, want class %s and field %q", err, class, field)
	}
	return *e
}

// calls returns the number of API calls since it was last called.
func (f *fixture) calls() (n int) {
	for _, count := range f.sim.Counts().ByKind {
		n += count
	}
	f.sim.ResetCounts()
	return n
}
