package webhook_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/webhook"
	"github.com/entente-sync/entente/crdt/value"
)

const secret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

type values = map[string]value.Value

// receiver verifies deliveries with the official library and builds records from them.
type receiver struct {
	mu          sync.Mutex
	ids, bodies []string
	records     map[connectors.Key]*connectors.Record
}

func (rc *receiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	verifier, _ := standardwebhooks.NewWebhook(secret)
	body, _ := io.ReadAll(r.Body)
	if verifier.Verify(body, r.Header) != nil || r.Header.Get("Authorization") != "" || r.URL.Path != "/hook" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if id := r.Header.Get("Webhook-Id"); !slices.Contains(rc.ids, id) {
		rc.ids, rc.bodies = append(rc.ids, id), append(rc.bodies, string(body))
		rc.apply(body)
	}
}

func (rc *receiver) apply(body []byte) {
	var event struct {
		Type string
		Data struct {
			ID      connectors.Key
			Fields  map[string]any
			Comment struct{ ID, Body string }
		}
	}
	_ = json.Unmarshal(body, &event)
	data := event.Data
	if rc.records[data.ID] == nil {
		rc.records[data.ID] = &connectors.Record{Key: data.ID, Fields: values{}}
	}
	rec := rc.records[data.ID]
	for name, v := range data.Fields {
		text, _ := v.(string)
		rec.Fields[name] = value.Text(text)
	}
	comments := slices.Clone(rec.Comments())
	i := slices.IndexFunc(comments, func(e connectors.Entry) bool { return e.Key == data.Comment.ID })
	switch {
	case event.Type == "record.deleted":
		delete(rc.records, data.ID)
	case event.Type == "comment.created":
		comments = append(comments, connectors.Entry{
			Key: data.Comment.ID, Body: data.Comment.Body, Format: connectors.FormatMarkdown, At: time.Unix(1, 0), Author: connectors.Actor{Self: true},
		})
	case event.Type == "comment.updated" && i >= 0:
		comments[i].Body = data.Comment.Body
	case event.Type == "comment.deleted" && i >= 0:
		comments = slices.Delete(comments, i, i+1)
	}
	rec.SetEntries(connectors.Comments, comments)
}

func (rc *receiver) read(_ context.Context, key connectors.Key) (connectors.Record, error) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if rc.records[key] == nil {
		return connectors.Record{}, &connectors.Error{Class: connectors.ClassNotFound, System: "receiver", Op: "read"}
	}
	rec := *rc.records[key]
	rec.Fields = maps.Clone(rec.Fields)
	return rec, nil
}

func token(text string) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(text)}
}

func serve(t *testing.T, h http.Handler) connectors.Env {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return connectors.Env{Name: "hook", URL: server.URL + "/hook", Auth: token(secret), RatePerSecond: 1e6}
}

func openSink(t *testing.T, env connectors.Env) connectors.Sink {
	t.Helper()
	conn, err := webhook.Spec().Open(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	object, err := conn.Object(connectors.ObjectConfig{Name: "leads"})
	if err != nil {
		t.Fatal(err)
	}
	return object.(connectors.Sink)
}

func TestConformance(t *testing.T) {
	rc := &receiver{records: map[connectors.Key]*connectors.Record{}}
	bad := token("whsec_" + strings.Repeat("A", 32))
	conformance.Run(t, conformance.Driver{
		Spec: webhook.Spec(), Fields: conformance.Fields{Text: "title", Long: "description"}, ListingDelay: time.Millisecond,
		Scope: conformance.Scope{Env: serve(t, rc), BadAuth: &bad, Users: conformance.Users{Read: rc.read}},
		Except: map[string]string{
			"unknown-field": "an event may have any field",
			"unknown-key":   "only the receiver knows which records exist",
			"delete":        "a second delete succeeds, because only the receiver knows which records exist",
			"write-batch":   "an endpoint has no unknown keys or fields",
		},
	})
}

func TestEvents(t *testing.T) {
	rc := &receiver{records: map[connectors.Key]*connectors.Record{}}
	env := serve(t, rc)
	amount, _ := value.ParseDecimal("12.5")
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	previous := values{"name": value.Text("Ana"), "stage": value.Text("new")}
	for _, w := range []connectors.Write{
		{Kind: connectors.WriteCreate, Correlation: "r1", Quiet: true, Fields: values{
			"amount": amount, "at": value.Time(noon), "day": value.Date(noon), "tags": value.List(value.Text("a")), "owner": value.Null(),
		}},
		{Kind: connectors.WriteUpdate, Key: "r1", Correlation: "u1", Previous: previous, Fields: values{"stage": value.Text("demo")}},
		{Kind: connectors.WriteUpdate, Key: "r1", Correlation: "u2", Fields: previous},
		{Kind: connectors.WriteAddEntry, Key: "r1", Correlation: "c1", Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "hi"}},
	} {
		for range 2 { // the retry comes from a new connection, as after a restart
			if result := connectors.WriteOne(t.Context(), openSink(t, env), w); result.Err != nil || result.Key != "r1" {
				t.Fatalf("%s: %+v", w.Kind, result)
			}
		}
	}
	want := []string{
		`{"type":"record.created","data":{"system":"leads","id":"r1","fields":{"amount":12.5,"at":"2026-03-01T12:00:00Z","day":"2026-03-01","owner":null,"tags":["a"]},"quiet":true}}`,
		`{"type":"record.updated","data":{"system":"leads","id":"r1","fields":{"name":"Ana","stage":"demo"},"changed":["stage"]}}`,
		`{"type":"record.snapshot","data":{"system":"leads","id":"r1","fields":{"name":"Ana","stage":"new"}}}`,
		`{"type":"comment.created","data":{"system":"leads","id":"r1","fields":{},"comment":{"id":"c1","body":"hi"}}}`,
	}
	if !slices.Equal(rc.bodies, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(rc.bodies, "\n"), strings.Join(want, "\n"))
	}
}

func TestStatuses(t *testing.T) {
	for status, want := range map[int]connectors.Class{
		204: "", 307: connectors.ClassInvalid, 400: connectors.ClassInvalid, 404: connectors.ClassUnavailable,
		409: connectors.ClassInvalid, 410: connectors.ClassDenied, 500: connectors.ClassAmbiguous,
	} {
		env := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		err := connectors.WriteOne(t.Context(), openSink(t, env), connectors.Write{Kind: connectors.WriteCreate}).Err
		if connectors.ClassOf(err) != want {
			t.Errorf("status %d: got %v, want class %q", status, err, want)
		}
	}
}

func TestNetworkGuard(t *testing.T) {
	sink := openSink(t, connectors.Env{Name: "hook", URL: "http://169.254.169.254/hook", Auth: token(secret), Network: connectors.Network{AllowPrivate: true}})
	if err := connectors.WriteOne(t.Context(), sink, connectors.Write{Kind: connectors.WriteCreate}).Err; !errors.Is(err, httpx.ErrBlocked) {
		t.Errorf("a delivery to the cloud metadata address: %v", err)
	}
}

func TestWeakSecretIsRejected(t *testing.T) {
	for _, text := range []string{"", "hunter2!", "whsec_c2hvcnQ="} {
		if _, err := webhook.Spec().Open(connectors.Env{URL: "https://example.com", Auth: token(text)}); connectors.ClassOf(err) != connectors.ClassInvalid {
			t.Errorf("secret %q: %v", text, err)
		}
	}
}
