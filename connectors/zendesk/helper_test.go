package zendesk

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

// site is a simulator and an object on a clock that only the test advances.
type site struct {
	*object
	t       testing.TB
	sim     *simkit.Server
	elapsed atomic.Int64
}

// inProcess is a transport that calls a handler directly.
type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

func newSite(t testing.TB, quota int) *site {
	s := &site{t: t}
	now := func() time.Time {
		return time.Date(2026, 5, 6, 8, 0, 0, 0, time.UTC).Add(time.Duration(s.elapsed.Load()))
	}
	s.sim = simkit.New(zendesksim.Definition(), simkit.Config{Quota: quota, Now: now, Company: simkit.Example})
	t.Cleanup(s.sim.Close)
	s.object = openObject(t, connectors.Env{Auth: s.sim.Definition.SyncAuth, Now: now, Transport: inProcess{s.sim}}, Scope{Group: "Support"})
	return s
}

func openObject(t testing.TB, env connectors.Env, scope Scope) *object {
	t.Helper()
	env.Name, env.URL, env.RatePerSecond = "zendesk", "http://acme.zendesk.test", 1e6
	conn, err := open(env)
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	o, err := conn.Object(connectors.ObjectConfig{Scope: scope})
	must(t, err)
	return o.(*object)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t testing.TB, err error, class connectors.Class, field, message string) *connectors.Error {
	t.Helper()
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != class || e.Field != field || !strings.Contains(e.Message, message) {
		t.Fatalf("got the error %v, want class %s, field %q and message %q", err, class, field, message)
	}
	return e
}

func texts(pairs ...string) values {
	fields := values{}
	for i := 0; i < len(pairs); i += 2 {
		fields[pairs[i]] = value.Text(pairs[i+1])
	}
	return fields
}

func custom(id int64) string { return customPrefix + formatID(id) }

func (s *site) advance(d time.Duration) { s.elapsed.Add(int64(d)) }

func (s *site) person(act func(*zendesksim.Account) error) {
	s.t.Helper()
	var err error
	s.sim.Use(func(tracker simkit.Tracker) { err = act(tracker.(*zendesksim.Account)) })
	must(s.t, err)
}

func (s *site) personEdit(key connectors.Key, field, text string) {
	s.t.Helper()
	s.person(func(a *zendesksim.Account) error { return a.Edit(key, map[string]string{field: text}) })
}

func (s *site) tickets() (tickets []simkit.Ticket) {
	s.sim.Use(func(tracker simkit.Tracker) { tickets = tracker.Tickets() })
	return tickets
}

func (s *site) write(w connectors.Write) connectors.WriteResult {
	return connectors.WriteOne(s.t.Context(), s, w)
}

func (s *site) mustCreate(fields values) connectors.Key {
	s.t.Helper()
	result := s.write(connectors.Write{Kind: connectors.WriteCreate, Fields: fields})
	must(s.t, result.Err)
	return result.Key
}

func (s *site) set(key connectors.Key, fields values) connectors.WriteResult {
	return s.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields})
}

func (s *site) changeLabels(key connectors.Key, d connectors.Delta) error {
	return s.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{fieldTags: d}}).Err
}

func (s *site) comment(key connectors.Key, body string) error {
	return s.write(connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: body}}).Err
}

func (s *site) read(key connectors.Key) connectors.Record {
	s.t.Helper()
	rec, err := connectors.ReadOne(s.t.Context(), s, key, connectors.Selection{})
	must(s.t, err)
	return rec
}

func wantFields(t testing.TB, rec connectors.Record, want values) {
	t.Helper()
	for name, v := range want {
		if got, ok := rec.Fields[name]; !ok || !got.Equal(v) {
			t.Errorf("%s is %s (present: %t), want %s", name, got, ok, v)
		}
	}
}
