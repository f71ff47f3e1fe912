package sandbox_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	token     = "connector-token"
	userToken = "jane-token"
)

func startServer(t *testing.T, v sandbox.Vocabulary) (*sandbox.Server, *httptest.Server) {
	t.Helper()
	s := sandbox.New(sandbox.Config{
		Company: "Acme", Vocabulary: v, Token: connectors.NewSecret(token),
		UserTokens: map[string]string{userToken: "jane@example.com"},
	})
	h := httptest.NewServer(s)
	t.Cleanup(h.Close)
	return s, h
}

func tokenAuth(token string) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(token)}
}

// object is the part of the port that the tests call directly.
type object interface {
	connectors.Source
	connectors.Sink
	connectors.Finder
}

func openObject(t *testing.T, url string) object {
	t.Helper()
	conn, err := sandbox.Open(newEnv(url, token))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{})
	if err != nil {
		t.Fatal(err)
	}
	return o.(object)
}

func newEnv(url, token string) connectors.Env {
	return connectors.Env{Name: "sandbox", URL: url, Auth: tokenAuth(token), RatePerSecond: 10000}
}

// apiUsers calls the API directly, so that it shares no code with the connector.
func apiUsers(t *testing.T, base string) conformance.Users {
	call := func(ctx context.Context, method, path string, body any) (map[string]any, error) {
		b, _ := json.Marshal(body)
		r, _ := http.NewRequestWithContext(ctx, method, base+"/api/v1/tickets"+path, strings.NewReader(string(b)))
		r.Header.Set("Authorization", "Bearer "+userToken)
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			return nil, err
		}
		defer resp.Body.Close()
		var out map[string]any
		if err := json.NewDecoder(resp.Body).Decode(&out); err != nil || resp.StatusCode > 299 {
			t.Errorf("%s %s: %s %v", method, path, resp.Status, out)
		}
		return out, err
	}
	texts := func(fields map[string]value.Value) map[string]any {
		m := map[string]any{}
		for name, v := range fields {
			if m[name] = v.AsText(); v.Kind() == value.KindList {
				list := []string{}
				for i := range v.Len() {
					list = append(list, v.At(i).AsText())
				}
				m[name] = list
			}
		}
		return map[string]any{"fields": m}
	}
	return conformance.Users{
		Create: func(ctx context.Context, fields map[string]value.Value) (connectors.Key, error) {
			out, err := call(ctx, "POST", "", texts(fields))
			key, _ := out["key"].(string)
			return connectors.Key(key), err
		},
		Edit: func(ctx context.Context, key connectors.Key, fields map[string]value.Value) error {
			_, err := call(ctx, "PATCH", "/"+string(key), texts(fields))
			return err
		},
		Comment: func(ctx context.Context, key connectors.Key, body string, internal bool) error {
			_, err := call(ctx, "POST", "/"+string(key)+"/comments", map[string]any{"body": body, "internal": internal})
			return err
		},
		Attach: func(ctx context.Context, key connectors.Key, name string, content []byte, internal bool) error {
			query := url.Values{"name": {name}, "internal": {strconv.FormatBool(internal)}}.Encode()
			r, _ := http.NewRequestWithContext(ctx, "POST", base+"/api/v1/tickets/"+string(key)+"/attachments?"+query, bytes.NewReader(content))
			r.Header.Set("Authorization", "Bearer "+userToken)
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			if resp.StatusCode != http.StatusCreated {
				t.Errorf("attach: %s", resp.Status)
			}
			return nil
		},
		AddWorklog: func(ctx context.Context, key connectors.Key, seconds int64, body string) error {
			_, err := call(ctx, "POST", "/"+string(key)+"/worklogs", map[string]any{"body": body, "seconds": seconds})
			return err
		},
		Delete: func(ctx context.Context, key connectors.Key) error {
			_, err := call(ctx, "DELETE", "/"+string(key), nil)
			return err
		},
	}
}

// moderator deletes entries in the store, because the API allows that only for the author.
func moderator(s *sandbox.Server) func(context.Context, connectors.Key, connectors.Collection, string) error {
	return func(_ context.Context, key connectors.Key, c connectors.Collection, entry string) error {
		if c == connectors.Attachments {
			return s.System().DeleteAttachment(key, entry)
		}
		return s.System().DeleteEntry(key, c, entry)
	}
}

