package github_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type object interface {
	connectors.Object
	connectors.Source
	connectors.Sink
	connectors.Finder
	connectors.Checker
	connectors.Downloader
	connectors.WebhookRegistrar
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func openObject(t *testing.T, env connectors.Env, scope any) object {
	t.Helper()
	conn := must(github.Spec().Open(env))
	t.Cleanup(func() { conn.Close() })
	return must(conn.Object(connectors.ObjectConfig{Name: "test", Scope: scope})).(object)
}

// asUser calls an endpoint of the default repository as a person, without the connector.
func asUser(ctx context.Context, base, method, path string, body any) error {
	var content []byte
	if body != nil {
		content = must(json.Marshal(body))
	}
	req := must(http.NewRequestWithContext(ctx, method, base+"/repos/"+githubsim.Repository+"/"+path, bytes.NewReader(content)))
	req.Header.Set("Authorization", "Bearer "+githubsim.UserToken)
	req.Header.Set("Content-Type", "application/json")
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= 300 {
		return fmt.Errorf("%s %s: %s", method, path, resp.Status)
	}
	return nil
}

// world is a simulator with a clock that only the test moves, and an object on it.
type world struct {
	object
	t       *testing.T
	sim     *simkit.Server
	env     connectors.Env
	scope   github.Scope
	elapsed atomic.Int64
	cursor  connectors.Cursor
}

type setup struct {
	options github.Options
	labels  []string
	quota   int // zero turns the rate limits off
	// wrap replaces the contract check, which is slow for large tests.
	wrap func(http.Handler) http.Handler
}

func unchecked(h http.Handler) http.Handler { return h }

func newWorld(t *testing.T, s setup) *world {
	t.Helper()
	w := &world{t: t, scope: github.Scope{Repository: githubsim.Repository, Labels: s.labels}}
	if s.quota == 0 {
		s.quota = -1
	}
	if s.wrap == nil {
		s.wrap = func(h http.Handler) http.Handler { return validated(t, h) }
	}
	w.sim = simkit.New(githubsim.Definition(), simkit.Config{Now: w.now, Quota: s.quota, Company: simkit.Example})
	t.Cleanup(w.sim.Close)
	server := httptest.NewServer(s.wrap(w.sim))
	t.Cleanup(server.Close)
	w.env = connectors.Env{Name: "github", URL: server.URL, Options: s.options, Auth: w.sim.Definition.SyncAuth, Now: w.now, RatePerSecond: 1e6}
	w.reopen()
	return w
}

func bothAPIs(t *testing.T, test func(*testing.T, *world)) {
	t.Helper()
	for _, api := range []string{"graphql", "rest"} {
		t.Run(api, func(t *testing.T) { test(t, newWorld(t, setup{options: github.Options{API: api}})) })
	}
}

func (w *world) reopen() { w.object = openObject(w.t, w.env, w.scope) }

func (w *world) now() time.Time {
	return time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).Add(time.Duration(w.elapsed.Load()))
}

func (w *world) advance(d time.Duration) { w.elapsed.Add(int64(d)) }

func (w *world) use(f func(*githubsim.GitHub) error) {
	w.t.Helper()
	var err error
	w.sim.Use(func(tr simkit.Tracker) { err = f(tr.(*githubsim.GitHub)) })
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) userCreates(title string) (key connectors.Key) {
	w.use(func(g *githubsim.GitHub) (err error) {
		key, err = g.Create(map[string]string{"title": title})
		return err
	})
	return key
}

func (w *world) userEdits(key connectors.Key, field, text string) {
	w.use(func(g *githubsim.GitHub) error { return g.Edit(key, map[string]string{field: text}) })
}

func (w *world) userCalls(method, path string, body any) {
	w.t.Helper()
	if err := asUser(w.t.Context(), w.env.URL, method, path, body); err != nil {
		w.t.Fatal(err)
	}
}

type fields = map[string]value.Value

var text = value.Text

func set(elements ...string) value.Value { return connectors.SetOf(elements) }

func (w *world) try(write connectors.Write) connectors.WriteResult {
	return connectors.WriteOne(w.t.Context(), w, write)
}

func (w *world) write(write connectors.Write) connectors.WriteResult {
	w.t.Helper()
	result := w.try(write)
	if result.Err != nil {
		w.t.Fatal(result.Err)
	}
	return result
}

func create(f fields) connectors.Write {
	return connectors.Write{Kind: connectors.WriteCreate, Fields: f}
}

func update(key connectors.Key, f fields) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: f}
}

func commentWrite(kind connectors.WriteKind, key connectors.Key, entry, body string) connectors.Write {
	return connectors.Write{Kind: kind, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{Key: entry, Body: body}}
}

func (w *world) read(key connectors.Key) connectors.Record {
	w.t.Helper()
	rec, err := connectors.ReadOne(w.t.Context(), w, key, connectors.Selection{})
	if err != nil {
		w.t.Fatal(err)
	}
	return rec
}

func (w *world) readError(key connectors.Key) error {
	_, err := connectors.ReadOne(w.t.Context(), w, key, connectors.Selection{})
	return err
}

// changes returns the items since the last call.
func (w *world) changes() (items []connectors.Item) {
	w.t.Helper()
	for more := true; more; {
		page, err := w.Changes(w.t.Context(), connectors.Query{Cursor: w.cursor, Limit: 100})
		if err != nil {
			w.t.Fatal(err)
		}
		items, w.cursor, more = append(items, page.Items...), page.Next, page.More
	}
	return items
}

func keysOf(items []connectors.Item) (keys []connectors.Key) {
	for _, item := range items {
		keys = append(keys, item.Key)
	}
	return keys
}

func (w *world) wantChanges(what string, want ...connectors.Key) {
	w.t.Helper()
	if got := keysOf(w.changes()); !slices.Equal(got, want) {
		w.t.Errorf("%s: listed %v, want %v", what, got, want)
	}
}

// calls returns the number of API calls that f makes.
func (w *world) calls(f func()) (n int) {
	w.sim.ResetCounts()
	f()
	for _, count := range w.sim.Counts().ByKind {
		n += count
	}
	return n
}

func wantError(t *testing.T, what string, err error, class connectors.Class, field string) connectors.Error {
	t.Helper()
	var e *connectors.Error
	if !errors.As(err, &e) || e.Class != class || e.Field != field {
		t.Fatalf("%s: got %v, want class %s and field %q", what, err, class, field)
	}
	return *e
}

func wantFields(t *testing.T, rec connectors.Record, want fields) {
	t.Helper()
	for name, v := range want {
		if got, ok := rec.Fields[name]; !ok || !got.Equal(v) {
			t.Errorf("%s = %s, want %s", name, got, v)
		}
	}
}

func record(h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, r)
	return recorder
}

// handlerTransport answers requests to any host without a network.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	served := r.Clone(r.Context())
	if served.Body == nil {
		served.Body = http.NoBody
	}
	resp := record(http.HandlerFunc(h), served).Result()
	resp.Request = r
	return resp, nil
}
