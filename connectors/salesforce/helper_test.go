package salesforce

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

type fields = map[string]any

// testOrg is a simulator whose clock moves only when a test advances it. Requests
// reach it without a network.
type testOrg struct {
	*simkit.Server
	t       testing.TB
	env     connectors.Env
	elapsed atomic.Int64
}

type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.RequestURI = r.URL.RequestURI(); r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	response := w.Result()
	response.Request = r
	return response, nil
}

func newTestOrg(t testing.TB, quota int) *testOrg {
	org := &testOrg{t: t}
	now := func() time.Time {
		return time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC).Add(time.Duration(org.elapsed.Load()))
	}
	org.Server = simkit.New(salesforcesim.Definition(), simkit.Config{Quota: quota, Now: now, Company: simkit.Example})
	t.Cleanup(org.Close)
	org.env = connectors.Env{
		Name: "salesforce", URL: "https://acme.my.salesforce.example", Auth: clientCredentials("sync", "sync-secret"),
		Transport: handlerTransport{org.Server}, Now: now, RatePerSecond: 1e9,
	}
	return org
}

func (org *testOrg) advance(d time.Duration) { org.elapsed.Add(int64(d)) }

func (org *testOrg) open(scope Scope) *object { return openObject(org.t, org.env, scope) }

func (org *testOrg) do(f func(*salesforcesim.Org) error) {
	org.t.Helper()
	var err error
	org.Use(func(tracker simkit.Tracker) { err = f(tracker.(*salesforcesim.Org)) })
	check(org.t, err)
}

func (org *testOrg) set(f func(*salesforcesim.Org)) {
	org.Use(func(tracker simkit.Tracker) { f(tracker.(*salesforcesim.Org)) })
}

func (org *testOrg) insert(sobject string, f fields) (key connectors.Key) {
	org.t.Helper()
	org.do(func(o *salesforcesim.Org) (err error) {
		key, err = o.Insert(sobject, f)
		return err
	})
	return key
}

func (org *testOrg) update(key connectors.Key, f fields) {
	org.t.Helper()
	org.do(func(o *salesforcesim.Org) error { return o.Update(key, f) })
}

func (org *testOrg) calls() (n int) {
	for _, count := range org.Counts().ByKind {
		n += count
	}
	return n
}

// poller follows Changes as the agent does.
type poller struct {
	t *testing.T
	o *object
	q connectors.Query
}

func (p *poller) poll() map[connectors.Key]connectors.Item {
	p.t.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := p.o.Changes(p.t.Context(), p.q)
		check(p.t, err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		p.q.Cursor, more = page.Next, page.More
	}
	return items
}

func read(t *testing.T, o *object, key connectors.Key) *connectors.Record {
	t.Helper()
	rec, err := connectors.ReadOne(t.Context(), o, key, connectors.Selection{})
	check(t, err)
	return &rec
}

func write(t *testing.T, o *object, w connectors.Write) connectors.Key {
	t.Helper()
	result := connectors.WriteOne(t.Context(), o, w)
	check(t, result.Err)
	return result.Key
}

func creating(v values) connectors.Write {
	return connectors.Write{Kind: connectors.WriteCreate, Fields: v}
}

func updating(key connectors.Key, v values) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: v}
}

func wantError(t *testing.T, err error, class connectors.Class, field, message string) connectors.Error {
	t.Helper()
	var e *connectors.Error
	if !errors.As(err, &e) || e.Class != class || e.Field != field || !strings.Contains(e.Message, message) {
		t.Fatalf("got %v, want class %s, field %q and a message with %q", err, class, field, message)
	}
	return *e
}
