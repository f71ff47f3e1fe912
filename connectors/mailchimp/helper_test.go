package mailchimp

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

// texts returns the fields for pairs of a name and a text. An empty text is null.
func texts(pairs ...string) values {
	fields := values{}
	for i := 0; i < len(pairs); i += 2 {
		if fields[pairs[i]] = value.Null(); pairs[i+1] != "" {
			fields[pairs[i]] = value.Text(pairs[i+1])
		}
	}
	return fields
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	if r = r.Clone(r.Context()); r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	response := w.Result()
	response.Request = r
	return response, nil
}

func envOf(h http.Handler) connectors.Env {
	return connectors.Env{
		Name: "mailchimp", URL: "https://us19.api.mailchimp.com", Auth: mailchimpsim.Definition().SyncAuth, Transport: inProcess{h}, RatePerSecond: 1e9,
	}.WithDefaults()
}

func openObject(t *testing.T, env connectors.Env, cfg connectors.ObjectConfig) connectors.Object {
	t.Helper()
	conn, err := open(env)
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	o, err := conn.Object(cfg)
	must(t, err)
	return o
}

// account is a simulator whose clock moves only when a test sets it, with its default audience.
type account struct {
	*members
	t   *testing.T
	sim *simkit.Server
	env connectors.Env
	now time.Time
}

func newAccount(t *testing.T) *account {
	a := &account{t: t, now: time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)}
	a.sim = simkit.New(mailchimpsim.Definition(), simkit.Config{Now: func() time.Time { return a.now }})
	t.Cleanup(a.sim.Close)
	a.env = envOf(validated(t, a.sim))
	a.members = a.open(objectMember, mailchimpsim.DefaultAudience).(*members)
	return a
}

func (a *account) open(object, audience string) connectors.Source {
	return openObject(a.t, a.env, connectors.ObjectConfig{Type: object, Scope: Scope{Audience: audience}}).(connectors.Source)
}

func (a *account) do(f func(*mailchimpsim.Account) error) {
	a.t.Helper()
	var err error
	a.sim.Edit(func(e simkit.Editor) { err = f(e.(*mailchimpsim.Account)) })
	must(a.t, err)
}

func (a *account) createRow(record string, fields values) (key connectors.Key) {
	a.t.Helper()
	a.do(func(e *mailchimpsim.Account) (err error) {
		key, err = e.CreateRow("contact", record, fields)
		return err
	})
	return key
}

func (a *account) editRow(record string, key connectors.Key, fields values) {
	a.t.Helper()
	a.do(func(e *mailchimpsim.Account) error { return e.EditRow("contact", record, key, fields) })
}

func (a *account) tryCreate(fields values) connectors.WriteResult {
	return connectors.WriteOne(a.t.Context(), a, connectors.Write{Kind: connectors.WriteCreate, Fields: fields})
}

func (a *account) tryUpdate(key connectors.Key, fields values) error {
	return connectors.WriteOne(a.t.Context(), a, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}).Err
}

func wantFields(t *testing.T, s connectors.Source, key connectors.Key, want values) {
	t.Helper()
	rec, err := connectors.ReadOne(t.Context(), s, key, connectors.Selection{})
	must(t, err)
	wantValues(t, rec.Fields, want)
}

func wantValues(t *testing.T, got, want values) {
	t.Helper()
	for name, v := range want {
		if g, ok := got[name]; !ok || !g.Equal(v) {
			t.Errorf("%s is %s (present: %t), want %s", name, g, ok, v)
		}
	}
}

func wantError(t *testing.T, err error, class connectors.Class, field, message string) {
	t.Helper()
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != class || e.Field != field || !strings.Contains(e.Message, message) || strings.Contains(e.Error(), "@") {
		t.Errorf("got %v, want class %s, field %q and a message with %q and without an address", err, class, field, message)
	}
}

// poll follows Changes to its end.
func poll(t *testing.T, s connectors.Source, q *connectors.Query) map[connectors.Key]connectors.Item {
	t.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := s.Changes(t.Context(), *q)
		must(t, err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		q.Cursor, more = page.Next, page.More
	}
	return items
}