func TestConformance(t *testing.T) {
	for name, c := range map[string]struct {
		vocabulary sandbox.Vocabulary
		fields     conformance.Fields
	}{
		"tracker": {sandbox.Tracker(), conformance.Fields{Text: "title", Long: "description", Enum: "status", EnumValues: [2]string{"New", "In Progress"}, Set: "labels"}},
		"desk":    {sandbox.Desk(), conformance.Fields{Text: "subject", Long: "details", Enum: "priority", EnumValues: [2]string{"3", "1"}, Set: "tags"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, h := startServer(t, c.vocabulary)
			bad, users := tokenAuth("another token"), apiUsers(t, h.URL)
			users.DeleteEntry = moderator(s)
			users.Restrict = func(_ context.Context, key connectors.Key) error {
				status, _, _ := browser(t, h.URL, http.MethodPut, "/api/v1/tickets/"+string(key)+"/restriction", nil, "Authorization", "Bearer "+token)
				if status != http.StatusNoContent {
					return fmt.Errorf("HTTP %d", status)
				}
				return nil
			}
			conformance.Run(t, conformance.Driver{
				Spec: sandbox.Spec(), Fields: c.fields, Scope: conformance.Scope{Env: newEnv(h.URL, token), BadAuth: &bad, Users: users},
			})
		})
	}
}

// browser posts forms and follows redirects, like a browser without scripts.
func browser(t *testing.T, base, method, path string, form url.Values, header ...string) (int, string, http.Header) {
	t.Helper()
	r, err := http.NewRequest(method, base+path, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body), resp.Header
}

func TestPage(t *testing.T) {
	s, h := startServer(t, sandbox.Tracker())
	const hostile = `<script>alert(1)</script>"'><img src=x onerror=alert(1)>`
	jane := func(pairs ...string) url.Values {
		v := url.Values{"as": {"jane@example.com"}}
		for i := 0; i+1 < len(pairs); i += 2 {
			v.Set(pairs[i], pairs[i+1])
		}
		return v
	}
	status, body, header := browser(t, h.URL, "POST", "/tickets", jane("f-title", hostile, "f-status", "New", "f-priority", "Normal", "f-labels", "a, b"))
	if status != 200 || strings.Contains(body, "<script") || strings.Contains(body, "<img") {
		t.Errorf("status %d, or content became markup", status)
	}
	if csp := header.Get("Content-Security-Policy"); !strings.Contains(csp, "default-src 'none'") || strings.Contains(csp, "unsafe") || header.Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("headers: %q", csp)
	}
	key := s.System().Keys()[0]
	rec, _ := s.System().Get(key)
	if rec.Fields["title"].AsText() != hostile || rec.Fields["labels"].Len() != 2 || rec.CreatedBy.Name != "jane@example.com" {
		t.Errorf("stored %v by %s", rec.Fields, rec.CreatedBy.Name)
	}

	edit := jane("f-title", "edited", "f-status", "On Hold", "f-description", "one\r\ntwo", "revision", rec.Revision)
	if status, body, _ = browser(t, h.URL, "POST", "/tickets/1", edit); status != 200 || !strings.Contains(body, "On Hold") {
		t.Errorf("edit: %d", status)
	}
	if rec, _ = s.System().Get(key); rec.Fields["description"].AsText() != "one\ntwo" || len(rec.History) != 3 {
		t.Errorf("after the edit: %v, %d changes", rec.Fields, len(rec.History))
	}
	edit.Set("f-title", "mine") // still with the old revision
	if status, body, _ = browser(t, h.URL, "POST", "/tickets/1", edit); status != http.StatusPreconditionFailed || !strings.Contains(body, `value="mine"`) || !strings.Contains(body, rec.Revision) {
		t.Errorf("stale edit: %d; want the submitted input and the new revision", status)
	}
	browser(t, h.URL, "POST", "/tickets/1/comments", jane("body", "for us", "internal", "1"))
	if rec, _ = s.System().Get(key); len(rec.Comments()) != 1 || !rec.Comments()[0].Internal {
		t.Errorf("comments %v", rec.Comments())
	}

	for name, c := range map[string]struct {
		path   string
		form   url.Values
		header []string
		want   int
	}{
		"another site's form": {"/tickets/1/delete", jane(), []string{"Origin", "https://evil.example", "Sec-Fetch-Site", "cross-site"}, 403},
		"unknown user":        {"/tickets/1/delete", url.Values{"as": {"mallory"}}, nil, 422},
		"unknown option":      {"/tickets/1", jane("f-status", "Lost", "revision", rec.Revision), nil, 422},
		"empty title":         {"/tickets", jane("f-title", ""), nil, 422},
		"empty comment":       {"/tickets/1/comments", jane("body", ""), nil, 422},
		"unknown ticket":      {"/tickets/99/delete", jane(), nil, 404},
		"huge form":           {"/tickets", jane("f-title", strings.Repeat("x", 2<<20)), nil, 400},
	} {
		if status, body, _ := browser(t, h.URL, "POST", c.path, c.form, c.header...); status != c.want || !strings.Contains(body, "alert") && c.want == 422 {
			t.Errorf("%s: %d, want %d", name, status, c.want)
		}
	}
	if status, _, _ = browser(t, h.URL, "POST", "/tickets/1/delete", jane()); status != 200 || len(s.System().Keys()) != 0 {
		t.Errorf("delete: %d", status)
	}
	if status, body, _ = browser(t, h.URL, "GET", "/tickets/1", nil); status != 200 || !strings.Contains(body, "is deleted") {
		t.Errorf("tombstone: %d", status)
	}
	if n := s.System().Counts().Writes(); n != 0 {
		t.Errorf("%d writes by users count as the connector's", n)
	}
}

func TestAPIErrors(t *testing.T) {
	_, h := startServer(t, sandbox.Desk())
	bearer := []string{"Authorization", "Bearer " + token}
	post := func(path, method, body string, header ...string) int {
		r, err := http.NewRequest(method, h.URL+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		for i := 0; i+1 < len(header); i += 2 {
			r.Header.Set(header[i], header[i+1])
		}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return resp.StatusCode
	}
	for _, c := range []struct {
		method, path, body string
		header             []string
		want               int
	}{
		{"GET", "/api/v1/tickets", "", nil, 401},
		{"GET", "/api/v1/tickets", "", []string{"Authorization", "Bearer "}, 401},
		{"GET", "/api/v1/tickets?since=!!", "", bearer, 410},
		{"GET", "/api/v1/tickets?since=AAAA", "", bearer, 410},
		{"GET", "/api/v1/tickets?limit=-1", "", bearer, 422},
		{"GET", "/api/v1/tickets/x", "", bearer, 404},
		{"GET", "/api/v1/nothing", "", bearer, 404},
		{"PUT", "/api/v1/tickets/1", "", bearer, 405},
		{"POST", "/api/v1/tickets", "{", bearer, 400},
		{"POST", "/api/v1/tickets", strings.Repeat("[", 50), bearer, 400},
		{"POST", "/api/v1/tickets", `{"fields":{"subject":{"a":1}}}`, bearer, 422},
		{"POST", "/api/v1/tickets", `{"fields":{"tags":[1]}}`, bearer, 422},
		{"POST", "/api/v1/tickets", `{}`, bearer, 422},
		{"POST", "/api/v1/tickets", `{"fields":{"subject":"` + strings.Repeat("x", 2<<20) + `"}}`, bearer, 400},
	} {
		if got := post(c.path, c.method, c.body, c.header...); got != c.want {
			t.Errorf("%s %s %.40s: %d, want %d", c.method, c.path, c.body, got, c.want)
		}
	}
}

// A malformed response must not become an empty record, a lost cursor, or an empty
// result that lets the agent repeat a create.
func TestMalformedResponses(t *testing.T) {
	for _, body := range []string{`{}`, `null`, `{"key":"7","tickets":null}`, `[]`, `<html>`} {
		h := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
		t.Cleanup(h.Close)
		o := openObject(t, h.URL)
		_, errList := o.Changes(t.Context(), connectors.Query{})
		_, errFind := o.Find(t.Context(), "abc")
		_, errRead := connectors.ReadOne(t.Context(), o, "1", connectors.Selection{})
		for call, err := range map[string]error{"list": errList, "find": errFind, "read": errRead} {
			if connectors.ClassOf(err) != connectors.ClassMalformed {
				t.Errorf("%s with response %s: %v", call, body, err)
			}
		}
		writes := []connectors.Write{{Kind: connectors.WriteUpdate, Key: "1"}}
		if body == `{}` {
			writes = append(writes, connectors.Write{Kind: connectors.WriteCreate})
		}
		for i, result := range o.Write(t.Context(), writes) {
			if connectors.ClassOf(result.Err) != connectors.ClassAmbiguous {
				t.Errorf("%s with response %s: %v", writes[i].Kind, body, result.Err)
			}
		}
	}
}

func TestListingsAndWritesIncludeRecords(t *testing.T) {
	s, h := startServer(t, sandbox.Tracker())
	o, title := openObject(t, h.URL), map[string]value.Value{"title": value.Text("printer")}
	created := connectors.WriteOne(t.Context(), o, connectors.Write{Kind: connectors.WriteCreate, Fields: title})
	if created.Err != nil || created.Record == nil || !created.Record.Fields["title"].Equal(title["title"]) {
		t.Fatalf("create returned %+v", created)
	}
	if err := s.System().Delete(s.Seed("jane@example.com", title)); err != nil {
		t.Fatal(err)
	}
	s.Seed("jane@example.com", map[string]value.Value{"title": value.Text(strings.Repeat("x", 5<<20))})
	page, err := o.Changes(t.Context(), connectors.Query{})
	if err != nil || len(page.Items) != 3 {
		t.Fatalf("%d items, %v", len(page.Items), err)
	}
	if items := page.Items; items[0].Record == nil || items[1].Deleted == nil || items[2].Record != nil {
		t.Error("want a record, a tombstone, and only the key of the oversized ticket")
	}

	_, restarted := startServer(t, sandbox.Tracker())
	_, err = openObject(t, restarted.URL).Changes(t.Context(), connectors.Query{Cursor: page.Next})
	if connectors.ClassOf(err) != connectors.ClassCursorExpired {
		t.Errorf("the cursor of another process: %v", err)
	}
}
